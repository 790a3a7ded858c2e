# The bug of nats-server pull request 8152. Each mirror refuses a message that is too large, and the
# next delivery mostly follows a gap. The store refuses that skip, and a server with the bug goes on as if
# it had not. Right: once the limit is lifted, the mirrors catch up.
# A mirror that gets both deliveries at once retries instead, so there are several.
version: 1
name: a filtered mirror refuses a message before a gap
servers: 1
streams:
  - config: { name: ORDERS, subjects: ['*'] }
    publish: { rate: 10, size: [16, 200], subjects: [a, b, c, d, e, f] }
  - config: { name: A, mirror: { name: ORDERS, filter_subject: a }, max_msg_size: 100 }
  - config: { name: B, mirror: { name: ORDERS, filter_subject: b }, max_msg_size: 100 }
  - config: { name: C, mirror: { name: ORDERS, filter_subject: c }, max_msg_size: 100 }
  - config: { name: D, mirror: { name: ORDERS, filter_subject: d }, max_msg_size: 100 }
  - config: { name: E, mirror: { name: ORDERS, filter_subject: e }, max_msg_size: 100 }
  - config: { name: F, mirror: { name: ORDERS, filter_subject: f }, max_msg_size: 100 }
faults:
  - { update: { max_msg_size: -1 }, at: 6s }
expect: { stallAtMost: 30s }
