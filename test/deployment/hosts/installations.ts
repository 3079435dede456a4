/** The ways in which the test sets up a cluster. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, realpathSync } from "node:fs";
import { delimiter, join } from "node:path";
import { readElf } from "../../../packaging/elf.js";
import type { HostCluster } from "./cluster.js";
import { ANSIBLE_DIR, PASSWORD } from "./controller.js";
import type { Host } from "./engine.js";
import { buildImage } from "./images.js";
import { packNpmRelease } from "./packages.js";

const IDS = ["n1", "n2", "n3"];

/** The minor releases of PostgreSQL that apt offers, oldest first. */
export async function postgresReleases(host: Host): Promise<readonly string[]> {
  const script = "apt-cache madison postgresql-15 | awk '{ print $3 }' | cut -d- -f1 | sort -uV";
  return (await host.run(script)).trim().split("\n");
}

async function expectNoProgram(hosts: readonly Host[], names: string): Promise<void> {
  for (const host of hosts) assert.equal((await host.tryRun(`command -v ${names}`)).out, "", `found on ${host.id}`);
}

export async function installWithRole(cluster: HostCluster): Promise<void> {
  const { controller } = cluster;
  for (const id of IDS) await cluster.addNode(id);
  await cluster.addPooler();
  await controller.usePackage(await cluster.packages.first());
  [controller.vars.quorate_postgresql_version] = await postgresReleases(cluster.host("n1"));
  assert.deepEqual(await controller.playbook("--check"), ["app", ...IDS]);
  await controller.host.run(`test ! -e ${ANSIBLE_DIR}/quorate-tls`);
  await expectNoProgram(cluster.hosts, "node nodejs npm psql pg_ctlcluster pgbouncer quorate");
  await controller.expectRefusal("bootstrap_needs_all_nodes", "--limit n1,n2");
  // Only this file distinguishes a cluster whose hosts were all wiped from a new one.
  await controller.host.run("mkdir /root/wiped && touch /root/wiped/founded");
  await controller.expectRefusal("no_node_has_data", "-e quorate_tls_dir=/root/wiped");
  // The controller's record is all that remains after every host has been reinstalled.
  await controller.host.run("mkdir ~/lost-tls && touch ~/lost-tls/founded");
  await controller.expectRefusal("no_node_has_data", "-e 'quorate_tls_dir=~/lost-tls'");

  await controller.playbook();
  await expectNoProgram(cluster.hosts, "node nodejs npm");
  for (const host of cluster.hosts) {
    await host.run("grep -qx 'founded: true' /etc/quorate/quorate.yaml");
    assert.equal(await host.run("find /etc /root /home /var/cache -name ca.key; pg_lsclusters --no-header"), "");
  }
  await cluster.installCommand();
  const { nodes, poolers } = JSON.parse(await cluster.command("status -o json"));
  // Null means that the running sidecar has loaded `founded: true`.
  assert.deepEqual(
    nodes.map(({ founds }: { founds: unknown }) => founds),
    [null, null, null],
  );
  assert.deepEqual(poolers, [{ name: "app" }]);
  await cluster.createSchema();
}

/** Two data nodes and a witness. PgBouncer runs on n1, and the package comes from a URL. */
export async function installWithWitness(cluster: HostCluster): Promise<void> {
  const { controller } = cluster;
  await cluster.addPooler(await cluster.addNode("n1"));
  const occupied = await cluster.addNode("n2", await buildImage("postgres"));
  const witness = await cluster.addNode("n3");
  Object.assign(controller.nodes.n3 ?? {}, { quorate_node_config: { witness: true } });
  const path = await controller.usePackage(await cluster.packages.first());
  await controller.host.run(`mkdir /srv/www && ln ${path} /srv/www/quorate.deb && cd /srv/www
    (python3 -m http.server 8000 &>/dev/null &)`);
  Object.assign(controller.vars, {
    quorate_postgresql_version: "15",
    quorate_package: `http://${controller.host.ip}:8000/quorate.deb`,
    quorate_package_checksum: `sha256:${(await controller.host.run(`sha256sum ${path}`)).split(" ")[0]}`,
  });

  await controller.expectRefusal("port_in_use");
  await occupied.run("pg_isready && systemctl stop postgresql@15-main");
  // The stopped cluster would take the port at the next boot.
  await controller.expectRefusal("port_in_use");
  controller.vars.quorate_disable_postgresql = true;
  await occupied.run("systemctl start postgresql@15-main && runuser -u postgres -- createdb mine");
  await controller.expectRefusal("port_in_use");
  await occupied.run("runuser -u postgres -- dropdb mine");
  controller.vars.quorate_passwords = { replication: `${PASSWORD}-first` };
  await controller.playbook();
  await occupied.run("[[ $(systemctl is-enabled postgresql@15-main) = masked ]]");
  await occupied.run("test -f /var/lib/postgresql/15/main/PG_VERSION");
  await expectNoProgram([witness], "psql pg_ctlcluster");
  await cluster.installCommand();
  await cluster.healthy("a witness", ({ nodes }) => nodes.some(({ id, role }) => id === "n3" && role === "witness"));
  await cluster.createSchema();
}

