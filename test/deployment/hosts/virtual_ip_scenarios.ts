/** A virtual IP address on the nodes: first in front of HAProxy, then of the poolers. The clients run on this machine. */
import assert from "node:assert/strict";
import pg from "pg";
import { deadlineAfter, withTimeout } from "../../../src/platform/polling.js";
import { waitFor } from "../../cluster/harness/waiting.js";
import type { HostCluster } from "./cluster.js";
import { PASSWORD } from "./controller.js";
import type { Host } from "./engine.js";
import type { Scenario } from "./scenarios.js";

const [HAPROXY, POOLER] = [5000, 6432];
const WAIT_MS = 60_000;
const INSERT = "insert into orders values (1)";

const addressOf = ({ engine }: HostCluster) => `${engine.prefix}.100`;

const eventually = (what: string, condition: () => Promise<boolean>) => waitFor(what, WAIT_MS, condition, 100);

async function withClient<T>(cluster: HostCluster, port: number, use: (client: pg.Client) => Promise<T>): Promise<T> {
  const login = { host: addressOf(cluster), port, user: "shop", password: PASSWORD, database: "shop" };
  const ssl = port === POOLER ? false : { rejectUnauthorized: false };
  const client = new pg.Client({ ...login, ssl, connectionTimeoutMillis: 2_000, query_timeout: WAIT_MS });
  // The next query fails too.
  client.on("error", () => undefined);
  try {
    await client.connect();
    return await use(client);
  } finally {
    client.connection.stream.destroy();
  }
}

function waitForWrite(cluster: HostCluster, port: number): Promise<void> {
  const write = (client: pg.Client) => withTimeout(client.query(INSERT).then(Boolean), 2_000, () => false);
  return eventually("a write through the address", () => withClient(cluster, port, write).catch(() => false));
}

const holds = async (cluster: HostCluster, host: Host) =>
  (await host.run(`ip -o address show to ${addressOf(cluster)}`)) !== "";

async function holderOf(cluster: HostCluster): Promise<Host> {
  let holders: Host[] = [];
  await eventually("exactly one holder", async () => {
    const held = await Promise.all(cluster.hosts.map((host) => holds(cluster, host)));
    holders = cluster.hosts.filter((_, index) => held[index]);
    return holders.length === 1;
  });
  return cluster.host(holders[0]?.id ?? "");
}

/** Makes the holder the leader or a follower. The switchover must not move the address. */
async function holderAs(cluster: HostCluster, role: "leader" | "follower"): Promise<Host> {
  const holder = await holderOf(cluster);
  const leads = (await cluster.leader()).leader === holder.id;
  if (leads !== (role === "leader")) await cluster.command(leads ? "switchover" : `switchover --to ${holder.id}`);
  await cluster.healthy();
  assert.equal((await holderOf(cluster)).id, holder.id);
  return holder;
}

export async function installWithVirtualIp(cluster: HostCluster): Promise<void> {
  const { controller } = cluster;
  for (const id of ["n1", "n2", "n3"]) {
    await cluster.addNode(id);
    controller.haproxy[id] = {};
  }
  await controller.usePackage(await cluster.packages.first());
  Object.assign(controller.vars, { quorate_postgresql_version: "15", quorate_virtual_ip: `${addressOf(cluster)}/24` });
  await controller.expectRefusal("invalid_inventory", `-e quorate_virtual_ip=${cluster.addressOf("n2")}/24`);
  await controller.expectRefusal("virtual_ip_not_local", `-e quorate_virtual_ip=${addressOf(cluster)}/30`);
  await cluster.host("n2").run("mkdir /etc/keepalived && echo 'vrrp_instance web {}' >/etc/keepalived/keepalived.conf");
  await controller.expectRefusal("proxy_in_use");
  await cluster.host("n2").run("rm -r /etc/keepalived");
  await controller.playbook("--check");
  await controller.playbook();
  await cluster.installCommand();
  await cluster.createSchema();
}

