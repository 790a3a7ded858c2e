version: 1
name: drawn by seed 101
seed: 101
replicas: 2
election: conductor
origin:
  synthetic: { messages: 1, size: 0 }
faults:
  - { id: f4, killAll: all, restartAfter: 1ms, at: 16ms }
expect: { covered: [] }
sim:
  healAfter: 17ms
  found:
    verdict: violated
    property: votes for newer logs
    text: r1.1 voted for r2.1 in term 2, whose log ends at 0 of term 0; its own ends at 1 of term 1
