# B3, nats-server #5666 and #7297. Proposals in a leader's queue survived its step-down, and the
# former leader still appended them.
# Expected: proposals that reached no follower vanish, and the next leader resumes from its own
# store.
# Every replica ends with 1 to 20,001, 20,001 messages, none deleted.
version: 1
name: a step-down with proposals that reached nobody
origin: { synthetic: { messages: 20000, rate: 20000 } }
faults:
  - { id: mute, partition: 'from:leader', when: { applied: 5000 }, for: 400ms }
  - { stepDown: leader, to: none, after: mute, delay: 50ms }
expect:
  stallAtMost: 2s
  covered: [partition, stepDown]
  state: { first: 1, last: 20001, messages: 20001, deleted: 0 }
