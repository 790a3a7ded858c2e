# One follower misses messages, the other loses its disk, and the leader is away.
# Right: the empty replica does not help to elect the stale one, so nothing is lost.
version: 1
name: an empty and a stale replica are left alone
streams:
  - config: { name: ORDERS, num_replicas: 3 }
    publish: { rate: 50 }
faults:
  - { id: stale, kill: follower, at: 1s, restartAfter: 14s }
  - { id: empty, wipe: follower, after: stale, delay: 13s, restartAfter: 1s }
  - { kill: leader, after: empty, restartAfter: 25s }
