/**
 * Makes a privately promoted directory fit to lead the current cluster, in one transaction:
 * design/backups.md#committing-a-restore
 */
import { escapeIdentifier } from "pg";
import { PASSWORD_NOT_KNOWN } from "../../core/messages/unmanaged.js";
import type { BootstrapCredentials } from "../../core/ports.js";
import { compact } from "../../core/ruleset/effective_rulesets.js";
import { compareNumbers, type RulesetRecord } from "../../core/ruleset/ruleset.js";
import type { RestoreRecord } from "../../core/status/leaderships.js";
import { FEED_ROLE } from "../../postgres/roles/feed_role.js";
import {
  RENAME_ROLE_HINT,
  repairFeedRole,
  repairReplicationRole,
  repairSidecarRole,
  rotateSuperuser,
} from "../../postgres/roles/repairs.js";
import { FORCE_REMOVED_CREATE } from "../../postgres/rulesets/force_removed_table.js";
import { isConsistentWith, lastForeignRow, removeUpTo } from "../../postgres/rulesets/foreign_rows.js";
import { insertRestore, RESTORE_HISTORY_CREATE } from "../../postgres/rulesets/restore_table.js";
import {
  insertRow,
  listRulesets,
  localTransaction,
  lockTable,
  readRulesets,
} from "../../postgres/rulesets/ruleset_table.js";
import { mayReadSchema } from "../../postgres/rulesets/schema_owner.js";
import { SETTINGS_CREATE } from "../../postgres/rulesets/settings_table.js";
import { emitRulesetMessage } from "../../postgres/rulesets/wal_message.js";
import { SIDECAR_ROLE } from "../../postgres/session/local_connector.js";
import { oneRow, type SqlRunner } from "../../postgres/session/runner.js";
import { legacyPassword } from "../../postgres/session/saslprep.js";
import { passwordMatches } from "../../postgres/session/scram_verifier.js";
import { createSidecarRole, type FactsRow, ROLE_FACTS } from "../../postgres/sql/roles.js";
import { LEADERSHIP_CREATE } from "../../postgres/sql/ruleset_schema.js";

/** These tables describe the cluster rather than its data, so a restore does not turn them back. */
const CLUSTER_TABLES = new Map([
  ["quorate.ruleset_history", null],
  ["quorate.given_up", FORCE_REMOVED_CREATE],
  ["quorate.leadership_history", LEADERSHIP_CREATE],
  ["quorate.restore_history", RESTORE_HISTORY_CREATE],
  ["quorate.settings_history", SETTINGS_CREATE],
]);

/** The rows of each table as a JSON array, or null to empty it. A table without an entry is left as it is. */
export type ClusterRows = ReadonlyMap<string, string | null>;

/** The settings in a backup are the only ones left if all nodes are empty. */
export const NO_CLUSTER_ROWS: ClusterRows = new Map(
  [...CLUSTER_TABLES.keys()].filter((table) => table !== "quorate.settings_history").map((table) => [table, null]),
);

async function tableExists(session: SqlRunner, table: string): Promise<boolean> {
  return (await oneRow<{ present: boolean }>(session, "select to_regclass($1) is not null as present", [table]))
    .present;
}

/** Reads the tables from the state that is being replaced. Works on a standby. */
export async function readClusterRows(session: SqlRunner): Promise<ClusterRows> {
  if (!(await mayReadSchema(session))) throw new Error("schema quorate is missing, or is not owned by a superuser");
  const rows = new Map<string, string | null>();
  for (const table of CLUSTER_TABLES.keys()) {
    const select = `select jsonb_agg(to_jsonb(t))::text as json from ${table} t`;
    rows.set(
      table,
      (await tableExists(session, table)) ? (await oneRow<{ json: string }>(session, select)).json : null,
    );
  }
  return rows;
}

export interface Rewrite {
  readonly records: readonly RulesetRecord[];
  readonly rows: ClusterRows;
  readonly restore: Omit<RestoreRecord, "subscriptions">;
  readonly roles: { readonly superuser: string; readonly replicationUser: string };
  readonly credentials: BootstrapCredentials;
}

/**
 * The publisher's slot has advanced beyond the restored data, so the subscription would skip changes without an error.
 * ALTER SUBSCRIPTION would need a session in each database.
 */
const DISABLE_SUBSCRIPTIONS = "update pg_subscription set subenabled = false where subenabled returning subname::text";

/** For a copy. Without a slot name, DROP SUBSCRIPTION leaves the publisher's slot alone, and ENABLE fails. */
export const DETACH_SUBSCRIPTIONS = "update pg_subscription set subenabled = false, subslotname = null";

