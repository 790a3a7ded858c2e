# A1 (e), nats-server #8152. The mirror was removed while it handled a message, and the server
# could crash. Here message 25,021 is in hand: it has arrived, and waits for the skip before it. The
# mirror is removed after the first of three batches, and restored 200 ms later. The origin's link is
# slow, so that more deliveries arrive after the removal.
# Expected: no crash. The consumer is closed, and the next one continues from the store.
# Every replica ends with 1 to 25,101, 101 messages, 25,000 deleted.
version: 1
name: the mirror is removed while a message is in hand
origin: { synthetic: { messages: 100, rate: 1000, gaps: [{ after: 20, count: 25000 }] } }
faults:
  - { link: all, between: origin, latency: 5ms, at: 0ms, for: 100ms, on: [threads, sim] }
  - { removeMirror: leader, when: { skipped: 10000 }, for: 200ms }
expect:
  stallAtMost: 1s
  covered: [removeMirror]
  state: { first: 1, last: 25101, messages: 101, deleted: 25000 }
