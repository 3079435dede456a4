import { dirname, join } from "node:path";
import { Failure } from "../../core/failure.js";
import type { Policy } from "../../core/ruleset/policy.js";
import type { LocalCluster } from "../../local_cluster/cluster.js";
import { isHealthy } from "../../local_cluster/cluster_status.js";
import { leaderOf, rounded } from "../../local_cluster/failover.js";
import type { ClusterPlan, NodePlan } from "../../local_cluster/plan.js";
import { quorateCommand } from "../../local_cluster/sidecars.js";
import { wallMs } from "../../local_cluster/waiting.js";
import type { Writer } from "../../local_cluster/writer.js";
import { errorMessage } from "../../platform/errors.js";
import { abortAfter } from "../../platform/polling.js";
import { programOutput } from "../../platform/process/run_program.js";

export const HOME_REGION = "east";

/** The nodes of deploy/examples/regions/witness-site.yaml. */
const LAYOUT: readonly Pick<NodePlan, "id" | "region" | "witness">[] = [
  { id: "a1", region: HOME_REGION },
  { id: "a2", region: HOME_REGION },
  { id: "b1", region: "west" },
  { id: "b2", region: "west" },
  { id: "w1", region: "third", witness: true },
];
const POLICY: Policy = "majority";
const SWITCHOVER_TIMEOUT_MS = 90_000;

/** The options that `--regions` implies. */
export const REGION_OPTIONS = { nodes: LAYOUT.length, policy: POLICY, fault: "region" } as const;

/** Spreads the nodes of a plan over two regions and a third site with the witness. */
export function inRegions(plan: ClusterPlan): ClusterPlan {
  const nodes = plan.nodes.map((planned, index) => {
    const node = { ...planned, ...LAYOUT[index] };
    return { ...node, dataDir: join(dirname(node.dataDir), node.id) };
  });
  return { ...plan, nodes, sections: { regions: { home: HOME_REGION } } };
}

export function describeRegions(nodes: readonly NodePlan[]): string {
  const idsIn = (region: string) => nodes.flatMap((node) => (node.region === region ? [node.id] : [])).join(" and ");
  return (
    `${idsIn(HOME_REGION)} in the home region ${HOME_REGION}, ${idsIn("west")} in region west, ${idsIn("third")} at ` +
    "a third site; a commit is acknowledged once three nodes at two or more sites have flushed it"
  );
}

export interface Switchback {
  readonly new_leader: string;
  /** From the old leader's last acknowledgement to the new leader's first. */
  readonly outage_ms: number;
}

/** Runs `quorate switchover --region` under load, and waits until a leader in the home region acknowledges a write. */
export async function switchBack(cluster: LocalCluster, writer: Writer, signal: AbortSignal): Promise<Switchback> {
  const limited = abortAfter(SWITCHOVER_TIMEOUT_MS, signal);
  const args = [quorateCommand(), "switchover", "--region", HOME_REGION, "-c", cluster.paths.config];
  const [gap] = await Promise.all([
    writer.gapSince(wallMs(), limited),
    programOutput(process.execPath, args, { signal: limited }),
  ]).catch((error: unknown) => {
    throw new Failure("demo_failed", `could not switch back to region ${HOME_REGION}: ${errorMessage(error)}`);
  });
  const status = await cluster.untilStatus(
    `a leader in region ${HOME_REGION}`,
    SWITCHOVER_TIMEOUT_MS,
    (now) => isHealthy(now) && leaderOf(now).labels.region === HOME_REGION,
  );
  return { new_leader: leaderOf(status).id, outage_ms: rounded(gap.firstMs - gap.lastMs) };
}