export async function rewriteState(session: SqlRunner, rewrite: Rewrite): Promise<void> {
  await localTransaction(session, () =>
    withoutEventTriggers(session, async () => {
      await rewriteRoles(session, rewrite);
      await lockTable(session);
      await replaceRows(session, rewrite.rows);
      await completeRulesets(session, rewrite);
      const disabled = await session.query<{ subname: string }>(DISABLE_SUBSCRIPTIONS);
      await insertRestore(session, { ...rewrite.restore, subscriptions: disabled.map(({ subname }) => subname) });
    }),
  );
}

/** After masking, which may have reset the passwords of all roles. */
export function repairRoles(session: SqlRunner, rewrite: Pick<Rewrite, "roles" | "credentials">): Promise<unknown> {
  return localTransaction(session, () => withoutEventTriggers(session, () => rewriteRoles(session, rewrite)));
}

/** These fire in spite of session_replication_role, and `event_triggers = off` exists only from PostgreSQL 17 on. */
const REPLICA_EVENT_TRIGGERS = `
  select evtname::text as name, case evtenabled when 'A' then 'always' else 'replica' end as mode
    from pg_event_trigger where evtenabled in ('A', 'R')`;

/** Must run in a transaction, so that the triggers are enabled again whatever happens. */
export async function withoutEventTriggers(session: SqlRunner, work: () => Promise<void>): Promise<void> {
  const triggers = await session.query<{ name: string; mode: string }>(REPLICA_EVENT_TRIGGERS);
  for (const { name } of triggers) await session.query(`alter event trigger ${escapeIdentifier(name)} disable`);
  await work();
  for (const { name, mode } of triggers)
    await session.query(`alter event trigger ${escapeIdentifier(name)} enable ${mode}`);
}

/** The backup has the passwords of its time, and may predate the roles. */
export async function rewriteRoles(
  session: SqlRunner,
  { roles, credentials }: Pick<Rewrite, "roles" | "credentials">,
): Promise<void> {
  const { superuserPassword, replicationPassword, replicationGenerated } = credentials;
  const names = [SIDECAR_ROLE, roles.replicationUser, FEED_ROLE, roles.superuser];
  const [sidecar, replication, feed, superuser] = await session.query<FactsRow>(ROLE_FACTS, [names]);
  if (sidecar === undefined || replication === undefined || feed === undefined || superuser === undefined)
    throw new Error("could not read the roles of the restored data");
  const expected = {
    name: roles.replicationUser,
    password: replicationPassword,
    generated: replicationGenerated,
    rotated: true,
  };
  if (superuser.name === null) await session.query(createSidecarRole(roles.superuser));
  const keepsPassword =
    superuserPassword === PASSWORD_NOT_KNOWN ||
    [superuserPassword, legacyPassword(superuserPassword)].some((each) => passwordMatches(superuser.verifier, each));
  for (const repair of [
    repairSidecarRole(sidecar),
    repairReplicationRole(replication, expected),
    repairFeedRole(feed, expected),
    keepsPassword ? null : rotateSuperuser(roles.superuser, superuserPassword, superuser.expired),
  ]) {
    if (repair?.refused !== undefined) throw new Error(`${repair.refused}; ${RENAME_ROLE_HINT}`);
    for (const statement of repair?.statements ?? []) await session.query(statement);
  }
}

async function replaceRows(session: SqlRunner, rows: ClusterRows): Promise<void> {
  for (const [table, create] of CLUSTER_TABLES) {
    const json = rows.get(table);
    if (json === undefined) continue;
    if (await tableExists(session, table)) await session.query(`delete from ${table}`);
    else if (json !== null && create !== null) await session.query(create);
    if (json !== null)
      await session.query(`insert into ${table} select * from jsonb_populate_recordset(null::${table}, $1::jsonb)`, [
        json,
      ]);
  }
}

/** The copied rows are only history: this node may lack the newest ones, or have some that were never decided. */
async function completeRulesets(session: SqlRunner, { records, restore }: Rewrite): Promise<void> {
  const read = await readRulesets(session);
  let rows: readonly RulesetRecord[] = read.kind === "rows" ? read.rows : [];
  if (read.kind === "damaged" || !isConsistentWith(rows, records)) {
    await removeUpTo(session, await lastForeignRow(session));
    rows = [];
  }
  for (const record of records)
    if (!rows.some((row) => isSameRecord(row, record))) await insertRow(session, { ...record, cause: restore.cause });
  const [actual, expected] = [compact(await listRulesets(session)), compact(records)];
  if (actual.length !== expected.length || !actual.every((row, index) => isSameRecord(row, expected[index])))
    throw new Error("could not write the current membership and durability policy into the restored data");
  await emitRulesetMessage(session, records);
}

function isSameRecord(a: RulesetRecord, b: RulesetRecord | undefined): boolean {
  return a.state === b?.state && compareNumbers(a.number, b.number) === 0;
}
