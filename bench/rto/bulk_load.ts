import type pg from "pg";
import { until } from "../../src/local_cluster/waiting.js";
import { ReconnectingClient, ROLE } from "./clients.js";
import { lsnOf, type Node } from "./cluster.js";

export const MB = 2 ** 20;

/** The table is truncated at this size, so that it stays in shared buffers and only WAL reaches the disk. */
const TABLE_MB = 64;
const FILL_BATCH_MB = 16;
/** The fill pauses while a standby has more than this to replay. */
const FILL_LAG_MAX = 64 * MB;
const REPLAY_MS = 120_000;

/** A heap record and an index record take about this much WAL beside the payload. */
const ROW_OVERHEAD = 140;

export const CREATE_BULK_TABLE = `create table bulk (id int, payload text);
  alter table bulk alter payload set storage plain;
  create index on bulk (id);
  alter table bulk owner to ${ROLE}`;

/** One transaction that writes about `megabytes` of heap and B-tree WAL. */
function batch(number: number, megabytes: number, rowBytes: number): string {
  const rows = Math.ceil((megabytes * MB) / (rowBytes + ROW_OVERHEAD));
  const truncate = (number * megabytes) % TABLE_MB === 0 ? "truncate bulk;" : "";
  const first = number * rows;
  return `${truncate} insert into bulk select g, repeat('x', ${rowBytes}) from generate_series(${first + 1}, ${first + rows}) g`;
}

/** Where crash recovery of this server would start. */
export function redoLsn(server: pg.Client): Promise<number> {
  return lsnOf(server, "(pg_control_checkpoint()).redo_lsn");
}

export interface Fill {
  readonly primary: pg.Client;
  /** The standbys that have to keep up. */
  readonly replaying: readonly pg.Client[];
  readonly bytes: number;
  readonly rowBytes: number;
  readonly signal: AbortSignal;
}

/** Writes WAL as fast as the standbys replay it, and resolves when they have replayed all of it. */
export async function fillWal({ primary, replaying, bytes, rowBytes, signal }: Fill): Promise<void> {
  const replayed = async (lsn: number) => {
    for (const standby of replaying) {
      const reached = async () => (await lsnOf(standby, "pg_last_wal_replay_lsn()")) >= lsn || null;
      await until(reached, { what: "a standby to replay the bulk load", deadlineMs: REPLAY_MS, everyMs: 20, signal });
    }
  };
  const start = await lsnOf(primary, "pg_current_wal_flush_lsn()");
  let end = start;
  // A new leader requests one checkpoint, which may begin after the load.
  const written = async () => end - Math.max(start, await redoLsn(primary));
  for (let number = 0; (await written()) < bytes; number++) {
    const query = { text: batch(number, FILL_BATCH_MB, rowBytes), query_timeout: REPLAY_MS };
    await primary.query(query);
    end = await lsnOf(primary, "pg_current_wal_flush_lsn()");
    await replayed(end - FILL_LAG_MAX);
  }
  await replayed(end);
}

/** Writes 1 MB of WAL per transaction at a fixed rate, and follows the primary as the other clients do. */
export function startBulkLoad(nodes: readonly Node[], megabytesPerSecond: number, rowBytes: number) {
  return new ReconnectingClient(nodes, (number) => batch(number, 1, rowBytes), 1000 / megabytesPerSecond);
}
