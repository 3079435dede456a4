import { once } from "node:events";
import { expect, onTestFinished, test, vi } from "vitest";
import { readEach, readFastest } from "../../../../src/postgres/backup_repository/read_each.js";

test("a segment comes from the repository that has it, without a wait for the other", async () => {
  const hanging: AbortSignal[] = [];
  const read = (...repositories: string[]) =>
    readFastest(repositories, new AbortController().signal, async (repository, signal) => {
      if (repository === "has") return "segment";
      if (repository === "lacks") return null;
      if (repository === "hangs") {
        hanging.push(signal);
        await once(signal, "abort");
      }
      throw new Error(repository);
    });
  for (const other of ["hangs", "fails", "lacks"])
    expect(await read(other, "has")).toEqual({ repository: "has", value: "segment" });
  expect(hanging).toMatchObject([{ aborted: true }]);
  expect(await read("lacks", "lacks")).toBeNull();
  await expect(read("lacks", "fails")).rejects.toThrow("fails");
});

test.for([false, true])("the slower repository is awaited only if it is needed: %s", async (needsAll) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const list = (ms: number, signal: AbortSignal) =>
    new Promise((resolve, reject) => {
      setTimeout(resolve, ms);
      signal.addEventListener("abort", reject);
    });
  const readings = readEach([1_000, 70_000], new AbortController().signal, list, { needsAll });
  await vi.advanceTimersByTimeAsync(10 * 60_000);
  expect((await readings).read).toHaveLength(needsAll ? 2 : 1);
});
