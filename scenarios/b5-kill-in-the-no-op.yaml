# B5, nats-server #7460. A new leader announced itself before it had applied its log, so its mirror
# started from an outdated store.
# Expected: the successor of a step-down is killed before it applies its no-op, so it never creates
# a consumer. The next leader starts after the committed messages.
# Every surviving replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: a kill of a leader in its no-op
origin: { synthetic: { messages: 2000, rate: 4000 } }
faults:
  - { stepDown: leader, when: { applied: 500 } }
  - { kill: leader, when: { phase: noop } }
expect:
  stallAtMost: 2s
  covered: [stepDown, kill]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
