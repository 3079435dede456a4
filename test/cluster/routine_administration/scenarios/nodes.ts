import { copyFile, rm } from "node:fs/promises";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { waitFor } from "../../harness/waiting.js";
import { certificatesOf } from "../config_file.js";
import type { Expectation, Scenario, ScenarioContext } from "../scenario.js";

/** Sidecars check their certificate files every ten seconds. */
const RELOAD_TIMEOUT_MS = 30_000;
const CONTACT_TIMEOUT_MS = 30_000;
/** Property names that every JavaScript object inherits. */
const ODD_NAMES = ["constructor", "toString", "valueOf"];

async function pickFollower({ cluster, rng }: ScenarioContext): Promise<string> {
  return rng.pick(cluster.tested.others(await cluster.waitUntilSettled("a healthy cluster with followers")));
}

/** Starts an additional node and adds it to the cluster. Removes it again when the scenario is undone. */
async function addTemporaryNode({ cluster, load, defer }: ScenarioContext, name?: string): Promise<Expectation> {
  const { tested } = cluster;
  const before = tested.plan;
  const id = await tested.addNode(name);
  const node = tested.node(id);
  defer(async () => {
    await cluster.waitUntilSettled(`a healthy cluster that ${id} can leave`);
    await cluster.mustRun("remove", id, "--yes");
    await tested.killNode(id);
    tested.plan = before;
    await cluster.edit(({ nodes }) => {
      delete nodes[id];
    });
    await rm(node.dataDir, { recursive: true });
  });
  const { port, pgPort, httpPort } = node;
  await cluster.edit(({ nodes }) => {
    const addresses = { host: HOST, port, data_dir: id, postgres: { port: pgPort }, http: { port: httpPort } };
    nodes[id] = { ...addresses, tls: certificatesOf(id) };
  });
  await copyFile(cluster.config, tested.configOf(id));
  await cluster.mustRun("tls", "init", "--node", id);
  tested.start(id);
  await waitFor(
    `${id} to report that it is not a member`,
    CONTACT_TIMEOUT_MS,
    () => tested.logEvents(id, "outside").length > 0,
  );
  await cluster.mustRun("join", id, "--wait", "90s");
  load.addHost(node);
  return {};
}

/** Scenarios that affect whole nodes: their software, certificates, disks and membership. */
export const NODES: readonly Scenario[] = [
  {
    name: "upgrade",
    kind: 3,
    description: "installs a new version of Quorate, and restarts the sidecars one by one",
    async run({ cluster }) {
      await cluster.restartSidecars();
      return {};
    },
  },
  {
    name: "certificates",
    kind: 3,
    description: "renews the certificates of all nodes shortly before they expire",
    async run({ cluster }) {
      const { tested } = cluster;
      const reloadsBefore = new Map(tested.ids.map((id) => [id, tested.logEvents(id, "tls_reloaded").length]));
      await cluster.mustRun("tls", "init", "--renew");
      for (const id of tested.ids)
        await waitFor(
          `${id} to load its renewed certificate`,
          RELOAD_TIMEOUT_MS,
          () => tested.logEvents(id, "tls_reloaded").length > (reloadsBefore.get(id) ?? 0),
        );
      return {};
    },
  },
  {
    name: "disk-lost",
    kind: 4,
    description: "replaces a follower's disk with an empty one",
    async run(context) {
      const { tested } = context.cluster;
      const id = await pickFollower(context);
      await tested.killNode(id);
      await rm(tested.node(id).dataDir, { recursive: true });
      tested.start(id);
      await context.cluster.waitUntilSettled(`${id} to rejoin with an empty disk`);
      return {};
    },
  },
  {
    name: "node-replaced",
    kind: 6,
    description: "removes a follower from the cluster, and adds it again",
    async run(context) {
      const id = await pickFollower(context);
      await context.cluster.mustRun("remove", id, "--yes");
      await context.cluster.mustRun("join", id, "--wait", "90s");
      return {};
    },
  },
  {
    name: "node-added",
    kind: 6,
    description: "adds a fourth node, and removes it later",
    run: (context) => addTemporaryNode(context),
  },
  {
    name: "odd-name",
    kind: 6,
    description: "adds a node with an unusual name, and removes it later",
    run: (context) => addTemporaryNode(context, context.rng.pick(ODD_NAMES)),
  },
  {
    name: "maintenance",
    kind: 6,
    description: "pauses automatic failover for network maintenance, and resumes it",
    async run({ cluster }) {
      await cluster.mustRun("pause");
      await cluster.waitUntilSettled("status to report the pause", { expectedProblem: /PAUSED/ });
      await cluster.mustRun("resume");
      return {};
    },
  },
];
