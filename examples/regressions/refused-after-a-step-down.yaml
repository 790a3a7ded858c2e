# A refusal strikes the second leader, whose backoff starts again.
version: 1
name: a refusal behind a step-down
replicas: 3
origin: { synthetic: { messages: 100, rate: 1000, gaps: [{ after: 50, count: 12000 }] } }
faults:
  - { id: down, stepDown: leader, at: 20ms }
  - { failPropose: leader, after: down, delay: 20ms, times: 2 }
expect: { stallAtMost: 10s }
