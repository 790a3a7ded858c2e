# Streams with consumers are updated. Each new meta leader then writes a snapshot, and the servers
# restart from it.
# Right: every replica still has every consumer, and they deliver every message.
version: 1
name: consumers outlive an update and a restart
streams:
  - config: { name: ORDERS, num_replicas: 3 }
    publish: { rate: 5 }
    consumers: [books]
faults:
  - { id: restart, killAll: true, at: 1s, restartAfter: 1ms }
  - { id: update, update: { description: changed }, after: restart, delay: 5s }
  - { id: first, metaStepDown: true, after: update, delay: 1s }
  - { id: second, metaStepDown: true, after: first, delay: 1s }
  - { id: third, metaStepDown: true, after: second, delay: 1s }
  - { killAll: true, after: third, delay: 1s, restartAfter: 1ms }
expect: { stallAtMost: 45s }
