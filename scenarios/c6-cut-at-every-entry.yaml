# C6, nats-server #7620, #8321, #7095. A log that did not begin right after its snapshot was reset.
# Expected: no applied entry is kept, so every entry is a boundary. A replica that returns continues
# exactly after its last snapshot chunk.
# Every surviving replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: a log that is cut at every entry
replicas: 5
log: { keep: 1B }
origin: { synthetic: { messages: 2000, rate: 4000 } }
faults:
  - { kill: r5, when: { applied: 200 }, restartAfter: 300ms }
  - { stepDown: leader, when: { phase: snapshot } }
expect:
  stallAtMost: 2s
  covered: [kill, stepDown]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
