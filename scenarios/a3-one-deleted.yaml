# A3, nats-server #5543. Skips went straight to the log and overtook the messages that waited in the
# queue: of 10 messages without the 4th the first one was lost, at lag 0 and without an error.
# Expected: skips and messages share one queue; every replica ends with 1 to 10, 9 messages, 1
# deleted.
version: 1
name: ten messages without the fourth
origin: { synthetic: { messages: 8, gaps: [{ after: 3, count: 1 }] } }
expect:
  stallAtMost: { threads: 1s, sim: 1s, nats: 60s }
  state: { first: 1, last: 10, messages: 9, deleted: 1 }
