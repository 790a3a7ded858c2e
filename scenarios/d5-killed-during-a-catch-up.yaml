# D5, nats-server #6459. A replica that was stopped during a catch-up counted it as applied.
# Expected: the replica is killed again while it receives a snapshot, and continues from the last
# durable one.
# Every surviving replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: a member is killed during its catch-up
replicas: 5
log: { keep: 16KiB }
origin: { synthetic: { messages: 2000, rate: 4000 } }
faults:
  - { slowDisk: r5, when: { applied: 1 }, by: 20ms, for: 1m }
  - { kill: r5, when: { applied: 200 }, restartAfter: 300ms }
  - { kill: r5, when: { phase: snapshot }, restartAfter: 50ms }
expect:
  stallAtMost: 2s
  covered: [slowDisk, kill]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
