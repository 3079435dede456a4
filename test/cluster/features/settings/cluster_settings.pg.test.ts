import { appendFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import type { TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { loadOn, sharedCluster } from "../../harness/scenarios.js";

interface RestartJson {
  readonly ok: boolean;
  readonly restarted: boolean;
  readonly handed_over: boolean;
  readonly leader: string | null;
  readonly pending: readonly { readonly name: string; readonly from: string; readonly to: string }[];
  readonly refusal: { readonly code: string; readonly missing: readonly string[] } | null;
}

const RAISED = { name: "max_connections", from: "100", to: "120" };

describe("changing PostgreSQL settings in the configuration", () => {
  const shared = sharedCluster();

  async function restart(cluster: TestCluster, ...args: string[]) {
    const { code, stdout, stderr } = await quorate(["restart", ...args, "-c", cluster.home.config, "-o", "json"]);
    return { code, json: JSON.parse(stdout) as RestartJson, stderr };
  }

  test("applies reloadable settings, reports pending restarts, and restarts node by node under load", {
    tags: ["gate"],
  }, async () => {
    const cluster = shared();
    const { leader, term } = await cluster.untilHealthy();
    const [first = "", second = ""] = cluster.others(leader);
    const load = await loadOn(cluster);
    const before = postmasters(cluster);
    await cluster.configure({ work_mem: "6MB", max_connections: "120" });
    for (const id of [first, second, leader]) {
      expect(await cluster.stopSidecar(id)).toBe("exit code 0");
      cluster.start(id);
      await cluster.untilHealthy();
    }
    expect(postmasters(cluster)).toEqual(before);
    const pendingStatus = await cluster.untilStatus("all nodes to report a pending restart", ({ nodes }) =>
      nodes.every(({ pending_restart }) => pending_restart?.length === 1),
    );
    for (const { id, pending_restart } of pendingStatus.nodes) {
      expect(pending_restart).toEqual([RAISED]);
      expect(await cluster.queryValue(id, "show work_mem")).toBe("6MB");
      expect(await cluster.queryValue(id, "show max_connections")).toBe("100");
    }
    const text = await quorate(["status", "-c", cluster.home.config]);
    expect(text.stdout).toMatch(new RegExp(`${first}.*max_connections.*100.*120`));

    const tooEarly = await restart(cluster, leader);
    expect([tooEarly.code, tooEarly.json.refusal]).toMatchObject([4, { code: "followers_first" }]);
    for (const id of [first, second]) {
      const { code, json } = await restart(cluster, id, "--pending");
      expect([code, json]).toMatchObject([0, { restarted: true, handed_over: false, leader, pending: [RAISED] }]);
      expect(await cluster.queryValue(id, "show max_connections")).toBe("120");
      await load.expectProgress();
    }
    expect((await cluster.untilHealthy()).term).toBe(term);

    // Edits to PostgreSQL's own files also cause a pending restart, but do not override the sidecar's settings.
    const dataDir = join(cluster.node(leader).dataDir, "pgdata");
    await appendFile(
      join(dataDir, "postgresql.conf"),
      "\nmax_files_per_process = 900\nhba_file = '/etc/patroni/pg_hba.conf'\n",
    );
    await appendFile(join(dataDir, "postgresql.auto.conf"), "\nmax_connections = 20\n");
    await cluster.queryValue(leader, "select pg_reload_conf()");
    const editedStatus = await cluster.untilStatus("the edited setting to be reported", ({ nodes }) => {
      const node = nodes.find(({ id }) => id === leader);
      return node?.pending_restart?.length === 2;
    });
    const altered = editedStatus.nodes.find(({ id }) => id === leader);
    expect(altered?.pending_restart).toEqual([RAISED, { name: "max_files_per_process", from: "1000", to: "900" }]);

    const { code, json } = await restart(cluster, leader, "--pending");
    expect([code, json]).toMatchObject([0, { restarted: true, handed_over: true }]);

    await load.stopAndVerify();
    const after = await cluster.untilHealthy();
    expect(after.term).toBe((term ?? 0) + 1);
    expect(await cluster.queryValue(leader, "show max_connections")).toBe("120");
    await cluster.untilStatus("no restart to be pending", ({ nodes }) =>
      nodes.every(({ pending_restart }) => pending_restart?.length === 0),
    );
    for (const id of cluster.ids) expect(cluster.logEvents(id, "adopted").length, id).toBe(1);
    const noop = await restart(cluster, first, "--pending");
    expect([noop.code, noop.json]).toMatchObject([0, { ok: true, restarted: false }]);
  });

  test("refuses to restart a follower that the quorum requires, unless --force is given", async () => {
    const cluster = shared();
    const { leader, term } = await cluster.untilHealthy();
    const [killed = "", needed = ""] = cluster.others(leader);
    await cluster.killNode(killed);
    await cluster.untilStatus("the killed follower to be unreachable", ({ nodes }) =>
      nodes.some((n) => n.id === killed && !n.reachable),
    );
    const before = postmasters(cluster)[needed];
    const { code, json } = await restart(cluster, needed);
    expect([code, json.refusal]).toMatchObject([4, { code: "commits_would_wait", missing: [killed] }]);
    expect(postmasters(cluster)[needed]).toBe(before);
    const forced = await restart(cluster, needed, "--force");
    expect([forced.code, forced.json]).toMatchObject([0, { restarted: true, leader }]);
    expect(postmasters(cluster)[needed]).not.toBe(before);
    cluster.start(killed);
    expect((await cluster.untilHealthy()).term).toBe(term);
  });
});

/** Returns the postmaster PID of each node, looked up by data directory. */
function postmasters(cluster: TestCluster): Record<string, number | undefined> {
  return Object.fromEntries(cluster.ids.map((id) => [id, cluster.postgresOf(id)[0]?.pid]));
}
