/** Dumps and restores both servers of a migration: README.md#migrations */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { Client, escapeLiteral } from "pg";
import { fingerprintsOf, recordFingerprints } from "../../../../src/features/migration/service/schema/fingerprints.js";
import { MigrationPair } from "../../features/migration/harness/migration_pair.js";
import { appliesAsOwner, withPasswords } from "../../features/migration/harness/migration_privileges.js";
import { clusterBinaries } from "../../harness/binaries.js";
import type { Release } from "../../harness/released.js";
import type { StandaloneServer } from "../../harness/standalone_server.js";
import { dump, readSample } from "./sample_file.js";

/** The first release with `quorate migrate`. */
export const MIGRATION_RELEASE: Release = "0.1.0-ae7a391f";
const SIDES = ["source", "target"] as const;

type Phase = "following" | "cutover";
type Side = (typeof SIDES)[number];

interface ServerSample {
  /** The OIDs of the tables in database `shop`, by name. */
  readonly tables: Readonly<Record<string, string>>;
  readonly dump: string;
}
type MigrationSample = Readonly<Record<Side, ServerSample>>;

export const migrationSampleName = (phase: Phase) => `${MIGRATION_RELEASE}-migration-${phase}`;

async function placeholdersOf(pair: MigrationPair): Promise<readonly (readonly [name: string, value: string])[]> {
  const placeholders: [string, string][] = [];
  for (const side of SIDES) {
    const identifier = await pair[side].query("select system_identifier from pg_control_system()");
    placeholders.push([`:{{${side} port}}/`, `:${pair[side].port}/`], [`{{${side} identifier}}`, identifier ?? ""]);
  }
  return placeholders;
}

async function tablesOf(server: StandaloneServer): Promise<ServerSample["tables"]> {
  const sql = "select json_object_agg(relname, relid)::text from pg_stat_user_tables where schemaname = 'public'";
  return JSON.parse((await server.query(sql, "shop")) ?? "");
}

export async function captureMigration(pair: MigrationPair): Promise<MigrationSample> {
  const placeholders = await placeholdersOf(pair);
  const capture = async (server: StandaloneServer) => ({
    tables: await tablesOf(server),
    dump: placeholders.reduce(
      (text, [name, value]) => text.replaceAll(value, name),
      await dump("pg_dumpall", server.uri, "--inserts"),
    ),
  });
  return { source: await capture(pair.source), target: await capture(pair.target) };
}

/** The database may be read-only by default. */
const write = (server: StandaloneServer, sql: string, database = "shop") =>
  server.query(`begin read write; ${sql}; commit`, database);

async function runPsql(uri: string, input: string): Promise<void> {
  const psql = join((await clusterBinaries()).binDir, "psql");
  const env = { PGOPTIONS: "-c default_transaction_read_only=off" };
  execFileSync(psql, ["-Xq", "-v", "ON_ERROR_STOP=1", uri], { input, env, stdio: "pipe" });
}

async function load(server: StandaloneServer, script: string, { tables }: ServerSample): Promise<void> {
  await runPsql(server.uri, script);
  const actual = await tablesOf(server);
  const cases = Object.entries(tables).map(([name, oid]) => `when ${oid} then ${actual[name]}`);
  await write(
    server,
    `update quorate_move.identities set relation = case relation ${cases.join(" ")} end`,
    "quorate_move",
  );
}

/** The descriptions of the tables contain OIDs and transaction IDs, so the release's own function writes them again. */
async function describeTables({ source, target }: MigrationPair): Promise<void> {
  const oids = Object.values(await tablesOf(source)).join();
  await write(source, `delete from quorate_move.shapes; select quorate_move.tell('{${oids}}', false)`);
  const shapes = (await source.query("select json_agg(s)::text from quorate_move.shapes s", "shop")) ?? "";
  await write(
    target,
    `delete from quorate_move.shapes;
     insert into quorate_move.shapes select * from json_populate_recordset(null::quorate_move.shapes, ${escapeLiteral(shapes)});
     update quorate_move.held h set id = s.id, version = s.version, shape = s.shape
       from quorate_move.shapes s where s.shape -> 'name' = h.shape -> 'name'`,
  );
}

/** A dump has a subscription, but neither its slot nor its tables. The release set `run_as_owner` where it exists. */
async function subscribe(publisher: StandaloneServer, subscriber: StandaloneServer): Promise<void> {
  const name = await subscriber.query("select subname from pg_subscription", "shop");
  await publisher.query(`select pg_create_logical_replication_slot('${name}', 'pgoutput')`, "shop");
  await runPsql(
    `${subscriber.uri}shop`,
    `${(await appliesAsOwner(subscriber)) ? `alter subscription ${name} set (run_as_owner = true);` : ""}
     alter subscription ${name} enable;
     alter subscription ${name} refresh publication with (copy_data = false)`,
  );
}

/** They hash catalog rows, including OIDs and transaction IDs, so the stored ones cannot match a restored database. */
async function renewFingerprints({ uri }: StandaloneServer): Promise<void> {
  const [state, shop] = [new Client(`${uri}quorate_move`), new Client(`${uri}shop`)];
  try {
    await Promise.all([state.connect(), shop.connect()]);
    await shop.query("set search_path = pg_catalog, pg_temp");
    await recordFingerprints(state, { name: "shop", id: "" }, await fingerprintsOf(shop));
  } finally {
    await Promise.all([state.end(), shop.end()]);
  }
}

/** @returns the servers, and their endpoints with passwords. */
export async function restoreMigration(phase: Phase) {
  const sample = await readSample<MigrationSample>(migrationSampleName(phase));
  const pair = await MigrationPair.begin();
  const endpoints = await withPasswords(pair);
  // The migration identifies the source database by its OID.
  const oid = /'(\d+)\{\{target identifier\}\}'/.exec(sample.source.dump)?.[1];
  await pair.source.query("drop database shop");
  await pair.source.query("drop role boss, guest, operator");
  const placeholders = await placeholdersOf(pair);
  for (const side of SIDES) {
    const script = placeholders
      .reduce((text, [name, value]) => text.replaceAll(name, value), sample[side].dump)
      .replace("CREATE ROLE postgres;", "")
      .replace("CREATE DATABASE shop WITH", side === "source" ? `$& OID = ${oid}` : "$&");
    await load(pair[side], script, sample[side]);
  }
  await describeTables(pair);
  const [publisher, subscriber] = phase === "following" ? [pair.source, pair.target] : [pair.target, pair.source];
  await subscribe(publisher, subscriber);
  if (phase === "cutover") for (const side of SIDES) await renewFingerprints(pair[side]);
  return { pair, ...endpoints };
}