const sessionsSurvive = (port: number): Scenario => ({
  name: `port ${port}: a long query, an idle session and a slow reader survive a stall of the leader's sidecar`,
  async run(cluster) {
    const leader = cluster.host((await cluster.leader()).leader);
    await waitForWrite(cluster, port);
    await withClient(cluster, port, (idle) =>
      withClient(cluster, port, async (reader) => {
        await idle.query("begin");
        reader.connection.stream.pause();
        const [{ rowCount }] = await Promise.all([
          reader.query("select repeat('x', 10000) from generate_series(1, 5000)"),
          withClient(cluster, port, (long) => long.query("select pg_sleep(20)")).then(() =>
            reader.connection.stream.resume(),
          ),
          leader.run("pid=$(systemctl show -P MainPID quorate); kill -STOP $pid; sleep 0.7; kill -CONT $pid"),
        ]);
        assert.equal(rowCount, 5000);
        await idle.query("commit");
      }),
    );
  },
});

/** Each fault is a command on the holder, and one that reverts it. */
const FAULTS = {
  "loses HAProxy": () => ["systemctl stop haproxy", "systemctl start haproxy"],
  "drops all packets": () => ["iptables -A INPUT -j DROP; iptables -A OUTPUT -j DROP", "iptables -F"],
  "is cut off from its peers, but not from clients": (peers: string) => [
    `iptables -A INPUT -s ${peers} -j DROP; iptables -A OUTPUT -d ${peers} -j DROP`,
    "iptables -F",
  ],
  "cannot reach the primary's health checks": (_: string, primary: string) => [
    `iptables -A OUTPUT -d ${primary} -p tcp --dport 8008 -j DROP`,
    "iptables -F",
  ],
};

const moves = (port: number, role: "leader" | "follower", fault: keyof typeof FAULTS): Scenario => ({
  name: `port ${port}: the address leaves a ${role} that ${fault}`,
  async run(cluster, log) {
    const holder = await holderAs(cluster, role);
    const peers = cluster.hosts.filter((host) => host !== holder).map(({ ip }) => ip);
    const [inject = "", revert = ""] = FAULTS[fault](peers.join(), cluster.addressOf((await cluster.leader()).leader));
    await waitForWrite(cluster, port);
    await holder.run(inject);
    const sinceMs = performance.now();
    await eventually("the release of the address", async () => !(await holds(cluster, holder)));
    await waitForWrite(cluster, port);
    log(`  released, and written through another host, within ${Math.round(performance.now() - sinceMs)} ms`);
    const successor = await holderOf(cluster);
    await holder.run(revert);
    await cluster.healthy();
    await withClient(cluster, port, (client) => client.query("select pg_sleep(5)"));
    assert.equal((await holderOf(cluster)).id, successor.id);
  },
});

const primaryDies = (port: number): Scenario => ({
  name: `port ${port}: the address stays when another host's primary falls silent, and its queries fail`,
  async run(cluster, log) {
    const holder = await holderAs(cluster, "follower");
    const primary = cluster.host((await cluster.leader()).leader);
    const [inject = "", revert = ""] = FAULTS["drops all packets"]();
    await waitForWrite(cluster, port);
    await withClient(cluster, port, async (client) => {
      await client.query("begin");
      await primary.run(inject);
      const deadline = deadlineAfter(WAIT_MS / 2);
      // The proxy's packet is never acknowledged, so it sends no keepalives.
      await assert.rejects(withTimeout(client.query(INSERT), deadline.remainingMs(), () => "hangs"));
      await waitForWrite(cluster, port);
      log(`  the retry succeeded after ${Math.round(deadline.elapsedMs())} ms`);
    });
    await primary.run(revert);
    assert.equal((await holderOf(cluster)).id, holder.id);
  },
});

