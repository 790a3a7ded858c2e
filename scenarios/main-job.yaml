# The demo: a gap of 25,000 is skipped in batches of at most 10,000. The leader steps down in the
# middle of the gap, and the next leader freezes. 100 ms after it wakes, a replica is killed. The
# last messages wait for the faults, so that each meets traffic on a slow machine too.
# Expected: nothing is lost.
# Every surviving replica ends with 1 to 125,001, 100,001 messages, 25,000 deleted.
version: 1
name: step-down in the middle of a skip
replicas: 3
origin: { synthetic: { messages: 100000, size: 128, rate: 40000, gaps: [{ after: 25000, count: 25000 }] } }
mirror: { skip: entries }
faults:
  - { id: sd, stepDown: leader, when: { skipped: 10000 }, within: 30s, on: [threads, sim] }
  - { id: frozen, freeze: leader, after: sd, delay: 300ms, for: 600ms }
  - { kill: leader, after: frozen, delay: 700ms }
  - { id: asked, stepDown: leader, at: 1s, on: [nats] }
  - { id: stopped, freeze: leader, after: asked, delay: 300ms, for: 600ms, on: [nats] }
  - { kill: leader, after: stopped, delay: 700ms }
holdBack: 0.3
expect:
  stallAtMost: { threads: 2s, sim: 2s, nats: 60s }
  covered: [stepDown, freeze, kill]
  state: { first: 1, last: 125001, messages: 100001, deleted: 25000 }
