/** Operations with the Ansible role on a running cluster. */
import assert from "node:assert/strict";
import { LAST_RELEASE } from "../../cluster/harness/released.js";
import type { HostCluster } from "./cluster.js";
import { ANSIBLE_DIR, PASSWORD } from "./controller.js";
import type { Host } from "./engine.js";
import { postgresReleases } from "./installations.js";
import type { Scenario } from "./scenarios.js";

const TLS_DIR = `${ANSIBLE_DIR}/quorate-tls`;

/** The process IDs of the sidecars and postmasters. */
async function pids(cluster: HostCluster) {
  const { nodes } = await cluster.healthy();
  return { sidecars: nodes.map((node) => node.sidecar_pid), postmasters: nodes.map((node) => node.postmaster_pid) };
}

const packageRevision = async (host: Host) => (await host.run("dpkg-query -W quorate")).trim().split("-").at(-1);

/** Whether the unit's process runs from the files of the installed package. */
async function runsInstalledPackage(host: Host, unit = "quorate"): Promise<boolean> {
  const commandLine = `/proc/$(systemctl show -P MainPID ${unit})/cmdline`;
  return (
    (await host.tryRun(`grep -qaF "$(readlink -e /usr/lib/quorate/current || echo none)/" ${commandLine}`)).code === 0
  );
}

export const secondRun: Scenario = {
  name: "a second run of the playbook changes nothing, and neither would a third",
  async run(cluster) {
    const before = await pids(cluster);
    await cluster.controller.expectNoChanges();
    await cluster.controller.expectNoChanges("--check");
    assert.deepEqual(await pids(cluster), before);
  },
};

export const refusals: Scenario = {
  name: "the playbook refuses a second CA, an omitted member and an invalid parameter",
  async run(cluster) {
    const { controller } = cluster;
    const before = await pids(cluster);
    await controller.expectRefusal("ca_missing", "-e quorate_tls_dir=/root/elsewhere");
    await controller.host.run("test ! -e /root/elsewhere");
    await controller.expectRefusal("node_differs", `-e '{"quorate_config": {"data_dir": "/srv/quorate"}}'`);
    await controller.expectRefusal("major_version_differs", "-e quorate_postgresql_version=16");
    const { n3 = {} } = controller.nodes;
    delete controller.nodes.n3;
    await controller.expectRefusal("member_not_in_inventory");
    controller.nodes.n3 = n3;
    // Without the current timings, the playbook would first lower them on the leader.
    const override = (keys: object) =>
      `-e '${JSON.stringify({ quorate_config: { timings: { detect: cluster.detect }, ...keys } })}'`;
    const invalid = override({ postgres: { settings: { work_mem: "plenty" } } });
    assert.notEqual((await controller.tryPlaybook(`--limit quorate_nodes ${invalid}`)).code, 0);
    for (const host of cluster.nodes.values()) await host.run("! grep plenty /etc/quorate/quorate.yaml");
    assert.notEqual((await controller.tryPlaybook(override({ policy: "plenty" }))).code, 0);
    for (const host of cluster.hosts) await host.run("! grep plenty /etc/quorate/quorate.yaml");
    assert.deepEqual(await pids(cluster), before);
  },
};

export const reconfigured: Scenario = {
  name: "the playbook reloads a parameter and renews the certificates, without restarting PostgreSQL",
  async run(cluster) {
    const { controller } = cluster;
    const before = await pids(cluster);
    cluster.configure({ work_mem: "7MB" });
    assert.deepEqual(await controller.playbook("--check"), cluster.hosts.map(({ id }) => id).sort());
    assert.deepEqual(await pids(cluster), before);
    // `quorate tls init` must accept the role's CA, and the role its certificates.
    await cluster.command("tls init --renew --days 10");
    await controller.host.run(`! openssl x509 -checkend 2592000 -in ${TLS_DIR}/nodes/n1/tls.crt`);
    await cluster.expectNoClientErrors(() => controller.playbook());
    for (const [id, host] of cluster.nodes) {
      assert.equal(await cluster.sql(id, "show work_mem"), "7MB");
      const installed = await host.run("openssl x509 -checkend 30000000 -in /etc/quorate/tls/tls.crt >&2 && cat $_");
      assert.equal(installed, await controller.host.run(`cat ${TLS_DIR}/nodes/${id}/tls.crt`));
    }
    assert.deepEqual((await pids(cluster)).postmasters, before.postmasters);
  },
};

export const changedByHand: Scenario = {
  name: "the playbook overwrites a change of quorate config only when told to",
  async run(cluster) {
    const { controller } = cluster;
    await cluster.command("config set log_lock_waits=on --yes");
    await controller.expectRefusal("settings_changed_by_hand");
    assert.equal(await cluster.sql("n1", "show log_lock_waits"), "on");
    await controller.playbook("-e quorate_discard_config_keys=true");
    for (const id of cluster.nodes.keys()) assert.equal(await cluster.sql(id, "show log_lock_waits"), "off");
  },
};

