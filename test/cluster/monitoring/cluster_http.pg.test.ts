import { readFile, rename } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { connect, disconnect } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { hasCode } from "../../../src/platform/errors.js";
import { NotifySocket } from "../../unit/platform/systemd/notify_socket.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { findHaproxy, startHaproxy } from "../harness/haproxy.js";
import { Prober, probe } from "../harness/probe.js";
import { sharedCluster } from "../harness/scenarios.js";
import { waitFor, waitForValue } from "../harness/waiting.js";

const haproxy = findHaproxy();
/** SQLSTATE of a write on a standby. */
const READ_ONLY = "25006";

async function get(cluster: TestCluster, id: string, path: string): Promise<string> {
  const response = await fetch(`http://${HOST}:${cluster.node(id).httpPort}${path}`);
  return response.text();
}

/** Connects to `port`. Returns whether the server behind it is a primary, and that server's port. */
async function probeBackend(port: number): Promise<{ readonly writes: boolean; readonly pgPort: number } | null> {
  try {
    const client = await connect({ host: HOST, port });
    try {
      const { rows } = await client.query<{ writes: boolean; port: number }>(
        "select not pg_is_in_recovery() as writes, current_setting('port')::int as port",
      );
      return rows[0] === undefined ? null : { writes: rows[0].writes, pgPort: rows[0].port };
    } finally {
      disconnect(client);
    }
  } catch {
    // No server is currently reachable through this port.
    return null;
  }
}

