# The only server with the messages is killed just after the stream got two more replicas.
# Right: the empty replicas elect no leader, and no acknowledged message is lost.
version: 1
name: the leader is killed while its stream scales up
streams:
  - config: { name: ORDERS, num_replicas: 3 }
    publish: { rate: 50, size: 20KiB }
faults:
  - { id: down, update: { num_replicas: 1 }, at: 2s }
  - { id: up, update: { num_replicas: 3 }, after: down, delay: 3s }
  - { kill: leader, after: up, restartAfter: 15s }
