/** Whether the disks of the new side take the databases, and whether the old side keeps its log until they are copied. */
import type { CheckRequest, Endpoint, Finding } from "../api.js";
import { firstValue, withSession } from "../session.js";
import { RATE } from "../status.js";

const MB = 2 ** 20;
/** A third of what docs/benchmarks.md has: the network may be slower, and tables may have more indexes. */
const COPIED_BYTES_PER_S = 10 * MB;

const SIZE =
  "select coalesce(sum(pg_catalog.pg_database_size(datname)), 0)::text from pg_catalog.pg_database where datname = any($1)";
/** No row: slots keep the log for ever. */
const KEPT_MB = "select setting from pg_catalog.pg_settings where name = 'max_slot_wal_keep_size' and setting <> '-1'";

export async function sizeOf(side: Endpoint, databases: readonly string[]): Promise<number> {
  return Number(await withSession(side, "template1", (client) => firstValue(client, SIZE, [databases])));
}

/** Both are notes: a copy has no dead rows and may be far smaller, and the rate of the log is an average. */
export async function diskSpaceFindings(
  { source: from, target: to, freeSpace: rooms }: Pick<CheckRequest, "source" | "target" | "freeSpace">,
  databases: readonly string[],
  bytes: number,
): Promise<readonly Finding[]> {
  // A move that is under way has brought a part.
  const lacking = bytes - (to === null ? 0 : await sizeOf(to, databases));
  const megabytes = (of: number) => `${Math.round(of / MB)} MB`;
  const found: Finding[] = rooms
    .filter(({ freeBytes }) => freeBytes < lacking)
    .map(({ node, freeBytes }) => ({
      kind: "note",
      code: "target_disk_space",
      database: null,
      what: `${node} of the new side has ${megabytes(freeBytes)} free, and ${megabytes(lacking)} are to be copied: its disk may fill`,
      next: "make room there for the databases, and for the log of their copy",
    }));
  const [lastsS, copyS] = [await logLastsS(from), lacking / COPIED_BYTES_PER_S];
  if (lastsS < copyS)
    found.push({
      kind: "note",
      code: "source_wal_retention",
      database: null,
      what: `the old side keeps its log for ${Math.floor(lastsS)} s at its average rate, and the copy may take ${Math.ceil(copyS)} s: then it has to begin anew`,
      next: "raise rejoin.keep_wal in a cluster of Quorate, and max_slot_wal_keep_size elsewhere; or copy at a quiet time",
    });
  return found;
}

function logLastsS(side: Endpoint): Promise<number> {
  return withSession(side, "template1", async (client) => {
    const keptMb = await firstValue(client, KEPT_MB);
    if (keptMb === null) return Number.POSITIVE_INFINITY;
    return (Number(keptMb) * MB) / Math.max(1, Number(await firstValue(client, RATE)));
  });
}
