import { readFile } from "node:fs/promises";
import type { ClientConfig } from "pg";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { PostgresConfig } from "../../../../src/config/cluster_config.js";
import type { SettingsDocument, SettingsVersion } from "../../../../src/core/messages/cluster_settings.js";
import type { PostgresAction, PostgresReport } from "../../../../src/core/messages/postgres.js";
import type { Problem } from "../../../../src/core/messages/postgres_facts.js";
import { POSITION_EMPTY } from "../../../../src/core/wal/position.js";
import { NodeSettings } from "../../../../src/features/settings/local_settings.js";
import { Duties } from "../../../../src/platform/duties.js";
import { writeAutoConf } from "../../../../src/postgres/data_directory/auto_conf.js";
import { LocalPostgres } from "../../../../src/postgres/local_postgres.js";
import { findReattachablePostmaster } from "../../../../src/postgres/server/postmaster_record.js";
import { type SafeStartOptions, serverPaths } from "../../../../src/postgres/server/start_options.js";
import { buildStartOptions } from "../../../../src/sidecar/node/start_options.js";
import { document, withBlocks } from "../../../unit/config/shared_block.js";
import { until } from "../../harness/waiting.js";
import { binaries, Instance, testUser } from "../../server_harness/instance.js";
import { NO_RESTORES } from "../../server_harness/no_restores.js";
import { fixedPasswords } from "../../server_harness/passwords.js";

const PASSWORDS = { superuserPassword: "super-secret", replicationPassword: "repl-secret" };
const ADMIN = { user: "postgres", password: PASSWORDS.superuserPassword, options: "-c synchronous_commit=local" };
const ADMIN_LINE = "host all postgres 127.0.0.1/32 scram-sha-256";
const BASE = { shared_buffers: "16MB", work_mem: "4MB" };

