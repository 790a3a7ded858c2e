# Common kinds of stream, with several full storage blocks. Any three seeds in a row inject every
# kind of fault that servers promise to survive.
# Right: every stream holds every acknowledged message that its limits allow, and the consumer
# delivers them.
version: 1
name: common streams meet every kind of fault
fillBlocks: 3
streams:
  - config: { name: ORDERS, subjects: [orders.*], num_replicas: 3 }
    publish: { rate: 50, size: [128, 4KiB] }
    consumers: [books]
  - config: { name: LATEST, subjects: [latest.*], num_replicas: 3, max_msgs_per_subject: 5 }
  - config: { name: LOG }
faults: generated
