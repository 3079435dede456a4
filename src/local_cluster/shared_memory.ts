import { execFile } from "node:child_process";
import { readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import type { DemoHome } from "./home.js";

const run = promisify(execFile);

/** A SysV segment. Each Postgres has one of 56 bytes. If it is killed, the segment stays until its next start. */
export interface Segment {
  readonly id: number;
  readonly key: number;
  readonly creator: number;
  readonly attached: number;
  readonly uid: number;
}

/** Distinguishes the demo's segments from those of other Postgres servers of this machine. */
export interface SegmentMarks {
  /** Process ids of all postmasters of the demo, dead ones included. */
  readonly creators: ReadonlySet<number>;
  /** Postgres takes the inode of its data directory as the key. */
  readonly keys: ReadonlySet<number>;
  /** Owners of the data directories: a process id may belong to another user's process by now. */
  readonly uids: ReadonlySet<number>;
}

/** Must be called while the directories still exist. */
export async function readMarks(home: DemoHome): Promise<SegmentMarks> {
  const creators = new Set<number>();
  const keys = new Set<number>();
  const uids = new Set<number>();
  for (const node of await children(home.dir)) {
    for (const text of await postgresLogs(node))
      for (const match of text.matchAll(/\[(\d+)\].*starting PostgreSQL/g)) creators.add(Number(match[1]));
    for (const dir of await children(node)) {
      if ((await stat(join(dir, "PG_VERSION")).catch(() => null)) === null) continue;
      const { ino, uid } = await stat(dir);
      keys.add(Number(BigInt.asIntN(32, BigInt(ino))));
      uids.add(uid);
      const named = Number((await readFile(join(dir, "postmaster.pid"), "latin1").catch(() => "")).split("\n")[0]);
      if (named > 0) creators.add(named);
    }
  }
  return { creators, keys, uids };
}

/** The demo's segments that still exist. Empty on systems that do not list them, such as macOS. */
export async function listSegments(marks: SegmentMarks): Promise<readonly Segment[]> {
  return parseSegments(await readFile("/proc/sysvipc/shm", "latin1").catch(() => "")).filter(
    ({ key, creator, uid }) => marks.uids.has(uid) && (marks.creators.has(creator) || marks.keys.has(key)),
  );
}

/** Frees those that no process uses any more. */
export async function freeSegments(marks: SegmentMarks): Promise<void> {
  // In a container root may not free a segment of another user: the owner does it.
  const asOwner = (uid: number) => (process.geteuid?.() === 0 ? { uid } : {});
  for (const { id, attached, uid } of await listSegments(marks)) {
    // If this fails, the caller finds the segment again with listSegments, and reports it.
    if (attached === 0) await run("ipcrm", ["-m", String(id)], asOwner(uid)).catch(() => undefined);
  }
}

export function parseSegments(table: string): readonly Segment[] {
  return table
    .split("\n")
    .slice(1)
    .flatMap((line) => {
      const fields = line.trim().split(/\s+/).map(Number);
      const [key, id, , , creator, , attached, uid] = fields;
      if (key === undefined || id === undefined || creator === undefined || attached === undefined || uid === undefined)
        return [];
      return [{ id, key, creator, attached, uid }];
    });
}

async function children(dir: string): Promise<readonly string[]> {
  const entries = await readdir(dir, { withFileTypes: true }).catch(() => []);
  return entries.filter((entry) => entry.isDirectory()).map(({ name }) => join(dir, name));
}

async function postgresLogs(node: string): Promise<readonly string[]> {
  const files = ["postgres.log", "postgres.log.1"].map((name) => join(node, "state", "postgres", name));
  return Promise.all(files.map((file) => readFile(file, "latin1").catch(() => "")));
}
