import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { TestContext } from "vitest";
import { expect, vi } from "vitest";
import { parseDocument } from "yaml";
import { SIDECAR_CALLS, sendAdminRequest } from "../../../../../src/grpc/admin_request_client.js";
import type { LocalStatus } from "../../../../../src/local_cluster/cluster_status.js";
import { type ClusterPlan, configText, HOST } from "../../../../../src/local_cluster/plan.js";
import { type CustomizeNodes, HEAL_MS, TestCluster } from "../../../harness/cluster.js";
import { dedicatedCluster } from "../../../harness/scenarios.js";
import { waitFor } from "../../../harness/waiting.js";

/** "125" stands for n1, n2 and n5. */
export const ids = (digits: string) => [...digits].map((digit) => `n${digit}`);

/** A cluster with `automatic.membership`, in which each node has its own copy of the configuration file. */
export class AutomaticCluster {
  private readonly planned: ClusterPlan;

  private constructor(
    readonly cluster: TestCluster,
    private readonly keys: Readonly<Record<string, unknown>>,
  ) {
    this.planned = cluster.plan;
  }

  /** Plans the nodes without starting any. @param keys top-level keys of all files. */
  static async create(
    context: TestContext,
    nodes: number,
    keys: Readonly<Record<string, unknown>>,
    customize?: CustomizeNodes,
  ) {
    return new AutomaticCluster(await dedicatedCluster(context, await TestCluster.create(nodes, {}, customize)), keys);
  }

  /** The text of a file that lists these nodes. */
  file(digits: string, policy: unknown = "majority"): string {
    const document = parseDocument(configText(this.planOf(digits)));
    for (const [key, value] of Object.entries({ ...this.keys, policy })) document.set(key, value);
    return document.toString();
  }

  async start(id: string, text: string, env: Readonly<Record<string, string>> = {}): Promise<void> {
    await this.write(id, text);
    for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
    this.cluster.start(id, ["--stop-postgres"]);
    vi.unstubAllEnvs();
  }

  async reload(id: string, text: string): Promise<void> {
    await this.write(id, text);
    const { port, dataDir } = this.cluster.node(id);
    const starts = () => this.cluster.logEvents(id, "started").length;
    const before = starts();
    const to = {
      id,
      host: HOST,
      port,
      dataDir,
      cluster: this.planned.cluster,
      deadlineMs: HEAL_MS,
      tls: this.cluster.adminTls,
    };
    let last = "";
    // A leader refuses until the follower that reloaded before it is back.
    await waitFor(
      () => `${id} to accept the reload: ${last}`,
      HEAL_MS,
      async () => {
        const reply = await sendAdminRequest(to, SIDECAR_CALLS.reload, { force: false, cause: "test" });
        last = JSON.stringify(reply);
        return reply.ok && reply.result.kind === "begun";
      },
    );
    await waitFor(`${id} to reload`, HEAL_MS, () => starts() > before);
  }

  /** Waits until exactly these nodes are the members, under this policy. */
  untilMembers(digits: string, policy: unknown = "majority"): Promise<LocalStatus> {
    const expected = JSON.stringify([ids(digits), policy]);
    return this.cluster.untilStatus(
      `the ruleset ${expected}`,
      ({ ruleset, established, change }) =>
        established &&
        change == null &&
        ruleset?.decided === true &&
        JSON.stringify([ruleset.cohort, ruleset.policy]) === expected,
    );
  }

  /** Waits until the leader has logged this reason for waiting, and reports a problem. */
  async untilPending(code: string): Promise<void> {
    await this.cluster.untilStatus(`the leader to wait with ${code}`, ({ leader, nodes }) => {
      const problems = nodes.find(({ id }) => id === leader)?.troubles ?? [];
      const logged = leader === null ? undefined : this.cluster.logEvents(leader, "membership_pending").at(-1);
      return logged?.data.code === code && problems.some((problem) => problem.code === "membership_pending");
    });
  }

  /** Narrows the test cluster to these nodes, which `untilHealthy` and the commands then expect to run. */
  async expectRunning(digits: string, text: string): Promise<void> {
    this.cluster.plan = this.planOf(digits);
    await writeFile(this.cluster.home.config, text);
  }

  async expectReadyMembers(digits: string): Promise<void> {
    const isReady = async (httpPort: number) =>
      (await fetch(`http://${HOST}:${httpPort}/readiness?member=true&lag=16MB`).catch(() => null))?.ok === true;
    const ready = async () => {
      const results = await Promise.all(this.planned.nodes.map(({ httpPort }) => isReady(httpPort)));
      return this.planned.nodes.filter((_, i) => results[i]).map(({ id }) => id);
    };
    await expect.poll(ready, { timeout: HEAL_MS, interval: 250 }).toEqual(ids(digits));
  }

  private planOf(digits: string): ClusterPlan {
    return { ...this.planned, nodes: this.planned.nodes.filter(({ id }) => ids(digits).includes(id)) };
  }

  private async write(id: string, text: string): Promise<void> {
    const file = join(this.cluster.home.dir, `${id}.yaml`);
    await writeFile(file, text);
    this.cluster.configs.set(id, file);
  }
}
