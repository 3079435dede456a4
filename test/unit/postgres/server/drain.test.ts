import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { drain } from "../../../../src/postgres/operations/client_access.js";
import { tempDir } from "../../../support/temp_dir.js";

test("drain fails at once and leaves client access open if the socket was removed", async () => {
  const dir = await tempDir();
  const options = { hbaFile: join(dir, "pg_hba.conf"), target: { host: dir, port: 5432 }, deadlineMs: 60_000 };
  await expect(drain(options as Parameters<typeof drain>[0])).rejects.toThrow(".s.PGSQL.5432");
  expect(await readdir(dir)).toEqual([]);
});
