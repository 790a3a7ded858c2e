# A leader whose clock is slow sends heartbeats too rarely.
# Expected: it is replaced, and learns that from the next leader's term. Once its clock is right
# again, it follows.
# Every replica ends with 1 to 9, 9 messages, none deleted.
version: 1
name: the clock of a leader is slow
election: timers
origin: { synthetic: { messages: 8, rate: 2 } }
faults:
  - { clockRate: leader, factor: 0.1, when: { applied: 2 }, for: 1500ms }
expect:
  stallAtMost: 3s
  covered: [clockRate]
  state: { first: 1, last: 9, messages: 9, deleted: 0 }
