# B3, nats-server #5666 and #7297. A leader that could not keep up stepped down with accepted
# proposals in its queue. They vanished without an error.
# Expected: the leader is overrun between two batches of a skip. Its next batch is refused, and it
# names no successor. The next leader continues from its own last sequence.
# Every replica ends with 1 to 25,201, 201 messages, 25,000 deleted.
version: 1
name: a leader is overrun in the middle of a skip
origin: { synthetic: { messages: 200, rate: 2000, gaps: [{ after: 100, count: 25000 }] } }
faults:
  - { overrun: leader, when: { skipped: 10000 } }
expect:
  stallAtMost: 2s
  covered: [overrun]
  state: { first: 1, last: 25201, messages: 201, deleted: 25000 }
