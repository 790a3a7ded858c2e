# C4, nats-server #7424 and #7209. A late or repeated append of an earlier catch-up truncated
# acknowledged entries.
# Expected: a follower keeps the entries that it already has.
# Every replica ends with 1 to 4,505, 4,005 messages, 500 deleted.
version: 1
name: appends that come late, twice and out of order
origin: { synthetic: { messages: 4004, rate: 4000, gaps: [{ after: 1000, count: 500 }] } }
faults:
  - { link: all, at: 0ms, for: 800ms, latency: 1ms..15ms, loss: 0.05, duplicate: 0.2, reorder: 0.2 }
expect:
  stallAtMost: 2s
  covered: [link]
  state: { first: 1, last: 4505, messages: 4005, deleted: 500 }
