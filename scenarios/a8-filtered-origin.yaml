# A8, nats-server #8327. Skips set the time of the last message to the present, so later times went
# back. This origin looks filtered: twenty unwanted sequences follow each message.
# Expected: every message keeps its time from the origin.
# Every replica ends with 1 to 211, 11 messages, 200 deleted.
version: 1
name: twenty sequences skipped behind each message
origin:
  synthetic:
    messages: 10
    gaps:
      - { after: 1, count: 20 }
      - { after: 2, count: 20 }
      - { after: 3, count: 20 }
      - { after: 4, count: 20 }
      - { after: 5, count: 20 }
      - { after: 6, count: 20 }
      - { after: 7, count: 20 }
      - { after: 8, count: 20 }
      - { after: 9, count: 20 }
      - { after: 10, count: 20 }
expect:
  stallAtMost: { threads: 1s, sim: 1s, nats: 60s }
  state: { first: 1, last: 211, messages: 11, deleted: 200 }
