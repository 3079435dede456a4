import { describe, expect, test } from "vitest";
import { bootstrapRuleset } from "../../../src/config/policy.js";
import { recoverSettings } from "../../../src/config/recovered_settings.js";
import {
  asFileKeys,
  decodeStored,
  encodeStored,
  storedConfigurationOf,
  storedVersionOf,
} from "../../../src/config/stored_configuration.js";
import type { SettingsDocument, SettingsVersion } from "../../../src/core/messages/cluster_settings.js";
import { renderStoredConfiguration } from "../../../src/features/backup/text.js";
import { loadText } from "./config_text.js";
import { document, withBlocks } from "./shared_block.js";

const OFFICE = "host all all 10.0.0.0/8 scram-sha-256";
const APP = "host shop app 10.1.0.0/16 scram-sha-256";
const LDAP = "host all all all ldap ldapserver=db ldapbindpasswd=hunter2";

function version(parts: Partial<SettingsDocument>, more: Partial<SettingsVersion> = {}): SettingsVersion {
  const createdAt = "2026-01-01T00:00:00.000Z";
  return {
    version: 2,
    term: 3,
    document: document(parts),
    author: "",
    reason: "",
    createdAt,
    confirmBy: null,
    ...more,
  };
}

async function store(shared: object, clusterWide: SettingsVersion | null = null, own: object = {}) {
  const { config, node } = await withBlocks(shared, own);
  const ruleset = bootstrapRuleset(config);
  return decodeStored(encodeStored(storedConfigurationOf(config, node, ruleset, clusterWide)))!;
}

async function recover(file: object, stored: Awaited<ReturnType<typeof store>> | null, inTable?: SettingsVersion) {
  const result = recoverSettings((await withBlocks(file)).config, stored, inTable ? storedVersionOf(inTable) : null);
  return result.kind === "refused" ? result.code : { ...result.document, notes: result.notes.map(({ code }) => code) };
}

describe("the stored configuration", () => {
  test("has no secret and no command", async () => {
    const settings = { work_mem: "8MB", "app.api_key": "hunter2", ssl_passphrase_command: "echo hunter2" };
    const stored = await store({ settings, hba: [LDAP, OFFICE] }, null, { settings: { "my.token": "hunter2" } });
    expect(JSON.stringify(stored)).not.toContain("hunter2");
    expect(asFileKeys(stored).withheld).toEqual([
      "nodes.n1.postgres.settings.my.token",
      "postgres.settings.app.api_key",
      "postgres.settings.ssl_passphrase_command",
      "postgres.hba",
    ]);
  });

  test("is printed as a file that has the settings in effect", async () => {
    const settings = { work_mem: "16MB", "app.template": `\${HOME}` };
    const file = { settings: { work_mem: "8MB", shared_preload_libraries: "auto_explain" }, hba: [OFFICE] };
    const keys = asFileKeys(await store(file, version({ settings, hba: [APP] }), { settings: { jit: "off" } }));
    const text = renderStoredConfiguration({ schema: "quorate.backup_configuration/1", label: "L", ...keys });
    const { config, lines } = await loadText(`${text}\ninsecure: true\n`);
    expect(config?.shared, lines.join()).toEqual(
      document({ settings: { ...settings, shared_preload_libraries: "auto_explain" }, hba: [APP] }),
    );
    expect(config?.nodes.map(({ host, postgres }) => [host, postgres.settings.jit])).toEqual([
      ["127.0.0.1", "off"],
      ["10.0.0.2", undefined],
      ["10.0.0.3", undefined],
    ]);
  });

  test("is null if it is damaged", async () => {
    expect(decodeStored(encodeStored(await store({})).slice(0, -9))).toBeNull();
    expect(decodeStored("")).toBeNull();
  });
});

describe("recoverSettings", () => {
  const original = { settings: { work_mem: "8MB", jit: "off" }, hba: [OFFICE], ident: ["map root postgres"] };

  test("gives a minimal file the original's parameters and rules", async () => {
    expect(await recover({}, await store(original))).toEqual({ ...original, notes: ["settings_recovered"] });
  });

  test("creates no cluster-wide settings if the file is the original's", async () => {
    expect(await recover(original, await store(original))).toEqual({ notes: [] });
  });

  test("prefers what the operator has written, and reports the difference", async () => {
    expect(await recover({ settings: { work_mem: "1MB" }, hba: [APP] }, await store(original))).toEqual({
      settings: { work_mem: "1MB", jit: "off" },
      hba: null,
      ident: original.ident,
      notes: ["settings_recovered", "file_overrides", "file_overrides"],
    });
  });

  test("does not let the original's file undo cluster-wide changes", async () => {
    const stored = await store(original, version({ settings: { work_mem: "16MB" }, hba: [APP] }));
    expect(await recover(original, stored)).toEqual({
      settings: { work_mem: "16MB" },
      hba: [APP],
      ident: null,
      notes: ["settings_recovered", "backup_overrides", "backup_overrides", "backup_overrides"],
    });
  });

  test("uses the newer of the annotation and the restored table, but no unconfirmed version", async () => {
    const stored = await store({}, version({ hba: [OFFICE] }));
    expect(await recover({}, stored, version({ hba: [APP] }, { version: 1 }))).toMatchObject({ hba: [OFFICE] });
    expect(await recover({}, stored, version({ hba: [APP] }, { version: 3 }))).toMatchObject({ hba: [APP] });
    const unconfirmed = { version: 3, confirmBy: "2026-01-01T00:01:00.000Z", previous: document({ hba: [OFFICE] }) };
    expect(await recover({}, stored, version({ hba: [APP] }, unconfirmed))).toMatchObject({ hba: [OFFICE] });
  });

  test("applies no file-only parameter, even if the file allows it cluster-wide", async () => {
    const allowed = { allow_cluster_wide: ["archive_command", "shared_preload_libraries"], hba: [OFFICE] };
    const settings = { archive_command: "cp %p /original/%f", shared_preload_libraries: "pg_cron", jit: "off" };
    expect(await recover(allowed, await store(allowed, version({ settings })))).toEqual({
      ...document({ settings: { jit: "off" } }),
      notes: ["settings_recovered", "not_applied"],
    });
  });

  test("never uses the default hba rule in silence", async () => {
    for (const stored of [null, await store({ hba: [LDAP] }), await store({}, null, { hba: [OFFICE] })]) {
      expect(await recover({}, stored)).toBe("hba_unknown");
      expect(await recover({ hba: [] }, stored)).toMatchObject({ notes: expect.arrayContaining(["default_hba"]) });
    }
    expect(await recover({}, await store({}))).toEqual({ notes: ["default_hba"] });
  });

  test("refuses another superuser, and reports another policy", async () => {
    expect(await recover({}, await store({ superuser: { user: "admin" } }))).toBe("superuser_differs");
    expect(await recover(original, { ...(await store(original)), policy: "all" })).toEqual({
      notes: ["file_overrides"],
    });
  });
});
