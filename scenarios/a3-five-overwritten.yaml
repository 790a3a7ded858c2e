# A3, nats-server #5543, upstream's stress values: 500,000 subjects that keep one message each, five
# of them written twice at once, so that 1, 100,002, 200,003, 300,004 and 400,005 are gone.
# Expected: all five replicas end with 2 to 500,005, 500,000 messages, 4 deleted.
version: 1
name: half a million messages without five
replicas: 5
origin:
  synthetic:
    messages: 499999
    size: 16
    gaps:
      - { after: 0, count: 1 }
      - { after: 100000, count: 1 }
      - { after: 200000, count: 1 }
      - { after: 300000, count: 1 }
      - { after: 400000, count: 1 }
expect:
  stallAtMost: { threads: 2s, sim: 2s, nats: 60s }
  state: { first: 2, last: 500005, messages: 500000, deleted: 4 }
