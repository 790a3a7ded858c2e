# E3, nats-server #3041, #5366, #5389 and a report in #8323. The consumer vanished unnoticed and a
# mirror stalled, in one report for 22 hours.
# Expected: the mirror notices after 10 to 20 s of silence.
# Every replica ends with 1 to 41, 41 messages, none deleted.
version: 1
name: the origin forgets the consumer
origin: { synthetic: { messages: 40, rate: 100 } }
faults:
  - { dropConsumer: origin, when: { applied: 20 } }
expect:
  # 20.2 s, scaled. Threads may share a core.
  stallAtMost: { threads: 3s, sim: 1010ms, nats: 60s }
  covered: [dropConsumer]
  state: { first: 1, last: 41, messages: 41, deleted: 0 }
