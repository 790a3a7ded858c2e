# A1 (d), nats-server #8152. The store already has the message that the mirror expects next, and
# rejects it as a sequence mismatch.
# Expected: the cursor moves to the store's last sequence, and the mirror requests a new consumer at
# once. The pause stays below 1 s; the health check would come after 2 s.
# The replica ends with 1 to 301, 301 messages, none deleted.
version: 1
name: a mismatch on a stored sequence is retried at once
replicas: 1               # with Raft, a server's mirror does not see this mismatch
timeScale: 0.2
origin: { synthetic: { messages: 300, rate: 200 } }
faults:
  - { storeAhead: leader, when: { applied: 100 } }
expect:
  stallAtMost: 1s         # 2.2 s of upstream, scaled, and an allowance for the machine
  covered: [storeAhead]
  state: { first: 1, last: 301, messages: 301, deleted: 0 }
