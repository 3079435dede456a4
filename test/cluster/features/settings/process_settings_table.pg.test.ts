import { appendFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";
import type { SettingsVersion } from "../../../../src/core/messages/cluster_settings.js";
import { stampOf } from "../../../../src/core/view/cluster_settings.js";
import {
  appendSettings,
  readNewestSettings,
  readSettingsHistory,
} from "../../../../src/postgres/rulesets/settings_table.js";
import { Instance as Postgres } from "../../../../src/postgres/server/instance.js";
import { settingsVersion } from "../../../unit/sidecar/event_loop/settings_version.js";
import { binaries, Instance, SUPERUSER } from "../../server_harness/instance.js";

let instance: Instance;
let postgres: Postgres;

const TERM = 3;
const WRITTEN = { lsn: expect.any(BigInt) };
const REJECTED = { rejected: expect.any(String) };
const [v1, v2] = [settingsVersion(1), settingsVersion(2)];

const admin = (sql: string) => postgres.withSession((session) => session.query(sql), { synchronousCommit: "local" });
const append = (entry: SettingsVersion, after: SettingsVersion | null) =>
  postgres.withSession((session) => appendSettings(session, TERM, entry, stampOf(after)));
const newest = async () => (await readNewestSettings(postgres.observer, TERM)).newest;

beforeAll(async () => {
  instance = await Instance.create(binaries);
  postgres = await Postgres.start({ start: instance.startOptions(), superuser: SUPERUSER, warn: () => undefined });
  await instance.promote(postgres.session);
  await appendFile(join(instance.dataDir, "postgresql.auto.conf"), "timezone = 'Asia/Tokyo'\n");
  await admin("create role app in role pg_write_all_data, pg_read_all_data; select pg_reload_conf()");
});
beforeEach(() => admin("drop schema if exists quorate cascade; create schema quorate"));
afterAll(async () => {
  await postgres?.fence();
  await instance?.destroy();
});

it("stores versions and confirmations without a standby, and lists the last row of each version", async () => {
  expect(await newest()).toBeNull();
  const unconfirmed = { ...v2, confirmBy: "2026-01-02T03:06:05.678Z", previous: v1.document };
  expect([await append(v1, null), await append(unconfirmed, v1)]).toEqual([WRITTEN, WRITTEN]);
  expect(await newest()).toEqual(unconfirmed);
  expect(await append(v2, unconfirmed)).toEqual(WRITTEN);
  expect(await readSettingsHistory(postgres.session, 2, 10)).toEqual([v2, v1]);
  expect(await readSettingsHistory(postgres.session, 2, 1)).toEqual([v2]);
  expect(await readSettingsHistory(postgres.session, 1, 10)).toEqual([v1]);
});

it("accepts one of several concurrent writers, and none that is outdated", async () => {
  await append(v1, null);
  const results = await Promise.all(["a", "b", "c", "d"].map((author) => append({ ...v2, author }, v1)));
  expect(results.filter((result) => "lsn" in result)).toHaveLength(1);
  expect([await append(v2, v1), await append(v1, null)]).toEqual([REJECTED, REJECTED]);
  expect(await admin("select from quorate.settings_history")).toHaveLength(2);
});

it.each([
  ["a NUL character", { reason: "\0" }],
  ["too many bytes", { reason: "x".repeat(2 ** 20) }],
])("rejects a version with %s", async (_, change) => {
  expect(await append({ ...v1, ...change }, null)).toEqual(REJECTED);
  expect(await newest()).toBeNull();
});

it.each([
  ["another cluster", "system_identifier = 1", v1],
  ["a later term", "term = 4", v1],
  ["an invalid document", `document = '{"settings": [], "hba": 1}'`, null],
  ["an invalid time", "created_at = 'infinity'", null],
])("ignores a row of %s, and can write the version again", async (_, change, remaining) => {
  await append(v1, null);
  await append(v2, v1);
  await admin(`update quorate.settings_history set ${change} where version = 2`);
  expect(await newest()).toEqual(remaining);
  expect(await append(v2, remaining)).toEqual(WRITTEN);
  expect(await newest()).toEqual(v2);
});

it("lets a member of pg_write_all_data neither add, change nor delete a row", async () => {
  await append(v1, null);
  for (const sql of [
    "update quorate.settings_history set author = 'app'",
    "delete from quorate.settings_history",
    "insert into quorate.settings_history select 2, system_identifier, 2, 2, document, '', '', now() from quorate.settings_history",
  ])
    await expect(
      admin(`set session_replication_role = origin; set session authorization app; ${sql}`),
    ).rejects.toMatchObject({ code: "23514" });
});

it.each([
  "alter table quorate.settings_history owner to app",
  "alter schema quorate owner to app",
  "drop schema quorate cascade",
])("neither reads nor writes after: %s", async (sql) => {
  await append(v1, null);
  await admin(sql);
  await expect(newest()).rejects.toThrow();
  expect(await append(v2, v1)).toEqual(REJECTED);
});

it("does not wait for a user's lock", async () => {
  await append(v1, null);
  await postgres.withSession(async (session) => {
    await session.query("begin; lock table quorate.settings_history");
    await expect(newest()).rejects.toMatchObject({ code: "55P03" });
    expect(await append(v2, v1)).toEqual(REJECTED);
  });
});

it("protects an older table against deletes, at the first change during which no one reads it", async () => {
  await append(v1, null);
  await admin("drop rule deleted_by_superuser on quorate.settings_history");
  await postgres.withSession(async (session) => {
    await session.query("begin; table quorate.settings_history");
    expect(await append(v2, v1)).toEqual(WRITTEN);
    await session.query("rollback");
  });
  await append(settingsVersion(3), v2);
  const erase =
    "set session_replication_role = origin; set session authorization %s; delete from quorate.settings_history";
  await expect(admin(erase.replace("%s", "app"))).rejects.toMatchObject({ code: "23514" });
  await admin(erase.replace("%s", "default"));
  expect(await newest()).toBeNull();
});
