/** The upgrade from the last release, which its own package and role have installed. */
import assert from "node:assert/strict";
import { VERSION } from "../../../packaging/metadata.js";
import type { HostCluster } from "./cluster.js";
import { ROOT } from "./packages.js";
import type { Scenario } from "./scenarios.js";

export async function installLastRelease(cluster: HostCluster): Promise<void> {
  const { controller } = cluster;
  for (const id of ["n1", "n2", "n3"]) await cluster.addNode(id);
  await cluster.addPooler();
  const { source, deb } = await cluster.packages.released();
  await controller.useRole(source);
  await controller.usePackage(deb);
  controller.vars.quorate_postgresql_version = "15";
  await controller.playbook();
  await cluster.installCommand();
  await cluster.createSchema();
}

async function upgradedNodes(cluster: HostCluster): Promise<readonly string[]> {
  const { nodes } = await cluster.healthy();
  return nodes.filter(({ quorate_version }) => quorate_version === VERSION).map(({ id }) => id);
}

const postmasters = async (cluster: HostCluster) => (await cluster.healthy()).nodes.map((node) => node.postmaster_pid);

export const standbyUpgraded: Scenario = {
  name: "a standby is upgraded by hand, leads the older nodes and steps down, without a client error",
  async run(cluster) {
    const { leader, followers } = await cluster.leader();
    const standby = cluster.host(followers[0] ?? "");
    assert.deepEqual(await upgradedNodes(cluster), []);
    await standby.upload(await cluster.packages.first(), "/root/new.deb");
    await cluster.expectNoClientErrors(async () => {
      const before = await postmasters(cluster);
      await standby.run("apt-get install -y /root/new.deb && systemctl restart quorate");
      assert.deepEqual([await upgradedNodes(cluster), await postmasters(cluster)], [[standby.id], before]);
      for (const id of [standby.id, leader]) {
        await cluster.command(`switchover --to ${id}`);
        assert.equal((await cluster.leader()).leader, id);
      }
    });
  },
};

export const othersUpgraded: Scenario = {
  name: "the playbook upgrades the other hosts, without a client error, an election or a PostgreSQL restart",
  async run(cluster) {
    const { controller } = cluster;
    const before = [await postmasters(cluster), (await cluster.leader()).term];
    await controller.useRole(ROOT);
    await controller.usePackage(await cluster.packages.first());
    await cluster.expectNoClientErrors(() => controller.playbook());
    assert.deepEqual(await upgradedNodes(cluster), [...cluster.nodes.keys()]);
    assert.deepEqual([await postmasters(cluster), (await cluster.leader()).term], before);
  },
};
