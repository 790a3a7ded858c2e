# A2, nats-server #8045. Each sequence of a gap needed one log entry, so a large gap took minutes.
# Expected: a gap of 999,999 is skipped within the 2 s that upstream's test allows; every replica
# ends with 1 to 1,000,001, 2 messages, 999,999 deleted.
version: 1
name: a gap of a million, entry by entry
origin: { synthetic: { messages: 1, gaps: [{ after: 1, count: 999999 }] } }
mirror: { skip: entries }
expect:
  stallAtMost: { threads: 2s, sim: 2s, nats: 60s }
  state: { first: 1, last: 1000001, messages: 2, deleted: 999999 }