const movedToPoolers: Scenario = {
  name: "the playbook puts the address in front of poolers, and installs HAProxy on a host of its own",
  async run(cluster) {
    const { controller, engine } = cluster;
    for (const host of cluster.nodes.values()) {
      await cluster.addPooler(host);
      delete controller.haproxy[host.id];
      await host.run("systemctl disable --now haproxy");
    }
    const balancer = await engine.boot("lb", `${engine.prefix}.7`);
    await controller.authorize(balancer);
    controller.haproxy.lb = { ansible_host: balancer.ip };
    controller.vars.quorate_virtual_ip_proxy = "pooler";
    const ini = "/etc/pgbouncer/pgbouncer.ini";
    await cluster.host("n1").run(`apt-get install -y --no-install-recommends pgbouncer && systemctl stop pgbouncer &&
      sed -i '/^\\[pgbouncer\\]/a ignore_startup_parameters = options' ${ini}`);
    await controller.playbook();
    await cluster.host("n1").run(`grep -x 'ignore_startup_parameters = options,extra_float_digits' ${ini}`);
    await controller.expectNoChanges();
  },
};

const poolerFirewalled: Scenario = {
  name: "status is degraded while one pooler cannot open connections to the primary, which stays the leader",
  async run(cluster) {
    for (const host of cluster.hosts) await host.run("! journalctl -u quorate-pooler | grep 'to the primary n'");
    const { leader, term, followers } = await cluster.leader();
    const host = cluster.host(followers[0] ?? "");
    await host.run(`iptables -A OUTPUT -d ${cluster.addressOf(leader)} -p tcp --syn --dport 5432 -j DROP`);
    await cluster.until("the pooler's report", ({ poolers = [] }) =>
      poolers.some(({ problems }) =>
        problems?.some(({ code, text }) => code === "primary_unreachable" && text.includes(leader)),
      ),
    );
    await assert.rejects(cluster.command("status"), /degraded/);
    await host.run("iptables -F");
    await eventually("a healthy status", () => cluster.command("status").then(Boolean, () => false));
    assert.equal((await cluster.leader()).term, term);
  },
};

export const httpsRequired: Scenario = {
  name: "the playbook adds an extension, and requires HTTPS in two runs that close no session",
  async run(cluster) {
    const { controller } = cluster;
    const choose = (https: string, checkSsl: boolean) => {
      Object.assign(controller.vars.quorate_config as object, { http: { https } });
      controller.vars.quorate_haproxy_check_ssl = checkSsl;
    };
    for (const checkSsl of [false, true]) {
      choose("required", checkSsl);
      await controller.expectRefusal("https_mismatch");
    }
    controller.vars.quorate_postgresql_extra_packages = ["postgresql-15-hll"];
    await waitForWrite(cluster, HAPROXY);
    await withClient(cluster, HAPROXY, async (session) => {
      for (const https of ["optional", "required"]) {
        choose(https, https === "required");
        await controller.playbook();
        await session.query(INSERT);
      }
      assert.equal((await session.query("select from pg_available_extensions where name = 'hll'")).rowCount, 1);
    });
    for (const { ip } of cluster.nodes.values()) assert.equal((await fetch(`http://${ip}:8008/primary`)).status, 403);
    await waitForWrite(cluster, HAPROXY);
  },
};

const onBothProxies = (port: number) => [
  sessionsSurvive(port),
  primaryDies(port),
  moves(port, "leader", "drops all packets"),
  moves(port, "leader", "is cut off from its peers, but not from clients"),
  moves(port, "follower", "is cut off from its peers, but not from clients"),
];

export const VIRTUAL_IP: readonly Scenario[] = [
  ...onBothProxies(HAPROXY),
  moves(HAPROXY, "follower", "loses HAProxy"),
  moves(HAPROXY, "follower", "cannot reach the primary's health checks"),
  movedToPoolers,
  ...onBothProxies(POOLER),
  poolerFirewalled,
];
