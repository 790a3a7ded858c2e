# A5, nats-server #4249. The leader jumped in its own store only. If it was killed right then, the
# others had to start again.
# Expected: the leader is cut off as it jumps, and is killed. The next leader jumps again.
# Every surviving replica ends with 1,000,000,000 to 1,000,000,999, 1,000 messages, none deleted.
version: 1
name: the jump to a high first sequence is lost with its leader
origin: { synthetic: { messages: 999, gaps: [{ after: 0, count: 999999999 }] } }
faults:
  - { id: mute, partition: 'from:leader', when: { term: 1 }, for: 600ms }
  - { kill: leader, after: mute, delay: 50ms }
expect:
  stallAtMost: { threads: 2s, sim: 2s, nats: 60s }
  covered: [partition, kill]
  state: { first: 1000000000, last: 1000000999, messages: 1000, deleted: 0 }
