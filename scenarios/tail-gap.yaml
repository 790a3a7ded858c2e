# The origin deleted the last two of 10 messages. Its mirror stays at 8 with lag 0 and looks
# healthy: the gap shows only when a message follows.
# Expected: message 11 arrives, and the gap is skipped.
# Every replica ends with 1 to 11, 9 messages, 2 deleted.
version: 1
name: a gap at the tail of the origin
origin: { synthetic: { messages: 8, gaps: [{ after: 8, count: 2 }] } }
expect:
  stallAtMost: { threads: 1s, sim: 1s, nats: 60s }
  state: { first: 1, last: 11, messages: 9, deleted: 2 }
