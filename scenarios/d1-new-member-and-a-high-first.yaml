# D1, nats-server #3516, #3567, #3596. A follower whose first sequence differed from that of the
# snapshot was reset again and again.
# Expected: the stream begins at 5,001. A new replica takes that first sequence from the leader's
# store.
# Every surviving replica ends with 5,001 to 7,001, 2,001 messages, none deleted.
version: 1
name: a new member adopts a high first sequence
replicas: 3
log: { keep: 16KiB }
origin: { synthetic: { messages: 2000, rate: 4000, gaps: [{ after: 0, count: 5000 }] } }
faults:
  - { addReplica: r4, when: { applied: 1000 } }
expect:
  stallAtMost: 2s
  covered: [addReplica]
  state: { first: 5001, last: 7001, messages: 2001, deleted: 0 }
