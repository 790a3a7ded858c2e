version: 1
name: drawn by seed 4
seed: 4
replicas: 3
election: timers
timeScale: 0.01
mirror: { skip: entries }
origin:
  synthetic:
    messages: 28
    size: 0
    rate: 68
    gaps:
      - { after: 0, count: 1 }
      - { after: 1, count: 10001 }
faults: []
expect: { covered: [] }
sim:
  healAfter: 579ms
  faultModel: swarm
  restAfter: 192ms
  healedTo:
    peers:
      delayMinUs: 100
      delayMaxUs: 20000
      lossPerMille: 0
      duplicatePerMille: 0
      reorderPerMille: 0
      reorderMaxUs: 20000
    origin:
      delayMinUs: 100
      delayMaxUs: 20000
      lossPerMille: 20
      duplicatePerMille: 50
      reorderPerMille: 0
      reorderMaxUs: 20000
    writeMaxUs: 1000
  tuning:
    preVote: true
    checkQuorum: true
    beatsCommits: false
    limits:
      electionTicksMin: 20
      electionTicksMax: 40
      heartbeatTicks: 5
      logEntriesMax: 100
      keptEntriesMax: 1
      keptBytesMax: 1000000
      cutEntries: 7
      cutBytes: 1
  load: { heldBack: 8, burst: null, sizeMax: 97, headersEvery: 1000000, adjacent: false }
  fates:
    - { link: r1 to r2, nth: 1, fate: doubled, byUs: 0 }
    - { link: r1 to r3, nth: 4, fate: overtaken, byUs: 137318 }
    - { link: r1 to r2, nth: 10, fate: overtaken, byUs: 62213 }
    - { link: r1 to r3, nth: 11, fate: overtaken, byUs: 163591 }
    - { link: r1 to r3, nth: 12, fate: doubled, byUs: 0 }
    - { link: r1 to r2, nth: 16, fate: doubled, byUs: 0 }
    - { link: r1 to r2, nth: 19, fate: overtaken, byUs: 20215 }
    - { link: r1 to r2, nth: 21, fate: overtaken, byUs: 164737 }
    - { link: r1 to r3, nth: 21, fate: overtaken, byUs: 113992 }
    - { link: r1 to r3, nth: 22, fate: doubled, byUs: 20935 }
    - { link: r1 to r3, nth: 23, fate: overtaken, byUs: 113261 }
    - { link: r1 to r3, nth: 23, fate: doubled, byUs: 0 }
    - { link: r1 to r2, nth: 26, fate: overtaken, byUs: 84418 }
    - { link: r1 to r3, nth: 25, fate: overtaken, byUs: 102447 }
    - { link: r1 to r3, nth: 25, fate: doubled, byUs: 69697 }
    - { link: r1 to r3, nth: 26, fate: doubled, byUs: 0 }
    - { link: r1 to r3, nth: 27, fate: overtaken, byUs: 145716 }
    - { link: r1 to r3, nth: 27, fate: doubled, byUs: 90775 }
    - { link: r3 to r1, nth: 25, fate: overtaken, byUs: 121168 }
    - { link: r1 to r3, nth: 29, fate: overtaken, byUs: 84423 }
    - { link: r1 to r3, nth: 29, fate: doubled, byUs: 0 }
    - { link: r3 to r1, nth: 26, fate: overtaken, byUs: 182902 }
    - { link: r1 to r3, nth: 36, fate: overtaken, byUs: 154772 }
    - { link: r1 to r3, nth: 42, fate: doubled, byUs: 58629 }
    - { link: r1 to r3, nth: 43, fate: doubled, byUs: 0 }
    - { link: r1 to r2, nth: 47, fate: overtaken, byUs: 180544 }
    - { link: r1 to r3, nth: 45, fate: doubled, byUs: 0 }
    - { link: r2 to r1, nth: 48, fate: overtaken, byUs: 87298 }
    - { link: r3 to r1, nth: 54, fate: overtaken, byUs: 169295 }
    - { link: r1 to r3, nth: 50, fate: overtaken, byUs: 98483 }
    - { link: r3 to r1, nth: 58, fate: overtaken, byUs: 50768 }
    - { link: r3 to r1, nth: 60, fate: overtaken, byUs: 6607 }
    - { link: r1 to r2, nth: 62, fate: overtaken, byUs: 187847 }
  found:
    verdict: violated
    property: committed on quorum
    text: entry 26 of term 1 was committed while 1 of 3 held it