describe("interfaces for load balancers, monitoring and systemd", () => {
  const shared = sharedCluster();

  test("/primary and /replica track a failover and never report two primaries at once", {
    tags: ["gate"],
  }, async () => {
    const cluster = shared();
    const { leader: oldLeader } = await cluster.untilHealthy();
    const prober = new Prober(new Map(cluster.plan.nodes.map(({ id, httpPort }) => [id, httpPort])));
    const rolesMatch = (leader: string) => () =>
      prober.passing("/primary").join() === leader &&
      prober.passing("/replica").join() === cluster.others(leader).join();
    try {
      await waitFor("each node to report its role", HEAL_MS, rolesMatch(oldLeader));
      const next = await cluster.crashLeader(oldLeader);
      await waitFor("the new leader's /primary", HEAL_MS, () => prober.passing("/primary").join() === next);
      await cluster.untilHealthy();
      await waitFor("each node to report its new role", HEAL_MS, rolesMatch(next));
      await prober.stop();
      expect(prober.primaries.map(({ id }) => id)).toEqual([oldLeader, next]);
      expect(prober.violations).toEqual([]);

      const { nodes } = await cluster.untilHealthy();
      for (const id of cluster.ids) {
        const history = JSON.parse(await get(cluster, id, "/history")) as [number, number, string, string, string][];
        expect(history[0]?.[0]).toBe(1);
        expect(history.at(-1)).toEqual([
          ...[expect.any(Number), expect.any(Number), expect.any(String), expect.stringMatching(/^20.*Z$/), next],
        ]);
        // The cause names the leader that failed.
        expect(history.at(-1)?.[2]).toContain(oldLeader);
        const clusterJson = JSON.parse(await get(cluster, id, "/cluster")) as {
          members: { name: string; role: string }[];
        };
        expect(clusterJson.members.map(({ name, role }) => [name, role])).toEqual(
          nodes.map((node) => [node.id, node.id === next ? "leader" : "quorum_standby"]),
        );
        const metrics = await get(cluster, id, "/metrics");
        expect(metrics).toContain(`quorate_primary{cluster="tested",node="${id}"} ${id === next ? 1 : 0}`);
      }
      const metrics = await get(cluster, next, "/metrics?compat=patroni");
      expect(metrics).toContain(`quorate_policy_satisfied{cluster="tested",node="${next}"} 1`);
      expect(metrics).toContain(`patroni_primary{scope="tested",name="${next}"} 1`);
      const afterFailoverS = Math.ceil(Date.now() / 1000);
      for (const id of cluster.ids) {
        let text = "";
        const metric = (name: string) => Number(new RegExp(`^patroni_${name}{.*} (\\S+)$`, "m").exec(text)?.[1]);
        await waitFor(`dcs_last_seen of ${id} to advance`, HEAL_MS, async () => {
          text = await get(cluster, id, "/metrics?compat=patroni");
          return metric("dcs_last_seen") >= afterFailoverS;
        });
        const started = await cluster.queryValue(id, "select extract(epoch from pg_postmaster_start_time())");
        expect(metric("postmaster_start_time")).toBeCloseTo(Number(started), 3);
        const body = JSON.parse(await get(cluster, id, "/patroni")) as { postmaster_start_time: string };
        expect(Date.parse(body.postmaster_start_time) / 1000).toBeCloseTo(Number(started), 2);
        expect(metric("xlog_replayed_timestamp") > 0).toBe(id !== next);
        expect(metric("dcs_last_seen")).toBeLessThanOrEqual(Date.now() / 1000);
      }
    } finally {
      await prober.stop();
    }
  });

  test("a primary that accepts no new connections reports it, and steps down once failover is resumed", async () => {
    const cluster = shared();
    const { leader: oldLeader } = await cluster.untilHealthy();
    const { dataDir, httpPort } = cluster.node(oldLeader);
    const file = join(dataDir, "pgdata", "global", "pg_filenode.map");
    const runCommand = async (verb: string) => expect((await quorate([verb, "-c", cluster.home.config])).code).toBe(0);
    await runCommand("pause");
    await rename(file, `${file}.away`);
    try {
      await waitFor("/primary to fail", HEAL_MS, async () => (await probe(httpPort, "HEAD /primary")).code === 503);
      const { stdout } = await quorate(["status", "-c", cluster.home.config, "-o", "json"]);
      const status = JSON.parse(stdout) as { leader: string; nodes: { id: string; troubles?: unknown[] }[] };
      expect(status.leader).toBe(oldLeader);
      expect(status.nodes.find(({ id }) => id === oldLeader)?.troubles).toContainEqual(
        expect.objectContaining({ code: "cannot_connect", text: expect.stringContaining("58P01") }),
      );
      await runCommand("resume");
      expect(await cluster.untilLeader([oldLeader])).not.toBe(oldLeader);
    } finally {
      await rename(`${file}.away`, file);
    }
    await cluster.untilHealthy();
  });

  test("notifies systemd of readiness, liveness and shutdown, and hides NOTIFY_SOCKET from PostgreSQL", async () => {
    const cluster = shared();
    const socket = await NotifySocket.listen();
    const [follower = ""] = cluster.others(await cluster.leader());
    await cluster.stopSidecar(follower, "SIGINT");
    process.env.NOTIFY_SOCKET = socket.path;
    process.env.WATCHDOG_USEC = "1000000";
    try {
      cluster.start(follower);
    } finally {
      delete process.env.NOTIFY_SOCKET;
      delete process.env.WATCHDOG_USEC;
    }
    const now = await cluster.untilHealthy();
    const namesLeader = new RegExp(`^WATCHDOG=1\tSTATUS=.*\\b${now.leader}\\b.*\\b${now.term}\\b`);
    const watchdogMessages = () => socket.messages.filter((message) => namesLeader.test(message));
    await socket.until("two watchdog messages that name the leader and its term", () => watchdogMessages().length >= 2);
    expect(socket.messages[0]).toMatch(/^READY=1\t/);
    const environments = await Promise.all(
      cluster.postgresOf(follower).map(({ pid }) => readFile(`/proc/${pid}/environ`, "latin1").catch(() => "")),
    );
    expect(environments.some((text) => text.includes("LC_ALL=C"))).toBe(true);
    expect(environments.filter((text) => text.includes("NOTIFY_SOCKET"))).toEqual([]);
    expect(await cluster.stopSidecar(follower)).toBe("exit code 0");
    await socket.until("the STOPPING=1 notification", () => socket.count("STOPPING=1") > 0);
    // A planned stop keeps the port open for the checks of load balancers, but the sidecar is not live.
    expect([0, 503]).toContain((await probe(cluster.node(follower).httpPort, "HEAD /liveness")).code);
    cluster.start(follower);
    await cluster.untilHealthy();
  });

  test("HAProxy with Patroni's configuration routes clients correctly across a failover", async ({ skip }) => {
    skip(haproxy === null, "HAProxy is not installed");
    const cluster = shared();
    const { leader: oldLeader } = await cluster.untilHealthy();
    const ports = await startHaproxy(haproxy ?? "", cluster.plan.nodes);
    const routesWritesTo = (id: string) => async () => {
      const backend = await probeBackend(ports.primary);
      return backend?.writes === true && backend.pgPort === cluster.node(id).pgPort;
    };
    const routesReadsExcept = (except: string) => async () => {
      const backend = await probeBackend(ports.replicas);
      return backend !== null && !backend.writes && backend.pgPort !== cluster.node(except).pgPort;
    };
    await waitFor("writers to reach the leader", HEAL_MS, routesWritesTo(oldLeader));
    await waitFor("readers to reach a follower", HEAL_MS, routesReadsExcept(oldLeader));
    // HAProxy routes to every server until that server's first check, and then closes the sessions on the standbys.
    const session = await waitForValue("a session on the leader", HEAL_MS, async () => {
      const client = await connect({ host: HOST, port: ports.primary }).catch(() => null);
      if (client === null) return null;
      const result = await client.query("select where not pg_is_in_recovery()").catch(() => null);
      if (result?.rowCount === 1) return client;
      disconnect(client);
      return null;
    });
    const next = await cluster.crashLeader(oldLeader);
    await waitFor("writers to reach the new leader", HEAL_MS, routesWritesTo(next));
    await expect(session.query("select 1")).rejects.toThrow();
    disconnect(session);
    const written = await waitForValue("a write through the proxy", HEAL_MS, async () => {
      const client = await connect({ host: HOST, port: ports.primary }).catch(() => null);
      if (client === null) return null;
      try {
        await client.query("create table if not exists public.through_the_proxy (n int)");
        const { rowCount } = await client.query("insert into public.through_the_proxy values (1)");
        return rowCount;
      } catch (error) {
        // HAProxy removes the old leader after three failed checks (9 s). By then it may already run as a standby.
        if (hasCode(error, READ_ONLY)) return null;
        throw error;
      } finally {
        disconnect(client);
      }
    });
    expect(written).toBe(1);
    await waitFor("readers to reach a follower of the new leader", HEAL_MS, routesReadsExcept(next));
    await cluster.untilHealthy();
  });
});
