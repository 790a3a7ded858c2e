# E5, nats-server #6206 and #8384. Once the new origin had passed the mirror's last sequence, its
# messages were stored after the old ones: two streams in one copy.
# Expected: the mirror reports that it diverged, and stores nothing of the new origin.
# Every replica ends with 1 to 20, 20 messages, none deleted.
version: 1
name: the origin is recreated with more messages
origin: { synthetic: { messages: 20, rate: 5 } }
faults:
  - { originRecreate: 24, when: { applied: 20 } }
expect:
  covered: [originRecreate]
  mirror: diverged
  state: { first: 1, last: 20, messages: 20, deleted: 0 }
