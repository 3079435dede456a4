import { describe, expect, test } from "vitest";
import { EXIT } from "../../../../src/admin_client/errors.js";
import { withLastAsWitness } from "../../../../src/local_cluster/plan.js";
import { MockApi } from "../../../unit/features/kubernetes/mock_api.js";
import { HEAL_MS, type TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { Load } from "../../harness/load.js";
import { PersistentClients } from "../../harness/persistent_clients.js";
import { waitFor } from "../../harness/waiting.js";
import { Bouncer, NEEDS_PGBOUNCER } from "../pooler/harness/bouncer.js";
import { AutomaticCluster, ids } from "./harness/automatic_membership.js";

const KUBERNETES = {
  automatic: { membership: true, zone: true },
  kubernetes: { service: "pg-rw", config_map: "pg", bootstrap_config_map: "pg-bootstrap" },
};

describe("automatic membership", () => {
  test("bootstraps with reported zones, and adds a witness once all members list it", async (context) => {
    const keys = { automatic: { membership: true, zone: true } };
    const auto = await AutomaticCluster.create(context, 3, keys, withLastAsWitness);
    const { cluster } = auto;
    const [two, three] = [auto.file("12", { zones: 2 }), auto.file("123", { zones: 2 })];
    const policy = { spread: "zone", at_least: 2 };
    await auto.start("n1", two, { QUORATE_ZONE: "a" });
    await auto.start("n2", two, { QUORATE_ZONE: "b" });
    await auto.start("n3", three, { QUORATE_ZONE: "c" });
    const { leader, system_identifier } = await auto.untilMembers("12", policy);
    await auto.reload(leader === "n1" ? "n2" : "n1", three);
    await auto.untilPending("configuration_differs");
    await auto.expectReadyMembers("12");
    await auto.reload(leader ?? "", three);
    await auto.untilMembers("123", policy);
    await auto.expectReadyMembers("123");
    await auto.expectRunning("123", three);
    const status = await cluster.untilHealthy();
    expect(status).toMatchObject({ system_identifier, warnings: [] });
    expect(status.nodes.map(({ labels, troubles = [] }) => [labels.zone, troubles])).toEqual(
      [..."abc"].map((zone) => [
        zone,
        expect.not.arrayContaining([expect.objectContaining({ code: "members_ignored" })]),
      ]),
    );
    for (const command of ["remove n3", "policy set majority"]) {
      const { code, stdout } = await quorate([...command.split(" "), "-c", cluster.home.config, "-o", "json"]);
      expect([code, JSON.parse(stdout).refusal.code]).toEqual([EXIT.refused, "automatic_membership"]);
    }
  });

  test("replaces a dead member, then removes the leader, and leaves maintenance mode alone", async (context) => {
    const auto = await AutomaticCluster.create(context, 4, { automatic: { membership: true } });
    const { cluster } = auto;
    const planned = cluster.plan;
    for (const id of ids("123")) await auto.start(id, auto.file("123"));
    await auto.expectRunning("123", auto.file("123"));
    await switchOverTo(cluster, "n1");
    expect((await quorate(["maintenance", "n2", "-c", cluster.home.config])).code).toBe(0);
    cluster.plan = planned;
    const load = await Load.startOn(cluster, "n1");
    context.onTestFinished(() => load.abandon());
    await cluster.killNode("n3");
    for (const id of ids("21")) await auto.reload(id, auto.file("124"));
    await auto.untilPending("node_not_running");
    await auto.start("n4", auto.file("124"));
    const { ruleset } = await auto.untilMembers("124");
    expect(ruleset?.members?.map(({ lead }) => lead)).toEqual([true, false, true]);
    await load.expectProgress();
    // n1 cannot load a file that omits it.
    for (const id of ids("24")) await auto.reload(id, auto.file("24"));
    expect((await auto.untilMembers("24")).leader).toBe("n4");
    await cluster.stopSidecar("n1");
    await auto.expectRunning("24", auto.file("24"));
    await cluster.untilHealthy();
    await load.stopAndVerifyOn(ids("24"), "n4");
  });

  test(
    "scales from 5 to 3 pods without a client error, and back with their old data",
    NEEDS_PGBOUNCER,
    async (context) => {
      const api = await MockApi.start();
      const auto = await AutomaticCluster.create(context, 5, KUBERNETES);
      const { cluster } = auto;
      const [five, three] = [auto.file("12345", { at_least: 4 }), auto.file("123")];
      const publish = (text: string) => api.put("configmaps", "pg", { data: { "quorate.yaml": text } });
      publish(five);
      api.put("configmaps", "pg-bootstrap");
      api.put("services", "pg-rw", { spec: { ipFamilies: ["IPv4"], ports: [{ name: "postgres", port: 5432 }] } });
      for (const id of cluster.ids) {
        const metadata = { labels: { "topology.kubernetes.io/zone": `zone-${id}` } };
        api.put("pods", id, { metadata, status: { podIP: "127.0.0.1", podIPs: [{ ip: "127.0.0.1" }] } });
      }
      for (const id of cluster.ids) await auto.start(id, five, api.env);
      await auto.expectRunning("12345", five);
      await cluster.untilStatus("the zones", ({ nodes }) =>
        nodes.every(({ id, labels }) => labels.zone === `zone-${id}`),
      );
      await switchOverTo(cluster, "n5");
      const writer = await writeThrough(await Bouncer.start(cluster));

      publish(three);
      const exits = await Promise.all(ids("45").map((id) => cluster.stopSidecar(id)));
      expect(exits).toEqual(["exit code 0", "exit code 0"]);
      expect(ids("45").map((id) => cluster.logEvents(id, "left_cluster").length)).toEqual([1, 1]);
      const { ruleset } = await auto.untilMembers("123");
      await auto.untilPending("configuration_differs");
      // Without the API server, only the outdated files remain.
      api.fail(503);
      await auto.untilPending("node_not_running");
      expect((await cluster.status())?.ruleset?.number).toEqual(ruleset?.number);
      api.recover();

      publish(five);
      for (const id of ids("45")) await auto.start(id, five, api.env);
      await auto.untilMembers("12345", { at_least: 4 });
      await auto.expectReadyMembers("12345");
      expect(await writer.end()).toEqual([]);
      const written = writer.acked.length;
      const { leader } = await cluster.untilHealthy();
      expect(await cluster.queryValue(leader, "select count(*) from scaled")).toBe(String(written));

      // A pod that is still listed stops as a member.
      const [follower = ""] = cluster.others(leader);
      await cluster.stopSidecar(follower);
      expect(cluster.logEvents(follower, "leaving_cluster").length).toBe(ids("45").includes(follower) ? 1 : 0);
      expect((await cluster.status())?.ruleset?.cohort).toEqual(ids("12345"));
    },
  );
});

/** Retries, because an automatic change may be in progress. */
async function switchOverTo(cluster: TestCluster, to: string): Promise<void> {
  await waitFor(`${to} to lead`, HEAL_MS, async () => {
    if ((await cluster.leader()) === to) return true;
    const { code, stderr } = await quorate(["switchover", "--to", to, "-c", cluster.home.config]);
    expect([EXIT.done, EXIT.refused], stderr).toContain(code);
    return code === EXIT.done;
  });
}

async function writeThrough(bouncer: Bouncer) {
  const client = await bouncer.client();
  await client.query("create table scaled (n int)");
  return new PersistentClients([() => client.query("insert into scaled select 1 from pg_sleep(0.02)")]);
}
