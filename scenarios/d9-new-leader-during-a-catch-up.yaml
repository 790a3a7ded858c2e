# D9, nats-server #6216. A new leader served a catch-up before it had applied enough.
# Expected: the leader is killed during a catch-up. The next one sends only what it has applied,
# from where the replica stands.
# Every surviving replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: a new leader continues a catch-up
replicas: 5
log: { keep: 16KiB }
origin: { synthetic: { messages: 2000, rate: 4000 } }
faults:
  - { slowDisk: r5, when: { applied: 1 }, by: 20ms, for: 1m }
  - { kill: r5, when: { applied: 200 }, restartAfter: 300ms }
  - { kill: leader, when: { phase: snapshot } }
expect:
  stallAtMost: 2s
  covered: [slowDisk, kill]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
