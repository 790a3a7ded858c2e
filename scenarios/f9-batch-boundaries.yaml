# F9, derived from A1. Upstream sends a batch only once it exceeds 10,000, so a batch held one skip
# too many.
# Expected: gaps of 9,999, 10,000, 10,001, 20,000 and 20,001 take 1, 1, 2, 2 and 3 batches of at
# most 10,000.
# Every replica ends with 1 to 70,007, 6 messages, 70,001 deleted.
version: 1
name: gaps at the bounds of a batch
origin:
  synthetic:
    messages: 5
    gaps:
      - { after: 1, count: 9999 }
      - { after: 2, count: 10000 }
      - { after: 3, count: 10001 }
      - { after: 4, count: 20000 }
      - { after: 5, count: 20001 }
expect:
  stallAtMost: { threads: 1s, sim: 1s, nats: 60s }
  state: { first: 1, last: 70007, messages: 6, deleted: 70001 }
