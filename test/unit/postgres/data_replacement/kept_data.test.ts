import { mkdir, readdir, rm, symlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import type { Problem } from "../../../../src/core/messages/postgres_facts.js";
import { keepNodeData } from "../../../../src/postgres/data_replacement/deletion.js";
import {
  KEPT,
  type KeptKindName,
  keptPath,
  listKeptWithParts,
} from "../../../../src/postgres/data_replacement/kept_data.js";
import { KeptDataMonitor } from "../../../../src/postgres/data_replacement/monitor.js";
import { clearForBootstrap } from "../../../../src/postgres/data_replacement/set_aside.js";
import { tempDir } from "../../../support/temp_dir.js";

/** The names that released versions have left on disk, with the live directory outside the node's `data_dir`. */
const RELEASED: Readonly<Record<KeptKindName, readonly [path: string, id: string, code: string | null]>> = {
  discarded: ["pg/main.discarded.7-2", "7-2", "commits_discarded"],
  damaged: ["pg/main.damaged", "", "damaged_data_kept"],
  stale: ["pg/main.discarded.stale-7", "7", "stale_data_kept"],
  damaged_witness: ["pg/main.damaged.witness-17", "17", "damaged_data_kept"],
  force_removed: ["pg/main.force_removed.00112233445566ff", "00112233445566ff", "old_data_kept"],
  // The restore feature reports it.
  previous: ["pg/main.previous.7", "7", null],
  unused: ["pg/main.kept-17", "17", "old_data_kept"],
  before_reinit: ["node/before_reinit_17", "17", "old_data_kept"],
  before_last_copy: ["node/before_term_7.aB3xYz", "7.aB3xYz", "old_data_kept"],
};

async function problemsOf(liveDir: string, nodeDir: string): Promise<readonly Problem[]> {
  const [reportProblems, warn, closing] = [vi.fn(), vi.fn(), new AbortController()];
  onTestFinished(() => closing.abort());
  await new KeptDataMonitor({ self: "n1", nodeDir, reportProblems, warn }, liveDir, closing.signal).check();
  expect(warn).not.toHaveBeenCalled();
  return reportProblems.mock.lastCall?.[1];
}

test.each(Object.keys(KEPT) as KeptKindName[])(
  "%s keeps its name, and is reported until it is removed",
  async (kind) => {
    const root = await tempDir();
    const [liveDir, nodeDir, [name, id, code]] = [join(root, "pg/main"), join(root, "node"), RELEASED[kind]];
    const path = join(root, name);
    expect(keptPath(name.startsWith("node/") ? nodeDir : liveDir, kind, id)).toBe(path);
    for (const dir of [path, `${path}_of_an_operator`]) await mkdir(dir, { recursive: true });
    const text = expect.stringMatching(new RegExp(` in ${path}$`));
    expect(await problemsOf(liveDir, nodeDir)).toMatchObject(code === null ? [] : [{ code, text }]);
    await rm(path, { recursive: true });
    expect(await problemsOf(liveDir, nodeDir)).toEqual([]);
  },
);

async function createData(dataDir: string, tablespaces: readonly string[] = []): Promise<void> {
  for (const dir of ["global", "pg_tblspc"]) await mkdir(join(dataDir, dir), { recursive: true });
  for (const file of ["PG_VERSION", "global/pg_control"]) await writeFile(join(dataDir, file), "15");
  for (const [i, path] of tablespaces.entries()) {
    await mkdir(path, { recursive: true });
    await symlink(path, join(dataDir, "pg_tblspc", String(16400 + i)));
  }
}

test("the hints name the directories that a bootstrap and reinit have kept", async () => {
  const dataDir = join(await tempDir(), "pgdata");
  await createData(dataDir);
  const first = await clearForBootstrap(dataDir, false);
  await createData(dataDir);
  const second = await keepNodeData(dirname(dataDir), false);
  expect(await readdir(dirname(dataDir))).toHaveLength(2);
  const hints = [first, second].map((path) => ({ next: expect.stringContaining(`rm -r ${path}\``) }));
  expect(await problemsOf(dataDir, dirname(dataDir))).toMatchObject(hints);
});

test("a tablespace is listed only if nothing but the kept data can use it", async () => {
  const root = await tempDir();
  const dataDir = join(root, "pgdata");
  const [movedAside, shared] = [join(root, "disk1/quorate_previous.17"), join(root, "disk2")];
  await createData(`${dataDir}.kept-17`, [movedAside, shared]);
  expect(await listKeptWithParts(dataDir, "unused")).toEqual([`${dataDir}.kept-17`, movedAside]);

  const [own = "", live = ""] = ["1", "2"].map((n) => join(root, `pgdata.clone.tablespaces.${n.repeat(12)}/16400`));
  await createData(join(root, "before_reinit_17/pgdata"), [own, live, shared]);
  await createData(dataDir, [live]);
  expect(await listKeptWithParts(dataDir, "before_reinit")).toEqual([join(root, "before_reinit_17"), own]);
});
