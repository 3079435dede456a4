import type { CopyJson, RestorePlan } from "../../../../../../src/json_output/restored_copy.js";
import type { BaseBackup } from "../../../../../../src/postgres/backup_repository/repository.js";

export const HOUR_MS = 3_600_000;
export const START_MS = Date.UTC(2026, 2, 1);

/** Ends `hour` hours after `START_MS`. */
export function backupAt(label: string, timeline: bigint, lsn: bigint, hour: number): BaseBackup {
  const stoppedAtMs = START_MS + hour * HOUR_MS;
  const [start, stop] = [
    { timeline, lsn: lsn - 0x100n },
    { timeline, lsn },
  ];
  const sizes = { databaseBytes: 1000, storedBytes: 100 };
  return { label, type: "full", startedAtMs: stoppedAtMs, stoppedAtMs, start, stop, ...sizes, annotations: {} };
}

export const PLAN: RestorePlan = {
  id: "0123456789ab",
  request: { target: { kind: "latest" }, timeline: null, backup: null },
  source: "backup",
  system_identifier: "7",
  major: 15,
  history: { timeline: 2, ancestors: [{ timeline: 1, end: "0/1000" }] },
  leader: null,
  branch_lsn: null,
  backup: "first",
  database_bytes: 1000,
  recoverable_from: "2026-03-01T00:00:00.000000Z",
  warnings: [],
};

export const COPY: CopyJson = {
  id: PLAN.id,
  target: PLAN.request.target,
  backup: PLAN.backup,
  directory: "/data/pgdata.restored.0123456789ab",
  timeline: 2,
  lsn: "0/5000",
  last_commit: { xid: 700, time: "2026-03-01T01:00:00.000000Z", lsn: "0/4F00" },
  first_omitted_commit: null,
  readable: true,
};