describe("cluster-wide settings on one node", () => {
  let instance: Instance;
  let postgres: LocalPostgres;
  let settings: NodeSettings;
  let start: SafeStartOptions;
  const reports: PostgresReport[] = [];
  const problems = new Map<string, readonly Problem[]>();
  let [op, version] = [0, 0];

  async function perform(action: PostgresAction): Promise<void> {
    const id = ++op;
    postgres.perform(id, action);
    if (action.kind === "promote") postgres.permitPromotion(id);
    const outcome = () => reports.find((report) => "op" in report && report.op === id);
    await until(action.kind, () => outcome() !== undefined);
    expect(outcome()).not.toMatchObject({ kind: "failed" });
  }

  const withBase = (parts: Partial<SettingsDocument>) =>
    document({ ...parts, settings: { ...BASE, ...parts.settings } });
  const validate = (parts: Partial<SettingsDocument>) => settings.validate(withBase(parts));
  const refusalsOf = async (parts: Partial<SettingsDocument>) => (await validate(parts)).refusals;
  const pending = () =>
    reports.findLast((report) => report.kind === "settings_observed")?.settings.pending.map(({ name }) => name);
  const held = () => reports.findLast((report) => report.kind === "settings_observed")?.settings.held;
  /** A takeover check that runs while logins are delayed adds its own warning. */
  const problemCodes = () =>
    [...problems.values()].flat().flatMap(({ code }) => (code === "database_not_checked" ? [] : code));

  function apply(parts: Partial<SettingsDocument>): Promise<void> {
    const origin = { term: 2, author: "test", reason: "", createdAt: "2026-01-01T00:00:00Z", confirmBy: null };
    return settings.apply({ ...origin, version: ++version, document: withBase(parts) } satisfies SettingsVersion);
  }

  async function show(name: string, login: ClientConfig = ADMIN): Promise<string> {
    const client = await instance.client(login);
    const { rows } = await client.query("select current_setting($1) as value", [name]);
    await client.end();
    return rows[0].value;
  }

  beforeAll(async () => {
    instance = await Instance.empty(binaries);
    const shared = { settings: { ...BASE, archive_command: "true" }, allow_cluster_wide: ["archive_command"] };
    const own = { port: instance.port, settings: { temp_buffers: "9MB" } };
    const { config, node } = await withBlocks(shared, own);
    const owner = { user: testUser, dataDir: instance.dataDir, stateDir: instance.stateDir };
    const optionsOf = (effective: () => PostgresConfig | null) =>
      buildStartOptions(node, { ...owner, binaries: () => binaries, effective });
    const warn = () => undefined;
    const startOptionsFor = (effective: PostgresConfig) => optionsOf(() => effective);
    const reportProblems = (all: readonly Problem[]) => void problems.set("local", all);
    const server = () => postgres.reconfiguration;
    settings = new NodeSettings({ config, node, owner, server, startOptionsFor, reportProblems, warn }, null);
    start = optionsOf(() => settings.effective);
    postgres = new LocalPostgres(
      {
        self: "n1",
        incarnation: "0",
        start,
        walSegmentSizeMb: 1,
        credentials: fixedPasswords(PASSWORDS),
        warn,
        timed: warn,
        logLine: warn,
        idAt: () => null,
        addressOf: () => null,
        slots: () => null,
        report: (report) => void reports.push(report),
        duties: new Duties(() => undefined),
        reportProblems: (source, all) => void problems.set(source, all),
        localeRequirement: () => ({ configured: null, lacking: [] }),
        evidence: () => null,
      },
      NO_RESTORES,
    );
    const first = { term: 2n, bootstrapping: true };
    const syncStandbyNames = 'ANY 1 ("n2@2")';
    await perform({ kind: "promote", ...first, position: POSITION_EMPTY, syncStandbyNames, followers: [] });
    const members = [{ id: "n1", incarnation: "n1-a", labels: {}, eligible: true }];
    const ruleset = { policy: "majority", members } as const;
    const record = { number: { term: 2n, subterm: 0 }, state: "proposed", writtenBy: "n1", ruleset } as const;
    await perform({ kind: "write_record", ...first, record, effectiveRecords: [], cause: "a test" });
    await perform({ kind: "set_client_access", open: true });
    const admin = await instance.client(ADMIN);
    await admin.query("create role staff; create role alice login replication password 'alice' in role staff");
    await admin.end();
  });
  afterAll(async () => {
    await postgres?.close();
    await instance?.destroy();
  });

  it("refuses with PostgreSQL's message, and leaves the server's files as they were", async () => {
    const { hbaFile } = serverPaths(instance.stateDir);
    const before = await readFile(hbaFile, "utf8");
    const hba = [ADMIN_LINE, "host all all 10.0.0.0/40 trust"];
    const refusals = await refusalsOf({ settings: { work_mem: "lots", max_conections: "200" }, hba });
    expect([...refusals].sort((a, b) => a.setting.localeCompare(b.setting))).toEqual([
      { setting: "hba[1]", code: "hba_refused", message: expect.stringContaining("invalid CIDR mask") },
      { setting: "max_conections", code: "setting_refused", message: expect.stringContaining("unrecognized") },
      { setting: "work_mem", code: "setting_refused", message: expect.stringContaining('"lots"') },
    ]);
    expect([await readFile(hbaFile, "utf8"), await show("work_mem"), problemCodes()]).toEqual([before, "4MB", []]);
  });

  it("finds the connected clients that new rules would lock out, and PostgreSQL then rejects those", async () => {
    await apply({ hba: [ADMIN_LINE, "host all,replication alice all scram-sha-256"] });
    const physical = { replication: "true" } as ClientConfig;
    const logical = { replication: "database", database: "template1" } as ClientConfig;
    const clients = await Promise.all([{}, {}, physical, logical].map((login) => instance.client(login)));
    const alice = (database: string, sessions = 1) => ({ user: "alice", database, address: "127.0.0.1", sessions });
    const lockedOut = async (line: string) => (await validate({ hba: [ADMIN_LINE, line] })).lockedOut;
    expect(await lockedOut("host all,replication +staff samehost md5")).toEqual([]);
    expect(await lockedOut("host /^post,replication /^al 127.0.0.0/8 scram-sha-256")).toEqual(
      binaries.major >= 16 ? [alice("template1")] : [alice("postgres", 2), alice("template1"), alice("replication")],
    );
    const line = "host template1 +staff 127.0.0.1/32 scram-sha-256";
    expect(await lockedOut(line)).toEqual([alice("postgres", 2), alice("replication")]);
    await apply({ hba: [ADMIN_LINE, line] });
    for (const login of [{}, physical]) await expect(instance.client(login)).rejects.toMatchObject({ code: "28000" });
    clients.push(await instance.client(logical));
    for (const client of clients) await client.end();
  });

  it("validates user name maps, whose first use needs a restart", async () => {
    expect(await refusalsOf({ ident: ["m a alice", "m /( alice"] })).toMatchObject([{ setting: "ident[1]" }]);
    expect(await validate({ ident: ["m a alice"] })).toMatchObject({ refusals: [], needsRestart: ["ident_file"] });
    await apply({ ident: ["m a alice"] });
    expect(pending()).toEqual(["ident_file"]);
    await apply({});
  });

  const CHANGED = {
    work_mem: "8MB",
    archive_command: "true 2",
    temp_buffers: "1MB",
    max_wal_senders: "9",
    shared_buffers: "20MB",
    max_connections: "120",
    log_line_prefix: "%m ",
    "app.settings.jwt_exp": "3600",
    synchronous_commit: "remote_apply",
  };

  it("applies by a reload, and reports the pending restart that it predicted", async () => {
    const postmaster = await findReattachablePostmaster(start);
    const needsRestart = ["app.settings.jwt_exp", "max_connections", "shared_buffers", "synchronous_commit"];
    const overridden = ["temp_buffers", "max_wal_senders"];
    expect(await validate({ settings: CHANGED })).toMatchObject({ refusals: [], needsRestart, overridden });
    await apply({ settings: CHANGED });
    expect(pending()).toEqual(needsRestart);
    const values = await Promise.all(["work_mem", "archive_command", "temp_buffers"].map((name) => show(name)));
    expect(values).toEqual(["8MB", "true 2", "9MB"]);
    expect(await show("log_line_prefix")).toBe("%m ");
    // The next sidecar would keep this server.
    expect(postmaster).toHaveProperty("pid");
    expect(await findReattachablePostmaster(start)).toEqual(postmaster);
    expect(await validate({})).toMatchObject({ needsRestart: [] });
    await apply({});
    expect([pending(), await show("archive_command")]).toEqual([[], "true"]);
  });

  it("refuses an archive_command that would stop at an archived file, unless it can be replaced", async () => {
    const refused = await validate({ settings: { archive_command: "test ! -f /wal/%f && push %p" } });
    expect(refused.refusals).toMatchObject([{ setting: "archive_command", code: "invalid" }]);
    const settings = { archive_command: "test ! -f /wal/%f && cp %p /wal/%f" };
    expect(await validate({ settings })).toMatchObject({ refusals: [] });
    await apply({ settings });
    expect(await show("archive_command")).toMatch(/^f=\/wal\/%f;/);
    await apply({});
  });

  it("falls back from a decided version that it rejects, reports it, and still accepts a correction", async () => {
    const rejected = { work_mem: "lots", jit: "off", session_preload_libraries: "auto_explain" };
    await apply({ settings: rejected, hba: ["host all all all nonsense"] });
    const values = await Promise.all(Object.keys(rejected).map((name) => show(name)));
    expect(values).toEqual(["4MB", "off", ""]);
    expect(problemCodes().sort()).toEqual(["cluster_setting_refused", "hba_refused", "setting_refused"]);
    expect(await refusalsOf({ settings: { work_mem: "lots" } })).toMatchObject([{ setting: "work_mem" }]);
    expect(await refusalsOf({})).toEqual([]);
    await apply({});
    expect(problemCodes()).toEqual([]);
  });

  /** As ALTER SYSTEM and a reload, which PostgreSQL 17 and later do not allow. */
  async function alterSystem(name: string, value: string | null): Promise<void> {
    const admin = await instance.client(ADMIN);
    await writeAutoConf(instance.dataDir, { [name]: value }, testUser);
    await admin.query("select pg_reload_conf()");
    await admin.end();
  }

  it("reports a value that ALTER SYSTEM overrides, until it is reset", async () => {
    await alterSystem("work_mem", "99MB");
    await until("the difference to be reported", () => held()?.length === 1);
    expect(held()).toMatchObject([{ name: "work_mem", wanted: "4MB", runs: await show("work_mem") }]);
    await alterSystem("work_mem", null);
    await until("the report to end", () => held()?.length === 0);
  });

  it("returns to the previous values if it cannot log in after a reload, and accepts a correction", async () => {
    const postmaster = await findReattachablePostmaster(start);
    await apply({ settings: { work_mem: "5MB" } });
    await apply({ settings: { work_mem: "6MB", pre_auth_delay: "8" } });
    expect([await show("work_mem"), await show("pre_auth_delay"), problemCodes()]).toEqual([
      "5MB",
      "0",
      ["setting_refused"],
    ]);
    expect(held()).toMatchObject([{ name: "pre_auth_delay" }, { name: "work_mem", wanted: "6MB", runs: "5MB" }]);
    expect(await refusalsOf({})).toEqual([]);
    await apply({});
    expect([await show("work_mem"), held(), problemCodes()]).toEqual(["4MB", [], []]);
    expect(await findReattachablePostmaster(start)).toEqual(postmaster);
  });

  it("refuses db_user_namespace, and undoes it after ALTER SYSTEM", async () => {
    expect(await refusalsOf({ settings: { db_user_namespace: "on" } })).toMatchObject([{ code: "invalid" }]);
    await alterSystem("db_user_namespace", "on");
    await until("the refusal", () => problemCodes().includes("setting_refused"));
    await until("a login", () => show("work_mem").then(Boolean, () => false));
    await alterSystem("db_user_namespace", null);
    await until("the report to end", () => problemCodes().length === 0);
  });

  it.each([
    ["session_preload_libraries", "auto_explain, auto_explian"],
    ["local_preload_libraries", "auto_explain"],
    ["pg_stat_statements.track", "everything"],
    ["pg_stat_statements.trak", "all"],
    ["auto_explain.sample_rate", "2"],
  ])("refuses only %s = %s, with which PostgreSQL would start", async (name, value) => {
    const valid = {
      "pg_stat_statements.max": "200",
      shared_preload_libraries: "pg_stat_statements",
      session_preload_libraries: "auto_explain",
    };
    const userSettings = { ...BASE, ...valid, [name]: value };
    const { refusals } = await postgres.reconfiguration.validate({ ...start, userSettings }, () => true);
    expect(refusals).toMatchObject([{ key: ["settings", name] }]);
  });

  it("validates without a running server, and starts with the version that arrived meanwhile", async () => {
    await perform({ kind: "fence" });
    expect(await refusalsOf({ hba: ["host all all all nonsense"] })).toMatchObject([{ setting: "hba[0]" }]);
    await apply({ settings: CHANGED, hba: [ADMIN_LINE] });
    await perform({ kind: "revoke", syncStandbyNames: null, followers: [] });
    await perform({ kind: "set_client_access", open: true });
    expect([await show("shared_buffers"), await show("app.settings.jwt_exp")]).toEqual(["20MB", "3600"]);
    await expect(instance.client()).rejects.toMatchObject({ code: "28000" });
  });
});
