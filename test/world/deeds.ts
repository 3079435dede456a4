import { exec } from "node:child_process";
import { promisify } from "node:util";
import { leaveShape } from "../../src/api/operation_schemas.js";
import { spawnIdentity } from "../../src/platform/os_user.js";
import { testUser } from "../pg/harness/instance.js";
import type { Application } from "./application.js";
import { SETTLED_MS, type WorldCluster } from "./cluster.js";
import { follow } from "./feed.js";
import type { Deed } from "./part.js";
import { restore } from "./restore.js";

export interface Scene {
  readonly cluster: WorldCluster;
  readonly application: Application;
  readonly leader: string;
}

/** The operations that run while the application writes. Writes must resume after each. */
export const PLAYED: Readonly<Record<Deed, (scene: Scene) => Promise<unknown>>> = {
  "postgres killed": ({ cluster, leader }) => cluster.tested.killPostmaster(leader),
  "node killed": async ({ cluster, application, leader }) => {
    await cluster.tested.killNode(leader);
    await application.goesOn(SETTLED_MS);
    cluster.tested.start(leader);
  },
  "all nodes killed": async ({ cluster }) => {
    await cluster.tested.killNodes(cluster.tested.ids);
    cluster.tested.startAll();
  },
  switchover: ({ cluster }) => cluster.done("switchover"),
  restart: async ({ cluster, leader }) => {
    for (const id of [...cluster.tested.others(leader), leader]) {
      await cluster.done("restart", id);
      await cluster.settled(`all nodes to recover after the restart of ${id}`);
    }
  },
  feed: follow,
  restore,
  leave,
};

/** Runs the leader as standalone PostgreSQL, started with the command that `quorate leave` prints. */
async function leave({ cluster, leader }: Scene): Promise<void> {
  const { tested } = cluster;
  await cluster.done("pause");
  const ended = await tested.stopSidecar(leader, "SIGTERM");
  if (!/\b0$/.test(ended)) throw new Error(`the sidecar of ${leader} exited with ${ended}`);
  const { next_steps } = leaveShape.parse(JSON.parse(await cluster.done("leave", leader, "--yes", "-o", "json")));
  const [, command] = /sudo -u \S+ (.+ start)$/m.exec(next_steps.join("\n")) ?? [];
  if (command === undefined) throw new Error(`quorate leave printed no start command: ${next_steps.join("; ")}`);
  await promisify(exec)(command, { ...spawnIdentity(testUser), cwd: "/" });
}
