import { chmod, mkdir, mkdtemp, readdir, readFile, realpath, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { Failure } from "../core/failure.js";
import { readEntry } from "./proc_files.js";

/** The files of a local cluster. Paths have symbolic links resolved, so that they match those in /proc. */
export interface ClusterPaths {
  readonly dir: string;
  readonly config: string;
  readonly ledger: string;
  readonly logs: string;
  readonly marker: string;
}

const MARKER = "quorate-demo.json";
const MARKER_SCHEMA = "quorate.demo-home/1";
const OTHERS_EXECUTE = 0o001;

export function clusterPathsAt(dir: string): ClusterPaths {
  return {
    dir,
    config: join(dir, "quorate.yaml"),
    ledger: join(dir, "ledger.jsonl"),
    logs: join(dir, "logs"),
    marker: join(dir, MARKER),
  };
}

/** Creates the cluster directory: `requestedDir`, which must be empty or not exist, or else a temporary one. */
export async function createClusterDir(requestedDir: string | undefined): Promise<ClusterPaths> {
  if (readEntry(process.pid) === null)
    throw new Failure(
      "unsupported_platform",
      "could not create a local cluster: it requires Linux with /proc to find and stop its processes",
      {
        hint:
          "use a Linux container or virtual machine, or start a cluster with Docker Compose " +
          "(docs/installation/docker.md)",
      },
    );
  const dir = await realpath(requestedDir === undefined ? await createTempDir() : await createEmptyDir(requestedDir));
  const paths = clusterPathsAt(dir);
  try {
    // Under root, PostgreSQL runs as another user, who needs search permission on the directory.
    await chmod(dir, 0o711);
    await requireSearchable(dir);
    // Write the marker first, because `demo stop` deletes only directories that have one.
    await writeFile(paths.marker, `${JSON.stringify({ schema: MARKER_SCHEMA, made_at: new Date().toISOString() })}\n`);
    await mkdir(paths.logs);
    return paths;
  } catch (error) {
    await rm(dir, { recursive: true, force: true });
    throw error;
  }
}

function createTempDir(): Promise<string> {
  return mkdtemp(join(tmpdir(), "quorate-demo-"));
}

async function createEmptyDir(requestedDir: string): Promise<string> {
  const dir = resolve(requestedDir);
  await mkdir(dir, { recursive: true });
  if ((await readdir(dir)).length > 0)
    throw new Failure("directory_not_empty", `directory ${dir} is not empty`, {
      hint:
        "choose another directory with --dir, or, if it holds a demo started with --keep, run `quorate demo " +
        `stop --dir ${dir}\``,
    });
  return dir;
}

/** Under root, PostgreSQL runs as another user, who may not have access to root's directories. */
async function requireSearchable(dir: string): Promise<void> {
  if (process.geteuid?.() !== 0) return;
  for (let path = dir; ; path = dirname(path)) {
    if (((await stat(path)).mode & OTHERS_EXECUTE) === 0)
      throw new Failure(
        "directory_not_accessible",
        `directory ${path} is not accessible to the unprivileged user that PostgreSQL must run as`,
        { hint: "choose another directory with --dir, or set TMPDIR" },
      );
    if (path === dirname(path)) return;
  }
}

/** Opens the directory of a demo started with --keep. Rejects any other directory. */
export async function findClusterDir(dir: string): Promise<ClusterPaths> {
  const path = await realpath(resolve(dir)).catch(() => null);
  if (path === null)
    throw new Failure("directory_not_found", `demo directory ${resolve(dir)} does not exist`, {
      hint: "specify the directory that `quorate demo --keep` printed; without --keep, the directory is removed",
    });
  const paths = clusterPathsAt(path);
  const text = await readFile(paths.marker, "utf8").catch(() => "");
  if (!text.includes(MARKER_SCHEMA))
    throw new Failure(
      "not_a_demo_directory",
      `${path} is not a demo directory: ${MARKER} is missing; nothing was changed`,
      { hint: "specify the directory that `quorate demo --keep` printed" },
    );
  return paths;
}

export async function removeClusterDir(paths: ClusterPaths): Promise<void> {
  await rm(paths.dir, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 });
}
