# E1, nats-server #4884, #5379, #6981, #7265, #8111 and #6454. Attempts to create the consumer came
# in storms, or so rarely that a mirror stalled long after the origin was back.
# Expected: at most one attempt in 2 s, and each failure adds 10 s of waiting.
# Every replica ends with 1 to 41, 41 messages, none deleted.
version: 1
name: two tries to make the consumer are refused
origin: { synthetic: { messages: 40, rate: 100 } }
faults:
  - { id: refusing, refuseOpening: origin, times: 2, when: { applied: 20 } }
  - { dropConsumer: origin, after: refusing }
expect:
  # Silence of up to 20 s, then 12.2 s and 22.2 s; scaled. Threads may share a core.
  stallAtMost: { threads: 6s, sim: 2750ms }
  covered: [refuseOpening, dropConsumer]
  state: { first: 1, last: 41, messages: 41, deleted: 0 }