export const restarted: Scenario = {
  name: "the playbook applies parameters that need a rolling restart, without a client error",
  async run(cluster) {
    cluster.configure({ max_connections: 150, archive_command: "/bin/true" });
    await cluster.expectNoClientErrors(() => cluster.controller.playbook());
    const query = "select current_setting('max_connections'), current_setting('archive_mode')";
    for (const id of cluster.nodes.keys()) assert.equal(await cluster.sql(id, query), "150,on");
  },
};

export const rotated: Scenario = {
  name: "the playbook sets and rotates the passwords, and refuses an invalid one",
  async run(cluster) {
    const { controller } = cluster;
    const { postmasters } = await pids(cluster);
    await controller.expectRefusal("invalid_inventory", `-e '{"quorate_passwords": {"superuser": "two\\nlines"}}'`);
    const host = cluster.host("n1");
    const logsIn = async (user: string, password: string) =>
      (await host.tryRun(`PGPASSWORD='${password}' psql -wh ${host.ip} -U ${user} -c '' postgres`)).code === 0;
    for (const round of [1, 2]) {
      const [before, previous = ""] = [await pids(cluster), process.env.PGPASSWORD];
      const [superuser, replication] = [`${PASSWORD} "ü" ${round}`, `${PASSWORD}-${round}`];
      controller.vars.quorate_passwords = { superuser, replication };
      await cluster.expectNoClientErrors(() => controller.playbook());
      process.env.PGPASSWORD = superuser;
      const logins = [
        logsIn("postgres", superuser),
        logsIn("quorate_replication", replication),
        logsIn("postgres", previous),
      ];
      assert.deepEqual(await Promise.all(logins), [true, true, false]);
      // The first round also adds a path to quorate.yaml.
      if (round === 2) assert.deepEqual(await pids(cluster), { ...before, postmasters });
    }
    await cluster.host("n3").run("test ! -e /etc/quorate/secrets/postgres.superuser");
  },
};

export const packageUpgraded: Scenario = {
  name: "upgrading the package, by hand on a standby and then with the playbook, restarts no PostgreSQL",
  async run(cluster) {
    const [before, { term, followers }] = [await pids(cluster), await cluster.leader()];
    const startTimes = () =>
      Promise.all(["n1", "n2"].map((id) => cluster.sql(id, "select pg_postmaster_start_time()::text")));
    const started = await startTimes();
    const standby = cluster.host(followers[0] ?? "");
    await standby.upload(await cluster.packages.second(), "/root/new.deb");
    await standby.run("apt-get install -y /root/new.deb && systemctl restart quorate");
    await cluster.healthy();
    assert.deepEqual([await runsInstalledPackage(standby), await startTimes()], [true, started]);
    await cluster.controller.usePackage(await cluster.packages.second());
    await cluster.controller.playbook();
    for (const host of cluster.nodes.values())
      assert.deepEqual([await packageRevision(host), await runsInstalledPackage(host)], ["2", true]);
    assert.deepEqual(
      [await startTimes(), (await pids(cluster)).postmasters, (await cluster.leader()).term],
      [started, before.postmasters, term],
    );
  },
};

export const guarded: Scenario = {
  name: "a new cluster has the commit guard, and the playbook builds it on request and replaces a deleted module",
  async run(cluster) {
    const expectProtected = async () => {
      const nodes = (await cluster.healthy()).nodes.filter(({ role }) => role !== "witness");
      assert.deepEqual(new Set(nodes.map((node) => node.commit_guard)), new Set([true]));
    };
    await expectProtected();
    await cluster.host("n1").run("! command -v gcc");
    cluster.configure({}, { commit_guard: true });
    await cluster.controller.playbook();
    await expectProtected();
    await cluster
      .host("n1")
      .run("rm /usr/lib/{postgresql/15/lib,quorate/current/commit_guard/prebuilt/15}/quorate_commit_guard.so");
    await cluster.host("n1").run("until [[ $(quorate status --json) = *commit_guard_missing* ]]; do sleep 1; done");
    assert.deepEqual(await cluster.controller.playbook(), ["n1"]);
    await expectProtected();
  },
};

