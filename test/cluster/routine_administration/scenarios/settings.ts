import { waitFor } from "../../harness/waiting.js";
import type { YearCluster } from "../cluster.js";
import type { Scenario } from "../scenario.js";

const RAISED_BY = 10;
/** A restarted sidecar validates the settings first, and then reloads PostgreSQL. */
const APPLY_TIMEOUT_MS = 15_000;

/** Scenarios that change settings in the configuration file. */
export const SETTINGS: readonly Scenario[] = [
  {
    name: "work-mem",
    kind: 1,
    description: "changes a setting that needs no restart, and restarts the sidecars one by one",
    async run({ cluster, rng }) {
      const value = `${rng.between(5, 60)}MB`;
      await cluster.edit(({ postgres }) => {
        postgres.settings.work_mem = value;
      });
      await cluster.restartSidecars();
      return { verify: () => expectEverywhere(cluster, "work_mem", value) };
    },
  },
  {
    name: "max-connections",
    kind: 1,
    description: "raises max_connections, and restarts the servers one at a time",
    async run({ cluster }) {
      let value = 0;
      await cluster.edit(({ postgres }) => {
        value = Number(postgres.settings.max_connections ?? 100) + RAISED_BY;
        postgres.settings.max_connections = value;
      });
      await cluster.restartSidecars();
      const leader = await cluster.waitUntilSettled("a healthy cluster before the first restart");
      for (const id of [...cluster.tested.others(leader), leader]) {
        await cluster.mustRun("restart", id, "--pending");
        await cluster.waitUntilSettled(`a healthy cluster after the restart of ${id}`);
      }
      return { verify: () => expectEverywhere(cluster, "max_connections", String(value)) };
    },
  },
];

export async function expectEverywhere(cluster: YearCluster, setting: string, value: string): Promise<void> {
  for (const id of cluster.tested.ids) {
    let actual: string | null = null;
    await waitFor(
      () => `${setting} on ${id} to be ${value}, as configured (now ${actual})`,
      APPLY_TIMEOUT_MS,
      async () => {
        actual = await cluster.queryNode(id, `show ${setting}`);
        return actual === value;
      },
    );
  }
}
