/** The configuration of a test's stream, and the check of its literal keys at compile time. */
import type { Spelt } from '../../scenario/literal-checks.js';

/**
 * The configuration of a stream, with the server's field names, such as `max_age`. A value of this
 * type may have any key, such as one of a newer server.
 */
export type StreamConfig = Readonly<Record<string, unknown>> & {
  readonly name: string;
  readonly subjects?: readonly string[];
};

/** The keys whose value is one of a few words. */
interface Words {
  retention: 'limits' | 'interest' | 'workqueue';
  storage: 'file' | 'memory';
  discard: 'old' | 'new';
  compression: 'none' | 's2';
  persist_mode: 'default' | 'async' | '';
}

/** The other keys of `StreamConfig` in server/stream.go of nats-server 2.9 to 2.15. */
type OtherKey =
  | 'name'
  | 'description'
  | 'metadata'
  | 'subjects'
  | 'subject_transform'
  | 'subject_delete_marker_ttl'
  | `max_${'consumers' | 'msgs' | 'bytes' | 'age' | 'msgs_per_subject' | 'msg_size'}`
  | `allow_${'direct' | 'rollup_hdrs' | 'atomic' | 'batched'}`
  | `allow_msg_${'ttl' | 'counter' | 'schedules'}`
  | `deny_${'delete' | 'purge'}`
  | 'discard_new_per_subject'
  | 'duplicate_window'
  | 'consumer_limits'
  | 'num_replicas'
  | 'placement'
  | 'no_ack'
  | 'first_seq'
  | 'mirror'
  | 'mirror_direct'
  | 'sources'
  | 'republish'
  | 'sealed'
  | 'template_owner';

/** A literal configuration without a misspelt key or word. */
export type CheckedStreamConfig<C> = C extends unknown ? CheckedKeys<C> : never;

type CheckedKeys<C> = string extends keyof C
  ? C
  : {
      [K in keyof C]: K extends keyof Words
        ? Spelt<C[K], Words[K]>
        : K extends OtherKey
          ? C[K]
          : { unknownKey: K };
    };

/**
 * Fits a caller's own type parameter, for which `CheckedStreamConfig` cannot be evaluated. Its
 * constraint has values of type `unknown`, which a literal has not.
 */
export type GenericStreamConfig<V> = Readonly<Record<string, V>> &
  (unknown extends V ? unknown : never);
