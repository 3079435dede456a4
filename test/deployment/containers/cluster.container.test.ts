import pg from "pg";
import { afterAll, beforeAll, describe, expect, onTestFailed, onTestFinished, test } from "vitest";
import { HOST } from "../../../src/local_cluster/plan.js";
import { createTable, readAllNodes, verifyRows } from "../../../src/local_cluster/verify.js";
import { Writer } from "../../../src/local_cluster/writer.js";
import { shutdownCause } from "../../../src/sidecar/node/shutdown.js";
import { hasCommit } from "../../cluster/harness/release_build.js";
import { LAST_RELEASE_COMMIT } from "../../cluster/harness/released.js";
import { byDepth } from "../../support/depth.js";
import { ContainerCluster } from "./cluster.js";
import { dockerSkipReason } from "./docker.js";
import { buildImages, CURRENT_IMAGE, RELEASED_IMAGE } from "./images.js";
import { asRoot, NODES, RestrictedContainers, UID } from "./restricted.js";
import { httpGet, restartsIn, signalSidecar } from "./sidecar_process.js";

/** The tests share the image and one cluster under load, because creating these takes longer than most tests. */

const NO_DOCKER = await dockerSkipReason();
/** The upgrade test needs a second image, from which the cluster starts. */
const testsUpgrade = byDepth(false, true);
const released = testsUpgrade && (await hasCommit(LAST_RELEASE_COMMIT));
const NO_UPGRADE = testsUpgrade
  ? `commit ${LAST_RELEASE_COMMIT} is missing from the git history (git fetch --unshallow)`
  : "runs with QUORATE_TEST_DEPTH=full";

const startedAt = performance.now();
const log = (what: string) =>
  process.stdout.write(`${((performance.now() - startedAt) / 1000).toFixed(0).padStart(4)} s  ${what}\n`);

/** The states as `pg_controldata` prints them. */
const CLEAN_STATES = ["shut down", "shut down in recovery"];

const SHUT_DOWN = "database system is shut down";

/** Returns the forwarded lines of the PostgreSQL log. @throws if any line of the output is not JSON. */
function postgresLines(output: string): readonly string[] {
  const lines = output.trimEnd().split("\n");
  const events = lines.map((line) => JSON.parse(line) as { readonly mark?: string; readonly msg: string });
  return events.filter(({ mark }) => mark === "postgres_log").map(({ msg }) => msg);
}

const stateIn = (controlData: string) => /^Database cluster state: +(.*?)\s*$/m.exec(controlData)?.[1];

const WRITES_MS = 60_000;
const UNTIL_RESTARTED = { timeout: 60_000, interval: 500 };
const FAILSAFE_READY = /^quorate_failsafe_ready\S* 1$/m;

let cluster: ContainerCluster;
let password: string;
/** Writes through the published ports, from the first scenario to the last. */
let load: Writer;

beforeAll(async () => {
  if (NO_DOCKER !== null) return;
  await buildImages({ released });
  log("built the image");
});

async function startCluster(): Promise<void> {
  if (NO_DOCKER !== null) return;
  cluster = await ContainerCluster.create();
  await cluster.up(released ? RELEASED_IMAGE : CURRENT_IMAGE);
  const { leader } = await cluster.healthy();
  password = await cluster.password();
  for (const node of cluster.nodes) if (node.id === leader) await createTable({ ...node, password });
  const targets = cluster.nodes.map(({ pgPort }) => ({ host: HOST, port: pgPort, password }));
  // The pause leaves CPU time to the containers.
  load = new Writer({ targets, clients: 3, pauseMs: 5 });
  load.start();
  await load.waitForWrites(WRITES_MS);
  log("the three containers formed a cluster and accept writes");
}

/**
 * Checks that the cluster is healthy and accepts writes, and that each node has every acknowledged row exactly once.
 */
async function expectHealthyAndConsistent(): Promise<void> {
  const { leader } = await cluster.healthy();
  await load.waitForWrites(WRITES_MS);
  const outcomes = load.ledger.snapshot();
  const rows = await readAllNodes(cluster.nodes, leader, AbortSignal.timeout(WRITES_MS), { password });
  expect(outcomes.get("acked").length).toBeGreaterThan(0);
  expect(verifyRows(outcomes, rows)).toMatchObject({ lost: 0, duplicated: 0, phantom: 0 });
}

