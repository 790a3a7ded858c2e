# D10, nats-server #8265. A catch-up that exceeded a limit was counted as done.
# Expected: the disk fills during a catch-up. The replica applies no snapshot chunk until there is
# room, then takes the rest.
# Every surviving replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: a full disk during a catch-up
replicas: 5
log: { keep: 16KiB }
origin: { synthetic: { messages: 2000, rate: 4000 } }
faults:
  - { slowDisk: r5, when: { applied: 1 }, by: 20ms, for: 1m }
  - { kill: r5, when: { applied: 200 }, restartAfter: 300ms }
  - { diskFull: r5, when: { phase: snapshot }, for: 200ms }
expect:
  stallAtMost: 2s
  covered: [slowDisk, kill, diskFull]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
