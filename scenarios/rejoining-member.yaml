# A replica returns from a long partition with a runaway term and deposes a healthy leader.
# Expected: pre-vote keeps its term unchanged, and the leader continues without a stall.
# Every replica ends with 1 to 4,001, 4,001 messages, none deleted.
version: 1
name: a member rejoins after many time-outs
election: timers
origin: { synthetic: { messages: 4000, rate: 2000 } }
faults:
  - { partition: 'isolate:follower', when: { applied: 200 }, for: 1200ms }
expect:
  stallAtMost: { threads: 1s, sim: 150ms }
  covered: [partition]
  state: { first: 1, last: 4001, messages: 4001, deleted: 0 }
