import type { Rng } from "../../sim/world/prng.js";
import type { Catalog, Setting } from "../catalog.js";
import { literal, type Names, type Part, quoted } from "../part.js";

/** Excluded: settings that risk data loss, that exist to test PostgreSQL itself, or that this test controls. */
const LEFT_OUT = new Set([
  ...["synchronous_commit", "fsync", "synchronous_standby_names", "zero_damaged_pages", "ignore_checksum_failure"],
  ...["port", "listen_addresses", "unix_socket_directories", "dynamic_shared_memory_type", "wal_keep_size"],
  ...["data_sync_retry", "restart_after_crash", "allow_in_place_tablespaces", "max_wal_size", "min_wal_size"],
  ...["recovery_target_action", "recovery_prefetch", "transaction_read_only", "in_hot_standby", "hot_standby"],
  // Settings that only load the machine or make PostgreSQL wait are not useful inputs either.
  ...["pre_auth_delay", "post_auth_delay", "huge_page_size", "archive_mode", "wal_level", "logging_collector"],
]);
const CATEGORIES_LEFT_OUT = /^(Developer Options|Preset Options|File Locations)/;

/** Realistic values for string settings. */
const TEXTS: Readonly<Record<string, readonly string[]>> = {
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
const PLACES = ["server", "system", "database", "postgres", "role", "superuser", "everybody"] as const;
type Place = (typeof PLACES)[number];

export function drawSettings(rng: Rng, { settings, locales }: Catalog, count: number): readonly Part[] {
  const usable = settings.filter(({ name, category }) => !LEFT_OUT.has(name) && !CATEGORIES_LEFT_OUT.test(category));
  // Most settings concern the planner, so choose the category first.
  const categories = [...new Set(usable.map(({ category }) => category))];
  const parts: Part[] = [];
  for (let tries = 0; parts.length < count && tries < 20 * count; tries++) {
    const wanted = rng.pick(categories);
    const setting = rng.pick(usable.filter(({ category }) => category === wanted));
    const value = drawValue(rng, setting, locales);
    if (value === null || parts.some(({ excuses }) => excuses?.includes(setting.name))) continue;
    const ofSession = ["user", "superuser"].includes(setting.context);
    parts.push(written(setting.name, value, ofSession ? rng.pick(PLACES) : rng.pick(PLACES.slice(0, 2))));
  }
  return parts;
}

function drawValue(rng: Rng, setting: Setting, locales: readonly string[]): string | null {
  const { name, vartype, boot_val: usual, enumvals } = setting;
  if (name.startsWith("lc_")) return locales.length === 0 ? null : rng.pick(locales);
  if (vartype === "bool") return usual === "on" ? "off" : "on";
  if (vartype === "enum") {
    // A build without an optional library can leave an enum with a single value.
    const others = (enumvals ?? []).filter((one) => one !== usual);
    return others.length === 0 ? null : rng.pick(others);
  }
  if (vartype === "string") return TEXTS[name] === undefined ? null : rng.pick(TEXTS[name]);
  return drawNumber(rng, setting);
}

function drawNumber(rng: Rng, { vartype, unit, min_val, max_val, boot_val }: Setting): string {
  const [usual, low, high] = [Number(boot_val), Number(min_val), Number(max_val)];
  const perSecond = unit === null ? undefined : PER_SECOND[unit];
  const least = perSecond === undefined ? low : Math.max(low, Math.ceil(SECONDS_MIN * perSecond));
  const wanted = rng.pick([
    low <= 0 ? usual : low,
    usual / 4,
    usual / 2,
    usual * 2,
    usual * 4,
    rng.between(1, LARGEST),
  ]);
  const bounded = Math.min(high, Math.max(least, wanted <= 0 ? least + rng.between(1, LARGEST) : wanted));
  return vartype === "real" ? String(bounded) : String(Math.round(bounded));
}

/** List-valued settings must not be quoted as a single string. */
const LISTS = new Set(["search_path", "session_preload_libraries", "local_preload_libraries", "temp_tablespaces"]);

function written(name: string, value: string, place: Place): Part {
  const excuses = [name];
  if (place === "server")
    return { what: `${name} = '${value}' in the configuration`, server: { [name]: value }, excuses };
  const set = `set ${name} = ${LISTS.has(name) && value !== "" ? value : literal(value)}`;
  const { whom, sql } = WRITTEN[place];
  return {
    what: `alter ${whom} ${set}`,
    excuses,
    setting: name,
    after: (names) => [{ sql: `alter ${sql(names)} ${set}` }],
  };
}

const WRITTEN: Readonly<
  Record<Exclude<Place, "server">, { readonly whom: string; readonly sql: (names: Names) => string }>
> = {
  system: { whom: "system", sql: () => "system" },
  database: { whom: "database of the application", sql: ({ database }) => `database ${quoted(database)}` },
  postgres: { whom: "database postgres", sql: () => "database postgres" },
  role: { whom: "role of the application", sql: ({ role }) => `role ${quoted(role)}` },
  superuser: { whom: "role postgres", sql: () => "role postgres" },
  everybody: { whom: "role all", sql: () => "role all" },
};
