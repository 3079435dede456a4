/**
 * Promotes the node's data directory on a private server, and makes the node the only member in it. The next sidecar
 * then elects itself as any single member does: design/membership.md#opening-the-last-copy
 */

import { mkdtemp, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { membersOf } from "../../../../config/cluster_config.js";
import { compact } from "../../../../core/ruleset/effective_rulesets.js";
import type { History } from "../../../../core/wal/history.js";
import { formatLsn, type Lsn, parseLsn } from "../../../../core/wal/lsn.js";
import { syncDirectory } from "../../../../platform/durable_files.js";
import { removeRecoverySettings } from "../../../../postgres/clone/history_files.js";
import { clearRewindMarker } from "../../../../postgres/data_directory/data_dir.js";
import { finishCopy } from "../../../../postgres/data_directory/origin.js";
import { clearRecoveryMarker } from "../../../../postgres/data_directory/restored_backup.js";
import { hex } from "../../../../postgres/data_directory/segment_name.js";
import { keptPath } from "../../../../postgres/data_replacement/kept_data.js";
import { killPrivateServer } from "../../../../postgres/private_server/launch.js";
import { lastForeignRow, removeUpTo } from "../../../../postgres/rulesets/foreign_rows.js";
import { insertRow, localTransaction, lockTable, readRulesets } from "../../../../postgres/rulesets/ruleset_table.js";
import { emitRulesetMessage } from "../../../../postgres/rulesets/wal_message.js";
import { fence } from "../../../../postgres/server/fence.js";
import { oneRow, type SqlRunner } from "../../../../postgres/session/runner.js";
import { replaceState } from "../../../../sidecar/node/inactive_node.js";
import { isMasked } from "../../../restore/masking_files.js";
import { promoteDirectory } from "../../../restore/promote_directory.js";
import { rewriteRoles, withoutEventTriggers } from "../../../restore/rewrite_state.js";
import { removalRecords } from "../../decide/last_copy.js";
import { readOwnWal } from "./own_wal.js";
import { keepWalFiles, type Recovery, recoverWal } from "./recover_wal.js";
import { prepareSnapshot, writeAsCopy } from "./snapshot.js";

const FENCE_GRACE_MS = 2_000;

export interface Opening extends Omit<Recovery, "keptDir"> {
  readonly incarnation: string;
  readonly cause: string;
}

export async function openLastCopy(opening: Opening): Promise<void> {
  const { context, start, plan, job, incarnation } = opening;
  const { dataDir, user } = start;
  const { term } = plan;
  const isCopy = plan.json.copy !== undefined;
  job.progress("stopping PostgreSQL");
  await fence({ dataDir, graceMs: FENCE_GRACE_MS });
  await killPrivateServer(dataDir);
  const keptDir = await mkdtemp(keptPath(context.node.data_dir, "before_last_copy", `${term}.`));
  await syncDirectory(context.node.data_dir);
  const recovery = { ...opening, keptDir };
  if (isCopy) await prepareSnapshot(context, start);
  job.progress("verifying the WAL");
  const found = await readOwnWal(dataDir);
  const { end } = await recoverWal(recovery, found);
  await removeRecoverySettings(dataDir, user);
  job.progress(`replaying the WAL up to ${formatLsn(end.lsn)}`);
  const { systemIdentifier } = await promoteDirectory({
    start,
    dir: dataDir,
    position: end,
    isExact: false,
    keepsSlots: !isCopy,
    isMasked: isCopy && isMasked(context.node),
    term,
    signal: job.signal,
    onProgress: () => undefined,
    beforePromotion: async () => {
      job.progress(`promoting to timeline ${term}`);
      job.passPointOfNoReturn("the data directory is being promoted");
    },
    write: async (session, history, ...rest) => {
      await skipWalUpTo(session, found.consistentAt);
      if (isCopy) await writeAsCopy(opening)(session, history, ...rest);
      else await writeRemoval(session, opening, history);
    },
  });
  if (plan.json.sources.some(({ kind, use }) => kind === "archive" && use === "diverged"))
    await setOlderWalAside(recovery);
  await clearRewindMarker(dataDir);
  await clearRecoveryMarker(dataDir);
  if (isCopy) await finishCopy(dataDir);
  await replaceState(context, { incarnation, systemIdentifier, term, keptDir });
  const effect = isCopy ? "made it an independent copy" : "force-removed all other members";
  const text = `promoted the data directory to timeline ${term}, and ${effect}. Replaced files are in ${keptDir}`;
  context.logEvent({
    kind: "note",
    level: "warn",
    mark: "last_copy_opened",
    text,
    data: { term: Number(term), kept: keptDir },
  });
}

const NEXT_SEGMENT = "select pg_logical_emit_message(false, 'quorate_skip', ''), pg_switch_wal()";
const INSERT_LSN = "select pg_current_wal_insert_lsn()::text as lsn";

/** A page whose LSN is beyond the end of the WAL can never be written again, and standbys skip its changes. */
async function skipWalUpTo(session: SqlRunner, lsn: Lsn): Promise<void> {
  while (parseLsn((await oneRow<{ lsn: string }>(session, INSERT_LSN)).lsn) < lsn) await session.query(NEXT_SEGMENT);
}

async function writeRemoval(session: SqlRunner, opening: Opening, history: History): Promise<void> {
  const { context, start, plan, incarnation, cause } = opening;
  const { config, node, environment } = context;
  // Without a stored password, the superuser keeps the one that it has.
  const stored = environment.credentials.current();
  const credentials =
    stored === null
      ? await environment.credentials.ensure(true)
      : { ...stored, replicationGenerated: environment.credentials.replicationGenerated };
  const member = { id: node.id, incarnation, labels: node.labels, eligible: true };
  const survivor = { member, knownMembers: plan.knownMembers, configured: membersOf(config.nodes).map(({ id }) => id) };
  await localTransaction(session, () =>
    withoutEventTriggers(session, async () => {
      await rewriteRoles(session, { roles: start.hba, credentials });
      await lockTable(session);
      const read = await readRulesets(session);
      if (read.kind === "damaged") await removeUpTo(session, await lastForeignRow(session));
      const found = read.kind === "rows" ? read.rows : [];
      const added = removalRecords(found, survivor, history);
      for (const record of added) await insertRow(session, { ...record, cause });
      await emitRulesetMessage(session, compact([...found, ...added]));
    }),
  );
}

/** The archive may have other files under these names, and would reject them and all later WAL forever. */
async function setOlderWalAside(recovery: Recovery): Promise<void> {
  const wal = join(recovery.start.dataDir, "pg_wal");
  const isOlder = (name: string) => /^[0-9A-F]{8}/.test(name) && name < hex(recovery.plan.term);
  const names = (await readdir(wal)).filter(isOlder);
  for (const name of names) {
    await keepWalFiles(recovery, [name]);
    for (const file of [`archive_status/${name}.ready`, `archive_status/${name}.done`, name])
      await rm(join(wal, file), { force: true });
  }
  await syncDirectory(wal);
}
