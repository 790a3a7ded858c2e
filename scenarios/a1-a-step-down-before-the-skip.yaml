# A1 (a), nats-server #8152. A leader that was deposed just before a gap still counted its skip as
# done.
# Expected: the old leader skips nothing, and the new one resumes from its own last sequence.
# Every replica ends with 1 to 16, 6 messages, 10 deleted.
version: 1
name: a step-down right before a skip
origin: { synthetic: { messages: 5, rate: 20, gaps: [{ after: 5, count: 10 }] } }
faults:
  - { stepDown: leader, when: { applied: 5 } }
expect:
  stallAtMost: { threads: 2s, sim: 2s, nats: 60s }
  covered: [stepDown]
  state: { first: 1, last: 16, messages: 6, deleted: 10 }
