/** Saves the rows that the discarded transactions inserted or updated, from the data of a force-removed node. */

import { open } from "node:fs/promises";
import { join } from "node:path";
import { hasPublicCode } from "../../../../core/failure.js";
import { errorMessage } from "../../../../platform/errors.js";
import { formatMegabytes } from "../../../../platform/format.js";
import type { SqlRunner } from "../../../../postgres/session/runner.js";
import type { LostRow } from "../../schema/lost.js";
import type { WithDatabase } from "../lost_wal/catalog.js";
import { ROW_BYTES_MAX, type Row, readRows } from "../lost_wal/rows.js";
import { type BlockRange, joinRanges } from "../lost_wal/transactions.js";
import { type Append, FILES, jsonLines, writeInPieces } from "./saved_loss.js";

/** A line of locations.jsonl: where one transaction wrote rows of one table. */
export interface RowLocation extends Pick<LostRow, "xid" | "lsn" | "database" | "table"> {
  readonly oid: number;
  readonly xids: readonly number[];
  readonly blocks: readonly BlockRange[] | null;
  readonly isRewritten: boolean;
}

/** One query reads a table's rows for up to this many transactions. */
const BATCH_LOCATIONS = 5_000;
const QUERY_RANGES_MAX = 20_000;
const TOO_LARGE = { code: "row_too_large", text: `the row is larger than ${formatMegabytes(ROW_BYTES_MAX)}` };
const REWRITTEN = {
  code: "table_rewritten",
  text: "this transaction rewrote the table, so the rows that were written until then cannot be identified",
};
/** SQLSTATE classes of errors in one table's data: invalid characters, a limit, an unpopulated view, corruption. */
const TABLE_ERROR = /^(22|54|55|XX)/;

/** @param progress throws to cancel. */
export function saveRows(directory: string, withDatabase: WithDatabase, progress: (text: string) => void) {
  return writeInPieces(join(directory, FILES.rows), async (append) => {
    let bytes = 0;
    const write: Append = (content) => {
      bytes += content.length;
      progress(`reading rows, ${formatMegabytes(bytes)} saved`);
      return append(content);
    };
    const batch: RowLocation[] = [];
    const flush = async () => {
      for (const [database, locations] of Map.groupBy(batch.splice(0), (each) => each.database))
        await withDatabase(database, async (session) => {
          for (const [oid, ofTable] of Map.groupBy(locations, (each) => each.oid))
            await saveTable(session, oid, ofTable, write);
        });
    };
    const file = await open(join(directory, FILES.locations), "r");
    try {
      for await (const line of file.readLines({ autoClose: false }))
        if (batch.push(JSON.parse(line) as RowLocation) === BATCH_LOCATIONS) await flush();
    } finally {
      await file.close();
    }
    await flush();
  });
}

async function saveTable(session: SqlRunner, oid: number, all: readonly RowLocation[], write: Append) {
  const [rewrites, locations] = [all.filter((each) => each.isRewritten), all.filter((each) => !each.isRewritten)];
  const byXid = new Map(locations.flatMap((location) => location.xids.map((xid) => [xid, location] as const)));
  const ranges = locations.flatMap(({ blocks }) => blocks ?? []);
  const blocks = locations.some((each) => each.blocks === null) ? null : joinRanges(ranges, QUERY_RANGES_MAX);
  const line = ({ xid, lsn, database, table }: RowLocation, values: Row["values"], unread = TOO_LARGE): LostRow =>
    values === null ? { xid, lsn, database, table, values, unread } : { xid, lsn, database, table, values };
  const linesOf = ({ xid, values }: Row) => {
    const location = byXid.get(xid);
    return location === undefined ? [] : [line(location, values)];
  };
  await write(jsonLines(rewrites.map((location) => line(location, null, REWRITTEN))));
  try {
    await readRows(session, { oid, xids: [...byXid.keys()], blocks }, (rows) =>
      write(jsonLines(rows.flatMap(linesOf))),
    );
  } catch (error) {
    const code = error instanceof Error && "code" in error ? String(error.code) : "";
    if (code !== "user_defined_code" && !TABLE_ERROR.test(code)) throw error;
    const unread = { code: hasPublicCode(error) ? code : "table_unreadable", text: errorMessage(error) };
    await write(jsonLines(locations.map((location) => line(location, null, unread))));
  }
}
