# The leader dies and is replaced under load.
# Expected: the others remove the dead replica. A new one takes its name, catches up and votes.
# Every surviving replica ends with 1 to 2,001, 2,001 messages, none deleted.
version: 1
name: a dead member is replaced
replicas: 3
origin: { synthetic: { messages: 2000, rate: 4000 } }
faults:
  - { id: dead, kill: leader, when: { applied: 300 } }
  - { replace: down, after: dead, delay: 20ms }
expect:
  stallAtMost: 2s
  covered: [kill, replace]
  state: { first: 1, last: 2001, messages: 2001, deleted: 0 }
