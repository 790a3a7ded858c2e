# A2, nats-server #8045. With one command for a whole gap its size costs nothing.
# Expected: a gap of 99,999,999 is skipped within 2 s; every replica ends with 1 to 100,000,001, 2
# messages, 99,999,999 deleted.
version: 1
name: a gap of a hundred million, as a range
origin: { synthetic: { messages: 1, gaps: [{ after: 1, count: 99999999 }] } }
mirror: { skip: range }
expect:
  stallAtMost: 2s
  state: { first: 1, last: 100000001, messages: 2, deleted: 99999999 }