export const upgraded: Scenario = {
  name: "a rolling upgrade of Quorate and PostgreSQL stops at a failure and resumes, without a client error",
  async run(cluster, log) {
    const { controller } = cluster;
    const { leader, followers } = await cluster.leader();
    const [first = "", second = ""] = followers;
    const releases = await postgresReleases(cluster.host(leader));
    const [oldest, newest] = [releases[0], releases.at(-1)];
    if (oldest === newest) log(`  PostgreSQL is only reinstalled, because apt offers no release besides ${oldest}`);
    const versionOf = async (id: string) => (await cluster.sql(id, "show server_version")).split(" ")[0];
    const revisionOf = (id: string) => packageRevision(cluster.host(id));
    await controller.usePackage(await cluster.packages.second());
    controller.vars.quorate_postgresql_version = newest;
    const startTime = () => cluster.sql(leader, "select pg_postmaster_start_time()::text");
    const leaderStarted = await startTime();
    await cluster.expectNoClientErrors(async () => {
      await cluster.host(second).run("chmod -x /usr/bin/dpkg");
      assert.notEqual((await controller.tryPlaybook()).code, 0);
      await cluster.host(second).run("chmod +x /usr/bin/dpkg");
      assert.deepEqual(await Promise.all([first, second, leader].map(revisionOf)), ["2", "1", "1"]);
      assert.deepEqual(await Promise.all([first, second, leader].map(versionOf)), [newest, oldest, oldest]);
      // The state after a run that was interrupted between the installation and the restart.
      await cluster.host(leader).run(`dpkg --install /var/cache/quorate.deb
        apt-get install -y --reinstall --no-install-recommends postgresql-15 postgresql-client-15`);
      assert.equal(await startTime(), leaderStarted);
      assert.deepEqual(await controller.playbook(), [leader, second].sort());
    });
    for (const [id, host] of cluster.nodes)
      assert.deepEqual(
        [await versionOf(id), await revisionOf(id), await runsInstalledPackage(host)],
        [newest, "2", true],
      );
    assert.notEqual(await startTime(), leaderStarted);
    assert.ok(await runsInstalledPackage(cluster.pooler, "quorate-pooler"));
    assert.equal(await packageRevision(cluster.pooler), "2");
  },
};

export const hostReplaced: Scenario = {
  name: "a follower's host is lost; with --limit, the playbook installs an empty one that cannot bootstrap",
  async run(cluster) {
    const { controller } = cluster;
    const [id = ""] = (await cluster.leader()).followers;
    await cluster.engine.destroy(cluster.host(id));
    const unreachable = await controller.tryPlaybook("--timeout 3");
    assert.deepEqual([unreachable.code === 0, unreachable.changed], [false, []]);
    const host = await cluster.addNode(id);
    const { code, out } = await controller.tryPlaybook(`--limit ${id}`);
    assert.equal(code, 0, out.slice(-4000));
    await host.run("grep -qx 'founded: true' /etc/quorate/quorate.yaml");
    assert.equal(out.match(/^\+founded: true$/gm)?.length, 1);
    assert.equal(out.match(/^TASK .*write quorate\.yaml/gm)?.length, 1, "the first file had to be replaced");
  },
};

export const grown: Scenario = {
  name: "the inventory grows by n4, without a client error; then n3 is removed",
  async run(cluster) {
    const members = async () => (await cluster.healthy()).ruleset?.cohort.toSorted().join();
    await cluster.addNode("n4");
    await cluster.expectNoClientErrors(() => cluster.controller.playbook());
    assert.equal(await members(), "n1,n2,n3,n4");
    await cluster.fetchConfiguration();
    await cluster.command("config diff");
    await cluster.pooler.run("grep -q n4: /etc/quorate/quorate.yaml");
    await cluster.command("remove n3");
    await cluster.host("n3").shutDown();
    cluster.nodes.delete("n3");
    delete cluster.controller.nodes.n3;
    await cluster.controller.playbook();
    await cluster.fetchConfiguration();
    assert.equal(await members(), "n1,n2,n4");
  },
};

export const takenOver: Scenario = {
  name: `the playbook replaces ${LAST_RELEASE} from npm and loads the commit guard, without a client error`,
  async run(cluster) {
    const { controller } = cluster;
    const { term } = await cluster.leader();
    const ca = await controller.host.run(`cat ${TLS_DIR}/ca.crt`);
    await controller.usePackage(await cluster.packages.first());
    controller.vars.quorate_postgresql_version = "15";
    await controller.expectRefusal("config_keys_missing", `-e '{"quorate_config": {}}'`);
    assert.equal((await controller.playbook("--check")).length, cluster.hosts.length);
    await cluster.expectNoClientErrors(() => controller.playbook());
    // The leader switches over once, for its restart.
    assert.equal((await cluster.leader()).term, Number(term) + 1);
    assert.deepEqual(new Set((await cluster.healthy()).nodes.map((node) => node.commit_guard)), new Set([true]));
    for (const host of cluster.hosts) {
      const unit = host === cluster.pooler ? "quorate-pooler" : "quorate";
      assert.ok(await runsInstalledPackage(host, unit), `${host.id} still runs the old release`);
      assert.equal(await host.run("cat /etc/quorate/tls/ca.crt"), ca);
      await host.run(`set -ex
        [[ $(command -v quorate) == /usr/bin/quorate && $(systemctl show -P FragmentPath ${unit}) != /etc/* ]]
        [[ -e /etc/systemd/system/multi-user.target.wants/${unit}.service ]]
        [[ ! -e /usr/lib/node_modules/quorate && ! -e /usr/local/lib/node_modules/quorate ]]
        grep -qx 'founded: true' /etc/quorate/quorate.yaml
        rm $(command -v node)`);
    }
  },
};
