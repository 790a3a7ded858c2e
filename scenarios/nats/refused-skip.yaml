# The bug of nats-server pull request 8152. Each mirror refuses a message that is too large, and the
# next delivery mostly follows a gap. The store refuses that skip, and a server with the bug goes on as if
# it had not. Right: once the limit is lifted, the mirrors catch up.
version: 1
name: a filtered mirror refuses a message before a gap
servers: 1
streams:
  - config: { name: ORDERS, subjects: ['*'] }
    publish: { rate: 50, size: [16, 200], subjects: [a, b, c, d, e, f, g, h] }
  - config: { name: MIRROR_A, mirror: { name: ORDERS, filter_subject: a }, max_msg_size: 100 }
  - config: { name: MIRROR_B, mirror: { name: ORDERS, filter_subject: b }, max_msg_size: 100 }
faults:
  - { update: { max_msg_size: -1 }, stream: [MIRROR_A, MIRROR_B], at: 3s }
expect: { stallAtMost: 30s }
