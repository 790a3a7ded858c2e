version: 1
name: drawn by seed 1
seed: 6
replicas: 2
election: both
origin:
  synthetic: { messages: 1, size: 0, rate: 20, gaps: [] }
faults:
  - { id: s1, clog: leader, for: 99ms, at: 16ms }
expect: { covered: [] }
sim:
  healAfter: 103ms
  faultModel: swarm
  tuning:
    preVote: true
    checkQuorum: true
    beatsCommits: false
    limits:
      electionTicksMin: 5
      electionTicksMax: 10
      heartbeatTicks: 1
      recordBytesMax: 8284
      batchBytesMax: 82840
      batchCountMax: 10000
      uncommittedBytesMax: 828400
      inflightAppendsMax: 64
      inflightBytesMax: 82840
      appendBytesMax: 828400
    window: { messages: 65536, bytes: 414200, recordBytes: 8284 }
  found:
    verdict: violated
    property: votes for newer logs
    text: r1 gave its pre-vote of term 2 to r2.1, whose log ends at 1 of term 1; its own ends at 4 of term 1
