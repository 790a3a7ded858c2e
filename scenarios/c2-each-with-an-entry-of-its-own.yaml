# C2, nats-server #6944, #6951, #6072 and #7151. Leaders took turns. One caught the next up with
# entries of an earlier term, and the responses counted as a majority.
# Expected: three leaders are cut off in turn, the first while it alone holds a batch. That entry is
# never committed.
# Every replica ends with 1 to 8,001, 8,001 messages, none deleted.
version: 1
name: leaders are cut off with entries that nobody has
election: timers
origin: { synthetic: { messages: 8000, rate: 4000 } }
faults:
  - { partition: 'isolate:leader', when: { appended: { on: 1, of: 3 } }, for: 450ms, every: 600ms, repeat: 3 }
expect:
  stallAtMost: 2s
  covered: [partition]
  state: { first: 1, last: 8001, messages: 8001, deleted: 0 }
