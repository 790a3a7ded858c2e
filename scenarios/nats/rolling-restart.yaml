# Each server in turn goes through lame-duck mode and restarts, under load.
# Right: the stream and its mirror work without the last server, and hold every acknowledged message.
version: 1
name: a rolling restart
streams:
  - config: { name: ORDERS, subjects: [orders.*], num_replicas: 3 }
    publish: { rate: 50 }
  - config: { name: MIRROR, mirror: { name: ORDERS, filter_subject: orders.a }, num_replicas: 3 }
faults:
  - { id: first, stop: r1, lameDuck: true, at: 2s, restartAfter: 1s }
  - { id: second, stop: r2, lameDuck: true, after: first, delay: 8s, restartAfter: 1s }
  - { stop: r3, lameDuck: true, after: second, delay: 8s }
