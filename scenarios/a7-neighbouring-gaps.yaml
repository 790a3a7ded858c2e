# A7, nats-server #6111, #6213 and #7757. Ranges of deleted sequences were one too wide, covered all
# later sequences, or were merged across the messages between them.
# Expected: the gaps 2, 4 to 5, 7 to 97 and 99 keep one message between each.
# Every replica ends with 1 to 100, 5 messages, 95 deleted.
version: 1
name: gaps with single messages between them
origin:
  synthetic:
    messages: 4
    gaps: [{ after: 1, count: 1 }, { after: 2, count: 2 }, { after: 3, count: 91 }, { after: 4, count: 1 }]
mirror: { skip: range }
expect:
  stallAtMost: { threads: 1s, sim: 1s, nats: 60s }
  state: { first: 1, last: 100, messages: 5, deleted: 95 }
