# B2, nats-server #8370. A skip that began in one term kept proposing after its replica had lost and
# regained leadership.
# Expected: the rest of the skip is refused for its old term, and the mirror starts again from the
# store.
# Every replica ends with 1 to 25,006, 6 messages, 25,000 deleted.
version: 1
name: a flap in the middle of a skip
origin: { synthetic: { messages: 5, gaps: [{ after: 5, count: 25000 }] } }
faults:
  - { flap: leader, when: { skipped: 10000 } }
expect:
  stallAtMost: 2s
  covered: [flap]
  state: { first: 1, last: 25006, messages: 6, deleted: 25000 }
