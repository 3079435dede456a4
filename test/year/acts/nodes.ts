import { copyFile, rm } from "node:fs/promises";
import { HOST } from "../../../src/local_cluster/plan.js";
import { waitFor } from "../../pg/cluster/waiting.js";
import type { Act, Aftermath, Scene } from "../act.js";
import { certificatesOf } from "../config_file.js";

/** Sidecars look at their certificates every ten seconds. */
const READ_MS = 30_000;
const SEEN_MS = 30_000;
/** What every object has. */
const ODD_NAMES = ["constructor", "toString", "valueOf"];

async function aFollower({ cluster, rng }: Scene): Promise<string> {
  return rng.pick(cluster.tested.others(await cluster.settled("a healthy cluster with followers")));
}

/** Starts one more node, which announces itself, and lets it in. */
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
  await waitFor(`${id} to know that nobody has let it in`, SEEN_MS, () => tested.marks(id, "outside").length > 0);
  await cluster.done("join", id, "--wait", "90s");
  load.learn(node);
  return {};
}

/** Nodes as a whole: their programs, their certificates, their disks, and whether they belong to the cluster. */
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
    does: "renews the certificates of all nodes, shortly before they end",
    async play({ cluster }) {
      const { tested } = cluster;
      const readBefore = new Map(tested.ids.map((id) => [id, tested.marks(id, "tls_reloaded").length]));
      await cluster.done("tls", "init", "--renew");
      for (const id of tested.ids)
        await waitFor(
          `${id} to read its renewed certificate`,
          READ_MS,
          () => tested.marks(id, "tls_reloaded").length > (readBefore.get(id) ?? 0),
        );
      return {};
    },
  },
  {
    name: "disk-lost",
    kind: 4,
    does: "gives a follower a new, empty disk",
    async play(scene) {
      const { tested } = scene.cluster;
      const id = await aFollower(scene);
      await tested.killNode(id);
      await rm(tested.node(id).dataDir, { recursive: true });
      tested.start(id);
      await scene.cluster.settled(`${id} to come back with an empty disk`);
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
    does: "adds a fourth node, and takes it out again later",
    play: (scene) => addForAWhile(scene),
  },
  {
    name: "odd-name",
    kind: 6,
    does: "starts a node with an odd name, lets it in, and takes it out again later",
    play: (scene) => addForAWhile(scene, scene.rng.pick(ODD_NAMES)),
  },
  {
    name: "maintenance",
    kind: 6,
    does: "pauses elections, works on the network, and resumes them",
    async play({ cluster }) {
      await cluster.done("pause");
      await cluster.settled("status to tell of the pause", { named: /PAUSED/ });
      await cluster.done("resume");
      return {};
    },
  },
];
