# A1 (a), nats-server #8152. This scenario fails on purpose: it shows the bug itself. The leader
# treats a refused skip of 6 to 15 as done, so message 16 is committed while the stores are at 5.
# That violates the run, although the stores reject the message and the mirror then fetches it again.
# Delete the line with onRefusedSkip, and the run passes: the mirror rolls back at the refusal.
# Either way, every replica ends with 1 to 16, 6 messages, 10 deleted.
version: 1
name: the leader ignores a refused skip (fails on purpose)
origin: { synthetic: { messages: 5, rate: 20, gaps: [{ after: 5, count: 10 }] } }
faults:
  - failPropose: leader
    when: { applied: 5 }
    onRefusedSkip: ignore
expect:
  covered: [failPropose]
  state: { first: 1, last: 16, messages: 6, deleted: 10 }