export async function installSingleNode(cluster: HostCluster): Promise<void> {
  const { controller } = cluster;
  await cluster.addNode("n1");
  await controller.usePackage(await cluster.packages.first());
  controller.vars.quorate_postgresql_version = "15";
  await controller.expectRefusal("invalid_inventory");
  Object.assign(controller.vars.quorate_config as object, { single_node: true });
  await controller.playbook();
  await cluster.installCommand();
  await cluster.createSchema();
}

/** The builds of conda-forge and Debian need shared libraries that the hosts lack. */
function selfContainedNode(): string {
  const inPath = (process.env.PATH ?? "").split(delimiter).map((dir) => join(dir, "node"));
  const node = [process.execPath, ...inPath].find(
    (path) => existsSync(path) && !readElf(path).needed.some((name) => name.startsWith("libnode.")),
  );
  assert(node, "could not find a Node.js binary that runs without libnode. Hint: add an official build to PATH.");
  return realpathSync(node);
}

/** Installs Node.js and npm from this machine, and with them the last release. */
async function installNpmRelease(host: Host, prefix: string): Promise<void> {
  const modules = execFileSync("npm", ["root", "--global"], { encoding: "utf8" }).trim();
  await host.run(`mkdir -p ${prefix}/lib/node_modules`);
  await host.upload(selfContainedNode(), `${prefix}/bin/node`);
  await host.upload(join(modules, "npm"), `${prefix}/lib/node_modules/npm`);
  await host.upload(await packNpmRelease(), "/root/quorate.tgz");
  await host.run(`ln -s ../lib/node_modules/npm/bin/npm-cli.js ${prefix}/bin/npm
    npm install -g --offline /root/quorate.tgz && test -L ${prefix}/bin/quorate`);
}

/** Runs the installation commands of the last release's manual. Its `founded: true` is left out. */
export async function installWithNpm(cluster: HostCluster): Promise<void> {
  const image = await buildImage("postgres");
  for (const id of IDS) await cluster.addNode(id, image);
  const app = await cluster.addPooler();
  for (const host of cluster.hosts) await installNpmRelease(host, host.id === "n2" ? "/usr/local" : "/usr");
  const nodes = IDS.map((id) => `  ${id}: { host: ${cluster.addressOf(id)} }\n`).join("");
  const tls = "tls: { ca: tls/ca.crt, cert: tls/tls.crt, key: tls/tls.key }";
  const timings = `timings: { detect: ${cluster.detect} }`;
  await app.write("/root/quorate.yaml", `cluster: shop\nnodes:\n${nodes}policy: majority\n${tls}\n${timings}\n`);
  await app.run("cd /root && quorate tls init -c quorate.yaml && quorate tls init -c quorate.yaml --pooler");
  await cluster.controller.host.copyFrom(app, "/root", "quorate-tls", ANSIBLE_DIR);
  for (const [id, host] of cluster.nodes) {
    await host.copyFrom(app, "/root", "quorate.yaml");
    await host.copyFrom(app, "/root/quorate-tls/nodes", id, "/root");
    await host.run(`set -e; cd /root
      systemctl disable --now postgresql
      install -d /etc/quorate && install -d -m 700 /etc/quorate/tls
      mv quorate.yaml /etc/quorate/ && mv ${id}/* /etc/quorate/tls/
      echo QUORATE_NODE=${id} >/etc/default/quorate
      cp "$(npm root -g)/quorate/deploy/quorate.service" /etc/systemd/system/
      systemctl daemon-reload && systemctl enable --now quorate`);
  }
  await cluster.installCommand();
  await cluster.createSchema();
  await app.run(`set -e; cd /root
    apt-get install -y --no-install-recommends pgbouncer
    install -d /etc/quorate && install -d -o postgres -m 700 /etc/quorate/tls
    mv quorate.yaml /etc/quorate/ && install -o postgres -m 600 quorate-tls/pooler/* /etc/quorate/tls/ && rm -r quorate-tls
    install -o postgres -m 640 /dev/null /etc/pgbouncer/quorate.ini
    sed -i -e '/^\\[databases\\]/a %include /etc/pgbouncer/quorate.ini' -e 's/^listen_addr = .*/listen_addr = */' \\
      -e '/^\\[pgbouncer\\]/a pool_mode = transaction\\nserver_check_delay = 0\\nserver_login_retry = 0.1' \\
      -e '/^\\[pgbouncer\\]/a server_connect_timeout = 3\\nquery_wait_timeout = 60' /etc/pgbouncer/pgbouncer.ini
    echo '"shop" "${PASSWORD}"' >/etc/pgbouncer/userlist.txt
    echo 'OPTIONS=--reads shop_ro=shop' >/etc/default/quorate-pooler
    systemctl restart pgbouncer
    cp "$(npm root -g)/quorate/deploy/quorate-pooler.service" /etc/systemd/system/
    systemctl daemon-reload && systemctl enable --now quorate-pooler`);
}
