# A1 (c), nats-server #8152. The mirror is at 5 and loses its consumer, and the origin is purged to
# 500. The new consumer starts after 499, and the skip to there failed unnoticed.
# Expected: the set-up records the error, and the next attempt comes about 12 s later.
# Every replica ends with 1 to 500, 6 messages, 494 deleted.
version: 1
name: the skip at set-up is refused
origin: { synthetic: { messages: 5, rate: 10, gaps: [{ after: 5, count: 494 }] } }
faults:
  - { id: gone, dropConsumer: origin, when: { applied: 5 } }
  - { originPurge: 500, after: gone }
  - { failPropose: leader, after: gone }
expect:
  # Silence of up to 20 s, 12.2 s to the next try, 2 s of gate; scaled. Threads may share a core.
  stallAtMost: { threads: 4s, sim: 1700ms }
  covered: [dropConsumer, originPurge, failPropose]
  state: { first: 1, last: 500, messages: 6, deleted: 494 }
