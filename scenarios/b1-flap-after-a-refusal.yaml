# B1, nats-server #8057. A proposal failed during a loss of leadership, but its sequence still
# counted. Elected again, the same replica proposed the next message one too high.
# Expected: a refused message moves nothing.
# Every replica ends with 1 to 11, 11 messages, none deleted.
version: 1
name: a flap after a refused message
origin: { synthetic: { messages: 10, rate: 20 } }
faults:
  - { id: refused, failPropose: leader, when: { applied: 9 } }
  - { flap: leader, after: refused, delay: 60ms }
expect:
  stallAtMost: 2s
  covered: [failPropose]
  state: { first: 1, last: 11, messages: 11, deleted: 0 }
