# C2, nats-server #6944, #6951, #6072 and #7151. Leaders took turns. One caught the next up with
# entries of an earlier term, and the responses counted as a majority.
# Expected: an entry of an earlier term commits only with an entry of the current term. No committed
# entry is replaced.
# Every replica ends with 1 to 10,001, 10,001 messages, none deleted.
version: 1
name: three leaders in turn are cut off
origin: { synthetic: { messages: 10000, rate: 4000 } }
faults:
  - { partition: 'isolate:leader', when: { applied: 50 }, for: 450ms, every: 650ms, repeat: 3 }
expect:
  stallAtMost: { threads: 2s, sim: 2s, nats: 60s }
  covered: [partition]
  state: { first: 1, last: 10001, messages: 10001, deleted: 0 }
