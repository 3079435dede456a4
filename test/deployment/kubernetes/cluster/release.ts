/** A release of the chart in a namespace of its own. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { fileURLToPath } from "node:url";
import { parseAllDocuments } from "yaml";
import { type StatusJson, statusShape } from "../../../../src/json_output/schemas.js";
import type { Target } from "./client_program.js";
import { attempt, type Command, DEADLINE_S, eventually, revertLater, run } from "./commands.js";

export const IMAGE = process.env.QUORATE_TEST_KUBERNETES_IMAGE ?? "";
export const NO_IMAGE =
  "QUORATE_TEST_KUBERNETES_IMAGE is not set. Set it to an image that all nodes have, and only for a disposable cluster: " +
  "nodes are drained and powered off";
export const CHART = fileURLToPath(new URL("../../../../deploy/helm/quorate", import.meta.url));
export const TIMEOUT = `--timeout=${DEADLINE_S}s`;
const podsOf = (name: string) =>
  `app.kubernetes.io/instance=${name},app.kubernetes.io/component in (database,witness,pooler)`;
export const ALL_PODS = podsOf("pg");
/** Its value is `reusable`, or `spent` after a test has destroyed the data. A namespace without it is never touched. */
const OWNER_LABEL = "quorate-test";

export interface Values {
  readonly replicas: number;
  readonly fullnameOverride?: string;
  readonly witness?: { readonly enabled: boolean };
  readonly pooler: { readonly replicas: number; readonly [key: string]: unknown };
  readonly [key: string]: unknown;
}

export interface Pod {
  readonly name: string;
  readonly uid: string;
  readonly component: string;
  readonly node: string;
  readonly address: string;
  /** False while the pod terminates. */
  readonly ready: boolean;
  readonly restarts: number;
  /** When its last container started. Not finite unless all are running. */
  readonly startedMs: number;
}

interface PodJson {
  readonly metadata: { name: string; uid: string; labels: Record<string, string>; deletionTimestamp?: string };
  readonly spec: { nodeName?: string };
  readonly status: {
    podIP?: string;
    conditions?: { type: string; status: string }[];
    containerStatuses?: ContainerJson[];
    initContainerStatuses?: ContainerJson[];
  };
}

interface ContainerJson {
  readonly restartCount: number;
  readonly state: { running?: { startedAt: string } };
}

function podOf({ metadata, spec, status }: PodJson): Pod {
  const containers = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
  const isReady = status.conditions?.some(({ type, status }) => type === "Ready" && status === "True") ?? false;
  return {
    name: metadata.name,
    uid: metadata.uid,
    component: metadata.labels["app.kubernetes.io/component"] ?? "",
    node: spec.nodeName ?? "",
    address: status.podIP ?? "",
    ready: isReady && metadata.deletionTimestamp === undefined,
    restarts: containers.reduce((sum, { restartCount }) => sum + restartCount, 0),
    startedMs: Math.max(...containers.map(({ state }) => Date.parse(state.running?.startedAt ?? ""))),
  };
}

export function imageValues(image = IMAGE) {
  const [, repository, tag] = /^(.+):([^:/]+)$/.exec(image) ?? [];
  if (tag === undefined) throw new Error(`invalid image ${image}: expected REPOSITORY:TAG`);
  return { repository, tag };
}

/** Deleting the namespace does not remove these. Their names contain that of the namespace. */
async function clusterScopedObjects(namespace: string): Promise<readonly string[]> {
  const manifest = await run(["helm", "template", "pg", CHART, "--namespace", namespace]);
  return parseAllDocuments(manifest)
    .map((document) => document.toJS())
    .filter((object) => object?.kind.startsWith("Cluster") && object.metadata.name.includes(namespace))
    .map(({ kind, metadata }) => `${kind}/${metadata.name}`);
}

export class Release {
  readonly image = IMAGE;
  /** The prefix of its objects. */
  readonly name: string;
  secrets: { readonly app: string; readonly tls: string };
  values: Values;

