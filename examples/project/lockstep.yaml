# A scenario: the stream, the faults and the expected end. lockstep run lockstep.yaml runs it.
version: 1
name: a step-down in the middle of a gap, then a kill
origin: { synthetic: { messages: 2000, rate: 2000, gaps: [{ after: 1000, count: 25000 }] } }
faults:
  - { id: first, stepDown: leader, when: { skipped: 10000 } } # in the middle of the gap
  - { kill: leader, after: first, delay: 200ms }
expect:
  stallAtMost: 2s
  covered: [stepDown, kill]
