/**
 * Names and lists the data that a node keeps beside its live directory, which is PostgreSQL's data directory or the WAL
 * of a witness: design/bootstrap.md#deleting-data
 */
import { readdir, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { Problem } from "../../core/messages/postgres_facts.js";
import type { ProblemCode } from "../../core/messages/status_codes.js";
import { COMMITS_DISCARDED } from "../../core/view/forks.js";
import type { Term } from "../../core/wal/position.js";
import { privileged } from "../../platform/deployment.js";
import { exists, listDirectory } from "../../platform/exists.js";
import { shellQuote } from "../../platform/shell_quote.js";
import { listExternalDirs, WAL_LINK } from "../data_directory/external_dirs.js";
import { isTablespacesDir } from "./clone_marker.js";

interface KeptKind {
  /** Follows the path of the live directory and a dot. With `inNodeDir`, it begins a name in the node's `data_dir`. */
  readonly prefix: string;
  readonly inNodeDir?: true;
  /** The rest of the name. */
  readonly id: RegExp;
  readonly code: ProblemCode;
  readonly subject: string;
  /** @param remove the command that deletes the data. */
  readonly hint: (remove: string, node: string) => string;
}

/**
 * Every kind of kept data. Sidecars up to 0.6.0 take an unknown code for `degraded`, so a new kind uses an existing
 * one.
 */
export const KEPT = {
  discarded: {
    prefix: "discarded.",
    id: /^\d+(-\d+)?$/,
    code: COMMITS_DISCARDED,
    subject: "the cluster continued without commits that this node had; what may be their only copy",
    hint: (remove) =>
      `recover the commits (docs/operations/troubleshooting.md#discarded-commits), then run \`${remove}\``,
  },
  damaged: {
    prefix: "damaged",
    id: /^$/,
    code: "damaged_data_kept",
    subject: "this node was recloned because of damaged WAL or a promotion outside Quorate; its old data",
    hint: (remove) =>
      `the cluster does not need this data. Find the cause in the sidecar log, and save any rows written after such a promotion. Then run \`${remove}\``,
  },
  stale: {
    prefix: "discarded.stale-",
    id: /^\d+(-\d+)?$/,
    code: "stale_data_kept",
    subject: "this node was rebuilt from a backup and the WAL of a witness; its old data",
    hint: (remove) => `once you have checked the database and a second data node is streaming, run \`${remove}\``,
  },
  damaged_witness: {
    prefix: "damaged.witness-",
    id: /^\d+$/,
    code: "damaged_data_kept",
    subject: "this witness found damaged files at startup; their content",
    hint: (remove) =>
      `check this node's storage. Once all data nodes are streaming and no commits are missing, run \`${remove}\``,
  },
  force_removed: {
    prefix: "force_removed.",
    id: /^[0-9a-f]{16}(\.removing)?$/,
    code: "old_data_kept",
    subject: "the data of this node from before quorate readmit",
    hint: (_, node) => `once the lost commits are no longer needed, run \`quorate readmit ${node} --discard-old-data\``,
  },
  previous: {
    prefix: "previous.",
    id: /^\d+(-\d+)?$/,
    code: "previous_data_kept",
    subject: "the data that quorate restore replaced",
    hint: () =>
      "when quorate restore --undo is no longer needed, run quorate restore --remove-previous; until then, no backups expire",
  },
  unused: {
    prefix: "kept-",
    id: /^\d+$/,
    code: "old_data_kept",
    subject: "the data from before a bootstrap or a cancelled adoption",
    hint: (remove) =>
      `the cluster does not use this data. Once you have checked that it is not the only copy of anything, run \`${remove}\``,
  },
  before_reinit: {
    prefix: "before_reinit_",
    inNodeDir: true,
    id: /^\d+$/,
    code: "old_data_kept",
    subject: "the data of this node from before quorate reinit",
    hint: (remove) => `once this node is streaming and you have checked that no commits are missing, run \`${remove}\``,
  },
  before_last_copy: {
    prefix: "before_term_",
    inNodeDir: true,
    id: /^\d+\.[A-Za-z0-9]{6}$/,
    code: "old_data_kept",
    subject: "the state and WAL that quorate force-remove or open-snapshot replaced",
    hint: (remove) =>
      `once you have checked the database and have a new backup or a streaming standby, run \`${remove}\``,
  },
} as const satisfies Record<string, KeptKind>;

export type KeptKindName = keyof typeof KEPT;

/** @param base the live directory, or the node's `data_dir` for a kind with `inNodeDir`. */
export function keptPath(base: string, kind: KeptKindName, id: string | number = ""): string {
  const { prefix, inNodeDir }: KeptKind = KEPT[kind];
  return inNodeDir ? join(base, `${prefix}${id}`) : `${base}.${prefix}${id}`;
}

export function keptProblem(kind: KeptKindName, paths: readonly string[], node: string): Problem {
  const { code, subject, hint }: KeptKind = KEPT[kind];
  return { code, text: `${subject} is kept in ${paths.join(" and ")}`, next: hint(removeCommand(paths), node) };
}

export function removeCommand(paths: readonly string[]): string {
  return privileged(`rm -r ${paths.map(shellQuote).join(" ")}`);
}

/** Begins the name of the subdirectory of a tablespace or linked pg_wal that holds the old contents. */
const PART_PREFIX = "quorate_";
export const DAMAGED_SUBDIR = PART_PREFIX + KEPT.damaged.prefix;
const KEPT_SUBDIR = /^quorate_(damaged$|discarded\.|previous\.)/;

/** There is at most one, so the node is not recloned for damaged WAL again until an operator removes it. */
export function damagedDirOf(dataDir: string): string {
  return keptPath(dataDir, "damaged");
}

/** The files of a witness are small enough to keep several sets, so an earlier one never blocks a repair. */
export function newDamagedWitnessDir(walDir: string): string {
  return keptPath(walDir, "damaged_witness", Date.now());
}

export function forceRemovedDirOf(liveDir: string, incarnation: string): string {
  return keptPath(liveDir, "force_removed", incarnation);
}

export function incarnationOfDir(forceRemovedDir: string): string {
  return forceRemovedDir.replace(/\.removing$/, "").replace(/^.*\./s, "");
}

/** Unused names for data with commits that the leader of `term` lacks, or for `stale` data that a backup replaced. */
export async function newDiscardedPaths(liveDir: string, term: Term, kind: "discarded" | "stale" = "discarded") {
  const { prefix } = KEPT[kind];
  const taken = (await listKeptWithParts(liveDir, kind)).map((path) =>
    path.slice(path.lastIndexOf(prefix) + prefix.length),
  );
  let id = String(term);
  for (let suffix = 2; taken.includes(id); suffix++) id = `${term}-${suffix}`;
  return { oldDir: keptPath(liveDir, kind, id), oldPart: `${PART_PREFIX}${prefix}${id}` };
}

/** The rest of each name in the parent directory that begins with this path. */
export async function listSuffixes(path: string): Promise<string[]> {
  const prefix = basename(path);
  const names = (await listDirectory(dirname(path))).filter((name) => name.startsWith(prefix));
  return names.map((name) => name.slice(prefix.length)).sort();
}

/** @param base as for `keptPath`. */
export async function listKept(base: string, kind: KeptKindName): Promise<string[]> {
  const ids = await listSuffixes(keptPath(base, kind));
  return ids.filter((id) => KEPT[kind].id.test(id)).map((id) => keptPath(base, kind, id));
}

/** All paths that an operator has to delete, including those on other disks. The live data uses none of them. */
export async function listKeptWithParts(
  liveDir: string,
  kind: KeptKindName,
  nodeDir = dirname(liveDir),
): Promise<string[]> {
  const { prefix, id, inNodeDir }: KeptKind = KEPT[kind];
  const isPart = (name: string) =>
    name.startsWith(PART_PREFIX + prefix) && id.test(name.slice((PART_PREFIX + prefix).length));
  const inUse = (await listExternalDirs(liveDir)).map(({ path }) => path);
  const kept = new Set<string>();
  for (const dir of await listKept(inNodeDir ? nodeDir : liveDir, kind)) {
    kept.add(dir);
    for (const { path } of await listExternalDirs(inNodeDir ? join(dir, "pgdata") : dir)) {
      const isOwn = !inUse.includes(path) && (KEPT_SUBDIR.test(basename(path)) || isTablespacesDir(dirname(path)));
      if (isOwn && (await exists(path))) kept.add(path);
    }
  }
  for (const path of inUse) for (const name of (await listDirectory(path)).filter(isPart)) kept.add(join(path, name));
  return [...kept];
}

/**
 * pg_rewind makes pg_wal identical to the source's, including subdirectories. It therefore must not run on a node that
 * keeps data there. Anything found there afterwards was copied from the source and must not be mistaken for this
 * node's.
 */
export async function guardKeptWal(dataDir: string, rewind: () => Promise<void>): Promise<void> {
  const wal = join(dataDir, WAL_LINK);
  const list = async () => (await readdir(wal)).filter((name) => KEPT_SUBDIR.test(name)).map((name) => join(wal, name));
  const kept = await list();
  if (kept.length > 0) throw new Error(`pg_rewind would remove ${kept.join(" and ")}`);
  try {
    await rewind();
  } finally {
    for (const copied of await list()) await rm(copied, { recursive: true, force: true });
  }
}
