import { chmod, mkdir, mkdtemp, readdir, readFile, realpath, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { DemoFailed } from "./waiting.js";

/** The files of a local cluster. Paths have symbolic links resolved, so that they match those in /proc. */
export interface DemoHome {
  readonly dir: string;
  readonly config: string;
  readonly ledger: string;
  readonly logs: string;
  readonly marker: string;
}

const MARKER = "quorate-demo.json";
const MARKER_SCHEMA = "quorate.demo-home/1";
const ENTER_FOR_ALL = 0o001;

export function homeAt(dir: string): DemoHome {
  return {
    dir,
    config: join(dir, "quorate.yaml"),
    ledger: join(dir, "ledger.jsonl"),
    logs: join(dir, "logs"),
    marker: join(dir, MARKER),
  };
}

/** Creates the cluster directory: `wanted`, which must be empty or not exist, or else a temporary one. */
export async function makeHome(wanted: string | undefined): Promise<DemoHome> {
  const dir = await realpath(wanted === undefined ? await temporary() : await asWanted(wanted));
  const home = homeAt(dir);
  try {
    // Under root, PostgreSQL runs as another user, who needs search permission on the directory.
    await chmod(dir, 0o711);
    await requirePassable(dir);
    // Write the marker first, because `demo stop` deletes only directories that have one.
    await writeFile(home.marker, `${JSON.stringify({ schema: MARKER_SCHEMA, made_at: new Date().toISOString() })}\n`);
    await mkdir(home.logs);
    return home;
  } catch (error) {
    await rm(dir, { recursive: true, force: true });
    throw error;
  }
}

function temporary(): Promise<string> {
  return mkdtemp(join(tmpdir(), "quorate-demo-"));
}

async function asWanted(wanted: string): Promise<string> {
  const dir = resolve(wanted);
  await mkdir(dir, { recursive: true });
  if ((await readdir(dir)).length > 0)
    throw new DemoFailed(
      `directory ${dir} is not empty. Hint: choose another directory with --dir, or, if it holds a demo started ` +
        `with --keep, run \`quorate demo stop --dir ${dir}\`.`,
      "directory_not_empty",
    );
  return dir;
}

/** Under root, PostgreSQL runs as another user, who may not have access to root's directories. */
async function requirePassable(dir: string): Promise<void> {
  if (process.geteuid?.() !== 0) return;
  for (let path = dir; ; path = dirname(path)) {
    if (((await stat(path)).mode & ENTER_FOR_ALL) === 0)
      throw new DemoFailed(
        `directory ${path} is not accessible to the unprivileged user that PostgreSQL must run as. Hint: choose ` +
          "another directory with --dir, or set TMPDIR.",
        "directory_not_accessible",
      );
    if (path === dirname(path)) return;
  }
}

/** Opens the directory of a demo started with --keep. Rejects any other directory. */
export async function findHome(dir: string): Promise<DemoHome> {
  const path = await realpath(resolve(dir)).catch(() => null);
  if (path === null)
    throw new DemoFailed(
      `demo directory ${resolve(dir)} does not exist. Hint: specify the directory that \`quorate demo --keep\` ` +
        "printed; without --keep, the directory is removed.",
      "directory_not_found",
    );
  const home = homeAt(path);
  const text = await readFile(home.marker, "utf8").catch(() => "");
  if (!text.includes(MARKER_SCHEMA))
    throw new DemoFailed(
      `${path} is not a demo directory: ${MARKER} is missing; nothing was changed. Hint: specify the directory ` +
        `that \`quorate demo --keep\` printed.`,
      "not_a_demo_directory",
    );
  return home;
}

export async function removeHome(home: DemoHome): Promise<void> {
  await rm(home.dir, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 });
}
