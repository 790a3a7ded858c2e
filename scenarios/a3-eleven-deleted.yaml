# A3, nats-server #5543, second run: 500 messages without 100 to 109 and 300 lost the first eleven.
# Expected: every replica ends with 1 to 500, 489 messages, 11 deleted.
version: 1
name: five hundred messages without eleven
origin: { synthetic: { messages: 488, gaps: [{ after: 99, count: 10 }, { after: 289, count: 1 }] } }
expect:
  stallAtMost: { threads: 1s, sim: 1s, nats: 60s }
  state: { first: 1, last: 500, messages: 489, deleted: 11 }
