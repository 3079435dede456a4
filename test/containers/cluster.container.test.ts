import { afterAll, beforeAll, expect, onTestFailed, test } from "vitest";
import { shutdownCause } from "../../src/sidecar/shutdown.js";
import { byDepth } from "../depth.js";
import { FIRST_RELEASED, hasReleased } from "../pg/cluster/released.js";
import { ContainerCluster } from "./cluster.js";
import { dockerSkipReason } from "./docker.js";
import { buildImages, CURRENT_IMAGE, RELEASED_IMAGE } from "./images.js";
import { ContainerLoad } from "./load.js";

/** All tests share one cluster under load, because starting it takes longer than most of them. */

const NO_DOCKER = await dockerSkipReason();
/** The upgrade test needs a second image, from which the cluster starts. */
const testsUpgrade = byDepth(false, true);
const released = testsUpgrade && (await hasReleased());
const NO_UPGRADE = testsUpgrade
  ? `commit ${FIRST_RELEASED} is missing from the git history (git fetch --unshallow)`
  : "runs with QUORATE_TEST_DEPTH=full";

const startedAt = performance.now();
const log = (what: string) =>
  process.stdout.write(`${((performance.now() - startedAt) / 1000).toFixed(0).padStart(4)} s  ${what}\n`);

/** The states as `pg_controldata` prints them. */
const CLEAN_STATES = ["shut down", "shut down in recovery"];

let cluster: ContainerCluster;
let load: ContainerLoad;

beforeAll(async () => {
  if (NO_DOCKER !== null) return;
  await buildImages({ released });
  log("built the image");
  cluster = await ContainerCluster.create();
  await cluster.up(released ? RELEASED_IMAGE : CURRENT_IMAGE);
  const { leader } = await cluster.healthy();
  load = await ContainerLoad.start(cluster, leader, await cluster.password());
  log("the three containers formed a cluster and accept writes");
});

afterAll(async () => {
  await load?.stop();
  await cluster?.remove();
});

/**
 * Checks that the cluster is healthy and accepts writes, and that each node has every acknowledged row exactly once.
 */
async function expectHealthyAndConsistent(): Promise<void> {
  const { leader } = await cluster.healthy();
  await load.waitForWrites();
  const { acked, ...verdict } = await load.verify(leader);
  expect(acked).toBeGreaterThan(0);
  expect(verdict).toMatchObject({ lost: 0, duplicated: 0, phantom: 0 });
}

let failed: string | null = null;

/** A failing test prints the nodes' logs. Later tests are skipped, because the cluster may be unhealthy. */
function scenario(name: string, run: () => Promise<void>, skipped: string | null = null): void {
  test(name, { tags: ["gate"] }, async ({ skip }) => {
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
  await load.waitForWrites();
  return leader;
}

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

scenario("`docker stop` of the leader switches over and shuts PostgreSQL down cleanly", async () => {
  const { leader } = await cluster.healthy();
  expect(await cluster.stop(leader), "exit code (137 if Docker had to kill the container)").toBe(0);
  const [, state] = /^Database cluster state: +(.*?)\s*$/m.exec(await cluster.controlData(leader)) ?? [];
  expect(CLEAN_STATES).toContain(state);
  const successor = await successorOf(leader);
  expect(await cluster.causeOfTerm(successor)).toContain(shutdownCause(leader));
  await cluster.start(leader);
});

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
