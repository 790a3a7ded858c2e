# Only one replica sees both halves of the cluster (Jepsen's bridge).
# Expected: one half and the bridge are a majority and continue.
# Every replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: a bridge between two halves
replicas: 5
election: timers
origin: { synthetic: { messages: 2000, rate: 2000 } }
faults:
  - { id: first, partition: 'bridge:leader', when: { applied: 200 }, for: 300ms }
  - { partition: 'bridge:follower', after: first, delay: 350ms, for: 300ms }
expect:
  stallAtMost: { threads: 2s, sim: 2s, nats: 60s }
  covered: [partition]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
