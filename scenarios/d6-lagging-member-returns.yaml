# D6, nats-server #5939, #5986 and #7293. One replica lagged, the leader went away, and a third
# replica wiped its log because it could not catch up. Then the lagging replica could lead.
# Expected: a lagging replica never leads.
# Every surviving replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: the leader goes as a member that was behind returns
replicas: 5
origin: { synthetic: { messages: 2000, rate: 2000 } }
faults:
  - { id: behind, partition: 'isolate:follower', when: { applied: 10 }, for: 600ms }
  - { kill: leader, after: behind, delay: 550ms }
expect:
  stallAtMost: { threads: 2s, sim: 2s, nats: 60s }
  covered: [partition, kill]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
