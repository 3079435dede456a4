/**
 * `npm run -s test:hosts` installs three hosts with the commands in docs/installation/install.md. Each is a systemd
 * container with its own address and PostgreSQL server. An application host gets PgBouncer as in
 * docs/connecting/pgbouncer.md. The test then runs the fault scenarios while clients write, and exits with 0 only if no
 * host has lost an acknowledged row.
 *
 * Requires root and a local Docker engine with the image debian:bookworm-slim. Tests the last commit, not the working
 * tree. The installation alone takes three to five minutes on a busy machine.
 */
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { connect, disconnect } from "../../src/local_cluster/client.js";
import { Ledger } from "../../src/local_cluster/ledger.js";
import type { VerificationResult } from "../../src/local_cluster/verify.js";
import { isClean, verifyRows } from "../../src/local_cluster/verify.js";
import { until } from "../../src/local_cluster/waiting.js";
import { CLIENTS, Writer } from "../../src/local_cluster/writer.js";
import { HostCluster, PORT } from "./cluster.js";
import { docker, Engine } from "./engine.js";
import { SCENARIOS } from "./scenarios.js";

const IMAGE = "quorate-test-host";
const PREFIX = process.env.QUORATE_TEST_HOSTS_NET ?? "10.213.7";
const IDS = ["n1", "n2", "n3"];
const ALL_IDS = [...IDS, "n4"];
const WRITES_MS = 60_000;
const CAUGHT_UP_MS = 60_000;
const CA_CERTIFICATES_DIR = "/usr/local/share/ca-certificates";

const startedAt = performance.now();
const log = (text: string): void =>
  void process.stdout.write(`${((performance.now() - startedAt) / 1000).toFixed(1).padStart(7)} s  ${text}\n`);

/** Collects the files that the image needs from this machine. */
function buildContext(dir: string): void {
  mkdirSync(join(dir, "node", "bin"), { recursive: true });
  mkdirSync(join(dir, "node", "lib", "node_modules"), { recursive: true });
  mkdirSync(join(dir, "ca"));
  cpSync(process.execPath, join(dir, "node", "bin", "node"));
  const npm = execFileSync("npm", ["root", "--global"], {
    encoding: "utf8",
    stdio: ["ignore", "pipe", "ignore"],
  }).trim();
  cpSync(join(npm, "npm"), join(dir, "node", "lib", "node_modules", "npm"), { recursive: true });
  for (const name of ["npm", "npx"])
    symlinkSync(`../lib/node_modules/npm/bin/${name}-cli.js`, join(dir, "node", "bin", name));
  for (const name of existsSync(CA_CERTIFICATES_DIR) ? readdirSync(CA_CERTIFICATES_DIR) : [])
    cpSync(join(CA_CERTIFICATES_DIR, name), join(dir, "ca", name), { recursive: true });
  execFileSync("git", ["bundle", "create", join(dir, "quorate.bundle"), "HEAD"], { stdio: "ignore" });
}

async function build(): Promise<void> {
  const dir = mkdtempSync(join(tmpdir(), "quorate-test-hosts-"));
  try {
    buildContext(dir);
    await docker("build", "--quiet", "--tag", IMAGE, "--file", join(import.meta.dirname, "Dockerfile"), dir);
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

async function waitForWrites(ledger: Ledger): Promise<void> {
  const { acked } = ledger.counts();
  await until(() => (ledger.counts().acked > acked + CLIENTS ? true : null), {
    what: "writes to be acknowledged",
    deadlineMs: WRITES_MS,
    signal: new AbortController().signal,
  });
}

/** Compares all nodes with the ledger until they agree. At the deadline, returns the last result. */
async function verifyClusterRows(cluster: HostCluster, ledger: Ledger): Promise<VerificationResult> {
  const deadline = performance.now() + CAUGHT_UP_MS;
  for (;;) {
    const read = await Promise.all(
      [...cluster.nodes.keys()].map(async (id) => ({ id, rows: await cluster.rowsOf(id) })),
    );
    const nodes = read.map(({ id, rows }) => ({ id, rows: rows ?? [] }));
    const result = verifyRows(ledger, nodes);
    const same = new Set(nodes.map(({ rows }) => rows.length)).size === 1;
    if ((isClean(result) && same) || performance.now() > deadline) return result;
    await delay(500);
  }
}

async function runScenarios(engine: Engine, ledger: Ledger): Promise<VerificationResult> {
  log("installing three hosts as in docs/installation/install.md");
  const cluster = await HostCluster.install(engine, IDS);
  const { leader } = await cluster.healthy();
  log(`bootstrapped: the leader is ${leader}`);
  process.env.PGPASSWORD = await cluster.password("n1");
  const client = await connect({ host: cluster.addressOf(leader ?? "n1"), port: PORT });
  await client.query("create table public.demo_ledger (n bigint primary key)");
  disconnect(client);
  log("installing the application host as in docs/connecting/pgbouncer.md");
  await cluster.addApplication(leader ?? "n1");
  const addresses = ALL_IDS.map((id) => ({ host: cluster.addressOf(id), port: PORT }));
  const writer = new Writer({ targets: addresses, ledger, clients: CLIENTS });
  writer.start();
  try {
    for (const scenario of SCENARIOS) {
      await waitForWrites(ledger);
      log(scenario.name);
      await scenario.run(cluster);
      const { leader: newLeader, term } = await cluster.healthy();
      await waitForWrites(ledger);
      log(`  recovered: ${newLeader} is the leader of term ${term}; ${ledger.counts().acked} rows acknowledged so far`);
    }
  } catch (error) {
    process.stdout.write(`${await cluster.journals()}\n`);
    throw error;
  } finally {
    await writer.stop();
  }
  return verifyClusterRows(cluster, ledger);
}

await docker("version");
log("building an image with Debian, systemd, PostgreSQL, Node.js and npm");
await build();
const engine = new Engine(`quorate-test-${process.pid}`, PREFIX, IMAGE);
const dir = mkdtempSync(join(tmpdir(), "quorate-test-hosts-"));
const ledger = new Ledger(join(dir, "ledger.jsonl"));
const interrupted = () => void engine.remove().finally(() => process.exit(130));
process.once("SIGINT", interrupted);
process.once("SIGTERM", interrupted);
try {
  await engine.createNetwork();
  const result = await runScenarios(engine, ledger);
  const { acked, refused, unknown } = ledger.counts();
  log(
    `${acked} rows acknowledged, ${result.lost} lost, ${result.duplicated} duplicated, ${result.phantom} ` +
      `phantom; ${refused} refused, ${unknown} unknown`,
  );
  log(`rows found: ${result.nodes.map(({ id, rows }) => `${id} ${rows}`).join(", ")}`);
  process.exitCode = isClean(result) ? 0 : 1;
} catch (error) {
  process.exitCode = 1;
  log(`FAILED: ${error instanceof Error ? error.message : String(error)}`);
} finally {
  await ledger.close();
  await engine.remove();
  if (process.exitCode === 0) rmSync(dir, { recursive: true, force: true });
  else log(`the ledger is kept in ${dir}`);
}
log(`${process.exitCode === 0 ? "ok" : "FAILED"}; the image ${IMAGE} is kept for the next run`);
