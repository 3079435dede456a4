/**
 * `npm run -s test:hosts` installs clusters with the Ansible role and the .deb of the working tree. Each host is a
 * systemd container with its own address. The test then runs operations and faults while clients write, and exits with 0
 * only if no host has lost an acknowledged row.
 *
 * Requires root, the tools of `npm run package`, and a local Docker engine with the image debian:bookworm-slim.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Command, Option } from "@commander-js/extra-typings";
import { Ledger } from "../../../src/local_cluster/ledger.js";
import { isClean, verifyRows } from "../../../src/local_cluster/verify.js";
import { until } from "../../../src/local_cluster/waiting.js";
import { CLIENTS, Writer } from "../../../src/local_cluster/writer.js";
import { HostCluster, type Packages, PORT } from "./cluster.js";
import { Controller } from "./controller.js";
import { Engine } from "./engine.js";
import { buildImage } from "./images.js";
import { buildDeb, buildLastRelease } from "./packages.js";
import { PLANS, type Plan } from "./plans.js";
import type { Scenario } from "./scenarios.js";

const PREFIX = process.env.QUORATE_TEST_HOSTS_NET ?? "10.213.7";
const WAIT_MS = 60_000;

const PARTS = PLANS.flatMap(({ parts }) => Object.keys(parts));
const options = new Command("npm run test:hosts --")
  .addOption(new Option("--only <part...>", "run only these parts").choices(PARTS).default(PARTS))
  .option("--detect <duration>", "set timings.detect; raise it on a busy machine", "1500ms")
  .option("--keep", "keep the containers after a failure")
  .parse()
  .opts();

const startedAt = performance.now();
const log = (text: string): void =>
  void process.stdout.write(`${((performance.now() - startedAt) / 1000).toFixed(1).padStart(7)} s  ${text}\n`);

const dir = mkdtempSync(join(tmpdir(), "quorate-test-hosts-"));

function lazyDeb(release: number): () => Promise<string> {
  let path: Promise<string> | undefined;
  return () => (path ??= buildDeb(dir, release));
}
const packages: Packages = { first: lazyDeb(1), second: lazyDeb(2), released: () => buildLastRelease(dir) };

async function waitForWrites(ledger: Ledger): Promise<void> {
  const { acked } = ledger.counts();
  await until(() => (ledger.counts().acked > acked + CLIENTS ? true : null), {
    what: "writes to be acknowledged",
    deadlineMs: WAIT_MS,
    signal: new AbortController().signal,
  });
}

/** Compares all data nodes with the ledger until they agree. @throws if they do not by the deadline. */
async function verifyClusterRows(cluster: HostCluster, ledger: Ledger): Promise<void> {
  const ids = (await cluster.healthy()).nodes
    .filter(({ id, role }) => cluster.nodes.has(id) && role !== "witness")
    .map(({ id }) => id);
  const deadline = performance.now() + WAIT_MS;
  for (;;) {
    const nodes = await Promise.all(ids.map(async (id) => ({ id, rows: (await cluster.rowsOf(id)) ?? [] })));
    const result = verifyRows(ledger, nodes);
    const { acked, refused, unknown } = ledger.counts();
    const summary =
      `${acked} rows acknowledged, ${result.lost} lost, ${result.duplicated} duplicated, ${result.phantom} phantom; ` +
      `${refused} refused, ${unknown} unknown; found on ${nodes.map(({ id, rows }) => `${id}: ${rows.length}`).join(", ")}`;
    if (isClean(result) && new Set(nodes.map(({ rows }) => rows.length)).size === 1) return log(summary);
    if (performance.now() > deadline) throw new Error(summary);
    await delay(500);
  }
}

async function runScenarios(cluster: HostCluster, scenarios: readonly Scenario[]): Promise<void> {
  const ledger = new Ledger(join(mkdtempSync(join(dir, "ledger-")), "ledger.jsonl"));
  const targets = ["n1", "n2", "n3", "n4"].map((id) => ({ host: cluster.addressOf(id), port: PORT }));
  const writer = new Writer({ targets, ledger, clients: CLIENTS, pauseMs: 40, retryMs: 200 });
  writer.start();
  try {
    await waitForWrites(ledger);
    for (const scenario of scenarios) {
      log(scenario.name);
      await scenario.run(cluster, log);
      const { leader, term } = await cluster.leader();
      await waitForWrites(ledger);
      log(`  ok: ${leader} is the leader of term ${term}; ${ledger.counts().acked} rows acknowledged so far`);
    }
    await writer.stop();
    await verifyClusterRows(cluster, ledger);
  } finally {
    await writer.stop();
    await ledger.close();
  }
}

async function runPlan({ name, install, parts }: Plan): Promise<void> {
  const scenarios = Object.entries(parts).flatMap(([part, each]) => (options.only.includes(part) ? each : []));
  if (scenarios.length === 0) return;
  log(`installing ${name}`);
  const engine = new Engine(`quorate-test-${process.pid}`, PREFIX, await buildImage("empty"));
  const interrupted = () => void engine.remove().finally(() => process.exit(130));
  process.once("SIGINT", interrupted).once("SIGTERM", interrupted);
  await engine.createNetwork();
  let cluster: HostCluster | undefined;
  let keep = false;
  try {
    const controller = await Controller.start(engine, await buildImage("controller"), join(dir, "ansible.log"));
    cluster = new HostCluster(engine, controller, packages, options.detect);
    cluster.configure({});
    await install(cluster);
    await runScenarios(cluster, scenarios);
  } catch (error) {
    process.stdout.write(`${(await cluster?.journals()) ?? ""}\n`);
    keep = options.keep === true;
    throw error;
  } finally {
    process.off("SIGINT", interrupted).off("SIGTERM", interrupted);
    if (keep) log(`the containers, and the network and volume ${engine.name} are kept`);
    else await engine.remove();
  }
}

try {
  for (const plan of PLANS) await runPlan(plan);
  rmSync(dir, { recursive: true, force: true });
  log("ok; the images quorate-test-host are kept for the next run");
} catch (error) {
  process.exitCode = 1;
  log(`FAILED: ${error instanceof Error ? error.stack : String(error)}`);
  log(`the ledger and the output of Ansible are kept in ${dir}`);
}
