import * as z from "zod";
import { parts } from "../../json_output/parts.js";

/**
 * The output lines of `quorate feed`. As in all JSON output, fields and kinds of lines may be added, but never renamed
 * or removed.
 */

const { lsn } = parts;
const row = z.record(z.string(), z.string().nullable());
const table = { schema: z.string(), table: z.string() };

export const feedLineShape = z.discriminatedUnion("kind", [
  z.looseObject({ kind: z.literal("begin"), lsn, snapshot: z.boolean(), at: z.iso.datetime() }),
  z.looseObject({
    kind: z.literal("table"),
    ...table,
    columns: z.array(z.looseObject({ name: z.string(), type: z.number().int(), key: z.boolean() })),
  }),
  z.looseObject({ kind: z.literal("insert"), ...table, row }),
  z.looseObject({ kind: z.literal("update"), ...table, key: row, row, unchanged: z.array(z.string()) }),
  z.looseObject({ kind: z.literal("delete"), ...table, key: row }),
  z.looseObject({
    kind: z.literal("truncate"),
    tables: z.array(z.looseObject(table)),
    cascade: z.boolean(),
    restart_identity: z.boolean(),
  }),
  z.looseObject({ kind: z.literal("commit"), lsn }),
]);
