import { describe, expect, onTestFinished, test } from "vitest";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../../src/local_cluster/client.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { dedicatedCluster, loadOn, sharedCluster } from "../../harness/scenarios.js";
import { waitFor } from "../../harness/waiting.js";
import {
  changeSettings,
  expectChange,
  settingsFile,
  settingsHistory,
  shownSettings,
  untilAllApplied,
  valuesOf,
} from "./harness/config_command.js";

const everywhere = (value: string) => [value, value, value];

describe("cluster-wide settings", () => {
  const shared = sharedCluster();

  test("are set, refused, changed concurrently and rolled back on all nodes", async () => {
    const cluster = shared();
    const invalid = await changeSettings(cluster, "set", "work_mem=8 apples");
    expect([invalid.code, invalid.json.refusal?.code, invalid.json.version]).toEqual([78, "settings_invalid", 0]);
    expect(invalid.json.validations.map(({ node, refusals }) => [node, refusals[0]?.setting])).toEqual(
      cluster.ids.map((id) => [id, "work_mem"]),
    );
    expect(invalid.stderr).toMatch(/n1.*work_mem.*8 apples/);

    await Promise.all([expectChange(cluster, "set", "work_mem=8MB"), expectChange(cluster, "set", "lock_timeout=1h")]);
    expect(await valuesOf(cluster, "work_mem")).toEqual(everywhere("8MB"));
    expect(await valuesOf(cluster, "lock_timeout")).toEqual(everywhere("1h"));
    expect(await valuesOf(cluster, "max_wal_size")).toEqual(everywhere("256MB"));

    expect(await expectChange(cluster, "rollback", "1")).toMatchObject({ version: 4, applied: cluster.ids });
    expect(await valuesOf(cluster, "work_mem")).toEqual(everywhere("4MB"));
    expect(await expectChange(cluster, "apply", cluster.home.config)).toMatchObject({ changed: false, version: 4 });
    expect((await settingsHistory(cluster)).map(({ version }) => version)).toEqual([4, 3, 2, 1]);
  });

  test("reach a node that was down before it accepts clients", async () => {
    const cluster = shared();
    await expectChange(cluster, "apply", cluster.home.config);
    const [down = ""] = cluster.others(await cluster.leader());
    await cluster.killNode(down);
    const changed = await expectChange(cluster, "set", "work_mem=9MB");
    expect(changed).toMatchObject({ not_validated: [down], unreachable: [down], applied: cluster.others(down) });
    cluster.start(down);
    let first: string | null = null;
    await waitFor(`${down} to accept clients`, HEAL_MS, async () => {
      first = await cluster.queryValue(down, "show work_mem").catch(() => null);
      return first !== null;
    });
    expect(first).toBe("9MB");
    await cluster.untilHealthy();
  });

  test("hide no invalid value of the file from config check", async () => {
    const cluster = shared();
    await expectChange(cluster, "set", "work_mem=9MB");
    const check = async () => (await quorate(["config", "check", "-c", cluster.home.config, "--node", "n1"])).code;
    await cluster.configure({ work_mem: "plenty" });
    expect(await check()).toBe(78);
    await cluster.configure({});
    expect(await check()).toBe(0);
  });

  test("take precedence over an edited file, which a reload does not report as applied", async () => {
    const cluster = shared();
    await expectChange(cluster, "set", "work_mem=9MB");
    const [id = ""] = cluster.others(await cluster.leader());
    await cluster.configure({ work_mem: "11MB" });
    const { code, stdout, stderr } = await quorate(["reload", "--all", "-c", cluster.home.config, "--json"]);
    expect([code, JSON.parse(stdout).nodes], stderr).toMatchObject([0, cluster.ids.map(() => ({ changed: [] }))]);
    expect(stderr).toMatch(new RegExp(`warning: ${id}.*work_mem`));
    await cluster.untilHealthy();
    expect(await valuesOf(cluster, "work_mem")).toEqual(everywhere("9MB"));
    await expectChange(cluster, "apply", cluster.home.config);
    expect(await valuesOf(cluster, "work_mem")).toEqual(everywhere("11MB"));
  });

  test("that lock out clients are rolled back by the next leader, unless confirmed", async () => {
    const cluster = shared();
    const leader = await cluster.leader();
    const client = await connect({ host: HOST, port: cluster.node(leader).pgPort }, LONG_CONNECT_TIMEOUT_MS);
    onTestFinished(() => disconnect(client));
    const { document } = await shownSettings(cluster);
    const file = await settingsFile(cluster, { ...document, hba: ["host all all all reject"] });
    const { version, validations, confirm_by } = await expectChange(cluster, "apply", file, "--confirm-within", "30s");
    expect(confirm_by).not.toBeNull();
    expect(validations.find(({ node }) => node === leader)?.locked_out).toMatchObject([{ address: HOST }]);
    for (const id of cluster.ids)
      await expect(cluster.queryValue(id, "select 1")).rejects.toMatchObject({ code: "28000" });
    await cluster.killNode(leader);
    const next = await cluster.untilLeader([leader]);
    await waitFor("the rollback", HEAL_MS, () => cluster.logEvents(next, "settings_rolled_back").length > 0);
    cluster.start(leader);
    await untilAllApplied(cluster, (version ?? 0) + 1);
    await cluster.untilHealthy();
    expect((await shownSettings(cluster)).document).toEqual(document);
    for (const late of ["confirm", "rollback"]) expect((await changeSettings(cluster, late)).code).toBe(4);

    await expectChange(cluster, "set", "work_mem=10MB", "--confirm-within", "1h");
    expect((await changeSettings(cluster, "set", "jit=on")).json.refusal?.code).toBe("settings_unconfirmed");
    expect(await expectChange(cluster, "confirm")).toMatchObject({ changed: true, confirm_by: null });
    expect(await shownSettings(cluster)).toMatchObject({
      confirm_by: null,
      document: { settings: { work_mem: "10MB" } },
    });
  });

  test("take effect with --restart under load, also if the settings are unchanged", async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const raised = await expectChange(cluster, "set", "max_connections=120", "wal_level=logical", "--restart");
    expect(raised.restart?.nodes.map(({ restarted }) => restarted)).toEqual([true, true, true]);
    await cluster.untilHealthy();
    expect(await valuesOf(cluster, "max_connections")).toEqual(everywhere("120"));
    expect(await valuesOf(cluster, "wal_level")).toEqual(everywhere("logical"));

    const pending = await expectChange(cluster, "set", "shared_buffers=40MB");
    expect(pending).toMatchObject({ pending_restart: cluster.ids, restart: null });
    expect(await valuesOf(cluster, "shared_buffers")).toEqual(everywhere("32MB"));
    const again = await expectChange(cluster, "set", "shared_buffers=40MB", "--restart");
    expect(again).toMatchObject({ changed: false, restart: { ok: true } });
    await load.stopAndVerify();
    await cluster.untilHealthy();
    expect(await valuesOf(cluster, "shared_buffers")).toEqual(everywhere("40MB"));
  });
});

test("apply can be retried from the start of a new cluster with TLS until it succeeds", async (context) => {
  const cluster = await dedicatedCluster(context);
  const file = await settingsFile(cluster, {
    settings: { dynamic_shared_memory_type: "mmap", work_mem: "8MB" },
    hba: null,
    ident: null,
  });
  cluster.startAll();
  await waitFor("config apply to succeed", HEAL_MS, async () => {
    const { code, stderr } = await quorate(["config", "apply", file, "--yes", "-c", cluster.home.config]);
    expect([0, 1, 3, 4], stderr).toContain(code);
    return code === 0;
  });
  await cluster.untilHealthy();
  expect(await valuesOf(cluster, "work_mem")).toEqual(everywhere("8MB"));
});
