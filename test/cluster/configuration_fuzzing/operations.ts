import { exec } from "node:child_process";
import { promisify } from "node:util";
import { leaveShape } from "../../../src/features/adoption/schema.js";
import type { Writer } from "../../../src/local_cluster/writer.js";
import { spawnIdentity } from "../../../src/platform/process/os_user.js";
import { testUser } from "../server_harness/instance.js";
import { SETTLE_TIMEOUT_MS, type WorldCluster } from "./cluster.js";
import { verifyFeed } from "./feed.js";
import type { Operation } from "./part.js";
import { restore } from "./restore.js";

export interface OperationContext {
  readonly cluster: WorldCluster;
  readonly application: Writer;
  readonly leader: string;
}

/** The operations that run while the application writes. Writes must resume after each. */
export const OPERATION_HANDLERS: Readonly<Record<Operation, (scene: OperationContext) => Promise<unknown>>> = {
  "postgres killed": ({ cluster, leader }) => cluster.tested.killPostmaster(leader),
  "node killed": async ({ cluster, application, leader }) => {
    await cluster.tested.killNode(leader);
    await application.waitForWrites(SETTLE_TIMEOUT_MS);
    cluster.tested.start(leader);
  },
  "all nodes killed": async ({ cluster }) => {
    await cluster.tested.killNodes(cluster.tested.ids);
    cluster.tested.startAll();
  },
  switchover: ({ cluster }) => cluster.mustRun("switchover", "--yes"),
  restart: async ({ cluster, leader }) => {
    for (const id of [...cluster.tested.others(leader), leader]) {
      await cluster.mustRun("restart", id);
      await cluster.waitUntilSettled(`all nodes to recover after the restart of ${id}`);
    }
  },
  feed: verifyFeed,
  restore,
  leave,
};

/** Runs the leader as standalone PostgreSQL, started with the command that `quorate uninstall` prints. */
async function leave({ cluster, leader }: OperationContext): Promise<void> {
  const { tested } = cluster;
  await cluster.mustRun("pause");
  const exitStatus = await tested.stopSidecar(leader, "SIGTERM");
  if (!/\b0$/.test(exitStatus)) throw new Error(`the sidecar of ${leader} exited with ${exitStatus}`);
  const { next_steps } = leaveShape.parse(
    JSON.parse(await cluster.mustRun("uninstall", leader, "--yes", "-o", "json")),
  );
  const [, command] = /sudo -u \S+ (.+ start)$/m.exec(next_steps.join("\n")) ?? [];
  if (command === undefined) throw new Error(`quorate uninstall printed no start command: ${next_steps.join("; ")}`);
  await promisify(exec)(command, { ...spawnIdentity(testUser), cwd: "/" });
}
