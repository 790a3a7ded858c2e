# D4, nats-server #6943. The end marker of a deposed leader ended a catch-up early.
# Expected: the leader changes during a catch-up while snapshot chunks arrive late, twice and out of
# order. A chunk counts only if it continues the store.
# Every surviving replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: late chunks of an old leader
replicas: 5
log: { keep: 16KiB }
origin: { synthetic: { messages: 2000, rate: 4000 } }
faults:
  - { kill: r5, when: { applied: 200 }, restartAfter: 300ms }
  - { link: 'to:r5', when: { phase: snapshot }, latency: 1ms..20ms, duplicate: 0.5, reorder: 0.5, for: 300ms }
  - { stepDown: leader, when: { phase: snapshot } }
expect:
  stallAtMost: 2s
  covered: [kill, link, stepDown]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
