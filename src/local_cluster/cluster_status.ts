import * as z from "zod";
import { withHint } from "../core/failure.js";
import { follows } from "../core/status/cluster_state.js";
import { type AdminQuery, fetchStatus } from "../grpc/admin_client.js";
import { statusShape } from "../json_output/schemas.js";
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
const localStatusShape = statusShape.extend({
  nodes: z.array(
    statusShape.shape.nodes.element.extend({
      streaming: z.boolean(),
      phases: phases.nullable(),
      rejoin: rejoin.nullable(),
    }),
  ),
});

export type LocalStatus = z.output<typeof localStatusShape>;
export type LocalStatusNode = LocalStatus["nodes"][number];
export type NodePhases = z.output<typeof phases>;

const DEADLINE_MS = 1000;

export type ClientTls = AdminQuery["tls"];
type Channels = NonNullable<AdminQuery["channels"]>;

interface SidecarAddress {
  readonly id: string;
  /** Defaults to loopback. */
  readonly host?: string;
  readonly port: number;
}

export interface ClusterAddresses {
  readonly cluster: string;
  readonly nodes: readonly SidecarAddress[];
}

/**
 * Runs `poll` with a function that returns the most up-to-date status among all sidecars, or null if none responds. It
 * keeps its connections, because opening one costs more than a query.
 */
export async function pollClusterStatus<T>(
  plan: ClusterAddresses,
  tls: ClientTls,
  poll: (fetch: () => Promise<LocalStatus | null>) => Promise<T>,
): Promise<T> {
  const channels: Channels = new Map();
  try {
    return await poll(() => fetchBest(plan, tls, channels));
  } finally {
    for (const channel of channels.values()) channel.close();
  }
}

async function fetchBest(plan: ClusterAddresses, tls: ClientTls, channels: Channels): Promise<LocalStatus | null> {
  const responses = await Promise.all(plan.nodes.map((node) => fetchNodeStatus(plan.cluster, node, tls, channels)));
  const received = responses.flatMap((response) => response ?? []);
  // Prefer the highest term, then the leader, whose status is the most complete.
  received.sort((a, b) => rank(b) - rank(a));
  return received[0]?.status ?? null;
}

interface NodeResponse {
  readonly id: string;
  readonly status: LocalStatus;
}

function rank({ id, status }: NodeResponse): number {
  return (status.term ?? 0) * 4 + (status.leader === id ? 2 : 0) + (status.established ? 1 : 0);
}

async function fetchNodeStatus(
  cluster: string,
  node: SidecarAddress,
  tls: ClientTls,
  channels: Channels,
): Promise<NodeResponse | null> {
  const reply = await fetchStatus({
    node: node.id,
    host: node.host ?? HOST,
    port: node.port,
    cluster,
    deadlineMs: DEADLINE_MS,
    tls,
    channels,
  });
  if (!reply.ok) return null;
  const parsed = localStatusShape.safeParse(JSON.parse(reply.json));
  return parsed.success ? { id: node.id, status: parsed.data } : null;
}

/** Whether a leader accepts clients, and all members vote, stream and listen. `quorate status` checks more. */
export function isHealthy(status: LocalStatus): boolean {
  return (
    status.leader !== null &&
    status.established &&
    status.rejects_clients !== true &&
    members(status).every((node) => describeNodeProblem(status, node) === null)
  );
}

/** One line that describes why the cluster is not healthy, for timeout messages. */
export function describeProblem(status: LocalStatus | null): string {
  if (status === null) return "no sidecar is responding";
  if (status.blocked !== null) return withHint(`blocked: ${status.blocked.reason}`, status.blocked.next_step, "open");
  if (status.leader === null) return "no leader";
  if (!status.established) return `${status.leader} is leader of term ${status.term} but not yet established`;
  if (status.rejects_clients === true) return `${status.leader} does not accept clients yet`;
  const problems = members(status).flatMap((node) => describeNodeProblem(status, node) ?? []);
  return problems.length === 0 ? "no problems found" : problems.join("; ");
}

/** Only members matter: a cluster is healthy even if other nodes are down. */
function members({ ruleset, nodes }: LocalStatus): readonly LocalStatusNode[] {
  return nodes.filter(({ id }) => ruleset === null || ruleset.cohort.includes(id));
}

function describeNodeProblem(status: LocalStatus, node: LocalStatusNode): string | null {
  if (!node.reachable) return `${node.id} is unreachable`;
  if (node.why_not !== null || !node.voter) return `${node.id}: ${node.why_not ?? "not a voter"}`;
  if (node.postgres !== "running") return `PostgreSQL state on ${node.id} is ${node.postgres ?? "unknown"}`;
  if (node.troubles?.some(({ code }) => code === "no_tcp_listener")) return `${node.id} has no TCP listener`;
  if (node.id === status.leader) return null;
  if (!follows(node) || node.term !== status.term) return `${node.id} is not following term ${status.term}`;
  return node.streaming ? null : `${node.id} is not streaming`;
}
