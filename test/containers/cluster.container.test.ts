import { afterAll, beforeAll, expect, onTestFailed, test } from "vitest";
import { shutdownCause } from "../../src/sidecar/shutdown.js";
import { byDepth } from "../depth.js";
import { FIRST_RELEASED, hasReleased } from "../pg/cluster/released.js";
import { ContainerCluster } from "./cluster.js";
import { whyNoDocker } from "./docker.js";
import { buildImages, RELEASED_IMAGE, TODAY } from "./images.js";
import { ContainerLoad } from "./load.js";

/* One cluster goes through all of this under load: its start takes longer than most of the tests. */

const NO_DOCKER = await whyNoDocker();
/** The upgrade needs a second image, from which the cluster starts. */
const wanted = byDepth(false, true);
const released = wanted && (await hasReleased());
const NO_UPGRADE = wanted
  ? `the git history lacks commit ${FIRST_RELEASED} (git fetch --unshallow)`
  : "runs with QUORATE_TEST_DEPTH=full";

const startedAt = performance.now();
const say = (what: string) =>
  process.stdout.write(`${((performance.now() - startedAt) / 1000).toFixed(0).padStart(4)} s  ${what}\n`);

/** As `pg_controldata` prints them. */
const CLEAN_STATES = ["shut down", "shut down in recovery"];

let cluster: ContainerCluster;
let load: ContainerLoad;

beforeAll(async () => {
  if (NO_DOCKER !== null) return;
  await buildImages({ released });
  say("the image is built");
  cluster = await ContainerCluster.create();
  await cluster.up(released ? RELEASED_IMAGE : TODAY);
  const { leader } = await cluster.healthy();
  load = await ContainerLoad.start(cluster, leader, await cluster.password());
  say("three containers are a cluster, and take writes");
});

afterAll(async () => {
  await load?.stop();
  await cluster?.remove();
});

/** The cluster is healthy, takes writes, and each node has every acknowledged row exactly once. */
async function expectAllIsWell(): Promise<void> {
  const { leader } = await cluster.healthy();
  await load.goesOn();
  const { acked, ...verdict } = await load.verdict(leader);
  expect(acked).toBeGreaterThan(0);
  expect(verdict).toMatchObject({ lost: 0, duplicated: 0, phantom: 0 });
}

let failed: string | null = null;

/** A test that fails shows what the nodes had to say. Those after it would find a cluster that is not healthy. */
function story(name: string, act: () => Promise<void>, skipped: string | null = null): void {
  test(name, { tags: ["gate"] }, async ({ skip }) => {
    skip(NO_DOCKER !== null, NO_DOCKER ?? "");
    skip(skipped !== null, skipped ?? "");
    skip(failed !== null, `the cluster is left as it was after "${failed}"`);
    onTestFailed(async () => {
      failed = name;
      process.stderr.write(`${await cluster.logs()}\n`);
    });
    await act();
    await expectAllIsWell();
  });
}

/** Waits until a node other than `old` leads, and takes writes. */
async function successorOf(old: string): Promise<string> {
  const { leader } = await cluster.until(`another leader than ${old}`, (status) => status.leader !== old);
  await load.goesOn();
  return leader;
}

story(
  "the released version is replaced by this one, node by node",
  async () => {
    const { leader } = await cluster.healthy();
    const followers = cluster.nodes.map(({ id }) => id).filter((id) => id !== leader);
    for (const id of [...followers, leader]) {
      await cluster.up(TODAY, [id]);
      await expectAllIsWell();
    }
  },
  released ? null : NO_UPGRADE,
);

story("`docker stop` of the leader hands over, and its Postgres ends cleanly", async () => {
  const { leader } = await cluster.healthy();
  expect(await cluster.stop(leader), "its exit code; 137 if Docker had to kill it").toBe(0);
  const [, state] = /^Database cluster state: +(.*?)\s*$/m.exec(await cluster.controlData(leader)) ?? [];
  expect(CLEAN_STATES).toContain(state);
  const successor = await successorOf(leader);
  expect(await cluster.causeOfTerm(successor)).toContain(shutdownCause(leader));
  await cluster.start(leader);
});

story("`docker kill` of the leader: another node takes over", async () => {
  const { leader } = await cluster.healthy();
  await cluster.kill(leader);
  await successorOf(leader);
  await cluster.start(leader);
});

story("the leader loses its network, and gets it back", async () => {
  const { leader } = await cluster.healthy();
  await cluster.unplug(leader);
  await successorOf(leader);
  await cluster.plugIn(leader);
});

story("all containers are restarted at once", async () => {
  const ids = cluster.nodes.map(({ id }) => id);
  await Promise.all(ids.map((id) => cluster.stop(id)));
  await Promise.all(ids.map((id) => cluster.start(id)));
});
