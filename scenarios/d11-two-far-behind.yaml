# D11, nats-server #8519 and #8523. Two followers came back far behind under sustained load. The
# leader kept restarting their catch-up towards a moving end.
# Expected: the catch-up ends.
# Every replica ends with 1 to 40,001, 40,001 messages, none deleted.
version: 1
name: two followers catch up under load
replicas: 5
origin: { synthetic: { messages: 40000, rate: 20000 } }
faults:
  - { freeze: r4, at: 100ms, for: 900ms }
  - { freeze: r5, at: 110ms, for: 900ms }
expect:
  stallAtMost: { threads: 2s, sim: 2s, nats: 60s }
  covered: [freeze]
  state: { first: 1, last: 40001, messages: 40001, deleted: 0 }
