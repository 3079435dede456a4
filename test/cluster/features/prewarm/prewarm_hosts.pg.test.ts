import { expect, test } from "vitest";
import type { StatusJson } from "../../../../src/json_output/schemas.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { Hosts, NEEDS_HOSTS } from "../../healthy/hosts.js";

const POLL = { timeout: HEAL_MS, interval: 2_000 };
const MODULE = "pg_buffercache.so";

test(
  "with TLS, prewarming is unavailable without contrib, and starts once the leader has it",
  NEEDS_HOSTS,
  async (context) => {
    const cluster = await dedicatedCluster(
      context,
      await TestCluster.create(3, { settings: { shared_buffers: "160MB" } }),
    );
    const hosts = await Hosts.create(cluster);
    for (const id of cluster.ids) await hosts.remove(id, MODULE);
    cluster.startAll();
    const leader = await cluster.leader();
    await cluster.queryValue(
      leader,
      "create table item with (fillfactor = 10) as select repeat('x', 500) from generate_series(1, 16000)",
    );
    const status = async () => {
      const { code, stdout } = await quorate(["status", "-c", cluster.home.config, "-o", "json"]);
      return { code, caches: (JSON.parse(stdout) as StatusJson).standby_caches?.map(({ state }) => state) };
    };
    await expect.poll(status, POLL).toEqual({ code: 0, caches: ["unavailable", "unavailable"] });
    await hosts.install(leader, MODULE);
    await expect.poll(status, POLL).toEqual({ code: 0, caches: ["warm", "warm"] });
  },
);
