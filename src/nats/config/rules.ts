/**
 * What becomes of each setting of a user's configuration. Only a setting that is listed here can
 * reach a server. Upstream: opts.go of 2.15.2.
 */

/**
 * - `keep`: it can hold no address, and no path that a server writes.
 * - `secret`: it is kept, and hidden in everything that people read.
 * - `replace`: lockstep gives each server a value of its own.
 * - `leaveOut`: it would reach outside the test, or hide something from it.
 */
export type Action = 'keep' | 'secret' | 'replace' | 'leaveOut';

export interface Rule {
  /** The first of its spellings. */
  readonly name: string;
  readonly action: Action;
  /** For a block, or each block of a list: the rules for its keys, by lower-case spelling. */
  readonly keys?: Rules;
  /** For a block whose keys the user names: the rule for each value. */
  readonly each?: Rule;
  /** The action where lockstep brings its own accounts, if it is another one. */
  readonly withOwnAccounts?: Action;
}

export type Rules = ReadonlyMap<string, Rule>;

type Row = readonly [names: string, rule: Action | Omit<Rule, 'name'>];

/** Spaces separate settings, and bars the spellings of one setting. */
function table(...rows: readonly Row[]): Rules {
  const entries = rows.flatMap(([names, given]) =>
    names.split(' ').flatMap((setting) => {
      const spellings = setting.split('|');
      const rule = {
        name: spellings[0]!,
        ...(typeof given === 'string' ? { action: given } : given),
      };
      return spellings.map((spelling) => [spelling, rule] as const);
    }),
  );
  return new Map(entries);
}

function block(...rows: readonly Row[]): Omit<Rule, 'name'> {
  return { action: 'keep', keys: table(...rows) };
}

function access(
  withOwnAccounts: Action,
  rule: Omit<Rule, 'name'> = { action: 'keep' },
): Omit<Rule, 'name'> {
  return { ...rule, withOwnAccounts };
}

const PERMISSIONS = block(
  ['pub|publish|import sub|subscribe|export', block(['allow deny', 'keep'])],
  [
    'allow_responses|publish_allow_responses',
    block(['max|max_msgs|max_messages|max_responses expires|expiration|ttl', 'keep']),
  ],
);

const USERS = block(
  ['user|username nkey allowed_connection_types|connection_types|clients proxy_required', 'keep'],
  ['password|pass', 'secret'],
  ['permissions|permission|authorization', PERMISSIONS],
);

const AUTHORIZATION = block(
  ['user|username timeout proxy_required', 'keep'],
  ['password|pass token', 'secret'],
  ['users', USERS],
  ['default_permissions|default_permission|permissions', PERMISSIONS],
  [
    'auth_callout|auth_hook',
    block(['issuer account|acc auth_users|users xkey|key allowed_accounts', 'keep']),
  ],
);

const ACCOUNT = block(
  ['nkey mappings|maps', 'keep'],
  ['users', USERS],
  ['default_permissions', PERMISSIONS],
  ['imports', block(['stream service prefix to share allow_trace', 'keep'])],
  [
    'exports',
    block(
      ['stream service accounts latency account_token_position allow_trace', 'keep'],
      [
        'response|response_type threshold|response_threshold|response_max_time|response_time',
        'keep',
      ],
    ),
  ],
  [
    'jetstream',
    block(
      ['max_memory|max_mem|mem|memory max_store|max_file|max_disk|store|disk', 'keep'],
      ['max_streams|streams max_consumers|consumers max_ack_pending cluster_traffic', 'keep'],
      ['max_bytes_required|max_stream_bytes|max_bytes', 'keep'],
      ['mem_max_stream_bytes|memory_max_stream_bytes', 'keep'],
      ['disk_max_stream_bytes|store_max_stream_bytes', 'keep'],
    ),
  ],
  [
    'limits',
    block(
      ['max_connections|max_conn max_subscriptions|max_subs', 'keep'],
      ['max_payload|max_pay max_leafnodes|max_leafs', 'keep'],
    ),
  ],
  ['msg_trace|trace_dest', block(['dest sampling', 'keep'])],
);

