import { randomUUID } from "node:crypto";
import { rename, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, type TestContext } from "vitest";
import { type ClusterPlan, configText } from "../../../src/local_cluster/plan.js";
import { HEAL_MS, type TestCluster } from "./cluster.js";
import { dedicatedCluster, loadOn } from "./scenarios.js";
import { waitFor } from "./waiting.js";

/** A cluster with `automatic.reload`. Each node has its own file: a symbolic link that is swapped, as in a pod. */
export class MountedFiles {
  private constructor(
    readonly cluster: TestCluster,
    private readonly automatic: string,
  ) {}

  static async bootstrap(context: Pick<TestContext, "task">, automatic = "reload: true"): Promise<MountedFiles> {
    const cluster = await dedicatedCluster(context);
    for (const id of cluster.ids) cluster.configs.set(id, join(cluster.home.dir, `${id}.yaml`));
    const files = new MountedFiles(cluster, automatic);
    await files.deliver({});
    cluster.startAll();
    return files;
  }

  /** Gives these nodes, and the commands of the test, a file with these changes from the cluster's plan. */
  async deliver(change: Partial<ClusterPlan>, ids = this.cluster.ids): Promise<void> {
    const { plan, home } = this.cluster;
    const changed = { ...plan, ...change, settings: { ...plan.settings, ...change.settings } };
    const content = join(home.dir, `${randomUUID()}.yaml`);
    await writeFile(content, `${configText(changed)}automatic: { ${this.automatic} }\n`);
    for (const file of [home.config, ...ids.map((id) => join(home.dir, `${id}.yaml`))]) {
      await symlink(content, `${file}.new`);
      await rename(`${file}.new`, file);
    }
  }

  async untilSetting(name: string, value: string, ids = this.cluster.ids): Promise<void> {
    for (const id of ids) {
      const shown = () => this.cluster.queryValue(id, `show ${name}`).catch(() => null);
      await waitFor(`${name} = ${value} on ${id}`, HEAL_MS, async () => (await shown()) === value, 500);
    }
  }

  untilProblem(code: string, ids = this.cluster.ids) {
    return this.cluster.untilStatus(`${code} on ${ids}`, ({ nodes }) =>
      ids.every((id) => nodes.find((node) => node.id === id)?.troubles?.some((problem) => problem.code === code)),
    );
  }

  /** The log events with these names on all nodes, in the order of time, as `NODE EVENT`. */
  events(...marks: readonly string[]): string[] {
    const entries = this.cluster.logs().filter(({ mark }) => marks.includes(mark));
    return entries.sort((a, b) => a.time.localeCompare(b.time)).map(({ node, mark }) => `${node} ${mark}`);
  }

  /** Starts clients. The result checks that there has been no client error, election or restart of PostgreSQL. */
  async expectNoInterruption(ids = this.cluster.ids): Promise<() => Promise<void>> {
    const { cluster } = this;
    const load = await loadOn(cluster);
    await load.untilAllConnected();
    const observe = async () => ({
      errors: load.ledger.get("refused").length + load.ledger.get("unknown").length,
      term: (await cluster.status())?.term,
      postmasters: ids.map((id) => cluster.postgresOf(id)[0]?.pid),
    });
    const before = await observe();
    return async () => {
      await load.expectProgress();
      expect(await observe()).toEqual(before);
      await load.stopAndVerify();
    };
  }
}
