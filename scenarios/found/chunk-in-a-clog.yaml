# The leader's next probe overtakes the chunk, so the leader is right to send it again. It holds.
version: 1
name: a clog holds a chunk when the run heals
seed: 27022803
replicas: 1
election: both
origin:
  synthetic: { messages: 62, size: 1, rate: 125 }
faults:
  - { id: f1, stepDown: leader, at: 0ms, when: { moment: elected } }
  - { id: f5, clog: leader, way: both, for: 12ms, at: 0ms, when: { moment: changing } }
  - { id: f10, addReplica: next, at: 545ms }
  - { id: f14, addReplica: next, at: 676ms }
expect: { covered: [] }
sim:
  healAfter: 681ms
  faultModel: swarm
  tuning:
    preVote: true
    checkQuorum: true
    beatsCommits: false
    limits:
      electionTicksMin: 5
      electionTicksMax: 10
      heartbeatTicks: 1
      logEntriesMax: 10
      keptEntriesMax: 1
      keptBytesMax: 1000000
      cutEntries: 1
      cutBytes: 1
      recordBytesMax: 8096
      batchBytesMax: 16192
      batchCountMax: 7
      uncommittedBytesMax: 161920
      inflightAppendsMax: 8
      inflightBytesMax: 16192
      appendBytesMax: 1
    window: { messages: 5, bytes: 24288, recordBytes: 8096 }
  load: { heldBack: 3, burst: null, sizeMax: 8008, headersEvery: 8, adjacent: true }
  conditions:
    writeMaxUs: 5000
    driftPerMille: 100
    peers:
      delayMinUs: 1000
      delayMaxUs: 2000
      lossPerMille: 0
      duplicatePerMille: 0
      reorderPerMille: 0
      reorderMaxUs: 0
