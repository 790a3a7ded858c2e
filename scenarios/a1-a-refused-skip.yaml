# A1 (a), nats-server #8152. The skip of a gap was refused unnoticed. The mirror's cursor stayed
# after the gap, so the next message did not follow the store.
# Expected: the cursor returns to 5, and the mirror requests a new consumer within 2 s.
# Every replica ends with 1 to 16, 6 messages, 10 deleted.
version: 1
name: the skip of a gap is refused
origin: { synthetic: { messages: 5, rate: 20, gaps: [{ after: 5, count: 10 }] } }
faults:
  - { failPropose: leader, when: { applied: 5 } }
expect:
  stallAtMost: 500ms      # 2.2 s of upstream, scaled, and an allowance for the machine
  covered: [failPropose]
  state: { first: 1, last: 16, messages: 6, deleted: 10 }
