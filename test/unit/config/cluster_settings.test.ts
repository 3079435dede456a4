import { describe, expect, test } from "vitest";
import { diffConfigs } from "../../../src/admin_client/configuration/differences.js";
import {
  checkDocument,
  DOCUMENT_LIMITS,
  documentOf,
  effectivePostgres,
  overriddenKeys,
} from "../../../src/config/cluster_settings.js";
import { comparableValues, hasSameValues } from "../../../src/config/comparison.js";
import { ruleDigestsOf } from "../../../src/config/rule_digests.js";
import type { SettingsDocument } from "../../../src/core/messages/cluster_settings.js";
import { document, withBlocks } from "./shared_block.js";

const SCRAM = "host all all 10.0.0.0/8 scram-sha-256";
const REJECT = "host all all all reject";
const ldap = (password: string) => `host all all all ldap ldapserver=db ldapbindpasswd=${password} ldapbasedn="o=x"`;

async function refusalsOf(parts: Partial<SettingsDocument>, shared: object = {}) {
  const { node } = await withBlocks(shared);
  return checkDocument(document(parts), node, 3).map(({ setting, code }) => `${setting} ${code}`);
}

describe("checkDocument", () => {
  test("accepts ordinary parameters and rules", async () => {
    const settings = {
      work_mem: "8MB",
      search_path: '"$user", public',
      password_encryption: "scram-sha-256",
      log_line_prefix: "%m user=%u,db=%d ",
      log_replication_commands: "on",
      ssl_key_file: "/etc/pg/key",
      "passwordcheck.min_password_length": "12",
      "app.require_password": "on",
      logging_collector: "on",
    };
    expect(await refusalsOf({ settings, hba: [SCRAM, "host\tall all all password"], ident: ["m a b"] })).toEqual([]);
  });

  test.each([
    ["port", "1", "managed"],
    ["recovery_min_apply_delay", "1h", "managed"],
    ["fsync", "off", "invalid"],
    ["max_wal_senders", "1", "invalid"],
    ["Work_Mem", "1MB", "invalid"],
    ["work_mem = 1", "1MB", "invalid"],
    ["work_mem", "1MB'\nfsync = 'off", "invalid"],
    ["application_name", "\ud800", "invalid"],
    ["application_name", "x".repeat(DOCUMENT_LIMITS.textChars + 1), "too_large"],
    ...[
      ...["archive_command", "ssl_passphrase_command", "shared_preload_libraries", "session_preload_libraries"],
      ...["dynamic_library_path", "jit_provider", "log_directory", "log_filename", "include", "include_dir"],
      ...["basebackup_to_shell.command", "plperl.on_init", "pllua.on_init", "extension_destdir"],
      "pgsodium.getkey_script",
    ].map((name) => [name, "x", "file_only"]),
    ["app.jwt_secret", "x", "secret"],
    ["app.source", "host=a password=b", "secret"],
    ["app.source", "postgres://a:b@c/d", "secret"],
    ["archive_command", "upload --password b %p", "secret"],
    ["archive_command", "curl -u a:b -T %p https://c/%f", "secret"],
  ])("refuses %s (%#)", async (name, value, code) => {
    expect(await refusalsOf({ settings: { [name]: value } })).toEqual([`${name} ${code}`]);
  });

  test("names the refused lines, and never repeats a secret", async () => {
    const hba = [
      SCRAM,
      `\n${SCRAM}`,
      "include /etc/hba",
      `${SCRAM} \\`,
      ldap("hunter2"),
      'host a b all radius radius"secrets"=x',
    ];
    const ident = ["m a b", "include other", "quorate_sidecar nobody quorate_sidecar"];
    expect(await refusalsOf({ hba, ident })).toEqual([
      ...["hba[1] invalid", "hba[2] invalid", "hba[3] invalid", "hba[4] secret", "hba[5] secret"],
      ...["ident[1] invalid", "ident[2] invalid"],
    ]);
    expect(JSON.stringify(checkDocument(document({ hba }), (await withBlocks({})).node))).not.toContain("hunter2");
  });

  test("limits the size", async () => {
    expect(await refusalsOf({ hba: Array(DOCUMENT_LIMITS.lines + 1).fill(SCRAM) })).toEqual([" too_large"]);
  });

  test("allow_cluster_wide admits a file-only parameter, but no secret and no switch of archiving", async () => {
    const allowing = { allow_cluster_wide: ["archive_command"] };
    const archiving = { ...allowing, settings: { archive_command: "cp %p /a" } };
    const command = (archive_command: string) => ({ settings: { archive_command } });
    expect(await refusalsOf(command("cp %p /b"), archiving)).toEqual([]);
    expect(await refusalsOf(command("PGPASSWORD=x push %p"), archiving)).toEqual(["archive_command secret"]);
    expect(await refusalsOf(command(""), archiving)).toEqual(["archive_command file_only"]);
    expect(await refusalsOf(command("cp %p /b"), allowing)).toEqual(["archive_command file_only"]);
  });
});

