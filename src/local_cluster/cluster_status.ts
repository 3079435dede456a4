import * as z from "zod";
import { statusShape } from "../api/schemas.js";
import { follows } from "../core/status/cluster_state.js";
import { fetchStatus } from "../transport/admin_client.js";
import { HOST } from "./plan.js";

const phases = z.looseObject({
  term: z.number(),
  started_unix_ms: z.number(),
  recruit_ms: z.number(),
  promote_ms: z.number(),
  establish_ms: z.number(),
});

const rejoin = z.looseObject({
  term: z.number(),
  method: z.enum(["stream", "rewind", "clone"]),
  ms: z.number(),
  percent: z.number().nullable(),
});

/** The published status schema, extended with the fields that local clusters need. */
const demoStatusShape = statusShape.extend({
  nodes: z.array(
    statusShape.shape.nodes.element.extend({
      streaming: z.boolean(),
      phases: phases.nullable(),
      rejoin: rejoin.nullable(),
    }),
  ),
});

export type DemoStatus = z.output<typeof demoStatusShape>;
export type DemoStatusNode = DemoStatus["nodes"][number];
export type NodePhases = z.output<typeof phases>;

const DEADLINE_MS = 1000;

interface SidecarAddress {
  readonly id: string;
  /** Defaults to loopback. */
  readonly host?: string;
  readonly port: number;
}

interface Asked {
  readonly cluster: string;
  readonly nodes: readonly SidecarAddress[];
}

/** Returns the most up-to-date status among all sidecars, or null if none responds. */
export async function askCluster(plan: Asked): Promise<DemoStatus | null> {
  const answers = await Promise.all(plan.nodes.map((node) => askNode(plan.cluster, node)));
  const given = answers.flatMap((answer) => answer ?? []);
  // Prefer the highest term, then the leader, whose status is the most complete.
  given.sort((a, b) => rank(b) - rank(a));
  return given[0]?.status ?? null;
}

interface Answer {
  readonly id: string;
  readonly status: DemoStatus;
}

function rank({ id, status }: Answer): number {
  return (status.term ?? 0) * 4 + (status.leader === id ? 2 : 0) + (status.established ? 1 : 0);
}

async function askNode(cluster: string, node: SidecarAddress): Promise<Answer | null> {
  const reply = await fetchStatus({
    node: node.id,
    host: node.host ?? HOST,
    port: node.port,
    cluster,
    deadlineMs: DEADLINE_MS,
    tls: null,
  });
  if (!reply.ok) return null;
  const parsed = demoStatusShape.safeParse(JSON.parse(reply.json));
  return parsed.success ? { id: node.id, status: parsed.data } : null;
}

/** Uses the same criteria as `quorate status`. */
export function isHealthy(status: DemoStatus): boolean {
  return (
    status.leader !== null && status.established && cohort(status).every((node) => nodeTrouble(status, node) === null)
  );
}

/** One line that describes why the cluster is not healthy, for timeout messages. */
export function trouble(status: DemoStatus | null): string {
  if (status === null) return "no sidecar is responding";
  if (status.blocked !== null) return `blocked: ${status.blocked.reason}. Hint: ${status.blocked.next_step}`;
  if (status.leader === null) return "no leader";
  if (!status.established) return `${status.leader} is leader of term ${status.term} but not yet established`;
  const found = cohort(status).flatMap((node) => nodeTrouble(status, node) ?? []);
  return found.length === 0 ? "no problems found" : found.join("; ");
}

/** Only members matter: a cluster is healthy even if other nodes are down. */
function cohort({ ruleset, nodes }: DemoStatus): readonly DemoStatusNode[] {
  return nodes.filter(({ id }) => ruleset === null || ruleset.cohort.includes(id));
}

function nodeTrouble(status: DemoStatus, node: DemoStatusNode): string | null {
  if (!node.reachable) return `${node.id} is unreachable`;
  if (node.why_not !== null || !node.voter) return `${node.id}: ${node.why_not ?? "not a voter"}`;
  if (node.postgres !== "running") return `PostgreSQL state on ${node.id} is ${node.postgres ?? "unknown"}`;
  if (node.id === status.leader) return null;
  if (!follows(node) || node.term !== status.term) return `${node.id} is not following term ${status.term}`;
  return node.streaming ? null : `${node.id} is not streaming`;
}