  private constructor(
    readonly namespace: string,
    values: Values,
    /** Deletes the namespace, unless it is to be kept. */
    readonly remove: () => Promise<void>,
    private readonly helmName = "pg",
  ) {
    this.name = values.fullnameOverride ?? helmName;
    this.secrets = { app: `${this.name}-app`, tls: `${this.name}-tls` };
    const detect = process.env.QUORATE_TEST_KUBERNETES_DETECT;
    this.values = { image: imageValues(), config: detect ? { timings: { detect } } : {}, ...values };
  }

  /** Prepares the namespace. With QUORATE_TEST_KUBERNETES_NAMESPACE, it is reused and kept. */
  static async open(values: Values, suffix = ""): Promise<Release> {
    if (IMAGE === "") throw new Error(NO_IMAGE);
    const kept = process.env.QUORATE_TEST_KUBERNETES_NAMESPACE ?? "";
    const name = (kept || `quorate-test-${randomBytes(3).toString("hex")}`) + suffix;
    const objects = [`namespace/${name}`, ...(await clusterScopedObjects(name))];
    const deletion: Command = ["kubectl", "delete", ...objects, "--ignore-not-found", TIMEOUT];
    const existing = await run(["kubectl", "get", "namespace", name, "--ignore-not-found", "-o", "json"]);
    const state = existing === "" ? "absent" : JSON.parse(existing).metadata.labels?.[OWNER_LABEL];
    if (state === undefined) throw new Error(`namespace ${name} was not created by these tests. Choose another name`);
    if (state === "spent") await run(deletion);
    const release = new Release(name, values, kept === "" ? revertLater(deletion) : async () => undefined);
    const labels = { [OWNER_LABEL]: "reusable", "pod-security.kubernetes.io/enforce": "restricted" };
    await release.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name, labels } });
    return release;
  }

  /** Another release in this namespace. It must create no cluster-scoped object. */
  beside(helmName: string, values: Values): Release {
    return new Release(this.namespace, values, this.remove, helmName);
  }

  async markSpent(): Promise<void> {
    await run(["kubectl", "label", "--overwrite", "namespace", this.namespace, `${OWNER_LABEL}=spent`]);
  }

  command(program: "kubectl" | "helm", ...args: string[]): Command {
    return [program, "--namespace", this.namespace, ...args];
  }

  kubectl(...args: string[]): Promise<string> {
    return run(this.command("kubectl", ...args));
  }

  async apply(...items: readonly object[]): Promise<void> {
    const list = JSON.stringify({ apiVersion: "v1", kind: "List", items });
    await run(this.command("kubectl", "apply", "--server-side", "-f", "-"), list);
  }

  /** Installs the chart, or upgrades a kept release to the current chart. */
  async install(): Promise<void> {
    const kept = await attempt(this.command("helm", "get", "values", this.helmName, "-o", "json"));
    if (kept.code === 0) return this.upgrade({ ...JSON.parse(kept.stdout), image: this.values.image });
    await run(
      this.command("helm", "install", this.helmName, CHART, "-f", "-", "--wait", TIMEOUT),
      JSON.stringify(this.values),
    );
  }

  /** Replaces top-level values. Does not wait for the pods. */
  async upgrade(changes: Partial<Values>): Promise<void> {
    const values = { ...this.values, ...changes };
    await run(this.command("helm", "upgrade", this.helmName, CHART, "-f", "-", TIMEOUT), JSON.stringify(values));
    this.values = values;
  }

  /** Undoes the last upgrade. */
  async rollBack(): Promise<void> {
    await run(this.command("helm", "rollback", this.helmName, TIMEOUT));
    this.values = JSON.parse(await run(this.command("helm", "get", "values", this.helmName, "-o", "json")));
  }

  service(suffix: "pooler" | "rw" | "ro"): Target {
    return { host: `${this.name}-${suffix}.${this.namespace}.svc` };
  }

  /** Bypasses the Services and DNS. */
  direct({ address, component }: Pod): Target {
    const [service, port] = component === "pooler" ? ["pooler", 6432] : ["rw", 5432];
    return { host: address, port, servername: `${this.name}-${service}.${this.namespace}.svc` };
  }

  async pods(component?: "database" | "pooler"): Promise<readonly Pod[]> {
    const { items } = JSON.parse(await this.kubectl("get", "pods", "-l", podsOf(this.name), "-o", "json"));
    return (items as PodJson[]).map(podOf).filter((pod) => component === undefined || pod.component === component);
  }

  exec(pod: string, ...command: string[]): Command {
    return this.command("kubectl", "exec", pod, "-c", "quorate", "--", ...command);
  }

  async status(): Promise<StatusJson & { readonly healthy: boolean }> {
    const { code, stdout, stderr } = await attempt(
      this.exec(`${this.name}-0`, "quorate", "status", "-o", "json"),
      "",
      30_000,
    );
    if (stdout === "") throw new Error(`quorate status failed: ${stderr}`);
    return { ...statusShape.parse(JSON.parse(stdout)), healthy: code === 0 };
  }

  /** Waits until the pods and the members are exactly those in the values, and the cluster is healthy. */
  untilHealthy(): Promise<{ readonly status: StatusJson; readonly pods: readonly Pod[] }> {
    const { replicas, witness, pooler } = this.values;
    const members = Array.from({ length: replicas }, (_, ordinal) => `${this.name}-${ordinal}`);
    if (witness?.enabled) members.push(`${this.name}-witness-0`);
    return eventually("a healthy cluster", async () => {
      const pods = await this.pods();
      const unready = pods.filter(({ ready }) => !ready).map(({ name }) => name);
      assert(unready.length === 0, `not ready: ${unready}`);
      assert.equal(pods.length, members.length + pooler.replicas, `the pods are ${pods.map(({ name }) => name)}`);
      const status = await this.status();
      const problems = status.nodes.flatMap(({ troubles, why_not }) => [why_not ?? [], troubles ?? []].flat());
      assert(status.healthy, `quorate status is not healthy: ${JSON.stringify(problems)}`);
      assert.deepEqual(status.ruleset?.cohort.toSorted(), members);
      assert(status.change == null, "a ruleset change is in progress");
      // After a short power failure, Kubernetes still reports the pods of the node as ready.
      assert((status.poolers?.length ?? 0) >= pooler.replicas, "not all poolers are connected");
      return { status, pods };
    });
  }

  async untilRolledOut(...workloads: string[]): Promise<void> {
    for (const workload of workloads) await this.kubectl("rollout", "status", workload, TIMEOUT);
  }

  async switchOver(pod: string): Promise<void> {
    await run(this.exec(pod, "quorate", "switchover", "--to", pod, "--deadline", "30s"));
  }

  /** Any change of a pod makes the kubelet update its mounted ConfigMaps and Secrets at once, not within 90 s. */
  async refreshMounts(): Promise<void> {
    await this.kubectl(
      "annotate",
      "--overwrite",
      "pods",
      "-l",
      podsOf(this.name),
      `quorate-test/refreshed=${Date.now()}`,
    );
  }

  /** Pods, events, status and the end of each log. */
  async diagnostics(): Promise<string> {
    const output = async (command: Command, lines = 200) => {
      const { stdout, stderr } = await attempt(command, "", 20_000);
      return `$ ${command.join(" ")}\n${(stdout + stderr).split("\n").slice(-lines).join("\n")}`;
    };
    const kubectl = (...args: string[]) => this.command("kubectl", ...args);
    const sections = [
      await output(kubectl("get", "nodes,pods,pvc,pdb,endpointslices", "-o", "wide")),
      await output(kubectl("get", "events", "--sort-by=.lastTimestamp"), 30),
      await output(this.exec(`${this.name}-0`, "quorate", "status")),
    ];
    const { stdout } = await attempt(kubectl("get", "pods", "-o", "name"), "", 20_000);
    for (const pod of stdout.split("\n").filter((name) => name !== ""))
      sections.push(await output(kubectl("logs", pod, "--all-containers", "--timestamps", "--tail=40")));
    return `${sections.join("\n")}\n`;
  }
}
