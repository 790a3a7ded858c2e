# A mirror of one replica gets two more, and nothing else happens.
# Right: it goes on mirroring.
version: 1
name: a mirror scales up
streams:
  - config: { name: ORDERS }
  - config: { name: MIRROR, mirror: { name: ORDERS } }
faults:
  - { update: { num_replicas: 3 }, stream: MIRROR, at: 2s }
