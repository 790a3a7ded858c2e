# D6, nats-server #5939, #5986 and #7293. Replicas lost their Raft state, and a replica that lacked
# entries could then lead.
# Expected: one of five is wiped and no longer votes. When the leader is killed, the three complete
# replicas elect one of themselves.
# Every surviving replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: a wiped member has no voice
replicas: 5
origin: { synthetic: { messages: 2000, rate: 4000 } }
faults:
  - { id: gone, wipe: follower, when: { applied: 500 } }
  - { kill: leader, after: gone, delay: 20ms }
expect:
  stallAtMost: { threads: 2s, sim: 2s, nats: 60s }
  covered: [wipe, kill]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
