import * as fs from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { listKept } from "../../../../src/postgres/data_replacement/kept_data.js";
import { KeptDataMonitor } from "../../../../src/postgres/data_replacement/monitor.js";
import { WitnessDirectories } from "../../../../src/postgres/data_replacement/witness_swap.js";
import { tempDir } from "../../../support/temp_dir.js";

vi.mock("node:fs/promises", async (original) => {
  const real = await original<typeof fs>();
  return { ...real, rename: vi.fn(real.rename) };
});

async function create(dir: string, content: string): Promise<void> {
  await fs.mkdir(dir);
  await fs.writeFile(join(dir, "segment"), content);
}

const read = (dir: string) => fs.readFile(join(dir, "segment"), "utf8");

async function witnessWithClone(): Promise<WitnessDirectories> {
  const directories = new WitnessDirectories(join(await tempDir(), "wal"));
  await create(directories.now, "old");
  await create(directories.next, "new");
  return directories;
}

test.each([
  [0, ["old"]],
  [1, ["new", "old"]],
])("discarded WAL survives a crash after %i renames, and the cleanup", async (renames, expected) => {
  const directories = await witnessWithClone();
  const { rename } = await vi.importActual<typeof fs>("node:fs/promises");
  if (renames > 0) vi.mocked(fs.rename).mockImplementationOnce(rename);
  vi.mocked(fs.rename).mockRejectedValueOnce(new Error("killed"));
  await expect(directories.swap(7n)).rejects.toThrow();
  await directories.discardClone();
  await directories.finishSwap();
  await directories.discardOld();
  const all = [directories.now, ...(await listKept(directories.now, "discarded"))];
  expect(await Promise.all(all.map(read))).toEqual(expected);
});

test("each discarded copy has its own name, and is reported until it is removed", async () => {
  const directories = await witnessWithClone();
  const { now, next } = directories;
  await directories.swap(7n);
  await create(next, "newer");
  await directories.swap(7n);
  const kept = [`${now}.discarded.7`, `${now}.discarded.7-2`];
  expect(await Promise.all([...kept, now].map(read))).toEqual(["old", "new", "newer"]);

  const [reportProblems, closing] = [vi.fn(), new AbortController()];
  onTestFinished(() => closing.abort());
  await new KeptDataMonitor({ self: "n3", reportProblems, warn: vi.fn() }, now, closing.signal).check();
  const problem = { code: "commits_discarded", next: expect.stringContaining(kept.join(" ")) };
  expect(reportProblems.mock.lastCall).toMatchObject(["kept_data", [problem], { keepsPreviousData: false }]);
  for (const dir of kept) await fs.rm(dir, { recursive: true });
  await vi.waitFor(() => expect(reportProblems.mock.lastCall?.[1]).toEqual([]), 10_000);
});
