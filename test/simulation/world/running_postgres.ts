import type { RunningPostgres } from "../../../src/core/messages/postgres.js";
import type { Machine } from "./machine.js";
import { historyOf, lsnOf, rulesetsOf } from "./wal.js";

/**
 * What a starting sidecar's adapter reports about a running PostgreSQL. Null if it does not respond, or is a standby
 * that is not streaming. Any insert by the previous sidecar has finished, because the adapter locks the table to read
 * it.
 */
export function inspectRunningPostgres(machine: Machine): RunningPostgres | null {
  const { postgres, watchdog, world } = machine;
  const { flushed, system, clientAccess, epoch: postmasterPid } = postgres;
  if (!postgres.running || flushed === null || system === null || postgres.pausedUntilUs > world.nowUs) return null;
  const common = { postmasterPid, systemIdentifier: system, clientAccess };
  if (postgres.primary !== null) {
    const tip = postgres.pending ?? flushed;
    const senders = postgres.replication.observedSenders();
    const as = {
      kind: "primary",
      syncStandbyNames: postgres.syncStandbyNames.text,
      senders,
      restartRecord: watchdog.takeRestartRecord(),
    } as const;
    postgres.flushed = tip;
    return { ...common, history: historyOf(flushed), flushLsn: BigInt(lsnOf(tip)), rulesets: rulesetsOf(tip), as };
  }
  const streams = postgres.replication.followed();
  if (streams === null || !postgres.listens) return null;
  const rulesets = rulesetsOf(postgres.replayed);
  const as = { kind: "standby", ...streams } as const;
  return { ...common, history: historyOf(flushed), flushLsn: BigInt(lsnOf(flushed)), rulesets, as };
}
