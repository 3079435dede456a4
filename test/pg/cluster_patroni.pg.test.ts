/** @module-tag gate */
import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { missing } from "../../bench/patroni.js";
import { HEAL_MS } from "./cluster/cluster.js";
import { quorate } from "./cluster/command.js";
import { Load } from "./cluster/load.js";
import { startPatroni } from "./cluster/patroni.js";
import { adoptPlain, plainDir } from "./cluster/plain.js";
import { ownCluster } from "./cluster/scenarios.js";
import { waitForValue } from "./cluster/waiting.js";

test("adopts a Patroni cluster under load without data loss, per docs/installation/existing-cluster.md", async (context) => {
  context.skip(missing.length > 0, `not installed: ${missing.join(", ")}`);
  const cluster = await ownCluster(context);
  const patroni = await startPatroni(cluster);
  const leader = await patroni.healthy();
  const load = await Load.startOn(cluster, leader);
  onTestFinished(() => load.abandon());
  const planned = await quorate(["adopt", "--plan", plainDir(cluster, leader)], HEAL_MS);
  expect(planned.code, planned.stderr).toBe(0);
  const { postgres } = parse(planned.stdout) as { postgres: { settings: Record<string, string> } };
  expect(postgres.settings).toMatchObject({ work_mem: "7MB", max_connections: "50" });
  await cluster.configure(postgres.settings);
  cluster.startAll();
  await cluster.untilStatus("the unmanaged data to be reported", ({ blocked }) => blocked?.code === "not_adopted");
  const refused = async () => (await quorate(["adopt", "-c", cluster.home.config, "--dry-run"], HEAL_MS)).stdout;
  await waitForValue("a refusal that names Patroni", HEAL_MS, async () =>
    (await refused()).includes("docs/installation/other-ha-tools.md") ? true : null,
  );
  await patroni.ctl("pause", "--wait");
  for (const id of [...cluster.others(leader), leader]) await patroni.stop(id);
  await load.goesOn();
  await adoptPlain(cluster);
  await load.settle();
  expect(await cluster.askPostgres(leader, "show work_mem")).toBe("7MB");
  for (const id of cluster.ids) expect(cluster.marks(id, "cloning")).toEqual([]);
  // The cleanup that the page leaves to the administrator.
  const slots = "from pg_replication_slots where slot_name not like 'quorate%'";
  const left = await cluster.askPostgres(leader, `select string_agg(slot_name, ' ' order by slot_name) ${slots}`);
  expect(left).toBe(cluster.others(leader).join(" "));
  await cluster.askPostgres(leader, `select count(pg_drop_replication_slot(slot_name)) ${slots}`);
  await cluster.askPostgres(leader, "drop role replicator");
});
