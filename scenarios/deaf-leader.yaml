# A leader that can send but not receive prevents an election for ever.
# Expected: no majority answers it, so it steps down and another replica is elected.
# Every replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: a leader that hears nobody
election: timers
origin: { synthetic: { messages: 2000, rate: 2000 } }
faults:
  - { partition: 'to:leader', when: { applied: 200 }, for: 800ms }
expect:
  stallAtMost: { threads: 2s, sim: 2s, nats: 60s }
  covered: [partition]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
