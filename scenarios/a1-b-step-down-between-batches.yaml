# A1 (b), nats-server #8152. A gap of 25,000 takes three batches. The leader stepped down after the
# first, the others were refused, and the whole gap counted as skipped.
# Expected: the first batch is applied fully or not at all, and the next leader continues from its
# own last sequence.
# Every replica ends with 1 to 25,006, 6 messages, 25,000 deleted.
version: 1
name: a step-down between two batches of a skip
origin: { synthetic: { messages: 5, gaps: [{ after: 5, count: 25000 }] } }
faults:
  - { stepDown: leader, when: { skipped: 10000 }, on: [threads, sim] }
expect:
  stallAtMost: { threads: 2s, sim: 2s }
  covered: [stepDown]
  state: { first: 1, last: 25006, messages: 6, deleted: 25000 }
