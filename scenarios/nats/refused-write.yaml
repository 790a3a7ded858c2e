# Writers compete for the keys of a bucket while its leader is cut off and replaced. The routes of
# the system account resume after the others, so both leaders get the same writes for a moment.
# Right: a write that is refused with "wrong last sequence" is not stored.
# The bug is a race, so a run can miss it.
version: 1
name: a refused compare-and-set is not stored
streams:
  - config: { name: KV_locks, subjects: [$KV.locks.>], num_replicas: 3, max_msgs_per_subject: 1 }
    publish: { rate: 1 }
    workloads: [compareAndSet]
faults:
  - { id: first, partition: 'isolate:leader', at: 1s, for: 8s, systemDelay: 2s }
  - { id: second, partition: 'isolate:leader', after: first, delay: 12s, for: 8s, systemDelay: 2s }
  - { partition: 'isolate:leader', after: second, delay: 12s, for: 8s, systemDelay: 2s }
