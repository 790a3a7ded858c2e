# The journal removes what that sync covered, so the restart does not rely on it. It holds.
version: 1
name: a sync fails after a write was refused
seed: 28025064
replicas: 1
election: timers
origin:
  synthetic: { messages: 23, size: 0 }
faults:
  - { id: f1, slowDisk: leader, by: 1ms, for: 575ms, at: 3ms }
  - { id: f2, failSync: leader, restartAfter: 331ms, at: 201ms }
  - { id: f10, failWrites: leader, restartAfter: 2ms, at: 372ms, when: { moment: appendUnsynced } }
  - { id: f14, failSync: leader, restartAfter: 2ms, at: 397ms, when: { moment: appendUnsynced } }
expect: { covered: [] }
sim:
  healAfter: 548ms
  faultModel: swarm
  tuning:
    preVote: true
    checkQuorum: true
    beatsCommits: false
    journal: { sync: always, segmentBytes: 500 }
    limits:
      electionTicksMin: 20
      electionTicksMax: 40
      heartbeatTicks: 5
      logEntriesMax: 1000000
      keptEntriesMax: 5
      keptBytesMax: 1000000
      cutEntries: 100
      cutBytes: 1000000
      recordBytesMax: 8251
      batchBytesMax: 16502
      batchCountMax: 10000
      uncommittedBytesMax: 1650200
      inflightAppendsMax: 64
      inflightBytesMax: 16502
      appendBytesMax: 16502
    window: { messages: 64, bytes: 24753, recordBytes: 8251 }
  load:
    heldBack: 8
    burst: { messages: 5, everyMs: 170 }
    sizeMax: 8163
    headersEvery: 8
    adjacent: true
