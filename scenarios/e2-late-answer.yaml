# E2, nats-server #8356. The first request for a consumer was refused so late that a second one was
# in flight. The mirror took the old refusal as the response to the new request.
# Expected: the refusal is ignored, and the second consumer is used.
# Every replica ends with 1 to 191, 91 messages, 100 deleted.
version: 1
name: a refusal comes after the next request
origin: { synthetic: { messages: 90, rate: 100, gaps: [{ after: 60, count: 100 }] } }
faults:
  - { id: gone, dropConsumer: origin, when: { applied: 20 } }
  - { refuseOpening: origin, after: gone }
  - { link: all, between: origin, after: gone, latency: 2100ms, for: 1s }
expect:
  # Silence of up to 20 s, 40.2 s for a request without answer; scaled, 0.6 s of link. Threads may share
  # a core.
  stallAtMost: { threads: 8s, sim: 3600ms }
  covered: [dropConsumer, refuseOpening, link]
  state: { first: 1, last: 191, messages: 91, deleted: 100 }
