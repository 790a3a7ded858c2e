# A mirror of one replica is full for a moment, and then gets more room.
# Right: it holds every message of the origin under the origin's sequence.
version: 1
name: a mirror is full for a moment
servers: 1
streams:
  - config: { name: ORDERS }
    publish: { rate: 2 }
  - config: { name: MIRROR, mirror: { name: ORDERS }, max_msgs: 5, discard: new }
faults:
  - { update: { max_msgs: -1 }, stream: MIRROR, at: 3s }
expect: { stallAtMost: 30s }