let failed: string | null = null;

/** A failing test prints the nodes' logs. Later tests are skipped, because the cluster may be unhealthy. */
function scenario(name: string, run: () => Promise<void>, skipped: string | null = null, tags = ["gate"]): void {
  test(name, { tags }, async ({ skip }) => {
    skip(NO_DOCKER !== null, NO_DOCKER ?? "");
    skip(skipped !== null, skipped ?? "");
    skip(failed !== null, `an earlier test failed: "${failed}"`);
    onTestFailed(async () => {
      failed = name;
      process.stderr.write(`${await cluster.logs()}\n`);
    });
    await run();
    await expectHealthyAndConsistent();
  });
}

/** Waits until a node other than `old` is the leader and accepts writes. */
async function successorOf(old: string): Promise<string> {
  const { leader } = await cluster.until(`a leader other than ${old}`, (status) => status.leader !== old);
  await load.waitForWrites(WRITES_MS);
  return leader;
}

async function expectStopSwitchesOver(leader: string): Promise<void> {
  expect(await cluster.stop(leader), "exit code (137 if Docker had to kill the container)").toBe(0);
  expect(CLEAN_STATES).toContain(stateIn(await cluster.controlData(leader)));
  expect(postgresLines(await cluster.output(leader)).at(-1)).toContain(SHUT_DOWN);
  const successor = await successorOf(leader);
  expect(await cluster.causeOfTerm(successor)).toContain(shutdownCause(leader));
  await cluster.start(leader);
}

const metricsOf = (id: string) => cluster.command(id, httpGet("/metrics"));
const untilFailsafeReady = (id: string) => expect.poll(() => metricsOf(id), UNTIL_RESTARTED).toMatch(FAILSAFE_READY);

describe("the cluster of docker-compose.yml", () => {
  beforeAll(startCluster);
  afterAll(async () => {
    await load?.abort();
    await cluster?.remove();
  });

  scenario(
    "a rolling upgrade from the released version succeeds",
    async () => {
      const { leader } = await cluster.healthy();
      const followers = cluster.nodes.map(({ id }) => id).filter((id) => id !== leader);
      for (const id of [...followers, leader]) {
        await cluster.up(CURRENT_IMAGE, [id]);
        await expectHealthyAndConsistent();
      }
    },
    released ? null : NO_UPGRADE,
  );

  scenario("the commit guard is enabled in a new cluster", async () => {
    await cluster.healthy(({ nodes }) => nodes.every(({ commit_guard }) => commit_guard !== undefined));
  });

  scenario("`docker stop` of the leader switches over and shuts PostgreSQL down cleanly", async () => {
    await expectStopSwitchesOver((await cluster.healthy()).leader);
  });

  scenario("a transaction survives `kill -9` of the leader's sidecar, and the restart is counted", async () => {
    const { leader } = await cluster.healthy();
    await untilFailsafeReady(leader);
    const port = cluster.nodes.find(({ id }) => id === leader)?.pgPort;
    const session = new pg.Client({ host: HOST, port, user: "postgres", password, ssl: { rejectUnauthorized: false } });
    await session.connect();
    onTestFinished(() => session.end());
    await session.query("begin; create table survivor ()");
    await cluster.command(leader, signalSidecar("KILL"));
    await expect.poll(async () => restartsIn(await metricsOf(leader)), UNTIL_RESTARTED).toBe(1);
    expect(await cluster.healthy()).toEqual({ leader });
    expect((await session.query("commit")).command).toBe("COMMIT");
  });

  const stopAfter = (signal: "KILL" | "STOP") => async () => {
    const { leader } = await cluster.healthy();
    await untilFailsafeReady(leader);
    await cluster.command(leader, signalSidecar(signal));
    await expectStopSwitchesOver(leader);
  };
  scenario("`docker stop` also switches over while the leader's sidecar restarts", stopAfter("KILL"), null, []);
  scenario("`docker stop` also switches over while the leader's sidecar hangs", stopAfter("STOP"), null, []);

  scenario("`docker kill` of the leader causes a failover", async () => {
    const { leader } = await cluster.healthy();
    await cluster.kill(leader);
    await successorOf(leader);
    await cluster.start(leader);
  });

  scenario("the leader is disconnected from the network, and rejoins after a failover", async () => {
    const { leader } = await cluster.healthy();
    await cluster.disconnect(leader);
    await successorOf(leader);
    await cluster.reconnect(leader);
  });

  scenario("the cluster recovers when all containers restart at once", async () => {
    const ids = cluster.nodes.map(({ id }) => id);
    await Promise.all(ids.map((id) => cluster.stop(id)));
    await Promise.all(ids.map((id) => cluster.start(id)));
  });

  scenario("the last copy opens without its state file, and the other nodes are readmitted", async () => {
    const { leader } = await cluster.healthy();
    const lost = cluster.nodes.map(({ id }) => id).filter((id) => id !== leader);
    const quorate = (...args: string[]) => cluster.command(leader, ["quorate", ...args]);
    await Promise.all(lost.map((id) => cluster.kill(id)));
    await cluster.command(leader, ["truncate", "-s0", `/var/lib/quorate/compose/${leader}/state/quorate.state`]);
    await cluster.kill(leader);
    await cluster.start(leader);
    const untilPossible = (...args: string[]) =>
      expect.poll(() => quorate(...args, "--dry-run"), { timeout: WRITES_MS, interval: 1000 }).toBeTruthy();
    await untilPossible("force-remove", "--keep", leader);
    await quorate("force-remove", "--keep", leader, "--yes");
    await load.waitForWrites(WRITES_MS);
    await Promise.all(lost.map((id) => cluster.start(id)));
    await untilPossible("readmit", ...lost);
    await quorate("readmit", ...lost, "--yes");
  });
});

