/**
 * The part of a configuration that is safe to share. It is based on an allowlist, so a new key, or a key from a later
 * version, is withheld until it is added here.
 */

import { isFileOnly } from "./cluster_settings.js";
import { isSecretSetting } from "./secrets.js";

export interface RedactedConfiguration {
  readonly shown: unknown;
  /** The withheld strings. They may also appear elsewhere, such as in the log of a failed command. */
  readonly withheld: readonly string[];
}

export const WITHHELD = "(not shown)";

/** `all` allows the value and all its children. A function returns null to withhold a value. */
type Allowlist = "all" | ((value: unknown) => unknown) | { readonly [key: string]: Allowlist };

/**
 * Core PostgreSQL parameters with numeric, boolean or keyword values. Others may hold commands, keys or connection
 * strings.
 */
const SAFE_SETTINGS = new Set(
  `max_connections superuser_reserved_connections shared_buffers huge_pages work_mem maintenance_work_mem temp_buffers
  autovacuum_work_mem logical_decoding_work_mem effective_cache_size effective_io_concurrency maintenance_io_concurrency
  max_worker_processes max_parallel_workers max_parallel_workers_per_gather max_parallel_maintenance_workers
  max_wal_size min_wal_size wal_level wal_buffers wal_compression wal_writer_delay wal_sender_timeout wal_receiver_timeout
  max_wal_senders max_replication_slots max_prepared_transactions max_locks_per_transaction max_files_per_process
  checkpoint_timeout checkpoint_completion_target checkpoint_warning synchronous_commit fsync full_page_writes commit_delay
  commit_siblings random_page_cost seq_page_cost default_statistics_target jit autovacuum autovacuum_naptime
  autovacuum_max_workers autovacuum_vacuum_cost_delay autovacuum_vacuum_cost_limit autovacuum_vacuum_scale_factor
  autovacuum_analyze_scale_factor statement_timeout lock_timeout idle_in_transaction_session_timeout idle_session_timeout
  transaction_timeout deadlock_timeout tcp_keepalives_idle tcp_keepalives_interval tcp_keepalives_count tcp_user_timeout
  client_connection_check_interval authentication_timeout hot_standby_feedback max_standby_streaming_delay
  max_standby_archive_delay archive_timeout log_min_duration_statement log_statement log_connections log_disconnections
  log_checkpoints log_lock_waits log_temp_files log_autovacuum_min_duration track_io_timing track_commit_timestamp
  password_encryption ssl ssl_min_protocol_version timezone shared_preload_libraries io_method io_workers`.split(/\s+/),
);
const SAFE_VALUE = /^[\w.%+, -]{0,100}$/;

function settings(value: unknown): unknown {
  return typeof value !== "object" || value === null ? null : redactSettings({ ...value });
}

/** Redacts `postgres.settings`: keeps all names, and only the values that cannot be secret. */
export function redactSettings<T>(all: Readonly<Record<string, T>>): Record<string, T | string> {
  return Object.fromEntries(Object.entries(all).map(([name, value]) => [name, redactSetting(name, value)]));
}

/** Returns the value of a PostgreSQL parameter only if it cannot be secret. */
export function redactSetting<T>(name: string, value: T): T | string {
  return SAFE_SETTINGS.has(name.toLowerCase()) && SAFE_VALUE.test(String(value)) ? value : WITHHELD;
}

const METHOD = "trust|reject|scram-sha-256|md5|password|gss|sspi|ident|peer|pam|bsd|ldap|radius|cert|oauth";
/** Matches a pg_hba.conf line up to the method. The options after it may contain an LDAP password. */
const HBA = new RegExp(`^\\s*(?:local|host\\w*)\\s+(?:[^\\s"]+\\s+){2,4}?(?:${METHOD})(?=\\s|$)`);

function hba(value: unknown): unknown {
  if (!Array.isArray(value)) return null;
  return value.map((line) => {
    const [shown] = HBA.exec(String(line)) ?? [];
    if (shown === undefined) return WITHHELD;
    return shown.length === String(line).trimEnd().length ? shown : `${shown} ${WITHHELD}`;
  });
}

const LOCATION_KEYS =
  "kind path bucket endpoint region uri_style ca_file key_file secret_file not_found_code only".split(" ");
