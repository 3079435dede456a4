import { once } from "node:events";
import { expect, test } from "vitest";
import { readFastest } from "../../../../src/postgres/backup_repository/read_each.js";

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
