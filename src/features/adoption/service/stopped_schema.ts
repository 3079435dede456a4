/** Detects schema `quorate` in a cleanly stopped server, which adoption must not start in order to query it. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { ifExists } from "../../../platform/exists.js";

/** pg_namespace in database postgres. Both keep these numbers from initdb, and through pg_upgrade. */
const PG_NAMESPACE = join("base", "5", "2615");
const NAME = Buffer.from("quorate\0");

/** https://www.postgresql.org/docs/current/storage-page-layout.html */
const PAGE = { bytes: 8192, lower: 12, items: 24 } as const;
const TUPLE = { xmin: 0, xmax: 4, infomask: 20, dataOffset: 22 } as const;
const ITEM_BYTES = 4;
const ITEM_NORMAL = 1;
const OID_BYTES = 4;
const XMIN_COMMITTED = 0x0100;
const XIDS_PER_FILE = 2 ** 20;
const XACT_ABORTED = 2;

/**
 * Whether the catalog has an undeleted row for the schema. A deletion counts even if it was rolled back, and a relocated
 * catalog is not found, so only the check on a running server is exact.
 */
export async function hasQuorateSchema(dataDir: string): Promise<boolean> {
  const file = (await ifExists(readFile(join(dataDir, PG_NAMESPACE)))) ?? Buffer.alloc(0);
  for (let start = 0; start + PAGE.bytes <= file.length; start += PAGE.bytes)
    for (const tuple of tuplesOf(file.subarray(start, start + PAGE.bytes)))
      if (isQuorateSchema(tuple) && !(await wasRolledBack(dataDir, tuple))) return true;
  return false;
}

/** The checks before an adoption create the schema in a transaction that they roll back. */
async function wasRolledBack(dataDir: string, tuple: Buffer): Promise<boolean> {
  if ((tuple.readUInt16LE(TUPLE.infomask) & XMIN_COMMITTED) !== 0) return false;
  const xid = tuple.readUInt32LE(TUPLE.xmin);
  const name = Math.floor(xid / XIDS_PER_FILE).toString(16);
  const file = await ifExists(readFile(join(dataDir, "pg_xact", name.toUpperCase().padStart(4, "0"))));
  // Each transaction has two bits.
  const byte = file?.at((xid % XIDS_PER_FILE) >> 2) ?? 0;
  return ((byte >> (2 * (xid % 4))) & 3) === XACT_ABORTED;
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
