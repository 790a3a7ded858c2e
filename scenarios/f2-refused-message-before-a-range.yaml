# F2, derived from A2. As F1, with one command for the whole gap. Every store refused that command,
# and the stream was dead.
# Expected: nothing overtakes the refused message.
# Every replica ends with 1 to 16, 6 messages, 10 deleted.
version: 1
name: the message before a range is refused
origin: { synthetic: { messages: 5, rate: 20, gaps: [{ after: 5, count: 10 }] } }
mirror: { skip: range }
faults:
  - { failPropose: leader, when: { applied: 4 } }
expect:
  stallAtMost: 500ms      # 2.2 s of upstream, scaled, and an allowance for the machine
  covered: [failPropose]
  state: { first: 1, last: 16, messages: 6, deleted: 10 }