/** A server only reads these files. */
const TLS = block(
  ['cert_file key_file ca_file', 'keep'],
  ['certs|certificates', block(['cert_file key_file', 'keep'])],
  ['insecure verify verify_and_map verify_cert_and_check_known_urls pinned_certs', 'keep'],
  ['cipher_suites allow_insecure_cipher_suites curve_preferences min_version', 'keep'],
  ['timeout connection_rate_limit handshake_first|first|immediate', 'keep'],
  ['ocsp_peer cert_store cert_match_by cert_match ca_certs_match', 'leaveOut'],
  ['cert_match_skip_invalid', 'leaveOut'],
);

const RESOLVER = block(
  ['type allow_delete hard_delete limit ttl interval timeout', 'keep'],
  ['dir', 'replace'],
);

const JETSTREAM = block(
  ['max_memory_store|max_mem_store|max_mem max_file_store|max_file', 'keep'],
  ['domain sync_interval|sync cipher strict unique_tag enabled|enable', 'keep'],
  ['key|ek|encryption_key prev_key|prev_ek|prev_encryption_key', 'secret'],
  ['max_outstanding_catchup max_buffered_size max_buffered_msgs max_concurrent_io', 'keep'],
  ['request_queue_limit info_queue_limit meta_compact meta_compact_size meta_compact_sync', 'keep'],
  [
    'limits',
    block(
      ['max_ack_pending max_ha_assets max_request_batch default_max_consumers', 'keep'],
      ['duplicate_window', 'keep'],
      ['batch', block(['max_inflight_per_stream max_inflight_total max_msgs timeout', 'keep'])],
    ),
  ],
  ['store_dir|storedir|store', 'replace'],
  // The hint makes a server wait for a leaf node.
  ['extension_hint tpm', 'leaveOut'],
);

const CLUSTER = block(
  ['pool_size ping_interval ping_max write_deadline write_timeout', 'keep'],
  ['compression', block(['mode rtt_thresholds|thresholds|rtts|rtt', 'keep'])],
  ['accounts', access('leaveOut')],
  ['name listen port host|net routes cluster_advertise|advertise no_advertise', 'replace'],
  ['authorization tls permissions connect_retries connect_backoff', 'leaveOut'],
);

export const SETTINGS: Rules = table(
  ['max_payload max_pending max_control_line max_connections|max_conn', 'keep'],
  ['max_subscriptions|max_subs max_sub_tokens|max_subscription_tokens max_closed_clients', 'keep'],
  ['ping_interval ping_max write_deadline write_timeout lame_duck_duration', 'keep'],
  ['disable_sublist_cache|no_sublist_cache no_header_support no_fast_producer_stall', 'keep'],
  ['server_tags server_metadata feature_flags', 'keep'],
  ['debug connect_error_reports reconnect_error_reports', 'keep'],
  ['jetstream', JETSTREAM],
  ['cluster', CLUSTER],

  ['accounts', access('replace', { action: 'keep', each: { name: '*', ...ACCOUNT } })],
  ['authorization', access('replace', AUTHORIZATION)],
  ['system_account|system no_auth_user lame_duck_grace_period', access('replace')],
  ['tls', access('leaveOut', TLS)],
  ['allow_non_tls mappings|maps default_js_domain proxies', access('leaveOut')],
  ['no_system_account|no_system|no_sys_acc trusted|trusted_keys', access('leaveOut')],
  ['operator|operators|roots|root|root_operators|root_operator', access('leaveOut')],
  ['resolver|account_resolver|accounts_resolver', access('leaveOut', RESOLVER)],
  ['resolver_preload resolver_pinned_accounts', access('leaveOut')],
  ['default_sentinel', access('leaveOut', { action: 'secret' })],

  ['server_name listen host|net port http http_port|monitor_port http_base_path', 'replace'],
  ['store_dir|storedir log_file|logfile ports_file_dir', 'replace'],

  ['client_advertise gateway leafnodes|leaf websocket|ws mqtt proxy_protocol', 'leaveOut'],
  ['https https_port prof_port prof_block_rate ocsp ocsp_cache resolver_tls', 'leaveOut'],
  ['pid_file|pidfile syslog remote_syslog', 'leaveOut'],
  ['logfile_size_limit|log_size_limit logfile_max_num|log_max_num', 'leaveOut'],
  // lockstep reads the times in a log. A trace would put the bodies of messages there.
  ['logtime logtime_utc trace trace_verbose trace_headers max_traced_msg_len', 'leaveOut'],
);
