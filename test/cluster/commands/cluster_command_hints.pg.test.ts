/** Provokes a fault, runs the command that its hint names, and expects a healthy cluster without the fault. */

import { existsSync } from "node:fs";
import { appendFile, chmod, mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { parseDocument } from "yaml";
import { PARTITION_HINT } from "../../../src/core/hints.js";
import { writeJsonFile } from "../../../src/platform/json_file.js";
import { shellQuote } from "../../../src/platform/shell_quote.js";
import { configBaselinePath } from "../../../src/postgres/validation/config_baseline.js";
import { RECOVERY_MARKER } from "../../../src/sidecar/state_files/stored_state.js";
import { errorCode } from "../../unit/cli/cli_run.js";
import { HEAL_MS } from "../harness/cluster.js";
import { followHint, followReinit, paste, untilAdvised, untilHint, untilRepaired } from "../harness/hints.js";
import { sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";
import { testUser } from "../server_harness/instance.js";

const shared = sharedCluster();

async function roles() {
  const cluster = shared();
  const { leader } = await cluster.untilHealthy();
  return { cluster, leader, standby: cluster.others(leader)[0] ?? "" };
}

async function run(command: string, code = 0): Promise<string> {
  const { stdout, stderr, ...result } = await paste(shared(), `quorate ${command}`);
  expect(result.code, stdout + stderr).toBe(code);
  return stdout + stderr;
}

async function followStatus(command: string, answers?: string): Promise<void> {
  await followHint(shared(), await untilAdvised(shared(), command), command, answers);
}

/** An undefined value removes the key. */
async function editConfig(key: string, value?: unknown): Promise<void> {
  const document = parseDocument(await readFile(shared().home.config, "utf8"));
  if (value === undefined) document.deleteIn(key.split("."));
  else document.setIn(key.split("."), value);
  await writeFile(shared().home.config, document.toString());
}

/** Appends a line to a file of the leader's data directory, follows the warning, and undoes the edit as it advises. */
async function followFileEdit(name: string, line: string, code: string, follow: (hint: string) => Promise<unknown>) {
  const { cluster, leader } = await roles();
  const dataDir = join(cluster.node(leader).dataDir, "pgdata");
  await waitFor("the baseline", HEAL_MS, () => existsSync(configBaselinePath(dataDir)));
  const original = await readFile(join(dataDir, name), "utf8");
  await writeFile(join(dataDir, name), `${original}${line}\n`);
  await follow(await untilHint(cluster, code));
  await writeFile(join(dataDir, name), original);
  await untilRepaired(cluster, code);
}

async function expectOnAll(query: string, value: string): Promise<void> {
  await shared().untilHealthy();
  for (const id of shared().ids)
    await expect.poll(() => shared().queryValue(id, query), { timeout: HEAL_MS, interval: 250 }).toBe(value);
}

async function expectReplication(table: string): Promise<void> {
  await shared().queryValue((await shared().untilHealthy()).leader, `create table ${table} as select 1`);
  await expectOnAll(`table ${table}`, "1");
}

describe("leadership", () => {
  // Follows commands/output/status_text.ts: resume
  // Follows core/coordinator/coordinator.ts: failover, resume
  // Follows admin_client/analysis/explanation.ts: resume
  // Follows core/retention/rule.ts: resume
  test("a paused cluster, which loses its leader", async () => {
    const { cluster, standby } = await roles();
    for (const command of ["status", "explain", `reinit ${standby} --dry-run`]) {
      await run("pause");
      const { stdout, stderr } = await paste(cluster, `quorate ${command}`);
      await followHint(cluster, stdout + stderr, "quorate resume");
      await cluster.untilHealthy();
    }
    await run("pause");
    for (const command of ["quorate failover", "quorate resume"]) {
      await cluster.killPostmaster(await cluster.untilLeader());
      const { blocked } = await cluster.untilStatus("the pause", (status) => status.blocked?.code === "paused");
      const logged = () => cluster.ids.flatMap((id) => cluster.logEvents(id, "blocked_paused"));
      await expect.poll(logged, { timeout: HEAL_MS, interval: 250 }).not.toEqual([]);
      // After an uninstall, it would create a second primary.
      expect(JSON.stringify(logged())).not.toContain("resume");
      await followHint(cluster, blocked?.next_step ?? "", command);
      await cluster.untilLeader();
    }
    await expectReplication("resumed");
  });

  // Follows admin_client/analysis/status_summary.ts: cancel
  test("a request that waits", async () => {
    const { cluster, leader, standby } = await roles();
    await cluster.stopSidecar(standby, "SIGHUP");
    await cluster.untilStatus("the absence", ({ nodes }) => nodes.some(({ reachable }) => !reachable));
    const waiting = paste(cluster, "quorate policy set all --wait 100s --yes");
    await followStatus("quorate cancel");
    await waiting;
    cluster.start(standby);
    expect(await cluster.untilHealthy()).toMatchObject({ leader, ruleset: { policy: "majority" } });
  });

  test("an isolated leader names a partition before it names force-remove", async () => {
    const { cluster, leader } = await roles();
    const thaws = cluster.others(leader).map((id) => cluster.freezeNode(id));
    try {
      await waitFor("the advice", HEAL_MS, async () => {
        const outputs = await Promise.all(["status", "explain"].map((name) => paste(cluster, `quorate ${name}`)));
        const advised = outputs.filter(({ stdout }) => stdout.includes("force-remove"));
        for (const { stdout } of advised) expect(stdout.split("force-remove")[0]).toContain(PARTITION_HINT);
        return advised.length === outputs.length;
      });
    } finally {
      for (const thaw of thaws) thaw();
    }
    await expectReplication("reconnected");
  });

  // Follows core/status/config_drift.ts: maintenance
  test("in_maintenance", async () => {
    const { cluster, standby } = await roles();
    await run(`maintenance ${standby}`);
    await followHint(cluster, await untilHint(cluster, "in_maintenance"), `quorate maintenance ${standby} --end`);
    await untilRepaired(cluster, "in_maintenance");
    await run(`switchover --to ${standby}`);
  });

  // Follows json_output/status/voter_status.ts: join
  test("a node that is no member", async () => {
    const { cluster, standby } = await roles();
    await run(`remove ${standby} --yes`);
    cluster.runCommandsOn(standby);
    const onRemoved = await paste(cluster, `quorate join ${standby}`);
    cluster.runCommandsOn(null);
    expect([onRemoved.code, errorCode(onRemoved)]).toEqual([4, "permission_denied"]);
    await cluster.status();
    await followStatus(`quorate join ${standby}`);
    expect((await untilRepaired(cluster, "members_ignored")).ruleset?.cohort).toContain(standby);
  });

  // Follows core/status/config_drift.ts: policy set
  test("policy_ignored", async () => {
    const { cluster } = await roles();
    await run("policy set all --yes");
    await followHint(cluster, await untilHint(cluster, "policy_ignored"), "quorate policy set", cluster.home.config);
    expect((await untilRepaired(cluster, "policy_ignored")).ruleset).toMatchObject({ policy: "majority" });
  });
});

describe("damage", () => {
  // Follows core/hints.ts: reinit
  test("a missing data directory", async () => {
    const { cluster, standby } = await roles();
    await cluster.stopSidecar(standby, "SIGHUP");
    await rm(join(cluster.node(standby).dataDir, "pgdata"), { recursive: true });
    cluster.start(standby);
    await followReinit(cluster, await untilAdvised(cluster, "quorate reinit"), standby);
    await expectReplication("recloned");
  });

  test.for<[string, (stateDir: string) => Promise<void>]>([
    ["torn", (dir) => writeFile(join(dir, "quorate.state"), "")],
    ["missing", (dir) => rm(dir, { recursive: true })],
    [
      "unfinished",
      (dir) =>
        writeJsonFile(
          join(dir, RECOVERY_MARKER),
          { format: 1, incarnation: "0123456789abcdef" },
          { user: testUser, checksum: true },
        ),
    ],
    ["credentials", (dir) => writeFile(join(dir, "credentials.json"), "")],
  ])("an unusable state: %s", async ([name, damage]) => {
    const { cluster, standby } = await roles();
    const { dataDir } = cluster.node(standby);
    await cluster.stopSidecar(standby, "SIGHUP");
    await damage(join(dataDir, "state"));
    cluster.start(standby);
    const hint = await untilAdvised(cluster, `quorate reinit ${standby}`);
    expect(hint).not.toContain("force-remove");
    await followReinit(cluster, hint, standby);
    await expectReplication(`state_${name}`);
    const kept = (await readdir(dataDir)).filter((entry) => entry.startsWith("before_reinit_"));
    expect(kept.map((entry) => existsSync(join(dataDir, entry, "pgdata/global/pg_control")))).toEqual([true]);
    for (const entry of kept) await rm(join(dataDir, entry), { recursive: true });
  });

  // Follows core/retention/rule.ts: switchover
  // Follows core/hints.ts: reinit
  test("a refused reinit of the leader, and a missing control file", async () => {
    const { cluster, leader } = await roles();
    await followHint(cluster, await run(`reinit ${leader} --dry-run`, 4), "quorate switchover");
    await cluster.untilHealthy();
    await cluster.stopSidecar(leader, "SIGHUP");
    await rm(join(cluster.node(leader).dataDir, "pgdata/global/pg_control"));
    cluster.start(leader);
    const hint = await untilAdvised(cluster, "quorate reinit");
    await cluster.stopSidecar(leader, "SIGHUP");
    await followHint(cluster, hint, "quorate reinit", `${leader} --yes`);
    cluster.start(leader);
    await expectReplication("controlled");
  });

  // Follows postgres/monitoring/host_monitor.ts: restart, failover
  test.for(["standby", "leader"] as const)("socket_removed on the %s", async (role) => {
    const { cluster, [role]: id } = await roles();
    const stateDir = join(cluster.node(id).dataDir, "state");
    const sockets = async () =>
      (await readdir(stateDir, { recursive: true, withFileTypes: true })).filter((each) => each.isSocket());
    await Promise.all((await sockets()).map(({ parentPath, name }) => rm(join(parentPath, name))));
    const hint = await untilHint(cluster, "socket_removed", id);
    await followHint(cluster, hint, role === "leader" ? "quorate failover" : `quorate restart ${id}`);
    await untilRepaired(cluster, "socket_removed");
    expect(await sockets()).not.toEqual([]);
  });

  // Follows postgres/takeover/findings.ts: restart
  test("replay_stalled", async () => {
    const { cluster, leader, standby } = await roles();
    const startup = await cluster.queryValue(
      standby,
      "select pid from pg_stat_activity where backend_type = 'startup'",
    );
    expect(cluster.postgresOf(standby).map(({ pid }) => pid)).toContain(Number(startup));
    process.kill(Number(startup), "SIGSTOP");
    await cluster.queryValue(leader, "create table stalled as select 1");
    await followHint(cluster, await untilHint(cluster, "replay_stalled"), `quorate restart ${standby}`);
    await expectOnAll("table stalled", "1");
  });
});

describe("the configuration file", () => {
  // Follows commands/reload.ts: restart
  test("a changed parameter that needs a restart", async () => {
    const { cluster } = await roles();
    await editConfig("postgres.settings.logging_collector", "on");
    await followHint(cluster, await run("reload --all"), "quorate restart --all --pending");
    await expectOnAll("show logging_collector", "on");
  });

  test("a rejected value is applied once its directory exists", async () => {
    const { cluster, standby } = await roles();
    const directory = join(cluster.home.dir, "missing/log");
    await editConfig(`nodes.${standby}.postgres.settings`, { logging_collector: "on", log_directory: directory });
    await cluster.stopSidecar(standby, "SIGHUP");
    cluster.start(standby);
    await untilHint(cluster, "setting_refused");
    await mkdir(directory, { recursive: true });
    await chmod(directory, 0o777);
    await untilRepaired(cluster, "setting_refused");
    await waitFor(
      "the setting",
      HEAL_MS,
      async () => (await cluster.queryValue(standby, "show log_directory")) === directory,
    );
  });

  // Follows postgres/monitoring/host_monitor.ts: restart
  test("log_collector_failed", async () => {
    const { cluster, standby } = await roles();
    const directory = join(cluster.home.dir, "rotated");
    await mkdir(directory);
    await chmod(directory, 0o777);
    await writeFile(join(directory, "server.log"), "", { mode: 0o444 });
    const settings = { logging_collector: "on", log_directory: directory, log_filename: "server.log" };
    await editConfig(`nodes.${standby}.postgres.settings`, settings);
    await cluster.stopSidecar(standby, "SIGHUP");
    cluster.start(standby);
    const hint = await untilHint(cluster, "log_collector_failed");
    await rm(join(directory, "server.log"));
    await cluster.untilHealthy();
    await followHint(cluster, hint, `quorate restart ${standby}`);
    await untilRepaired(cluster, "log_collector_failed");
    expect(await cluster.queryValue(standby, "show logging_collector")).toBe("on");
  });

  // Follows postgres/validation/accepted_ident.ts: reload
  test("ident_refused", async () => {
    const { cluster, standby } = await roles();
    const key = `nodes.${standby}.postgres.ident`;
    await editConfig(key, ["apps /( app"]);
    await cluster.stopSidecar(standby, "SIGHUP");
    cluster.start(standby);
    const hint = await untilHint(cluster, "ident_refused");
    await editConfig(key, ["apps web app"]);
    await followHint(cluster, hint, "quorate reload", "--all");
    await untilRepaired(cluster, "ident_refused");
    expect(
      await cluster.queryValue(standby, "select sys_name from pg_ident_file_mappings where map_name = 'apps'"),
    ).toBe("web");
  });

  // Follows postgres/monitoring/host_monitor.ts: restart
  test("socket_dir_unusable", async () => {
    const { cluster, standby } = await roles();
    const directory = join(cluster.home.dir, "run");
    await writeFile(directory, "");
    await editConfig(`nodes.${standby}.postgres.socket_dirs`, [directory]);
    await cluster.stopSidecar(standby, "SIGHUP");
    cluster.start(standby);
    const hint = await untilHint(cluster, "socket_dir_unusable");
    await rm(directory);
    await mkdir(directory);
    await chmod(directory, 0o1777);
    await cluster.untilHealthy();
    await followHint(cluster, hint, `quorate restart ${standby}`);
    await untilRepaired(cluster, "socket_dir_unusable");
    expect(existsSync(join(directory, `.s.PGSQL.${cluster.node(standby).pgPort}`))).toBe(true);
  });
});

// From here on, the file no longer determines the settings.
describe("cluster-wide settings", () => {
  // Follows core/status/rule_drift.ts: config apply
  test("hba_differs", async () => {
    const { cluster, standby } = await roles();
    await editConfig("postgres.hba", ["host all all 127.0.0.1/32 trust", "host all all 127.0.0.9/32 reject"]);
    await cluster.stopSidecar(standby);
    cluster.start(standby);
    await followHint(
      cluster,
      await untilHint(cluster, "hba_differs"),
      "quorate config apply",
      `${cluster.home.config} --yes`,
    );
    await untilRepaired(cluster, "hba_differs");
    await expectOnAll("select count(*) from pg_hba_file_rules where address = '127.0.0.9'", "1");
  });

  // Follows admin_client/analysis/pending_settings.ts: restart
  test("a pending restart", async () => {
    await run("config set max_files_per_process=900 --yes");
    await followStatus("quorate restart --all --pending");
    await expectOnAll("show max_files_per_process", "900");
  });

  // Follows features/settings/file_edits.ts: config set
  test("an edit of postgresql.conf", async () => {
    await followFileEdit("postgresql.conf", "temp_buffers = 9MB", "file_edit_not_replicated", (hint) =>
      followHint(shared(), hint, `quorate config set ${shellQuote("temp_buffers=9MB")}`, "--yes"),
    );
    await expectOnAll("show temp_buffers", "9MB");
  });

  test("ALTER SYSTEM of a parameter that Quorate does not set", async () => {
    const { cluster, standby } = await roles();
    // The statement itself is disabled since PostgreSQL 17.
    await appendFile(join(cluster.node(standby).dataDir, "pgdata", "postgresql.auto.conf"), "geqo_effort = '6'\n");
    const hint = await untilHint(cluster, "file_edit_not_replicated", standby);
    await followHint(cluster, hint, `quorate config set ${shellQuote("geqo_effort=6")}`, "--yes");
    await untilRepaired(cluster, "file_edit_not_replicated");
    await expectOnAll("show geqo_effort", "6");
  });

  // Follows features/settings/file_edits.ts: reload
  test("an edit of a parameter that belongs in the configuration file", async () => {
    await followFileEdit(
      "postgresql.conf",
      "ssl_passphrase_command = 'true'",
      "file_edit_not_replicated",
      async (hint) => {
        await editConfig("postgres.settings.ssl_passphrase_command", "true");
        await followHint(shared(), hint, "quorate reload --all");
      },
    );
    await expectOnAll("show ssl_passphrase_command", "true");
  });

  // Follows features/settings/file_edits.ts: config edit
  test("an edit of pg_hba.conf", async () => {
    const env = { EDITOR: "sed -i '/32 trust/{p;s/127.0.0.1/127.0.0.8/}'" };
    await followFileEdit("pg_hba.conf", "host all all 127.0.0.8/32 trust", "file_edit_ignored", (hint) =>
      followHint(shared(), hint, "quorate config edit", "--yes", { env }),
    );
    await expectOnAll("select count(*) from pg_hba_file_rules where address = '127.0.0.8'", "1");
  });

  // Follows features/settings/text.ts: restart
  test("the restart that config set names", async () => {
    await followHint(
      shared(),
      await run("config set max_files_per_process=800 --yes"),
      "quorate restart --all --pending",
    );
    await expectOnAll("show max_files_per_process", "800");
  });

  // Follows sidecar/event_loop/cluster_settings/writer.ts: config confirm
  test("settings_unconfirmed", async () => {
    await run("config set lock_timeout=1h --confirm-within 10m --yes");
    await followHint(shared(), await untilHint(shared(), "settings_unconfirmed"), "quorate config confirm");
    await untilRepaired(shared(), "settings_unconfirmed");
    await expectOnAll("show lock_timeout", "1h");
  });

  // Follows features/settings/local_settings.ts: config set, config apply
  test.for(["set", "apply"])("settings_ignored, repaired with config %s", async (action) => {
    const { cluster } = await roles();
    const value = `${action.length}MB`;
    await editConfig("postgres.settings.work_mem", value);
    await run("reload --all");
    const argument = action === "set" ? `work_mem=${value}` : cluster.home.config;
    await followHint(
      cluster,
      await untilHint(cluster, "settings_ignored"),
      `quorate config ${action}`,
      `${argument} --yes`,
    );
    await untilRepaired(cluster, "settings_ignored");
    await expectOnAll("show work_mem", value);
  });
});
