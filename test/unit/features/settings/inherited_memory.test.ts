import { writeFile } from "node:fs/promises";
import { userInfo } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { fitMemory } from "../../../../src/features/settings/decide/fit_memory.js";
import { fitDataDirectory, fitDocument } from "../../../../src/features/settings/inherited_memory.js";
import type { OsUser } from "../../../../src/platform/process/os_user.js";
import { readAutoConf } from "../../../../src/postgres/data_directory/auto_conf.js";
import { tempDir } from "../../../support/temp_dir.js";
import { loadText, VALID_CONFIG } from "../../config/config_text.js";

const MB = 2 ** 20;
const SMALL = { memoryBytes: 768 * MB, hugePoolBytes: 0 };
const TUNED = {
  shared_buffers: "5632MB",
  effective_cache_size: "16GB",
  maintenance_work_mem: "1GB",
  work_mem: "40MB",
  wal_buffers: "-1",
  max_wal_size: "8GB",
};

const changes = (...args: Parameters<typeof fitMemory>) =>
  Object.fromEntries(fitMemory(...args).map(({ name, to }) => [name, to]));

test("the parameters of a larger host are all sized for a small one", () => {
  expect(changes(TUNED, SMALL)).toEqual({
    shared_buffers: "128MB",
    effective_cache_size: "416MB",
    maintenance_work_mem: "32MB",
    work_mem: "4MB",
  });
});

test("values that fit are kept, even if they are above the recommendation", () => {
  const host = { memoryBytes: 24 * 1024 * MB, hugePoolBytes: 13 * 1024 * MB };
  expect(changes({ ...TUNED, shared_buffers: "12GB", work_mem: "256MB", huge_pages: "on" }, host)).toEqual({});
});

test.each([
  [{ shared_buffers: "131072" }, { shared_buffers: "128MB" }],
  [{ shared_buffers: "1 GB" }, { shared_buffers: "128MB" }],
  [{ shared_buffers: "1073741824B" }, { shared_buffers: "128MB" }],
  [{ shared_buffers: "16384" }, {}],
  [{ shared_buffers: "plenty" }, {}],
  [{ maintenance_work_mem: "2GB", work_mem: "32MB" }, { maintenance_work_mem: "44MB" }],
  [{ huge_pages: "on" }, { huge_pages: "try" }],
])("in 768 MB, %j changes to %j", (inherited, expected) => {
  expect(changes(inherited, SMALL)).toEqual(expected);
});

test("a value in the copy's own file is kept", async () => {
  const { config } = await loadText(VALID_CONFIG);
  const own = { ...config!, shared: { ...config!.shared, settings: { work_mem: "40MB" } } };
  const { document } = fitDocument({ settings: TUNED, hba: null, ident: null }, own, SMALL);
  expect(document.settings).toMatchObject({ shared_buffers: "128MB", work_mem: "40MB", max_wal_size: "8GB" });
});

test("postgresql.conf, its includes and ALTER SYSTEM are overridden, once", async () => {
  const dir = await tempDir();
  const { uid, gid, username: name } = userInfo();
  const user = { uid, gid, name, drop: false } as OsUser;
  await writeFile(join(dir, "postgresql.conf"), "shared_buffers = 128MB\ninclude 'tuning.conf'\nwork_mem = 1MB\n");
  await writeFile(join(dir, "tuning.conf"), "Shared_Buffers = '8GB' # a quarter\n");
  await writeFile(join(dir, "postgresql.auto.conf"), "work_mem = '64MB'\njit = 'off'\n");
  expect(await fitDataDirectory(dir, user, SMALL)).toHaveLength(2);
  expect(await readAutoConf(dir)).toEqual({ shared_buffers: "128MB", work_mem: "4MB", jit: "off" });
  expect(await fitDataDirectory(dir, user, SMALL)).toEqual([]);
});
