# F8, derived. A leader without a majority keeps accepting messages. It is cut off for less than an
# election time-out, so it stays leader.
# Expected: every accepted message is committed exactly once.
# Every replica ends with 1 to 26,001, 1,001 messages, 25,000 deleted.
version: 1
name: no majority for a moment, the same leader after it
origin: { synthetic: { messages: 1000, rate: 2000, gaps: [{ after: 500, count: 25000 }] } }
faults:
  - { partition: 'minority:with-leader', when: { applied: 400 }, for: 90ms }
expect:
  stallAtMost: { threads: 2s, sim: 2s, nats: 60s }
  covered: [partition]
  state: { first: 1, last: 26001, messages: 1001, deleted: 25000 }
