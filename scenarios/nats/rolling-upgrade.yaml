# Each server in turn restarts with the binary of --upgrade-to, under load.
# Right: every stream holds every acknowledged message that its limits allow, and the consumer delivers each one.
version: 1
name: a rolling upgrade
streams:
  - config: { name: ORDERS, subjects: [orders.*], num_replicas: 3 }
    publish: { rate: 50 }
    consumers: [books]
    fillBlocks: 3
  - config: { name: MIRROR, mirror: { name: ORDERS, filter_subject: orders.a }, num_replicas: 3 }
  - config: { name: ARCHIVE, mirror: { name: ORDERS } }
  - config: { name: LATEST, subjects: [latest.*], num_replicas: 3, max_msgs_per_subject: 5 }
  - config: { name: CACHE, num_replicas: 3, storage: memory, max_msgs: 200 }
faults:
  - { id: first, upgrade: r1, at: 2s }
  - { id: second, upgrade: r2, after: first }
  - { upgrade: r3, after: second }
