import { setTimeout as delay } from "node:timers/promises";
import type { HostCluster } from "./cluster.js";
import { commands } from "./manual.js";

/** A fault or operation under write load. The cluster is healthy beforehand, and must recover without intervention. */
export interface Scenario {
  readonly name: string;
  readonly run: (cluster: HostCluster) => Promise<void>;
}

const OUTAGE_MS = 8_000;

async function leaderOf(cluster: HostCluster): Promise<{ readonly leader: string; readonly term: number }> {
  const { leader, term } = await cluster.healthy();
  if (leader === null || term === null) throw new Error("the cluster is healthy but has no leader");
  return { leader, term };
}

/** Takes the leader out of service for a while. Another node must become the leader meanwhile. */
function leaderOutage(
  name: string,
  fail: (c: HostCluster, id: string) => Promise<void>,
  recover: (c: HostCluster, id: string) => Promise<void>,
): Scenario {
  const run = async (cluster: HostCluster): Promise<void> => {
    const { leader, term } = await leaderOf(cluster);
    await fail(cluster, leader);
    await cluster.until(
      `a leader other than ${leader}`,
      (status) => status.established && status.leader !== leader && (status.term ?? 0) > term,
    );
    await delay(OUTAGE_MS);
    await recover(cluster, leader);
  };
  return { name, run };
}

const postmasterKilled: Scenario = {
  name: "the leader's postmaster is killed",
  async run(cluster) {
    const { leader, term } = await leaderOf(cluster);
    await cluster.host(leader).run(`kill -9 $(head -1 /var/lib/quorate/shop/${leader}/pgdata/postmaster.pid)`);
    await cluster.until("a higher term", (status) => status.established && (status.term ?? 0) > term);
  },
};

/** The addresses of the other hosts, for iptables. */
const others = (cluster: HostCluster, id: string) =>
  [...cluster.nodes.keys()]
    .filter((other) => other !== id)
    .map((other) => cluster.addressOf(other))
    .join(",");

const upgrade: Scenario = {
  name: "a switchover, then a rolling upgrade as documented, which keeps the term",
  async run(cluster) {
    const before = await leaderOf(cluster);
    await cluster.command("switchover");
    const { leader, term } = await leaderOf(cluster);
    if (leader === before.leader) throw new Error("the switchover did not change the leader");
    const restart = commands("docs/operations/rolling-upgrade.md", "Upgrade Quorate").find((line) =>
      line.startsWith("systemctl"),
    );
    if (restart === undefined) throw new Error("docs/operations/rolling-upgrade.md no longer has the restart command");
    for (const host of cluster.nodes.values()) {
      await host.run(restart);
      await cluster.healthy();
    }
    const after = await leaderOf(cluster);
    if (after.term !== term) throw new Error(`the upgrade changed the term from ${term} to ${after.term}`);
  },
};

const poolerRecovers: Scenario = {
  name: "the application host reboots and its pooler hangs; clients see no errors during switchovers",
  async run(cluster) {
    const app = cluster.application;
    const switchover = () => cluster.expectNoClientErrors(() => cluster.command("switchover"));
    await app.shutDown();
    await app.powerOn();
    await switchover();
    await cluster.healthy();
    // systemd kills and restarts a hung pooler.
    await cluster.expectNoClientErrors(() =>
      app.run(`kill -STOP $(systemctl show -P MainPID quorate-pooler)
        for i in {1..600}; do
          [[ $(systemctl show -P NRestarts quorate-pooler) != 0 ]] && systemctl -q is-active quorate-pooler && exit 0
          sleep 0.1
        done
        exit 1`),
    );
    await switchover();
  },
};

const WORK_MEM = "9MB";

