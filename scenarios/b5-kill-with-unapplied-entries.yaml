# B5, nats-server #7460. A new leader announced itself before it had applied its log, so its mirror
# started from an outdated store.
# Expected: slow followers hold unapplied entries when the leader is killed. The next leader starts
# after the last of these entries.
# Every surviving replica ends with 1 to 121, 121 messages, none deleted.
version: 1
name: a kill while the followers are behind with applying
origin: { synthetic: { messages: 120, rate: 500 } }
faults:
  - { slow: r1, at: 0ms, by: 15ms, for: 600ms }
  - { slow: r2, at: 0ms, by: 15ms, for: 600ms }
  - { slow: r3, at: 0ms, by: 15ms, for: 600ms }
  - { kill: leader, when: { applied: 100 } }
expect:
  stallAtMost: 2s
  covered: [slow, kill]
  state: { first: 1, last: 121, messages: 121, deleted: 0 }
