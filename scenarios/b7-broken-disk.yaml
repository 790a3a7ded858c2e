# B7, nats-server #8290. A replica whose disk refuses writes still voted and asked for votes.
# Expected: that replica drops out, and the remaining three of five elect one leader in one term.
# Every surviving replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: an election with a broken disk
replicas: 5
origin: { synthetic: { messages: 2000, rate: 4000 } }
faults:
  - { id: disk, failWrites: follower, when: { applied: 200 } }
  - { kill: leader, after: disk, delay: 5ms }
expect:
  stallAtMost: 2s
  covered: [failWrites, kill]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