describe("with a UID that has no passwd entry and a read-only root file system", () => {
  const containers = new RestrictedContainers();
  const PATIENTLY = { timeout: 180_000, interval: 2000 };
  const sql = (query: string) => containers.exec("n1", "quorate", "psql", "--", "-qAtc", query);
  const healthy = () => expect.poll(() => containers.exec("n2", "quorate", "status"), PATIENTLY).toBeTruthy();

  beforeAll(async () => {
    if (NO_DOCKER !== null) return;
    await containers.create();
  });
  afterAll(async () => {
    if (NO_DOCKER === null) await containers.remove();
  });

  function restricted(name: string, run: () => Promise<void>): void {
    test(name, async ({ skip }) => {
      skip(NO_DOCKER !== null, NO_DOCKER ?? "");
      onTestFailed(async () => {
        for (const id of [...NODES, "pooler"]) process.stderr.write(`--- ${id}\n${await containers.output(id)}`);
      });
      await run();
    });
  }

  restricted("the nodes bootstrap and clone, and commands work through `docker exec`", async () => {
    await healthy();
    expect(await containers.exec("n1", "id", "-u")).toBe(UID);
    await expect(containers.exec("n1", "getent", "passwd", UID)).rejects.toMatchObject({ code: 2 });
    await expect(containers.exec("n1", "touch", "/tmp/file")).rejects.toMatchObject({ code: 1 });
    await sql("create table t as select 42 as n");
    const pooler = "postgresql://postgres:hunter2@127.0.0.1:6432/postgres";
    await expect.poll(() => containers.exec("pooler", "psql", "-Atc", "table t", pooler), PATIENTLY).toBe("42");
    await containers.exec("n1", "quorate", "config", "check");
    const { nodes } = JSON.parse(await containers.exec("n1", "quorate", "status", "--json"));
    expect(nodes).toMatchObject(NODES.map((id) => ({ id, commit_guard: true })));
  });

  restricted("the nodes restart after `fsGroup` has widened all modes, and repeat no line of the log", async () => {
    // Before it starts logging, the sidecar prints a plain-text warning that two nodes cannot fail over.
    const output = async (id: string) => (await containers.output(id)).replaceAll(/^\/etc\/quorate\/.*\n/gm, "");
    const forwarded = async () => (await Promise.all(NODES.map(output))).flatMap(postgresLines);
    const count = async (word: string) => (await forwarded()).filter((line) => line.endsWith(`  ${word}`)).length;
    await sql("do $$ begin raise log 'before'; end $$");
    await expect.poll(() => count("before"), PATIENTLY).toBe(1);
    for (const id of NODES) await containers.control("kill", id);
    for (const id of NODES) {
      await containers.onVolume(id, "chmod -R g+rwX .; find . -type d -exec chmod g+s {} +");
      await containers.control("start", id);
    }
    await healthy();
    expect(await sql("table t")).toBe("42");
    await sql("do $$ begin raise log 'after'; end $$");
    await expect.poll(() => count("after"), PATIENTLY).toBe(1);
    expect(await count("before")).toBe(1);
  });

  const metrics = (id: string) => containers.exec(id, ...httpGet("/metrics", 8000 + Number(id.slice(1))));
  const roles = async () => {
    await healthy();
    const { leader } = JSON.parse(await containers.exec("n1", "quorate", "status", "--json"));
    return { primary: leader as string, standby: NODES.find((id) => id !== leader)! };
  };

  restricted("a configuration error at a restart ends the container, and shuts its standby down", async () => {
    const { standby } = await roles();
    await expect.poll(() => metrics(standby), UNTIL_RESTARTED).toMatch(FAILSAFE_READY);
    await containers.onConfig("echo 'unknown_key: 1' >> quorate.yaml");
    await containers.exec(standby, ...signalSidecar("KILL"));
    expect(await containers.control("wait", standby)).toBe("78");
    const controlData = await containers.onVolume(standby, "/usr/lib/postgresql/*/bin/pg_controldata pgdata");
    expect(stateIn(controlData)).toBe("shut down in recovery");
    await containers.onConfig("sed -i /unknown_key/d quorate.yaml");
    await containers.control("start", standby);
    await healthy();
  });

  restricted("a crash loop ends the container, and stops its primary", async () => {
    const { primary } = await roles();
    for (let restarts = 0; restarts < 5; restarts++) {
      await expect.poll(async () => restartsIn(await metrics(primary)), UNTIL_RESTARTED).toBe(restarts);
      await expect.poll(() => metrics(primary), UNTIL_RESTARTED).toMatch(FAILSAFE_READY);
      // The last command may end with its container.
      await containers.exec(primary, ...signalSidecar("KILL")).catch((error) => expect(error.code).toBe(137));
    }
    expect(await containers.control("wait", primary)).toBe("137");
    expect(await containers.onVolume(primary, "ls pgdata")).not.toContain("postmaster.pid");
    await containers.control("start", primary);
    await healthy();
    expect(await sql("table t")).toBe("42");
  });

  restricted("data of another major version is refused and left unchanged", async () => {
    const other = (await containers.exec("n2", "printenv", "QUORATE_IMAGE_POSTGRES")) === "15" ? "18" : "15";
    await containers.control("kill", "n2");
    await containers.onVolume("n2", `echo ${other} > pgdata/PG_VERSION`);
    const checksum = () => containers.onVolume("n2", "tar --sort=name -c pgdata state/credentials.json | sha256sum");
    const before = await checksum();
    await containers.control("start", "n2");
    expect(await containers.control("wait", "n2")).toBe("1");
    const output = await containers.output("n2");
    expect(output).toContain("postgres_not_installed");
    expect(output).toContain(`POSTGRES=${other}`);
    expect(await checksum()).toBe(before);
  });
});

test.for([
  { options: [], runs: "quorate-supervisor" },
  { options: ["--cap-drop", "KILL"], runs: "quorate.js" },
])("as root, the supervisor is used only if it may signal the sidecar: $runs", async ({ options, runs }, { skip }) => {
  skip(NO_DOCKER !== null, NO_DOCKER ?? "");
  const trace = await asRoot(options, "exec sh -x /usr/local/bin/quorate run --help 2>&1");
  expect(trace).toContain(`/bin/${runs} run --help`);
});

test("the build refuses an unsupported major version", async ({ skip }) => {
  skip(NO_DOCKER !== null, NO_DOCKER ?? "");
  const failure = { code: 1, stderr: expect.stringContaining("POSTGRES") };
  await expect(asRoot([], "sh /usr/local/src/install_postgres.sh 14")).rejects.toMatchObject(failure);
});
