import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readSettingsCache, SETTINGS_CACHE_NAME, writeSettingsCache } from "../../../../src/features/settings/cache.js";
import { tempDir } from "../../../support/temp_dir.js";
import { settingsVersion } from "../../sidecar/event_loop/settings_version.js";

const user = { name: "nobody", uid: 0, gid: 0, drop: false };
const NONE = { version: null, damage: null };
const version = settingsVersion(2, { confirmBy: "2026-01-02T03:06:05.678Z", previous: settingsVersion(1).document });

test("only the incarnation that cached a version reads it", async () => {
  const owner = { stateDir: await tempDir(), incarnation: "a" };
  expect(await readSettingsCache(owner)).toEqual(NONE);
  await writeSettingsCache(owner, user, version);
  expect(await readSettingsCache(owner)).toEqual({ version, damage: null });
  expect(await readSettingsCache({ ...owner, incarnation: "b" })).toEqual(NONE);
});

test.each([
  ["10.0.0.0/8", "10.0.0.0/0"],
  ['"a"', '"b"'],
  ['"format": 1', '"format": 2'],
])("a cache in which %s became %s is damaged, not absent", async (from, to) => {
  const owner = { stateDir: await tempDir(), incarnation: "a" };
  await writeSettingsCache(owner, user, version);
  const path = join(owner.stateDir, SETTINGS_CACHE_NAME);
  await writeFile(path, (await readFile(path, "utf8")).replace(from, to));
  expect(await readSettingsCache(owner)).toEqual({ version: null, damage: expect.stringContaining(path) });
});
