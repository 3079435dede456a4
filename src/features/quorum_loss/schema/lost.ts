/** `quorate lost-commits`, the files that it saves on a node, and what it asks each sidecar. */
import * as z from "zod";
import { parts } from "../../../json_output/parts.js";

const { id, lsn, count } = parts;
const time = z.iso.datetime();
const position = z.looseObject({ timeline: count, lsn });
const note = z.looseObject({ code: z.string(), text: z.string() });
const history = z.object({ timeline: count, ancestors: z.array(z.object({ timeline: count, end: lsn })) });

const tableChanges = z.looseObject({
  /** Qualified with the schema. Null if no catalog has the table, or the node is a witness. */
  table: z.string().nullable(),
  /** The relfilenode if `table` is null. */
  oid: count,
  partition_of: z.string().nullable(),
  inserts: count,
  updates: count,
  deletes: count,
  truncates: count,
  /** The table was created, altered, truncated or dropped. */
  ddl: z.boolean(),
});

/** A line of transactions.jsonl, which is in commit order. */
export const lostTransactionShape = z.looseObject({
  xid: count,
  /** By the clock of the primary that committed it. */
  committed_at: time,
  /** The start of the commit record. */
  timeline: count,
  lsn,
  database: z.string().nullable(),
  /** 0 if only roles, databases or other shared objects were changed. */
  database_oid: count,
  /** System catalogs were changed. */
  ddl: z.boolean(),
  /** The WAL of its beginning may be gone, so that it may have changed more. */
  partial: z.boolean(),
  tables: z.array(tableChanges),
});

/** A line of rows.jsonl: a row as it was at the end of the node's WAL, and the last transaction that wrote it. */
export const lostRowShape = z.looseObject({
  xid: count,
  lsn,
  database: z.string(),
  table: z.string(),
  /** Each column in PostgreSQL's text form. Null if `unread` is set. */
  values: z.record(z.string(), z.string().nullable()).nullable(),
  /** Why this row, or all rows of this transaction in this table, could not be read. */
  unread: note.optional(),
});

/** report.json. It is written last, so a directory without it is incomplete. */
export const savedReportShape = z.looseObject({
  format: z.literal(1),
  node: id,
  incarnation: z.string(),
  removed_in_term: count,
  saved_at: time,
  directory: z.string(),
  /** The last position that the node shares with the cluster. */
  branch: position,
  end: position,
  /** Where the saved WAL begins. Null if the node has no WAL after the branch point. */
  wal_from: lsn.nullable(),
  transactions: count,
  /** False on a witness or a delayed observer, and if PostgreSQL could not be started. */
  has_catalog: z.boolean(),
  /** Why transactions may be missing from the list: `wal_recycled` or `wal_damaged`. */
  problems: z.array(note),
});

/** `quorate lost-commits -o json`: exit code 0 if `complete`, else 1. */
export const lostShape = z.looseObject({
  schema: z.literal("quorate.lost/1"),
  /** The term of the forced removal. Null if there has been none. */
  term: count.nullable(),
  /** Every force-removed node was read, and no WAL was missing. */
  complete: z.boolean(),
  problems: z.array(note.extend({ node: id.nullable() })),
  nodes: z.array(savedReportShape),
  summary: z.looseObject({
    transactions: count,
    with_ddl: count,
    first_commit: time.nullable(),
    last_commit: time.nullable(),
    tables: z.array(tableChanges.extend({ database: z.string().nullable(), database_oid: count })),
  }),
  transactions: z.array(lostTransactionShape),
  /** Only with `--rows`. */
  rows: z.array(lostRowShape).optional(),
});

const incarnation = z.string().regex(/^[\w-]{1,64}$/);
const wanted = z.array(z.object({ database: count, numbers: z.array(count) }));
const relation = z.object({
  oid: count,
  filenode: count.nullable(),
  name: z.string(),
  kind: z.string(),
  partition_of: z.string().nullable(),
});
const databases = z.array(z.object({ oid: count, name: z.string(), relations: z.array(relation) }));

export const lostRequestShape = z.discriminatedUnion("kind", [
  /** With `before_term`, considers only the WAL from before that term. */
  z.object({ kind: z.literal("last_commit"), before_term: count.nullable() }),
  /** `removals` and `relations` are for the leader. */
  z.object({ kind: z.literal("removals") }),
  z.object({ kind: z.literal("relations"), wanted }),
  z.object({ kind: z.literal("reports") }),
  /** `save` and `save_rows` start the work, and are repeated until the response is not `working`. */
  z.object({ kind: z.literal("save"), incarnation, term: count, history, relations: databases.nullable() }),
  z.object({ kind: z.literal("save_rows"), incarnation }),
  z.object({ kind: z.literal("read"), incarnation, file: z.enum(["transactions", "rows"]), offset: count }),
]);

export const lostResponseShape = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("last_commit"), time: time.nullable() }),
  z.object({
    kind: z.literal("removals"),
    history,
    removals: z.array(z.object({ node: id, incarnation, term: count })),
  }),
  z.object({ kind: z.literal("relations"), databases }),
  z.object({ kind: z.literal("reports"), incarnation, is_removed: z.boolean(), reports: z.array(savedReportShape) }),
  z.object({ kind: z.literal("working"), progress: z.string() }),
  /** The node's catalogs lack these. The request must be repeated with the leader's `relations`. */
  z.object({ kind: z.literal("unnamed"), wanted }),
  z.object({ kind: z.literal("saved"), report: savedReportShape }),
  /** Empty at the end of the file. */
  z.object({ kind: z.literal("bytes"), base64: z.string() }),
  z.object({ kind: z.literal("refused"), code: z.string(), message: z.string() }),
]);

export type LostJson = z.infer<typeof lostShape>;
export type LostTransaction = z.infer<typeof lostTransactionShape>;
export type LostRow = z.infer<typeof lostRowShape>;
export type SavedReport = z.infer<typeof savedReportShape>;
export type LostRequest = z.infer<typeof lostRequestShape>;
export type LostResponse = z.infer<typeof lostResponseShape>;

export const LOST_RPC = {
  method: "lost",
  request: lostRequestShape,
  response: lostResponseShape,
  command: "quorate lost-commits",
} as const;
