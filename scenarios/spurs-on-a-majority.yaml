# Three of five replicas see each other, and the other two see one of the three each. Plain Raft
# keeps no leader, because replicas that cannot hear it campaign in ever later terms (Cloudflare's
# six-hour outage in 2020).
# Expected: with pre-vote and check-quorum, one of the three keeps leading.
# Every replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: two members at the end of a spur
replicas: 5
election: timers
origin: { synthetic: { messages: 2000, rate: 2000 } }
faults:
  - { partition: spurs, when: { applied: 200 }, for: 600ms }
expect:
  stallAtMost: { threads: 2s, sim: 2s, nats: 60s }
  covered: [partition]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
