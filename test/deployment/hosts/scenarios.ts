import { setTimeout as delay } from "node:timers/promises";
import type { HostCluster } from "./cluster.js";

/** A fault or operation under write load. The cluster is healthy beforehand, and must recover without intervention. */
export interface Scenario {
  readonly name: string;
  readonly run: (cluster: HostCluster, log: (text: string) => void) => Promise<void>;
}

const OUTAGE_MS = 8_000;

/** Takes the leader out of service for a while. Another node must become the leader meanwhile. */
function leaderOutage(
  name: string,
  fail: (c: HostCluster, id: string) => Promise<void>,
  recover: (c: HostCluster, id: string) => Promise<void>,
): Scenario {
  const run = async (cluster: HostCluster): Promise<void> => {
    const { leader, term } = await cluster.leader();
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
    const { leader, term } = await cluster.leader();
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

const sidecarsRestarted: Scenario = {
  name: "a switchover, then a restart of each sidecar, which keeps the term",
  async run(cluster) {
    const before = await cluster.leader();
    await cluster.command("switchover");
    const { leader, term } = await cluster.leader();
    if (leader === before.leader) throw new Error("the switchover did not change the leader");
    for (const host of cluster.nodes.values()) {
      await host.run("systemctl restart quorate");
      await cluster.healthy();
    }
    const after = await cluster.leader();
    if (after.term !== term) throw new Error(`the restarts changed the term from ${term} to ${after.term}`);
  },
};

const poolerRecovers: Scenario = {
  name: "the application host reboots and its pooler hangs; clients see no errors during switchovers",
  async run(cluster) {
    const app = cluster.pooler;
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

const reinitialized: Scenario = {
  name: "quorate reinit clones a follower again",
  async run(cluster) {
    const { leader } = await cluster.leader();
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
    const { leader } = await cluster.leader();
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

export const leaderLosesPower = leaderOutage(
  "the leader's host loses power",
  (c, id) => c.host(id).losePower(),
  (c, id) => c.host(id).powerOn(),
);

export const FAULTS: readonly Scenario[] = [
  postmasterKilled,
  sidecarsRestarted,
  poolerRecovers,
  reinitialized,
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
];
