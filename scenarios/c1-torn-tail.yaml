# C1, nats-server #5957, #5987, #6027 and #6073. Entries without a quorum must be truncated, and
# matching entries must be kept.
# Expected: two of five replicas lose power during a write. They drop torn entries, keep whole ones,
# and receive the rest.
# Every replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: two writes are torn
replicas: 5
origin: { synthetic: { messages: 2000, rate: 2000 } }
faults:
  - { tornTail: leader, when: { applied: 300 }, restartAfter: 300ms }
  - { tornTail: follower, when: { applied: 600 }, restartAfter: 200ms }
expect:
  stallAtMost: 2s
  covered: [tornTail]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