const reloaded: Scenario = {
  name: "a changed setting is reloaded on each host, without a new term or a PostgreSQL restart",
  async run(cluster) {
    const before = await leaderOf(cluster);
    for (const [id, host] of cluster.nodes) {
      await host.run(`echo 'postgres: { settings: { work_mem: ${WORK_MEM} } }' >>/etc/quorate/quorate.yaml`);
      const { code, out } = await host.tryRun("quorate reload -o json");
      if (code !== 0 || !/"postgres_restarted": ?false/.test(out))
        throw new Error(`reload on ${id} exited with code ${code}: ${out}`);
      const value = await host.run(`quorate psql --node ${id} -- -XAtc 'show work_mem'`);
      if (value.trim() !== WORK_MEM) throw new Error(`work_mem on ${id} is ${value}`);
      await cluster.healthy();
    }
    const after = await leaderOf(cluster);
    if (after.term !== before.term) throw new Error(`the reload changed the term to ${after.term}`);
  },
};

const reinitialized: Scenario = {
  name: "quorate reinit clones a follower again",
  async run(cluster) {
    const { leader } = await leaderOf(cluster);
    const [id, host] = [...cluster.nodes].find(([other]) => other !== leader) ?? [];
    if (id === undefined || host === undefined) throw new Error("no follower");
    const pgdata = `/var/lib/quorate/shop/${id}/pgdata`;
    const before = await host.run(`stat -c %i ${pgdata}`);
    const { code, out } = await host.tryRun(`quorate reinit ${id} --yes`);
    if (code !== 0) throw new Error(`reinit of ${id} exited with code ${code}: ${out}`);
    if ((await host.run(`stat -c %i ${pgdata}`)) === before)
      throw new Error(`${id} still has its old data directory: ${out}`);
  },
};

const wiped: Scenario = {
  name: "a follower loses its disk, and rejoins under the same name",
  async run(cluster) {
    const { leader } = await leaderOf(cluster);
    const follower = [...cluster.nodes.keys()].find((id) => id !== leader);
    if (follower === undefined) throw new Error("no follower");
    await cluster
      .host(follower)
      .run(
        "systemctl kill --kill-who=main --signal=INT quorate; systemctl stop quorate; rm -r /var/lib/quorate/shop && systemctl start quorate",
      );
    await cluster.healthy(`${follower} to be a voter again`, (status) =>
      status.nodes.some(({ id, voter }) => id === follower && voter),
    );
  },
};

const powerCut: Scenario = {
  name: "all hosts lose power at once",
  async run(cluster) {
    const hosts = [...cluster.nodes.values()];
    await Promise.all(hosts.map((host) => host.losePower()));
    await Promise.all(hosts.map((host) => host.powerOn()));
  },
};

const replaced: Scenario = {
  name: "n4 joins, and n3 is removed",
  async run(cluster) {
    await cluster.join("n4");
    await cluster.command("remove n3");
    await cluster.host("n3").run("systemctl disable --now quorate");
    cluster.nodes.delete("n3");
    for (const id of cluster.nodes.keys()) await cluster.copyConfiguration(id);
    await cluster.healthy("a cluster of n1, n2, n4", ({ ruleset }) => ruleset?.cohort.toSorted().join() === "n1,n2,n4");
  },
};

export const SCENARIOS: readonly Scenario[] = [
  postmasterKilled,
  upgrade,
  poolerRecovers,
  reloaded,
  reinitialized,
  leaderOutage(
    "the leader's host loses power",
    (c, id) => c.host(id).losePower(),
    (c, id) => c.host(id).powerOn(),
  ),
  leaderOutage(
    "the leader's host is rebooted",
    (c, id) => c.host(id).shutDown(),
    (c, id) => c.host(id).powerOn(),
  ),
  leaderOutage(
    "the leader's host is disconnected from the network",
    (c, id) => c.host(id).disconnect(),
    (c, id) => c.host(id).reconnect(),
  ),
  leaderOutage(
    "the leader is partitioned from the other hosts, but not from its clients",
    async (c, id) =>
      void (await c
        .host(id)
        .run(`iptables -A INPUT -s ${others(c, id)} -j DROP; iptables -A OUTPUT -d ${others(c, id)} -j DROP`)),
    async (c, id) => void (await c.host(id).run("iptables -F")),
  ),
  leaderOutage(
    "the leader's host is frozen",
    (c, id) => c.host(id).freeze(),
    (c, id) => c.host(id).thaw(),
  ),
  wiped,
  powerCut,
  replaced,
];
