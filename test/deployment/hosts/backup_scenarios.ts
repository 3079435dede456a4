/** Backups with the Ansible role, on two data nodes and a witness that share a directory. */
import assert from "node:assert/strict";
import type { HostCluster } from "./cluster.js";
import { PASSWORD } from "./controller.js";
import { SHARED_DIR } from "./engine.js";
import type { Scenario } from "./scenarios.js";

async function addEmptyHosts(cluster: HostCluster): Promise<void> {
  for (const id of ["n1", "n2", "n3"]) await cluster.addNode(id);
  // The first node, because the role must not run the restore on it.
  Object.assign(cluster.controller.nodes.n1 ?? {}, { quorate_node_config: { witness: true } });
}

export async function installOnEmptyHosts(cluster: HostCluster): Promise<void> {
  await addEmptyHosts(cluster);
  await cluster.controller.usePackage(await cluster.packages.first());
  cluster.controller.vars.quorate_postgresql_version = "15";
  await cluster.controller.playbook();
  await cluster.installCommand();
  await cluster.createSchema();
}

export const backupEnabled: Scenario = {
  name: "the playbook turns on encrypted backups in a running cluster",
  async run(cluster) {
    const { controller } = cluster;
    const backup = { tool: "pgbackrest", repository: { path: `${SHARED_DIR}/backup` }, schedule: "off" };
    Object.assign(controller.vars.quorate_config as object, { backup });
    controller.vars.quorate_backup_secrets = { passphrase: PASSWORD };
    await controller.expectRefusal("repository_missing");
    await cluster.host("n2").run(`install -d -o postgres ${backup.repository.path}`);
    await controller.playbook();
    await cluster.fetchConfiguration();
    await cluster.command("backup now");
    const modes = await cluster.host("n2").run("stat -c '%U:%G %a' /etc/quorate/secrets/backup.passphrase");
    assert.equal(modes, "root:postgres 640\n");
    await cluster.host("n1").run("! command -v pgbackrest && test ! -e /etc/quorate/secrets");
    // On a cluster with data, the variable has no effect.
    await controller.expectNoChanges("-e quorate_restore_to=latest");
  },
};

export const allHostsLost: Scenario = {
  name: "all hosts are lost; the playbook restores the cluster on empty ones",
  async run(cluster) {
    const { controller } = cluster;
    const { leader } = await cluster.leader();
    // Only archived rows survive, so the clients must not get further acknowledgements.
    await cluster.sql(leader, "alter table demo_ledger add constraint closed check (false) not valid");
    const segment = await cluster.sql(leader, "select pg_walfile_name(pg_switch_wal())");
    const archived = `compgen -G '${SHARED_DIR}/backup/archive/shop/*/*/${segment}-*.gz'`;
    await cluster.host(leader).run(`for i in {1..240}; do ${archived} && exit; sleep 1; done; exit 1`);
    for (const host of cluster.nodes.values()) await cluster.engine.destroy(host);
    await addEmptyHosts(cluster);
    await controller.expectRefusal("no_node_has_data");
    await controller.playbook("-e quorate_restore_to=latest");
    const restored = (await cluster.leader()).leader;
    process.env.PGPASSWORD = (await cluster.host(restored).run("quorate password")).trim();
    await cluster.sql(restored, "alter table demo_ledger drop constraint closed");
    await cluster.command("backup now");
  },
};
