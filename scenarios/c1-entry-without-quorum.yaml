# C1, nats-server #5957, #5987, #6027 and #6073. A leader wrote entries that it never sent. The next
# leader wrote other entries at the same indexes, and both versions stayed.
# Expected: when the old leader returns, its unsent entries are replaced.
# Every replica ends with 1 to 4,001, 4,001 messages, none deleted.
version: 1
name: entries of a leader that sends nothing
origin: { synthetic: { messages: 4000, rate: 4000 } }
faults:
  - { partition: 'from:leader', when: { applied: 1000 }, for: 600ms }
expect:
  stallAtMost: { threads: 2s, sim: 2s, nats: 60s }
  covered: [partition]
  state: { first: 1, last: 4001, messages: 4001, deleted: 0 }
