# A leader can receive but not send.
# Expected: the others time out and elect a new leader, whose term reaches the old one.
# Every replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: a leader that nobody hears
election: timers
origin: { synthetic: { messages: 2000, rate: 2000 } }
faults:
  - { partition: 'from:leader', when: { applied: 200 }, for: 600ms }
expect:
  stallAtMost: { threads: 2s, sim: 2s, nats: 60s }
  covered: [partition]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
