# A1 (d), nats-server #8152. This scenario fails on purpose: it shows the behaviour before the fix.
# The store rejects a message that it already has, and no retry follows. Nothing more reaches the
# mirror, so it waits for its health check: 10 s of upstream, 2 s here. The run is stalled.
# Delete the line with onMismatch, and the run passes.
# Either way, the replica ends with 1 to 301, 301 messages, none deleted.
version: 1
name: a mismatch on a stored sequence waits for the health check (fails on purpose)
replicas: 1
timeScale: 0.2
origin: { synthetic: { messages: 300, rate: 200 } }
faults:
  - storeAhead: leader
    when: { applied: 100 }
    onMismatch: wait
expect:
  stallAtMost: 1s
  covered: [storeAhead]
  state: { first: 1, last: 301, messages: 301, deleted: 0 }
