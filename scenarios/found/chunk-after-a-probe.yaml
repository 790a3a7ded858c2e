# The chunk takes the place of the probe, so the leader's window is empty again. It holds.
version: 1
name: a chunk overtakes a probe that fills the window
seed: 26000866
replicas: 5
election: timers
timeScale: 0.01
mirror: { skip: range }
origin:
  synthetic: { messages: 165, size: 151, rate: 84, gaps: [] }
faults:
  - { id: f2, partition: to:leader, for: 357ms, at: 272ms }
expect: { covered: [] }
sim:
  healAfter: 2137ms
  faultModel: swarm
  core: [ r2, r3, r4, r5 ]
  restAfter: 42ms
  conditions:
    peers:
      delayMinUs: 1000
      delayMaxUs: 2000
      lossPerMille: 1
      duplicatePerMille: 200
      reorderPerMille: 200
      reorderMaxUs: 50000
    origin:
      delayMinUs: 100
      delayMaxUs: 200
      lossPerMille: 0
      duplicatePerMille: 0
      reorderPerMille: 0
      reorderMaxUs: 500
    control:
      delayMinUs: 20
      delayMaxUs: 20
      lossPerMille: 50
      duplicatePerMille: 10
      reorderPerMille: 10
      reorderMaxUs: 5000
    writeMinUs: 10
    writeMaxUs: 20000
    driftPerMille: 20
  tuning:
    preVote: true
    checkQuorum: false
    beatsCommits: false
    limits:
      electionTicksMin: 10
      electionTicksMax: 20
      heartbeatTicks: 2
      logEntriesMax: 100
      keptEntriesMax: 50
      keptBytesMax: 1000
      cutEntries: 1
      cutBytes: 5000
      recordBytesMax: 339
      batchBytesMax: 678
      batchCountMax: 1
      uncommittedBytesMax: 67800
      inflightAppendsMax: 2
      inflightBytesMax: 678
      appendBytesMax: 6780
    window: { messages: 1, bytes: 1017, recordBytes: 339 }
  load: { heldBack: 3, burst: null, sizeMax: 251, headersEvery: 1, adjacent: false }
