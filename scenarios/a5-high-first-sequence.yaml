# A5, nats-server #4249. A new mirror of an origin that starts at 1,000,000,000 skipped there one
# sequence at a time, and exhausted processor and memory.
# Expected: an empty mirror jumps there within 1 s.
# Every replica ends with 1,000,000,000 to 1,000,000,999, 1,000 messages, none deleted.
version: 1
name: an origin that starts at a thousand million
origin: { synthetic: { messages: 999, gaps: [{ after: 0, count: 999999999 }] } }
expect:
  stallAtMost: { threads: 1s, sim: 1s, nats: 60s }
  state: { first: 1000000000, last: 1000000999, messages: 1000, deleted: 0 }
