/**
 * Parses a list of hot pages. A line is `TABLESPACE DATABASE RELATION FORK SEGMENT CHUNKS`. A chunk is 32 consecutive
 * blocks of that file: its index and a mask of the hot ones, each in 4 bytes, in base64. Paths are built from the
 * numbers alone, so a list can name nothing but relation files.
 */
import { join } from "node:path";
import type { Layout } from "./messages.js";

const CHUNK_BYTES = 8;
export const CHUNK_BLOCKS = 32;
const LINE = /^(\d{1,10}) (\d{1,10}) (\d{1,10}) ([012]) (\d{1,10}) ([A-Za-z0-9+/]+={0,2})$/;
const FORK_SUFFIXES = ["", "_fsm", "_vm"];
const DEFAULT_TABLESPACE = "1663";
const GLOBAL_TABLESPACE = "1664";

export interface HotFile {
  readonly path: string;
  readonly chunks: Buffer;
}

export function parseList(parts: readonly string[], layout: Layout): HotFile[] {
  return parts.flatMap((part) => part.split("\n").flatMap((line) => (line === "" ? [] : parseLine(line, layout))));
}

function parseLine(line: string, layout: Layout): HotFile {
  const [, tablespace = "", database = "", relation, fork, segment, encoded = ""] = LINE.exec(line) ?? [];
  const chunks = Buffer.from(encoded, "base64");
  if (chunks.length === 0 || chunks.length % CHUNK_BYTES !== 0)
    throw new Error(`invalid line in the list of hot pages: ${JSON.stringify(line.slice(0, 60))}`);
  const name = `${relation}${FORK_SUFFIXES[Number(fork)]}${segment === "0" ? "" : `.${segment}`}`;
  return { path: join(directoryOf(tablespace, database, layout), name), chunks };
}

function directoryOf(tablespace: string, database: string, { dataDir, versionDir }: Layout): string {
  if (tablespace === GLOBAL_TABLESPACE) return join(dataDir, "global");
  if (tablespace === DEFAULT_TABLESPACE) return join(dataDir, "base", database);
  return join(dataDir, "pg_tblspc", tablespace, versionDir, database);
}

export const chunkCount = ({ chunks }: HotFile): number => chunks.length / CHUNK_BYTES;
export const indexAt = ({ chunks }: HotFile, i: number): number => chunks.readUInt32BE(i * CHUNK_BYTES);
export const maskAt = ({ chunks }: HotFile, i: number): number => chunks.readInt32BE(i * CHUNK_BYTES + 4);

export function firstChunks({ path, chunks }: HotFile, count: number): HotFile {
  return { path, chunks: chunks.subarray(0, count * CHUNK_BYTES) };
}

/** Clears the blocks that `other` has. The chunks of both are in ascending order. */
export function without(file: HotFile, other: HotFile): HotFile {
  if (file.chunks.equals(other.chunks)) return firstChunks(file, 0);
  const chunks = Buffer.from(file.chunks);
  for (let i = 0, j = 0; i < chunkCount(file) && j < chunkCount(other);) {
    const order = indexAt(file, i) - indexAt(other, j);
    if (order === 0) chunks.writeInt32BE(maskAt(file, i) & ~maskAt(other, j), i * CHUNK_BYTES + 4);
    if (order <= 0) i++;
    if (order >= 0) j++;
  }
  return { path: file.path, chunks };
}
