# A cluster of one grows to seven under load.
# Expected: each new replica catches up from the leader's store before it votes.
# Every surviving replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: a cluster grows from one to seven
replicas: 1
origin: { synthetic: { messages: 2000, rate: 4000 } }
faults:
  - { addReplica: next, when: { applied: 200 }, every: 20ms, repeat: 6 }
expect:
  stallAtMost: 2s
  covered: [addReplica]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
