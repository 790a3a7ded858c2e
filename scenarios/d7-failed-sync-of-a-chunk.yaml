# D7, nats-server #6053. A follower that stopped with a snapshot but without its data overwrote the
# snapshot.
# Expected: a snapshot chunk and its checkpoint are one write. Its sync fails, and after the restart
# the replica has both or neither.
# Every surviving replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: the sync of a chunk fails
replicas: 5
log: { keep: 16KiB }
origin: { synthetic: { messages: 2000, rate: 4000 } }
faults:
  - { slowDisk: r5, when: { applied: 1 }, by: 20ms, for: 1m }
  - { kill: r5, when: { applied: 200 }, restartAfter: 300ms }
  - { failSync: r5, when: { phase: snapshot }, restartAfter: 50ms }
expect:
  stallAtMost: 2s
  covered: [slowDisk, kill, failSync]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
