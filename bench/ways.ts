import { type ChildProcess, spawn } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import { freePorts } from "../src/local_cluster/free_ports.js";
import { HealthQuestion } from "../src/local_cluster/leader_finder.js";
import {
  type BouncerPlace,
  endChild,
  hostsFile,
  prepareBouncer,
  programNamed,
  runBouncer,
  runPooler,
} from "../src/local_cluster/pgbouncer.js";
import { HOST } from "../src/local_cluster/plan.js";
import { chooseOsUser } from "../src/platform/os_user.js";
import { UsageError } from "./options.js";

/** A method by which an application connects to the leader. */
export interface Way {
  readonly name: string;
  readonly ports: readonly number[];
  readonly end: () => Promise<void>;
}

/** The poll interval of the script that reconfigures PgBouncer in a conventional setup. */
const TOLD_EVERY_MS = 50;
/** PgBouncer's default: it reuses a recently used server connection without checking it. */
const UNCHECKED = "server_check_delay = 30\n";

/** Starts only the methods whose names contain `part`, because the others would compete for CPU time. */
export async function startWays(cluster: LocalCluster, folder: string, part: string): Promise<readonly Way[]> {
  const wanted = Object.entries(WAYS).filter(([name]) => name.includes(part));
  if (wanted.length === 0)
    throw new UsageError(`--only ${part} matches no connection method; available: ${Object.keys(WAYS).join(", ")}`);
  // Check first, so that a failure leaves no process running.
  for (const { program } of wanted.map(([, way]) => way)) if (program !== null) required(program);
  const ways: Way[] = [];
  for (const [name, { start }] of wanted) ways.push({ name, ...(await start(cluster, folder)) });
  return ways;
}

type Started = Omit<Way, "name">;

const WAYS: Readonly<
  Record<
    string,
    {
      readonly program: string | null;
      readonly start: (cluster: LocalCluster, folder: string) => Promise<Started>;
    }
  >
> = {
  "PgBouncer with quorate pooler": { program: "pgbouncer", start: heldBouncer("held", "") },
  "the same without server_check_delay = 0": { program: "pgbouncer", start: heldBouncer("unchecked", UNCHECKED) },
  "PgBouncer reconfigured by a script": { program: "pgbouncer", start: toldBouncer },
  "HAProxy with health checks": { program: "haproxy", start: haproxy },
  "a list of hosts in the client": {
    program: null,
    start: async ({ plan }) => ({ ports: plan.nodes.map(({ pgPort }) => pgPort), end: async () => undefined }),
  },
};

async function bouncerPlace(folder: string, name: string): Promise<BouncerPlace> {
  const [port = 0] = await freePorts(1);
  return { program: required("pgbouncer"), folder: join(folder, name), port, user: await chooseOsUser({}) };
}

function required(program: string): string {
  const found = programNamed(program);
  if (found === null) throw new UsageError(`${program} is not installed. Hint: run apt-get install ${program}.`);
  return found;
}

function heldBouncer(name: string, settings: string) {
  return async (cluster: LocalCluster, folder: string): Promise<Started> => {
    const place = await bouncerPlace(folder, name);
    await prepareBouncer(place, settings);
    return way(place.port, [runBouncer(place), runPooler(place, cluster.home.config)]);
  };
}

/** PgBouncer without `quorate pooler`: a script writes the new leader to its configuration and reloads it. */
async function toldBouncer(cluster: LocalCluster, folder: string): Promise<Started> {
  const place = await bouncerPlace(folder, "told");
  await prepareBouncer(place, UNCHECKED);
  const bouncer = runBouncer(place);
  const questions = cluster.plan.nodes.map(({ pgPort, httpPort }) => ({
    pgPort,
    health: new HealthQuestion(HOST, httpPort),
  }));
  let [over, told] = [false, 0];
  const tell = async () => {
    while (!over) {
      for (const { pgPort, health } of questions) {
        if (pgPort === told || !(await health.leads())) continue;
        told = pgPort;
        await writeFile(hostsFile(place), `* = host=${HOST} port=${pgPort}\n`);
        bouncer.kill("SIGHUP");
      }
      await delay(TOLD_EVERY_MS);
    }
  };
  const telling = tell();
  const { end, ...rest } = way(place.port, [bouncer]);
  return {
    ...rest,
    end: async () => {
      over = true;
      await telling;
      for (const { health } of questions) health.close();
      await end();
    },
  };
}

/** The configuration from docs/connecting/haproxy.md. */
async function haproxy({ plan }: LocalCluster, folder: string): Promise<Started> {
  const [port = 0] = await freePorts(1);
  const file = join(folder, "haproxy.cfg");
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
  return way(port, [spawn(required("haproxy"), ["-f", file, "-db"], { stdio: "ignore" })]);
}

function way(port: number, children: readonly ChildProcess[]): Started {
  return { ports: [port], end: async () => void (await Promise.all(children.map(endChild))) };
}
