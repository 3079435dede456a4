/** Detects schema `quorate` in a cleanly stopped server, which adoption must not start in order to query it. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { hasCode } from "../../../platform/errors.js";

/** pg_namespace in database postgres. Both keep these numbers from initdb, and through pg_upgrade. */
const PG_NAMESPACE = join("base", "5", "2615");
const NAME = Buffer.from("quorate\0");

/** https://www.postgresql.org/docs/current/storage-page-layout.html */
const PAGE = { bytes: 8192, lower: 12, items: 24 } as const;
const TUPLE = { xmax: 4, dataOffset: 22 } as const;
const ITEM_BYTES = 4;
const ITEM_NORMAL = 1;
const OID_BYTES = 4;

/**
 * Whether the catalog has an undeleted row for the schema. Commit status is ignored and a relocated catalog is not
 * found, so only the check on a running server is exact.
 */
export async function hasQuorateSchema(dataDir: string): Promise<boolean> {
  const file = await readFile(join(dataDir, PG_NAMESPACE)).catch((error: unknown) => {
    if (hasCode(error, "ENOENT")) return Buffer.alloc(0);
    throw error;
  });
  for (let start = 0; start + PAGE.bytes <= file.length; start += PAGE.bytes)
    if (tuplesOf(file.subarray(start, start + PAGE.bytes)).some(isQuorateSchema)) return true;
  return false;
}

function tuplesOf(page: Buffer): Buffer[] {
  const tuples: Buffer[] = [];
  const end = Math.min(page.readUInt16LE(PAGE.lower), PAGE.bytes);
  for (let at = PAGE.items; at + ITEM_BYTES <= end; at += ITEM_BYTES) {
    const item = page.readUInt32LE(at);
    const [offset, state, length] = [item & 0x7fff, (item >>> 15) & 3, item >>> 17];
    if (state === ITEM_NORMAL) tuples.push(page.subarray(offset, offset + length));
  }
  return tuples;
}

function isQuorateSchema(tuple: Buffer): boolean {
  const name = (tuple.at(TUPLE.dataOffset) ?? tuple.length) + OID_BYTES;
  return tuple.subarray(name, name + NAME.length).equals(NAME) && tuple.readUInt32LE(TUPLE.xmax) === 0;
}
