# C7, nats-server #6456. Messages that followed the removal of a peer in one append were not
# applied.
# Expected: two of five replicas are removed under load, the leader among them, and every message is
# applied.
# Every surviving replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: members are removed between messages
replicas: 5
origin: { synthetic: { messages: 2000, rate: 4000 } }
faults:
  - { removeReplica: follower, when: { applied: 300 } }
  - { removeReplica: leader, when: { applied: 900 } }
expect:
  stallAtMost: 2s
  covered: [removeReplica]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
