# F8, derived. A leader without a majority keeps accepting messages, so its cursor runs far ahead of
# the commit. The others elect a new leader.
# Expected: the accepted entries are replaced, and the new leader resumes from its own last
# sequence.
# Every replica ends with 1 to 29,001, 4,001 messages, 25,000 deleted.
version: 1
name: no majority for long, another leader after it
origin: { synthetic: { messages: 4000, rate: 4000, gaps: [{ after: 1000, count: 25000 }] } }
faults:
  - { partition: 'minority:with-leader', when: { applied: 900 }, for: 800ms }
expect:
  stallAtMost: { threads: 2s, sim: 2s, nats: 60s }
  covered: [partition]
  state: { first: 1, last: 29001, messages: 4001, deleted: 25000 }
