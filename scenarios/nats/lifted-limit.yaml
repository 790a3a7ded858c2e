# A limit is lifted, the stream grows beyond it, and then the servers restart.
# Right: the old limit does not come back, so every message since the update is still there.
version: 1
name: the servers restart after a limit was lifted
streams:
  - config: { name: ORDERS, num_replicas: 3, max_msgs: 5 }
faults:
  - { id: lift, update: { max_msgs: -1 }, at: 1s }
  - { killAll: true, after: lift, delay: 5s, restartAfter: 1s }
