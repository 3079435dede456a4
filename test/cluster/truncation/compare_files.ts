/** Compares the files of two standbys that have replayed the same WAL and written all their buffers. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setImmediate as yieldToEventLoop } from "node:timers/promises";
import { formatLsn, type Lsn } from "../../../src/core/wal/lsn.js";
import {
  HEADER_BYTES,
  INFOMASK,
  isAllVisible,
  maskPage,
  PAGE_BYTES,
  pageAt,
  pageKind,
  pageLsn,
  TUPLE,
  tuplesOf,
} from "./page_mask.js";

export interface Comparison {
  /** The two data directories. */
  readonly rejoined: string;
  readonly reference: string;
  readonly replayed: Lsn;
  /** The names of the relations in the database under load, by the path of their main fork. */
  readonly relations: ReadonlyMap<string, string>;
}

export interface Difference {
  readonly code: "missing_file" | "contents" | "future_lsn" | "hint_bit" | "visibility_map" | "state_file";
  /** A relation's name, or a path. */
  readonly name: string;
  readonly detail: string;
}

type Finding = Omit<Difference, "name">;

const STATE_DIRECTORIES = ["pg_xact", "pg_multixact/offsets", "pg_multixact/members", "pg_twophase"];
const RELATION_FILE = /^(.*\/\d+)(?:_(fsm|vm|init))?$/;
const FIRST_NORMAL_XID = 3;
const COMMITTED = 1;

export async function compareFiles(comparison: Comparison): Promise<readonly Difference[]> {
  const { rejoined, reference, relations } = comparison;
  const list = (directory: string) =>
    [...new Set([rejoined, reference].flatMap((root) => readdirSync(join(root, directory))))].map((name) =>
      join(directory, name),
    );
  const databases = ["global", ...list("base").filter((path) => /\d$/.test(path))];
  const catalogued = new Set([...relations.keys()].map(dirname));
  const differences: Difference[] = [];
  for (const path of databases.flatMap(list)) {
    const [, main, fork = "main"] = RELATION_FILE.exec(path) ?? [];
    // Any crash leaves the files of uncommitted relations behind, and nothing reads them.
    if (main === undefined || (catalogued.has(dirname(main)) && !relations.has(main))) continue;
    const name = relations.get(main) ?? main;
    for (const finding of compareFork(comparison, path, main, fork)) differences.push({ ...finding, name });
    // This process also forwards the cluster's heartbeats.
    await yieldToEventLoop();
  }
  for (const name of [...STATE_DIRECTORIES.flatMap(list), ...databases.map((path) => join(path, "pg_filenode.map"))]) {
    const [own, other] = [read(rejoined, name), read(reference, name)];
    const length = Math.max(own.length, other.length);
    const detail = firstDifference(Buffer.concat([own], length), Buffer.concat([other], length));
    if (detail !== null) differences.push({ code: "state_file", name, detail });
  }
  return differences;
}

function* compareFork(comparison: Comparison, path: string, main: string, fork: string): Iterable<Finding> {
  const { rejoined, reference, replayed } = comparison;
  const [own, other] = [read(rejoined, path), read(reference, path)];
  // The free space map is not logged, and any contents are valid. Both maps are created on demand.
  const isMap = fork === "fsm" || fork === "vm";
  if (!isMap && own.length === 0 && !existsSync(join(rejoined, path))) yield { code: "missing_file", detail: path };
  if (own.equals(other)) return;
  if (fork === "vm") yield* unsafeVisibilityBits(own, other, read(reference, main));
  const statuses = read(rejoined, "pg_xact/0000");
  for (let block = 0; block * PAGE_BYTES < Math.max(own.length, other.length); block++) {
    const [page, expected] = [pageAt(own, block), pageAt(other, block)];
    if (page.equals(expected)) continue;
    const where = `${path}, block ${block}, LSN ${formatLsn(pageLsn(page))} and ${formatLsn(pageLsn(expected))}`;
    if (pageLsn(page) > replayed) yield { code: "future_lsn", detail: where };
    if (isMap) continue;
    const bytes = firstDifference(maskPage(page, block), maskPage(expected, block));
    if (bytes !== null) yield { code: "contents", detail: `${where}, ${pageKind(page)}, ${bytes}` };
    if (pageKind(page) !== "heap") continue;
    const wrong = tuplesOf(page).find(({ start }) => hasWrongHint(page.subarray(start), statuses));
    if (wrong !== undefined) yield { code: "hint_bit", detail: `${where}, item ${wrong.number}` };
  }
}

/**
 * A cleared bit is always safe. The reference may be a former primary that has lost bits, so a bit that only the rejoined
 * node has is accepted if the reference's heap page proves it.
 */
function* unsafeVisibilityBits(own: Buffer, other: Buffer, heap: Buffer): Iterable<Finding> {
  const blocksPerPage = (PAGE_BYTES - HEADER_BYTES) * 4;
  const allFrozen = 0x2;
  for (let mapBlock = 0; mapBlock * PAGE_BYTES < own.length; mapBlock++) {
    const bits = pageAt(own, mapBlock).subarray(HEADER_BYTES);
    const expected = pageAt(other, mapBlock).subarray(HEADER_BYTES);
    if (bits.equals(expected)) continue;
    for (let index = 0; index < blocksPerPage; index++) {
      const extra = twoBits(bits, index) & ~twoBits(expected, index);
      if (extra === 0) continue;
      const block = mapBlock * blocksPerPage + index;
      const page = pageAt(heap, block);
      const isFrozen = tuplesOf(page).every(({ start }) => hasFrozenXmin(page.subarray(start)));
      if (!isAllVisible(page) || (extra & allFrozen && !isFrozen))
        yield { code: "visibility_map", detail: `heap block ${block}, bits ${extra}` };
    }
  }
}

function hasFrozenXmin(tuple: Buffer): boolean {
  const xmin = tuple.readUInt32LE(TUPLE.xmin);
  return xmin < FIRST_NORMAL_XID || (tuple.readUInt16LE(TUPLE.infomask) & INFOMASK.frozen) === INFOMASK.frozen;
}

/** @param statuses the first segment of pg_xact, which covers a million transactions. */
function hasWrongHint(tuple: Buffer, statuses: Buffer): boolean {
  const infomask = tuple.readUInt16LE(TUPLE.infomask);
  const contradicts = (xid: number, committed: number, invalid: number) =>
    xid >= FIRST_NORMAL_XID && (infomask & (twoBits(statuses, xid) === COMMITTED ? invalid : committed)) !== 0;
  const isDeleter = (infomask & (INFOMASK.lockOnly | INFOMASK.multi)) === 0;
  return (
    (!hasFrozenXmin(tuple) &&
      contradicts(tuple.readUInt32LE(TUPLE.xmin), INFOMASK.xminCommitted, INFOMASK.xminInvalid)) ||
    (isDeleter && contradicts(tuple.readUInt32LE(TUPLE.xmax), INFOMASK.xmaxCommitted, INFOMASK.xmaxInvalid))
  );
}

function twoBits(bytes: Buffer, index: number): number {
  return ((bytes[index >>> 2] ?? 0) >> (2 * (index & 3))) & 3;
}

function firstDifference(own: Buffer, other: Buffer): string | null {
  if (own.equals(other)) return null;
  const at = own.findIndex((byte, index) => byte !== other[index]);
  return `byte ${at}: ${own.toString("hex", at, at + 16)} instead of ${other.toString("hex", at, at + 16)}`;
}

function read(dataDir: string, path: string): Buffer {
  const file = join(dataDir, path);
  return existsSync(file) ? readFileSync(file) : Buffer.alloc(0);
}
