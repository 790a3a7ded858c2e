# B7, nats-server #8290. A replica whose disk refuses writes still voted and asked for votes.
# Expected: the leader drops out when its sync fails. It comes back from its disk and has forgotten
# no vote.
# Every replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: a failed sync, and the member returns
origin: { synthetic: { messages: 2000, rate: 2000 } }
faults:
  - { failSync: leader, when: { applied: 500 }, restartAfter: 300ms }
expect:
  stallAtMost: 2s
  covered: [failSync]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
