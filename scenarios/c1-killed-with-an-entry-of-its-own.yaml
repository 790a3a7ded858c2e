# C1, nats-server #5957, #5987, #6027 and #6073. A leader was killed with an entry that nobody else
# had, and kept it when it came back.
# Expected: the leader is killed while it alone holds a batch. The next leader writes other entries
# there. The old leader returns from its journal and drops its entry.
# Every replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: a leader is killed with an entry of its own
origin: { synthetic: { messages: 2000, rate: 2000 } }
faults:
  - { kill: leader, when: { appended: { on: 1, of: 3 } }, restartAfter: 500ms }
expect:
  stallAtMost: 2s
  covered: [kill]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
