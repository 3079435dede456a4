/** Lets a sidecar that is locked out read the rulesets as an ordinary role: design/sessions.md#lockout */
import { escapeIdentifier } from "pg";
import type { RulesetRecord } from "../../core/ruleset/ruleset.js";
import { formatLsn, type Lsn } from "../../core/wal/lsn.js";
import { errorMessage } from "../../platform/errors.js";
import { listRulesets, localTransaction } from "../rulesets/ruleset_table.js";
import { type LocalConnector, OPTIONAL_WORK } from "../session/local_connector.js";
import { oneRow, type SqlRunner } from "../session/runner.js";
import { FEED_ROLE } from "./feed_role.js";

const HAS_REPLAYED = "select pg_last_wal_replay_lsn() >= $1::pg_lsn as result";

/** The replication role can already stream all data. @param tables in schema quorate. */
export async function grantRulesetReading(session: SqlRunner, role: string, tables: readonly string[]): Promise<void> {
  const names = tables.map((table) => `quorate.${escapeIdentifier(table)}`).join(", ");
  const to = `to ${escapeIdentifier(role)}`;
  await localTransaction(session, async () => {
    await session.query(`grant usage on schema quorate ${to}; grant select on ${names} ${to}`);
  });
}

/**
 * Reads the rulesets as of `end` on a standby that receives no WAL. A leader before 0.7.0 has granted the replication
 * role nothing, but the role of `quorate feed` can read every table.
 */
export async function readRulesetsUnprivileged(
  connector: LocalConnector,
  replicationUser: string,
  end: Lsn,
): Promise<readonly RulesetRecord[]> {
  const errors: string[] = [];
  for (const role of [replicationUser, FEED_ROLE]) {
    try {
      const { lockTimeoutMs, statementTimeoutMs } = OPTIONAL_WORK;
      const session = await connector.openUnprivileged(role, { lockTimeoutMs, statementTimeoutMs });
      return await readAt(session, end).finally(() => session.close());
    } catch (error) {
      errors.push(errorMessage(error));
    }
  }
  throw new Error(errors.join("; "));
}

async function readAt(session: SqlRunner, end: Lsn): Promise<readonly RulesetRecord[]> {
  const { result } = await oneRow<{ result: boolean }>(session, HAS_REPLAYED, [formatLsn(end)]);
  if (!result) throw new Error(`replay has not reached ${formatLsn(end)}`);
  return listRulesets(session);
}
