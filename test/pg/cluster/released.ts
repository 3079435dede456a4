import { execFile } from "node:child_process";
import { mkdir, mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { afterAll, beforeAll } from "vitest";

const run = promisify(execFile);
const ROOT = fileURLToPath(new URL("../../../", import.meta.url));

/** The versions whose clusters every later one goes on with (state file format 3, protocol 1), the first one first. */
export const RELEASED = ["a56dacf", "af13072"] as const;
export type Released = (typeof RELEASED)[number];
export const FIRST_RELEASED = RELEASED[0];

/** Whether the history of this checkout reaches back to the first of them: a shallow clone's does not. */
export async function hasReleased(): Promise<boolean> {
  return run("git", ["-C", ROOT, "cat-file", "-e", `${FIRST_RELEASED}^{commit}`]).then(
    () => true,
    () => false,
  );
}

const BUILD_MS = 300_000;

/** Builds these versions before the tests of this file, and removes them after them. @returns the main.js of each. */
export function releasedPrograms(known: boolean, versions: readonly Released[] = RELEASED): (of: Released) => string {
  let folder = "";
  const programs = new Map<Released, string>();
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), "quorate-released-"));
    if (known) for (const version of versions) programs.set(version, await buildReleased(folder, version));
  }, BUILD_MS);
  afterAll(() => rm(folder, { recursive: true, force: true }));
  return (version) => {
    const program = programs.get(version);
    if (program === undefined) throw new Error(`${version} was not built`);
    return program;
  };
}

/** Extracts a commit below `folder`, with the packages of this checkout. @returns its directory. */
export async function extractCommit(folder: string, commit: string): Promise<string> {
  const place = join(folder, commit);
  await mkdir(place);
  await run("sh", ["-c", 'git -C "$1" archive "$2" | tar -x -C "$3"', "sh", ROOT, commit, place]);
  await symlink(join(ROOT, "node_modules"), join(place, "node_modules"));
  return place;
}

/** Builds a version below `folder`. @returns its main.js. */
export async function buildReleased(folder: string, version: Released): Promise<string> {
  const place = await extractCommit(folder, version);
  // Its types were checked when it was released, and what it generates from the .proto files is in its history.
  await run(join(ROOT, "node_modules/.bin/tsc"), ["-p", "tsconfig.build.json", "--noCheck"], { cwd: place });
  return join(place, "dist", "main.js");
}
