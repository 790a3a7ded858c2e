# E5, nats-server #6206 and #8384. The origin was deleted and created again with fewer messages. The
# mirror stayed as it was, at lag 0, without an error.
# Expected: the mirror reports that it diverged.
# Every replica ends with 1 to 20, 20 messages, none deleted.
version: 1
name: the origin is recreated with fewer messages
origin: { synthetic: { messages: 20, rate: 5 } }
faults:
  - { originRecreate: 5, when: { applied: 20 } }
expect:
  covered: [originRecreate]
  mirror: diverged
  state: { first: 1, last: 20, messages: 20, deleted: 0 }
