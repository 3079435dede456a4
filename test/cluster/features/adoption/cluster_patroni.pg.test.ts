import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { missingBinaries } from "../../../../bench/patroni.js";
import { loadConfig } from "../../../../src/config/load.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { Load } from "../../harness/load.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { waitForValue } from "../../harness/waiting.js";
import { startPatroni } from "./harness/patroni.js";
import { adoptUnmanaged, unmanagedDataDir } from "./harness/unmanaged.js";

test("adopts a Patroni cluster under load without data loss, per docs/installation/converting.md", async (context) => {
  context.skip(missingBinaries.length > 0, `not installed: ${missingBinaries.join(", ")}`);
  const cluster = await dedicatedCluster(context);
  const patroni = await startPatroni(cluster);
  const leader = await patroni.healthy();
  // Patroni 3.0 reports a standby as running before it has connected, and the plan lists only connected standbys.
  const streaming = "select count(*)::int from pg_stat_replication where replay_lsn is not null";
  await waitForValue("both standbys to stream", HEAL_MS, async () =>
    Number(await cluster.queryValue(leader, streaming)) === 2 ? true : null,
  );
  const load = await Load.startOn(cluster, leader);
  onTestFinished(() => load.abandon());
  const planned = await quorate(["adopt", "--plan", unmanagedDataDir(cluster, leader)], HEAL_MS);
  expect(planned.code, planned.stderr).toBe(0);
  const { postgres, nodes, ...top } = parse(planned.stdout) as {
    postgres: { settings: Record<string, string> };
    nodes: Record<string, object>;
  };
  // These come from Patroni's dynamic configuration, from the file of its running process, and from its standbys.
  expect(top).toMatchObject({ cluster: "before", policy: { at_least: 2 } });
  expect(nodes[leader]).toMatchObject({ host: "127.0.0.1", http: { host: "127.0.0.1" } });
  expect(Object.keys(nodes).sort()).toEqual(cluster.ids);
  expect(planned.stdout).not.toContain("secret");
  expect(postgres.settings).toMatchObject({ work_mem: "7MB", max_connections: "50" });
  const files = [leader, ...cluster.others(leader)].map((id) => patroni.fileOf(id));
  const server = `host=127.0.0.1 port=${cluster.node(leader).pgPort} user=postgres`;
  const remote = await quorate(["adopt", "--plan", server, "--patroni", ...files], HEAL_MS);
  const loaded = await loadConfig({ file: "quorate.yaml", text: remote.stdout, env: {}, secrets: "skip" });
  expect(loaded, remote.stderr).toMatchObject({
    config: {
      policy: { at_least: 2 },
      nodes: cluster.plan.nodes.map(({ id, pgPort }) => ({
        id,
        postgres: { port: pgPort, settings: { work_mem: "7MB" } },
      })),
    },
  });
  await cluster.configure(postgres.settings);
  cluster.startAll();
  await cluster.untilStatus("the unmanaged data to be reported", ({ blocked }) => blocked?.code === "not_adopted");
  const dryRunOutput = async () => (await quorate(["adopt", "-c", cluster.home.config, "--dry-run"], HEAL_MS)).stdout;
  const guide = "docs/installation/converting.md#migrating-from-patroni-repmgr-or-pg_auto_failover";
  await waitForValue("a refusal that names Patroni", HEAL_MS, async () =>
    (await dryRunOutput()).includes(guide) ? true : null,
  );
  await patroni.ctl("pause", "--wait");
  for (const id of [...cluster.others(leader), leader]) await patroni.stop(id);
  await load.expectProgress();
  await adoptUnmanaged(cluster);
  await load.stopAndVerify();
  expect(await cluster.queryValue(leader, "show work_mem")).toBe("7MB");
  for (const id of cluster.ids) expect(cluster.logEvents(id, "cloning")).toEqual([]);
  // The cleanup that the page leaves to the administrator.
  const slots = "from pg_replication_slots where slot_name not like 'quorate%'";
  const leftoverSlots = await cluster.queryValue(
    leader,
    `select string_agg(slot_name, ' ' order by slot_name) ${slots}`,
  );
  expect(leftoverSlots).toBe(cluster.others(leader).join(" "));
  await cluster.queryValue(leader, `select count(pg_drop_replication_slot(slot_name)) ${slots}`);
  await cluster.queryValue(leader, "drop role replicator");
});