const LOCATION: Allowlist = Object.fromEntries(LOCATION_KEYS.map((key) => [key, "all"]));
/** Shows the names of the tool's options and commands, but not their values. */
const REPOSITORY = { tool: "all", stanza: "all", repository: LOCATION, passphrase_file: "all", options: {} } as const;
const BACKUP = {
  ...REPOSITORY,
  repo: "all",
  owner: "all",
  schedule: "all",
  retention: "all",
  replicas: "all",
} as const;

const NODE = {
  id: "all",
  host: "all",
  port: "all",
  data_dir: "all",
  labels: "all",
  observer: "all",
  lead: "all",
  witness: "all",
  priority: "all",
  postgres: {
    port: "all",
    bin_dir: "all",
    upgrade_bin_dir: "all",
    data_dir: "all",
    wal_segment_kb: "all",
    locale: "all",
    settings,
    hba,
    ident: "all",
    socket_dirs: "all",
    commit_guard: "all",
    commit_guard_setting: "all",
    allow_cluster_wide: "all",
    analyze_after_promotion: "all",
    prewarm_rate_kb_per_s: "all",
    node_keys: "all",
    superuser: { user: "all" },
    replication: { user: "all" },
  },
  http: { host: "all", port: "all", https: "all", cert: "all", key: "all" },
  tls: { ca: "all", cert: "all", key: "all" },
  rejoin: { max_rate_kb_per_s: "all", at_once: "all", keep_wal_kb: "all", truncate: "all" },
  backup: { ...BACKUP, second: BACKUP },
  restore_from: REPOSITORY,
  masking: "all",
  // Shows which events have a callback, but not the commands.
  callbacks: {},
  timings: "all",
  log: { level: "all", postgres_kb: "all" },
} as const satisfies Allowlist;

const CLUSTER = {
  cluster: "all",
  nodes: NODE,
  shared: { settings, hba, ident: "all" },
  policy: "all",
  regions: "all",
  insecure: "all",
  founded: "all",
  adopt: "all",
  declaredNew: "all",
  automatic: "all",
  kubernetes: "all",
  timings: "all",
} as const satisfies Allowlist;

/** Shows more parameters than a support bundle. A text of an extension can be a secret under any name. */
function harmlessSettings(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return null;
  const isHarmless = (name: string, text: string) =>
    !isFileOnly(name) &&
    !isSecretSetting(name, text) &&
    (!name.includes(".") || /^(on|off|-?\d{1,6}[a-zA-Z]{0,3})$/.test(text));
  const harmless = Object.entries(value).filter(([name, set]) => isHarmless(name.toLowerCase(), String(set)));
  return { ...redactSettings({ ...value }), ...Object.fromEntries(harmless) };
}

/** For the output of the cluster's own commands, which ends up in terminals and in the logs of automation. */
export function redactForOperator(values: unknown): unknown {
  const postgres = { ...NODE.postgres, settings: harmlessSettings };
  return applyAllowlist(values, { ...CLUSTER, nodes: { ...NODE, postgres } });
}

/** @param values in the form of `ClusterConfig`, or as reported by another sidecar. */
export function redactConfiguration(values: unknown): RedactedConfiguration {
  const shown = applyAllowlist(values, CLUSTER);
  const visible = new Set(stringsIn(shown));
  return { shown, withheld: [...new Set(stringsIn(values))].filter((text) => !visible.has(text)) };
}

function applyAllowlist(value: unknown, allowed: Allowlist): unknown {
  if (allowed === "all" || value === null || value === undefined) return value;
  if (typeof allowed === "function") return allowed(value) ?? WITHHELD;
  if (Array.isArray(value)) return value.map((item) => applyAllowlist(item, allowed));
  if (typeof value !== "object") return WITHHELD;
  const rules = new Map(Object.entries(allowed));
  const fields = Object.entries(value).map(([key, item]) => {
    const rule = rules.get(key);
    return [key, item === null ? null : rule === undefined ? WITHHELD : applyAllowlist(item, rule)];
  });
  return Object.fromEntries(fields);
}

/** All strings in a value, including its keys. */
export function stringsIn(value: unknown): readonly string[] {
  if (typeof value === "string") return [value];
  if (typeof value !== "object" || value === null) return [];
  if (Array.isArray(value)) return value.flatMap(stringsIn);
  return Object.entries(value).flatMap(([key, item]) => [key, ...stringsIn(item)]);
}
