import { copyFile, rm } from "node:fs/promises";
import { HOST } from "../../../src/local_cluster/plan.js";
import { waitFor } from "../../pg/cluster/waiting.js";
import type { Act, Aftermath, Scene } from "../act.js";
import { certificatesOf } from "../config_file.js";

/** Sidecars check their certificate files every ten seconds. */
const READ_MS = 30_000;
const SEEN_MS = 30_000;
/** Property names that every JavaScript object inherits. */
const ODD_NAMES = ["constructor", "toString", "valueOf"];

async function aFollower({ cluster, rng }: Scene): Promise<string> {
  return rng.pick(cluster.tested.others(await cluster.settled("a healthy cluster with followers")));
}

/** Starts an additional node and adds it to the cluster. Removes it again when the scenario is undone. */
async function addForAWhile({ cluster, load, later }: Scene, name?: string): Promise<Aftermath> {
  const { tested } = cluster;
  const before = tested.plan;
  const id = await tested.grow(name);
  const node = tested.node(id);
  later(async () => {
    await cluster.settled(`a healthy cluster that ${id} can leave`);
    await cluster.done("remove", id);
    await tested.killNode(id);
    tested.plan = before;
    await cluster.edit(({ nodes }) => {
      delete nodes[id];
    });
    await rm(node.dataDir, { recursive: true });
  });
  const { port, pgPort, httpPort } = node;
  await cluster.edit(({ nodes }) => {
    const places = { host: HOST, port, data_dir: id, postgres: { port: pgPort }, http: { port: httpPort } };
    nodes[id] = { ...places, tls: certificatesOf(id) };
  });
  await copyFile(cluster.config, tested.configOf(id));
  await cluster.done("tls", "init", "--node", id);
  tested.start(id);
  await waitFor(`${id} to report that it is not a member`, SEEN_MS, () => tested.marks(id, "outside").length > 0);
  await cluster.done("join", id, "--wait", "90s");
  load.learn(node);
  return {};
}

/** Scenarios that affect whole nodes: their software, certificates, disks and membership. */
export const NODES: readonly Act[] = [
  {
    name: "upgrade",
    kind: 3,
    does: "installs a new version of Quorate, and restarts the sidecars one by one",
    async play({ cluster }) {
      await cluster.restartSidecars();
      return {};
    },
  },
  {
    name: "certificates",
    kind: 3,
    does: "renews the certificates of all nodes shortly before they expire",
    async play({ cluster }) {
      const { tested } = cluster;
      const readBefore = new Map(tested.ids.map((id) => [id, tested.marks(id, "tls_reloaded").length]));
      await cluster.done("tls", "init", "--renew");
      for (const id of tested.ids)
        await waitFor(
          `${id} to load its renewed certificate`,
          READ_MS,
          () => tested.marks(id, "tls_reloaded").length > (readBefore.get(id) ?? 0),
        );
      return {};
    },
  },
  {
    name: "disk-lost",
    kind: 4,
    does: "replaces a follower's disk with an empty one",
    async play(scene) {
      const { tested } = scene.cluster;
      const id = await aFollower(scene);
      await tested.killNode(id);
      await rm(tested.node(id).dataDir, { recursive: true });
      tested.start(id);
      await scene.cluster.settled(`${id} to rejoin with an empty disk`);
      return {};
    },
  },
  {
    name: "node-replaced",
    kind: 6,
    does: "removes a follower from the cluster, and adds it again",
    async play(scene) {
      const id = await aFollower(scene);
      await scene.cluster.done("remove", id);
      await scene.cluster.done("join", id, "--wait", "90s");
      return {};
    },
  },
  {
    name: "node-added",
    kind: 6,
    does: "adds a fourth node, and removes it later",
    play: (scene) => addForAWhile(scene),
  },
  {
    name: "odd-name",
    kind: 6,
    does: "adds a node with an unusual name, and removes it later",
    play: (scene) => addForAWhile(scene, scene.rng.pick(ODD_NAMES)),
  },
  {
    name: "maintenance",
    kind: 6,
    does: "pauses automatic failover for network maintenance, and resumes it",
    async play({ cluster }) {
      await cluster.done("pause");
      await cluster.settled("status to report the pause", { named: /PAUSED/ });
      await cluster.done("resume");
      return {};
    },
  },
];
