# Every replica sees a majority, and no two see the same one (Jepsen's majorities ring).
# Expected: the leader continues. Replicas that cannot hear it do not depose it.
# Every replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: a ring of majorities
replicas: 5
election: timers
origin: { synthetic: { messages: 2000, rate: 2000 } }
faults:
  - { partition: ring, when: { applied: 200 }, for: 600ms }
expect:
  stallAtMost: { threads: 2s, sim: 2s, nats: 60s }
  covered: [partition]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
