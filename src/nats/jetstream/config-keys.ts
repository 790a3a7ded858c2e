/** The keys of `StreamConfig` in server/stream.go of nats-server 2.9 to 2.15. */

/** The keys whose value is one of a few words. */
export const WORD_KEYS = {
  retention: ['limits', 'interest', 'workqueue'],
  storage: ['file', 'memory'],
  discard: ['old', 'new'],
  compression: ['none', 's2'],
  persist_mode: ['default', 'async', ''],
} as const;

/** The keys whose value is a number of nanoseconds. */
export const DURATION_KEYS = ['max_age', 'duplicate_window', 'subject_delete_marker_ttl'] as const;

export const OTHER_KEYS = [
  'name',
  'description',
  'metadata',
  'subjects',
  'subject_transform',
  'max_consumers',
  'max_msgs',
  'max_bytes',
  'max_msgs_per_subject',
  'max_msg_size',
  'allow_direct',
  'allow_rollup_hdrs',
  'allow_atomic',
  'allow_batched',
  'allow_msg_ttl',
  'allow_msg_counter',
  'allow_msg_schedules',
  'deny_delete',
  'deny_purge',
  'discard_new_per_subject',
  'consumer_limits',
  'num_replicas',
  'placement',
  'no_ack',
  'first_seq',
  'mirror',
  'mirror_direct',
  'sources',
  'republish',
  'sealed',
  'template_owner',
] as const;
