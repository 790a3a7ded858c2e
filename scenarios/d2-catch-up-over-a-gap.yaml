# D2, nats-server #3348. A catch-up sent one skip for each deleted message.
# Expected: a replica misses a gap of 50,000 and gets it as one range, though the leader changes.
# Every surviving replica ends with 1 to 52,001, 2,001 messages, 50,000 deleted.
version: 1
name: a catch-up over a gap
replicas: 5
log: { keep: 16KiB }
origin: { synthetic: { messages: 2000, rate: 4000, gaps: [{ after: 600, count: 50000 }] } }
faults:
  - { kill: r5, when: { applied: 200 }, restartAfter: 300ms }
  - { stepDown: leader, when: { phase: snapshot } }
expect:
  stallAtMost: 2s
  covered: [kill, stepDown]
  state: { first: 1, last: 52001, messages: 2001, deleted: 50000 }
