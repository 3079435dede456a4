import type { Rng } from "../../../simulation/world/prng.js";
import type { Catalog } from "../catalog.js";
import { type Part, quoted } from "../part.js";

/** Non-default settings that are commonly used with each library. */
const LIBRARY_SETTINGS: Readonly<Record<string, readonly Readonly<Record<string, string>>[]>> = {
  pgaudit: [{ "pgaudit.log": "all" }, { "pgaudit.log": "ddl,role", "pgaudit.log_client": "on" }],
  auto_explain: [{ "auto_explain.log_min_duration": "0", "auto_explain.log_analyze": "on" }],
  auth_delay: [{ "auth_delay.milliseconds": "200" }],
  set_user: [{ "set_user.block_alter_system": "on", "set_user.block_log_statement": "on" }],
  pg_cron: [{ "cron.database_name": "postgres" }],
  pg_stat_statements: [{ "pg_stat_statements.track_utility": "on", "pg_stat_statements.max": "100" }],
  pgextwlist: [{ "extwlist.extensions": "hstore,pg_trgm" }],
};
/** These open their own port, or terminate processes that they do not own. */
const EXCLUDED = new Set(["bgw_replstatus", "sepgsql", "libpqwalreceiver", "test_decoding", "wal2json"]);

export function drawLibraries(rng: Rng, { libraries }: Catalog, count: number): readonly Part[] {
  const usable = libraries.filter((name) => !EXCLUDED.has(name));
  const drawn = new Set(Array.from({ length: usable.length === 0 ? 0 : count }, () => rng.pick(usable)));
  return [...drawn].map((name) => {
    const server = LIBRARY_SETTINGS[name] === undefined || rng.below(3) === 0 ? {} : rng.pick(LIBRARY_SETTINGS[name]);
    const lines = Object.entries(server).map(([key, value]) => `, ${key} = '${value}'`);
    return {
      description: `shared_preload_libraries has ${name}${lines.join("")}`,
      preload: name,
      server,
      problemKeywords: [name],
    };
  });
}

/** Null stands for the application's database. */
const TARGET_DATABASES = [{ database: null }, { database: "postgres" }, { database: "template1" }] as const;

export function drawExtensions(rng: Rng, { extensions }: Catalog, count: number): readonly Part[] {
  const drawn = new Set(Array.from({ length: count }, () => rng.pick(extensions)));
  return [...drawn].map((name) => {
    const { database } = rng.pick(TARGET_DATABASES);
    const sql = `create extension if not exists ${quoted(name)} cascade`;
    const create = () => [database === null ? { sql } : { sql, database }];
    const what = `create extension ${name} in ${database ?? "the application's database"}`;
    // The application's database inherits from template1 when it is created.
    return {
      description: what,
      problemKeywords: [name],
      ...(database === "template1" ? { before: create } : { after: create }),
    };
  });
}
