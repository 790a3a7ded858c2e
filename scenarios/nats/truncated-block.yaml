# A follower's oldest block loses its second half. No server promises to survive this.
# Right, ideally: the follower fetches the missing messages from the leader again.
version: 1
name: a follower's oldest block is truncated
streams:
  - config: { name: ORDERS, num_replicas: 3 }
    publish: { rate: 20, size: 100000 }
faults:
  - { truncate: follower, part: head, at: 10s, restartAfter: 1s }
