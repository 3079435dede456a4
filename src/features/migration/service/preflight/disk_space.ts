/**
 * Whether the target has the disk space for the databases, and whether the source retains its WAL until they are
 * copied.
 */
import { formatMegabytes, MB } from "../../../../platform/format.js";
import type { CheckRequest, Endpoint, Finding } from "../../schema.js";
import { hasSidecar } from "../replication/leadership.js";
import { firstValue, withSession } from "../session.js";
import { WAL_RATE_SQL } from "../status.js";

/** Below the rate that `bench:move` reaches on two cores: the network may be slower, and tables may have more indexes. */
const COPIED_BYTES_PER_S = 10 * MB;

const SIZE =
  "select coalesce(sum(pg_catalog.pg_database_size(datname)), 0)::text from pg_catalog.pg_database where datname = any($1)";
/** No row: slots retain WAL without limit. */
const KEPT_MB = "select setting from pg_catalog.pg_settings where name = 'max_slot_wal_keep_size' and setting <> '-1'";

export async function sizeOf(endpoint: Endpoint, databases: readonly string[]): Promise<number> {
  return Number(await withSession(endpoint, "template1", (client) => firstValue(client, SIZE, [databases])));
}

/** Both are notes: a copy has no dead rows and may be far smaller, and the WAL rate is an average. */
export async function diskSpaceFindings(
  { source, target, freeSpace }: Pick<CheckRequest, "source" | "target" | "freeSpace">,
  databases: readonly string[],
  bytes: number,
): Promise<readonly Finding[]> {
  // A running migration has already copied part of the data.
  const remainingBytes = bytes - (target === null ? 0 : await sizeOf(target, databases));
  const findings: Finding[] = freeSpace
    .filter(({ freeBytes }) => freeBytes < remainingBytes)
    .map(({ node, freeBytes }) => ({
      kind: "note",
      code: "target_disk_space",
      database: null,
      object: node,
      what: `target node ${node} has ${formatMegabytes(freeBytes)} free, and ${formatMegabytes(remainingBytes)} are to be copied: its disk may fill`,
      next: "free enough disk space for the databases and for the WAL of their copy",
    }));
  const [lastsS, copyS] = [await walRetentionS(source), remainingBytes / COPIED_BYTES_PER_S];
  if (lastsS < copyS)
    findings.push({
      kind: "note",
      code: "source_wal_retention",
      database: null,
      what: `the source retains WAL for ${Math.floor(lastsS)} s at its average rate, and the copy may take ${Math.ceil(copyS)} s: it would then have to restart`,
      next: "raise max_slot_wal_keep_size on the source, or copy at a quiet time",
    });
  return findings;
}

async function walRetentionS(endpoint: Endpoint): Promise<number> {
  // A sidecar raises the limit once the slot exists.
  if (await hasSidecar(endpoint)) return Number.POSITIVE_INFINITY;
  return withSession(endpoint, "template1", async (client) => {
    const keptMb = await firstValue(client, KEPT_MB);
    if (keptMb === null) return Number.POSITIVE_INFINITY;
    return (Number(keptMb) * MB) / Math.max(1, Number(await firstValue(client, WAL_RATE_SQL)));
  });
}
