/** Builds the input of decide.ts from the core's state and the running configuration of the peers. */

import * as z from "zod";
import type { ClusterConfig, NodeConfig } from "../../../config/cluster_config.js";
import { lookUp } from "../../../core/lookup.js";
import { isGuardInactive, isGuardProblem } from "../../../core/messages/commit_guard.js";
import { restartRecordOf } from "../../../core/sidecar_restart/restart_record.js";
import type { State } from "../../../core/state/state.js";
import { clusterState, type HealthInput, hasPostgres } from "../../../core/status/cluster_state.js";
import { isSoleSlotProblem } from "../../../core/view/slot_loss.js";
import { fetchConfiguration } from "../../../grpc/admin_client.js";
import type { Snapshot } from "../../../json_output/status_snapshot.js";
import { redactText } from "../../../platform/telemetry/redact.js";
import type { TlsMaterial } from "../../../platform/tls/material.js";
import type { ClusterView, NodeView } from "../decide.js";
import { QUEUED, RELOAD_PENDING_CODES, RUNNING } from "./problems.js";

const DEADLINE_MS = 3000;

const runningNodes = z.array(
  z.object({
    id: z.string(),
    postgres: z.object({ port: z.number(), settings: z.record(z.string(), z.string()) }),
    timings: z.object({ detect_ms: z.number() }),
  }),
);
const runningShape = z.object({ values: z.object({ nodes: runningNodes }) });
type RunningNodes = Readonly<z.infer<typeof runningNodes>>;

/** Omits paths and addresses, which may differ between hosts. Peers report their values redacted. */
function comparableText(nodes: RunningNodes): string {
  return JSON.stringify(
    nodes.map(({ id, postgres }) => [
      id,
      postgres.port,
      Object.entries(postgres.settings)
        .map(([name, value]) => `${name}=${redactText(value)}`)
        .sort(),
    ]),
  );
}

/** The configurations that the peers run with. Each is fetched once per sidecar start, and only when it is needed. */
export class PeerConfigurations {
  private readonly known = new Map<string, { readonly sidecarStart: string; readonly nodes: RunningNodes }>();
  private readonly fetching = new Set<string>();

  constructor(
    private readonly cluster: string,
    private readonly tls: () => TlsMaterial | null,
  ) {}

  /** Returns null, and starts a request, if the configuration of this sidecar is not known yet. */
  get(peer: NodeConfig, sidecarStart: string): RunningNodes | null {
    const known = this.known.get(peer.id);
    if (known?.sidecarStart === sidecarStart) return known.nodes;
    if (this.fetching.has(peer.id)) return null;
    this.fetching.add(peer.id);
    const { id, host, port, data_dir: dataDir } = peer;
    const query = { node: id, host, port, dataDir, cluster: this.cluster, deadlineMs: DEADLINE_MS, tls: this.tls() };
    void fetchConfiguration(query).then((reply) => {
      this.fetching.delete(id);
      const nodes = reply.ok ? parseNodes(reply.json) : null;
      if (nodes !== null) this.known.set(id, { sidecarStart, nodes });
    });
    return null;
  }
}

/** Null for a response that is not understood. The status then names the peer as the node that this one waits for. */
function parseNodes(json: string): RunningNodes | null {
  try {
    return runningShape.parse(JSON.parse(json), { jitless: true }).values.nodes;
  } catch {
    return null;
  }
}

type Row = Snapshot["nodes"][number];

const hasCode = ({ troubles }: Row, codes: readonly string[]) =>
  troubles?.some(({ code }) => codes.includes(code)) === true;

export function isBusy({ config, volatile }: State, row: Row): boolean {
  if (row.id === config.self) return (volatile.restart ?? volatile.leaderTransfer ?? volatile.restore ?? null) !== null;
  // A sidecar that is stopped permanently announces a restart too, so the announcement expires.
  const backWithinMs = lookUp(volatile.peers, row.id)?.status?.backWithinMs ?? 0;
  return backWithinMs > (row.seen_age_ms ?? 0) || hasCode(row, [RUNNING.code]);
}

/** @param file the content of this node's file, which may not be applied yet. */
export function buildClusterView(
  state: State,
  snapshot: Snapshot,
  file: ClusterConfig,
  configurations: PeerConfigurations,
): ClusterView {
  const { config, volatile } = state;
  const fileText = comparableText(file.nodes);
  const views = snapshot.nodes.map((row): NodeView => {
    const { id, reachable, postgres } = row;
    const peer = file.nodes.find((node) => node.id === id);
    const sidecarStart = lookUp(volatile.peers, id)?.status?.sidecarStart;
    const running =
      reachable && peer !== undefined && sidecarStart !== undefined ? configurations.get(peer, sidecarStart) : null;
    return {
      id,
      member: snapshot.ruleset?.cohort.includes(id) === true,
      available: postgres === "running" && (id === snapshot.leader || row.streaming),
      rejoining: postgres === "cloning" || postgres === "rewinding",
      mayLead: row.eligible && row.voter && hasPostgres(row) && row.takeover?.state !== "unfit",
      reloadPending: hasCode(row, RELOAD_PENDING_CODES),
      restartPending: (row.pending_restart ?? []).length > 0,
      queued: hasCode(row, [QUEUED.code]),
      busy: isBusy(state, row),
      detectMs: running?.find((node) => node.id === id)?.timings.detect_ms ?? null,
      hasSameFile: running !== null && comparableText(running) === fileText,
    };
  });
  const self = views.find(({ id }) => id === config.self);
  if (self === undefined) throw new Error(`the status of the cluster does not include ${config.self}`);
  const cannotResume = volatile.leading !== null && restartRecordOf(state, 0) === null;
  return {
    self,
    peers: views.filter((view) => view !== self),
    leader: snapshot.established ? snapshot.leader : null,
    healthy: isHealthyForRestart(snapshot),
    paused: snapshot.paused,
    settingsUnconfirmed: snapshot.nodes.some((row) => row.reachable && hasCode(row, ["settings_unconfirmed"])),
    commitsBlocked: snapshot.blocked !== null,
    hasSoleSlots: volatile.leading !== null && volatile.postgres.problems.some(isSoleSlotProblem),
    membersChanging: snapshot.change !== null || cannotResume,
  };
}

/** A restart loads the commit guard, and one that cannot takes no protection from a server that has none. */
export function isHealthyForRestart(input: HealthInput): boolean {
  const nodes = input.nodes.map((node) =>
    node.troubles?.some(isGuardInactive) === true
      ? { ...node, troubles: node.troubles.filter((problem) => !isGuardInactive(problem) && !isGuardProblem(problem)) }
      : node,
  );
  return clusterState({ ...input, nodes }) === "healthy";
}

/** Changes whenever a member's sidecar or PostgreSQL restarts, even between two polls. */
export function processesKey({ volatile }: State, { nodes, ruleset, term }: Snapshot): string {
  const members = nodes.filter(({ id }) => ruleset?.cohort.includes(id));
  const starts = members.map(({ id, postmaster_pid }) => [
    postmaster_pid,
    lookUp(volatile.peers, id)?.status?.sidecarStart,
  ]);
  return JSON.stringify([term, starts]);
}
