/** Starts the proxies, with the configurations from which the manual is generated. */
import { chmod, copyFile, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseDocument } from "yaml";
import { haproxySection } from "../../src/config/haproxy_section.js";
import { tlsPathsIn } from "../../src/features/installation/layout.js";
import { hostsFile } from "../../src/local_cluster/pgbouncer.js";
import { quorateCommand } from "../../src/local_cluster/sidecars.js";
import { until } from "../../src/local_cluster/waiting.js";
import { chooseOsUser } from "../../src/platform/process/os_user.js";
import { prepareBouncer } from "../../test/cluster/harness/pgbouncer.js";
import { keepalivedConfig, VIRTUAL_IP_CHECK } from "../../tools/reference/proxy_configs.js";
import { type Build, commandOf } from "../build.js";
import { ROLE } from "../rto/clients.js";
import { type NamespaceCluster, PG_PORT } from "../rto/cluster.js";
import { type Host, VIRTUAL_IP } from "../rto/network.js";
import type { Route } from "./matrix.js";
import { debian, type Prerequisite } from "./programs.js";
import type { Services } from "./services.js";

const HTTP_PORT = 8008;
const HAPROXY_PORT = 5000;
const PGBOUNCER_PORT = 6432;
const START_MS = 60_000;

export interface Site {
  readonly cluster: NamespaceCluster;
  readonly services: Services;
  readonly signal: AbortSignal;
  /** Whose pooler and HAProxy configuration to run. Defaults to this build. */
  readonly build?: Build;
  addHost(): Promise<Host>;
}

interface ProxySetup {
  readonly needs: readonly Prerequisite[];
  /** Resolves with the options for `quorate uri`. */
  start(site: Site): Promise<readonly string[]>;
}

export const PROXIES: Readonly<Record<Route, ProxySetup>> = {
  direct: { needs: [], start: async () => [] },
  haproxy: { needs: [debian("haproxy")], start: async (site) => startHaproxy(site, await site.addHost()) },
  pooler: {
    needs: [{ version: ["sh", "-c", "pgbouncer --version | grep PgBouncer"], install: "apt-get install pgbouncer" }],
    start: startPooler,
  },
  "virtual-ip": { needs: [debian("haproxy", "keepalived", "curl")], start: startVirtualIp },
};

async function startHaproxy({ cluster, services, build }: Site, host: Host): Promise<readonly string[]> {
  const name = `haproxy-${host.address}`;
  const file = join(cluster.home.dir, `${name}.cfg`);
  const nodes = cluster.nodes.map(({ id, host }) => ({ id, host: host.address, pgPort: PG_PORT, httpPort: HTTP_PORT }));
  await writeFile(file, (build?.haproxySection ?? haproxySection)("write", `*:${HAPROXY_PORT}`, nodes));
  services.start(name, host, ["haproxy", "-db", "-f", file]);
  return ["--proxy", `${host.address}:${HAPROXY_PORT}`];
}

async function startPooler({ cluster, services, addHost, signal, build }: Site): Promise<readonly string[]> {
  const host = await addHost();
  const [directory, user] = [join(cluster.home.dir, "pooler"), await chooseOsUser({})];
  const quorate = commandOf(build?.program ?? quorateCommand());
  let [config, settings] = [cluster.home.config, "listen_addr = *\n"];
  if (cluster.tls !== null) {
    const tls = tlsPathsIn(directory);
    await host.run(...quorate, "tls", "init", "--pooler", "-c", config);
    await host.run(
      "install",
      "-D",
      "-m600",
      `-o${user.uid}`,
      "-t",
      directory,
      ...Object.values(cluster.certificateOf("pooler")),
    );
    config = join(directory, "quorate.yaml");
    const document = parseDocument(await readFile(cluster.home.config, "utf8"));
    for (const { id } of cluster.nodes) document.deleteIn(["nodes", id, "tls"]);
    document.set("tls", tls);
    await writeFile(config, document.toString());
    settings += `server_tls_sslmode = verify-full\nserver_tls_ca_file = ${tls.ca}\n`;
  }
  await prepareBouncer({ binary: "pgbouncer", directory, port: PGBOUNCER_PORT, user }, settings);
  await writeFile(join(directory, "users"), `"${ROLE}" ""\n`);
  const asUser = ["setpriv", `--reuid=${user.uid}`, `--regid=${user.gid}`, "--clear-groups"];
  services.start("pgbouncer", host, [...asUser, "pgbouncer", join(directory, "pgbouncer.ini")]);
  const files = ["-c", config, "--console", directory, "--file", hostsFile({ directory })];
  services.start("pooler", host, [...asUser, ...quorate, "pooler", ...files]);
  const isRouted = async () => {
    services.requireRunning();
    const route = await readFile(hostsFile({ directory }), "utf8");
    return route.includes(`port=${PG_PORT}`) || null;
  };
  await until(isRouted, { what: "the pooler to find the primary", deadlineMs: START_MS, signal });
  return ["--pgbouncer", `${host.address}:${PGBOUNCER_PORT}`];
}

/** HAProxy and keepalived run on the nodes. The first node gets the address, so that every fault hits its holder. */
async function startVirtualIp(site: Site): Promise<readonly string[]> {
  const { cluster, services, signal } = site;
  const script = join(cluster.home.dir, "quorate-vip-check");
  await copyFile(VIRTUAL_IP_CHECK, script);
  await chmod(script, 0o755);
  const addresses = cluster.nodes.map(({ host }) => host.address);
  for (const { id, host } of cluster.nodes) {
    await startHaproxy(site, host);
    const file = join(cluster.home.dir, `keepalived-${id}`);
    const config = keepalivedConfig({
      address: `${VIRTUAL_IP}/24`,
      device: "eth0",
      peers: addresses.filter((address) => address !== host.address),
      proxyPort: HAPROXY_PORT,
      sidecars: addresses.map((address) => `${address}:${HTTP_PORT}`),
      script,
    });
    await writeFile(file, config);
    const files = [`--use-file=${file}`, `--pid=${file}.pid`, `--vrrp_pid=${file}.vrrp.pid`];
    services.start(`keepalived-${id}`, host, [
      "keepalived",
      "--vrrp",
      "--dont-fork",
      "--log-console",
      "--no-syslog",
      ...files,
    ]);
    const isAssigned = async () => {
      services.requireRunning();
      return (await holdsVirtualIp(cluster.node("n1").host)) || null;
    };
    await until(isAssigned, { what: "n1 to hold the virtual IP", deadlineMs: START_MS, everyMs: 200, signal });
  }
  return ["--proxy", `${VIRTUAL_IP}:${HAPROXY_PORT}`];
}

export async function holdsVirtualIp(host: Host): Promise<boolean> {
  return (await host.run("ip", "address", "show", "to", VIRTUAL_IP)) !== "";
}
