import { type ChildProcess, spawn } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import { freePorts } from "../src/local_cluster/free_ports.js";
import { PrimaryCheck } from "../src/local_cluster/leader_finder.js";
import {
  type BouncerOptions,
  findBinary,
  hostsFile,
  killChild,
  prepareBouncer,
  runBouncer,
  runPooler,
} from "../src/local_cluster/pgbouncer.js";
import { HOST } from "../src/local_cluster/plan.js";
import { chooseOsUser } from "../src/platform/os_user.js";
import { UsageError } from "./options.js";

/** A method by which an application connects to the leader. */
export interface ConnectionMethod {
  readonly name: string;
  readonly ports: readonly number[];
  readonly end: () => Promise<void>;
}

/** The poll interval of the script that reconfigures PgBouncer in a conventional setup. */
const SCRIPT_POLL_MS = 50;
/** PgBouncer's default: it reuses a recently used server connection without checking it. */
const UNCHECKED = "server_check_delay = 30\n";

/** Starts only the methods whose names contain `filter`, because the others would compete for CPU time. */
export async function startConnectionMethods(
  cluster: LocalCluster,
  dir: string,
  filter: string,
): Promise<readonly ConnectionMethod[]> {
  const selected = Object.entries(METHODS).filter(([name]) => name.includes(filter));
  if (selected.length === 0)
    throw new UsageError(
      `--only ${filter} matches no connection method; available: ${Object.keys(METHODS).join(", ")}`,
    );
  // Check first, so that a failure leaves no process running.
  for (const { binary } of selected.map(([, way]) => way)) if (binary !== null) requireBinary(binary);
  const methods: ConnectionMethod[] = [];
  for (const [name, { start }] of selected) methods.push({ name, ...(await start(cluster, dir)) });
  return methods;
}

type Started = Omit<ConnectionMethod, "name">;

const METHODS: Readonly<
  Record<
    string,
    {
      readonly binary: string | null;
      readonly start: (cluster: LocalCluster, dir: string) => Promise<Started>;
    }
  >
> = {
  "PgBouncer with quorate pooler": { binary: "pgbouncer", start: pgbouncerWithPooler("held", "") },
  "the same without server_check_delay = 0": {
    binary: "pgbouncer",
    start: pgbouncerWithPooler("unchecked", UNCHECKED),
  },
  "PgBouncer reconfigured by a script": { binary: "pgbouncer", start: pgbouncerWithScript },
  "HAProxy with health checks": { binary: "haproxy", start: haproxy },
  "a list of hosts in the client": {
    binary: null,
    start: async ({ plan }) => ({ ports: plan.nodes.map(({ pgPort }) => pgPort), end: async () => undefined }),
  },
};

async function pgbouncerSetup(dir: string, name: string): Promise<BouncerOptions> {
  const [port = 0] = await freePorts(1);
  return { binary: requireBinary("pgbouncer"), directory: join(dir, name), port, user: await chooseOsUser({}) };
}

function requireBinary(binary: string): string {
  const binaryPath = findBinary(binary);
  if (binaryPath === null) throw new UsageError(`${binary} is not installed. Hint: run apt-get install ${binary}.`);
  return binaryPath;
}

function pgbouncerWithPooler(name: string, settings: string) {
  return async (cluster: LocalCluster, dir: string): Promise<Started> => {
    const setup = await pgbouncerSetup(dir, name);
    await prepareBouncer(setup, settings);
    return way(setup.port, [runBouncer(setup), runPooler(setup, cluster.paths.config)]);
  };
}

/** PgBouncer without `quorate pooler`: a script writes the new leader to its configuration and reloads it. */
async function pgbouncerWithScript(cluster: LocalCluster, dir: string): Promise<Started> {
  const setup = await pgbouncerSetup(dir, "script");
  await prepareBouncer(setup, UNCHECKED);
  const bouncer = runBouncer(setup);
  const healthChecks = cluster.plan.nodes.map(({ pgPort, httpPort }) => ({
    pgPort,
    health: new PrimaryCheck(HOST, httpPort),
  }));
  let [stopped, currentPort] = [false, 0];
  const followLeader = async () => {
    while (!stopped) {
      for (const { pgPort, health } of healthChecks) {
        if (pgPort === currentPort || !(await health.isPrimary())) continue;
        currentPort = pgPort;
        await writeFile(hostsFile(setup), `* = host=${HOST} port=${pgPort}\n`);
        bouncer.kill("SIGHUP");
      }
      await delay(SCRIPT_POLL_MS);
    }
  };
  const following = followLeader();
  const { end, ...rest } = way(setup.port, [bouncer]);
  return {
    ...rest,
    end: async () => {
      stopped = true;
      await following;
      for (const { health } of healthChecks) health.close();
      await end();
    },
  };
}

/** The configuration from docs/connecting/haproxy.md. */
async function haproxy({ plan }: LocalCluster, dir: string): Promise<Started> {
  const [port = 0] = await freePorts(1);
  const file = join(dir, "haproxy.cfg");
  const servers = plan.nodes.map(
    ({ id, pgPort, httpPort }) => `    server ${id} ${HOST}:${pgPort} check port ${httpPort}`,
  );
  await writeFile(
    file,
    `defaults
    mode tcp
    timeout connect 2s
    timeout client 1h
    timeout server 1h
    default-server inter 1s fall 2 rise 1 on-marked-down shutdown-sessions
listen postgres_write
    bind ${HOST}:${port}
    option httpchk OPTIONS /primary
    http-check expect status 200
${servers.join("\n")}
`,
  );
  return way(port, [spawn(requireBinary("haproxy"), ["-f", file, "-db"], { stdio: "ignore" })]);
}

function way(port: number, children: readonly ChildProcess[]): Started {
  return { ports: [port], end: async () => void (await Promise.all(children.map(killChild))) };
}
