# A stream with a consumer is updated between two snapshots of the servers' metadata. A server
# writes one when it stops, and when it becomes the meta leader.
# Right: after a restart every replica still has the consumer, and it delivers every message.
version: 1
name: a consumer outlives an update and a restart
streams:
  - config: { name: ORDERS, num_replicas: 3 }
    publish: { rate: 5 }
    consumers: [books]
faults:
  - { stop: r1, at: 1s, restartAfter: 1ms }
  - { stop: r2, at: 1s, restartAfter: 1ms }
  - { id: restart, stop: r3, at: 1s, restartAfter: 1ms }
  - { id: update, update: { description: changed }, after: restart, delay: 3s }
  - { id: first, metaStepDown: true, after: update, delay: 1s }
  - { id: second, metaStepDown: true, after: first, delay: 1s }
  - { killAll: true, after: second, delay: 1s, restartAfter: 1ms }
expect: { stallAtMost: 45s }