describe("the effective configuration", () => {
  const settings = { work_mem: "4MB", jit: false, shared_preload_libraries: "auto_explain", "app.api_key": "k" };

  test("is unchanged by the file's own document", async () => {
    const { config, node } = await withBlocks(
      { settings, hba: [ldap("x")], ident: ["m a b"] },
      { settings: { work_mem: "1MB" } },
    );
    const seeded = documentOf(config);
    expect(seeded).toEqual({
      document: { settings: { work_mem: "4MB", jit: "off" }, hba: null, ident: ["m a b"] },
      leftOut: [
        { setting: "shared_preload_libraries", code: "file_only" },
        { setting: "app.api_key", code: "secret" },
        { setting: "hba", code: "secret" },
      ],
    });
    expect(checkDocument(seeded.document, node)).toEqual([]);
    expect(effectivePostgres(node, seeded.document)).toEqual(node.postgres);
  });

  test("takes the document, then what stays in the file, then the node's own block", async () => {
    const { node } = await withBlocks({ settings, hba: [SCRAM] }, { settings: { work_mem: "1MB" }, ident: ["m a b"] });
    const decided = document({
      settings: { work_mem: "8MB", max_connections: "200", shared_preload_libraries: "other", log_directory: "/x" },
      hba: [REJECT],
      ident: [],
    });
    const { settings: effective, hba, ident } = effectivePostgres(node, decided);
    expect([effective, hba, ident]).toEqual([
      { work_mem: "1MB", max_connections: "200", shared_preload_libraries: "auto_explain", "app.api_key": "k" },
      [REJECT],
      ["m a b"],
    ]);
    expect(overriddenKeys(node, decided)).toEqual(["work_mem", "shared_preload_libraries", "ident"]);
  });

  test("keeps the file's value of an allowed parameter until the document has one", async () => {
    const { node } = await withBlocks({ settings, allow_cluster_wide: ["shared_preload_libraries"] });
    const libraries = (given: SettingsDocument["settings"]) =>
      effectivePostgres(node, document({ settings: given })).settings.shared_preload_libraries;
    expect([libraries({}), libraries({ shared_preload_libraries: "" })]).toEqual(["auto_explain", ""]);
  });

  test("has neither the lines below a refused one, nor the default rule", async () => {
    const { node } = await withBlocks({ hba: [SCRAM] });
    const { hba } = effectivePostgres(node, document({ hba: [`${REJECT}\n`, SCRAM] }));
    expect(hba).toEqual([expect.stringMatching(/^#/)]);
  });

  test("depends on the block that contains a key, so moving one is a change of the file", async () => {
    const [before, moved, changed] = await Promise.all(
      [{}, { work_mem: "4MB" }, { work_mem: "5MB" }].map(
        async (own) => (await withBlocks({ settings }, { settings: own })).config,
      ),
    );
    if (!before || !moved || !changed) throw new Error("three files were loaded");
    const paths = (file: typeof before) =>
      diffConfigs(comparableValues(file, String), comparableValues(before, String)).map(({ path }) => path);
    expect(hasSameValues(before, moved)).toBe(false);
    expect(paths(moved)).toEqual(["nodes.n1.postgres.node_keys"]);
    expect(paths(changed)).toEqual(["nodes.n1.postgres.settings.work_mem"]);
  });
});

test("the digest of the rules ignores spacing, comments and secrets, and is absent for a node's own rules", async () => {
  const digests = async (hba: string[], own = {}) => ruleDigestsOf((await withBlocks({ hba }, own)).node.postgres);
  expect(await digests([` ${SCRAM.replace(" ", "\t ")} # office`])).toEqual(await digests([SCRAM]));
  expect(await digests([ldap("a")])).toEqual(await digests([ldap('"b c"')]));
  expect(await digests([SCRAM, REJECT])).not.toEqual(await digests([REJECT, SCRAM]));
  expect(Object.keys(await digests([SCRAM], { hba: [REJECT] }))).toEqual(["identDigest"]);
});

test("a name may have several dots, unless that would put a secret on PostgreSQL's command line", async () => {
  const settings = { "app.settings.jwt_exp": "3600" };
  expect((await withBlocks({ settings })).node.postgres.settings).toEqual(settings);
  await expect(withBlocks({ settings: { "app.settings.jwt_secret": "x" } })).rejects.toThrow("app.settings.jwt_secret");
});
