import type { Rng } from "../../../simulation/world/prng.js";
import type { Catalog, Setting } from "../catalog.js";
import { literal, type Names, type Part, quoted } from "../part.js";

/** Excluded: settings that risk data loss, that exist to test PostgreSQL itself, or that this test controls. */
const EXCLUDED = new Set([
  ...["synchronous_commit", "fsync", "synchronous_standby_names", "zero_damaged_pages", "ignore_checksum_failure"],
  ...["port", "listen_addresses", "unix_socket_directories", "dynamic_shared_memory_type", "wal_keep_size"],
  ...["data_sync_retry", "restart_after_crash", "allow_in_place_tablespaces", "max_wal_size", "min_wal_size"],
  ...["recovery_target_action", "recovery_prefetch", "transaction_read_only", "in_hot_standby", "hot_standby"],
  // Settings that only load the machine or make PostgreSQL wait are not useful inputs either.
  ...["pre_auth_delay", "post_auth_delay", "huge_page_size", "archive_mode", "wal_level", "logging_collector"],
]);
const EXCLUDED_CATEGORIES = /^(Developer Options|Preset Options|File Locations)/;

/** Realistic values for string settings. */
const STRING_VALUES: Readonly<Record<string, readonly string[]>> = {
  DateStyle: ["German, DMY", "SQL, MDY", "Postgres, YMD"],
  TimeZone: ["Australia/Eucla", "America/St_Johns", "Asia/Kathmandu"],
  log_timezone: ["Australia/Eucla", "Asia/Kathmandu"],
  search_path: ["", "pg_catalog, public", '"$user"', "app, public"],
  client_encoding: ["LATIN1", "SQL_ASCII", "WIN1252", "EUC_JP"],
  default_text_search_config: ["pg_catalog.german", "pg_catalog.simple"],
  log_line_prefix: ["", "%m [%p] %q%u@%d/%a ", "%t:%r:%u@%d:[%p]: ", "FATAL: %p "],
  cluster_name: ["shop", "main"],
  application_name: ["Patroni", "payroll"],
  log_destination: ["stderr,csvlog", "jsonlog", "syslog"],
  log_filename: ["postgresql-%a.log", "p.log"],
  session_preload_libraries: ["auto_explain", "auto_explain, pg_stat_statements"],
  default_table_access_method: ["heap"],
  archive_command: ["/bin/true", "exit 0 # nothing yet"],
  restore_command: ["cp /nowhere/%f %p"],
  temp_tablespaces: [""],
  debug_io_direct: [""],
  ssl_ciphers: ["HIGH:!aNULL"],
  unix_socket_permissions: ["0700"],
};

/** Shorter timeouts would cancel normal work on a busy machine. */
const SECONDS_MIN = 4;
const PER_SECOND: Readonly<Record<string, number>> = { ms: 1000, s: 1, min: 1 / 60 };
/** The upper bound for random values, in the setting's own unit. */
const LARGEST = 2_000;

/** The levels at which a setting can be set. Each affects different sessions. */
const SCOPES = ["server", "system", "database", "postgres", "role", "superuser", "everybody"] as const;
type Scope = (typeof SCOPES)[number];

export function drawSettings(rng: Rng, { settings, locales }: Catalog, count: number): readonly Part[] {
  const usable = settings.filter(({ name, category }) => !EXCLUDED.has(name) && !EXCLUDED_CATEGORIES.test(category));
  // Most settings concern the planner, so choose the category first.
  const categories = [...new Set(usable.map(({ category }) => category))];
  const parts: Part[] = [];
  for (let tries = 0; parts.length < count && tries < 20 * count; tries++) {
    const chosen = rng.pick(categories);
    const setting = rng.pick(usable.filter(({ category }) => category === chosen));
    const value = drawValue(rng, setting, locales);
    if (value === null || parts.some(({ problemKeywords }) => problemKeywords?.includes(setting.name))) continue;
    const isSessionLevel = ["user", "superuser"].includes(setting.context);
    parts.push(settingPart(setting.name, value, isSessionLevel ? rng.pick(SCOPES) : rng.pick(SCOPES.slice(0, 2))));
  }
  return parts;
}

function drawValue(rng: Rng, setting: Setting, locales: readonly string[]): string | null {
  const { name, vartype, boot_val: defaultValue, enumvals } = setting;
  if (name.startsWith("lc_")) return locales.length === 0 ? null : rng.pick(locales);
  if (vartype === "bool") return defaultValue === "on" ? "off" : "on";
  if (vartype === "enum") {
    // A build without an optional library can leave an enum with a single value.
    const others = (enumvals ?? []).filter((value) => value !== defaultValue);
    return others.length === 0 ? null : rng.pick(others);
  }
  if (vartype === "string") return STRING_VALUES[name] === undefined ? null : rng.pick(STRING_VALUES[name]);
  return drawNumber(rng, setting);
}

function drawNumber(rng: Rng, { vartype, unit, min_val, max_val, boot_val }: Setting): string {
  const [defaultValue, low, high] = [Number(boot_val), Number(min_val), Number(max_val)];
  const perSecond = unit === null ? undefined : PER_SECOND[unit];
  const least = perSecond === undefined ? low : Math.max(low, Math.ceil(SECONDS_MIN * perSecond));
  const chosen = rng.pick([
    low <= 0 ? defaultValue : low,
    defaultValue / 4,
    defaultValue / 2,
    defaultValue * 2,
    defaultValue * 4,
    rng.between(1, LARGEST),
  ]);
  const bounded = Math.min(high, Math.max(least, chosen <= 0 ? least + rng.between(1, LARGEST) : chosen));
  return vartype === "real" ? String(bounded) : String(Math.round(bounded));
}

/** List-valued settings must not be quoted as a single string. */
const LISTS = new Set(["search_path", "session_preload_libraries", "local_preload_libraries", "temp_tablespaces"]);

function settingPart(name: string, value: string, scope: Scope): Part {
  const excuses = [name];
  if (scope === "server")
    return {
      description: `${name} = '${value}' in the configuration`,
      server: { [name]: value },
      problemKeywords: excuses,
    };
  const set = `set ${name} = ${LISTS.has(name) && value !== "" ? value : literal(value)}`;
  const { label, sql } = ALTER_TARGETS[scope];
  return {
    description: `alter ${label} ${set}`,
    problemKeywords: excuses,
    setting: name,
    after: (names) => [{ sql: `alter ${sql(names)} ${set}` }],
  };
}

const ALTER_TARGETS: Readonly<
  Record<Exclude<Scope, "server">, { readonly label: string; readonly sql: (names: Names) => string }>
> = {
  system: { label: "system", sql: () => "system" },
  database: { label: "database of the application", sql: ({ database }) => `database ${quoted(database)}` },
  postgres: { label: "database postgres", sql: () => "database postgres" },
  role: { label: "role of the application", sql: ({ role }) => `role ${quoted(role)}` },
  superuser: { label: "role postgres", sql: () => "role postgres" },
  everybody: { label: "role all", sql: () => "role all" },
};
