/** The gauges for Prometheus, computed at each scrape from the same view as the health endpoints. */
import { Counter, Gauge, Registry } from "prom-client";
import { satisfiedAll } from "../core/quorum/policy.js";
import { lossesLeft } from "../core/quorum/survival.js";
import { inForce } from "../core/ruleset/in_force.js";
import { isOnlyWarning } from "../core/status/cluster_state.js";
import { rulesShown } from "../core/status/outlook.js";
import { servesReads, servesWrites } from "./health.js";
import type { Look, View } from "./view.js";

export interface GaugeOptions {
  readonly cluster: string;
  readonly node: string;
  readonly version: string;
  readonly nodeVersion: string;
}

/** Figures of the sidecar's process, read at each scrape: they cost nothing in between. */
export interface ProcessFigures {
  readonly cpuSeconds: number;
  readonly residentBytes: number;
  readonly startedUnixSeconds: number;
}

type Labels = Readonly<Record<string, string>>;
type Sample = readonly [name: string, help: string, value: number | null, labels?: Labels];

/** Leaves out a gauge whose value is unknown now: a zero would be a claim. */
export async function gaugesText(look: Look, figures: ProcessFigures, options: GaugeOptions): Promise<string> {
  const { cluster, node, version, nodeVersion } = options;
  const registry = new Registry();
  registry.setDefaultLabels({ cluster, node });
  const fresh = look.kind === "seen";
  const samples: readonly Sample[] = [
    ["quorate_build_info", "Versions of this sidecar", 1, { version, node_version: nodeVersion }],
    [
      "quorate_loop_fresh",
      "1 if the sidecar's loop runs; if it hangs, the gauges of the cluster are missing",
      flag(fresh),
    ],
    ["process_resident_memory_bytes", "Resident memory of the sidecar", figures.residentBytes],
    ["process_start_time_seconds", "When the sidecar started, in seconds since 1970", figures.startedUnixSeconds],
    ...(look.kind === "seen"
      ? [...ownSamples(look.view), ...rejoinSamples(look.view), ...clusterSamples(look.view)]
      : []),
  ];
  const name = "process_cpu_seconds_total";
  const help = "Processor time of the sidecar, user and system";
  new Counter({ name, help, registers: [registry] }).inc(figures.cpuSeconds);
  const gauges = new Map<string, Gauge<string>>();
  for (const [gaugeName, text, value, labels = {}] of samples) {
    if (value === null) continue;
    let gauge = gauges.get(gaugeName);
    if (gauge === undefined) {
      gauge = new Gauge({ name: gaugeName, help: text, labelNames: Object.keys(labels), registers: [registry] });
      gauges.set(gaugeName, gauge);
    }
    gauge.set(labels, value);
  }
  return registry.metrics();
}

function ownSamples({ own }: View): readonly Sample[] {
  const { status } = own;
  return [
    [
      "quorate_postgres_up",
      "1 if the local Postgres runs and has answered lately; a witness has none",
      status.witness === undefined ? flag(own.alive) : null,
    ],
    ["quorate_primary", "1 if /primary answers 200: this node takes writes", flag(servesWrites(own))],
    ["quorate_replica", "1 if /replica answers 200: this node takes reads", flag(servesReads(own))],
    [
      "quorate_postgres_pending_restart",
      "Number of settings that need a restart of the local Postgres; quorate status names them",
      status.settings?.pending.length ?? 0,
    ],
    [
      "quorate_troubles",
      "Number of things that the next failover, start or backup of this node will prove wrong; quorate status names them",
      (status.troubles ?? []).filter((trouble) => !isOnlyWarning(trouble)).length,
    ],
    [
      "quorate_free_bytes",
      "Room left on that disk of this node that has the least, of data, WAL, tablespaces and state file",
      status.room?.freeBytes ?? null,
    ],
    ["quorate_streaming", "1 if this node receives WAL from the leader of its term", flag(status.streaming)],
    [
      "quorate_voter",
      "0 if this node does not vote, because it may lack data that it once acknowledged",
      flag(status.voter),
    ],
    ["quorate_term", "Term in which this node leads or follows, 0 for neither", Number(status.term)],
    [
      "quorate_promised_term",
      "Highest term that this node has promised; it refuses lower ones",
      Number(status.promise),
    ],
    ["quorate_timeline", "Timeline of this node's last record", Number(status.position.timeline)],
    ["quorate_flush_lsn_bytes", "End of the flushed WAL", lsn(status.flushLsn)],
    ["quorate_replay_lsn_bytes", "End of the replayed WAL of a standby", lsn(status.replayLsn)],
    ["quorate_quorum_lsn_bytes", "Leader only: end of the WAL that a quorum has", lsn(status.quorumLsn)],
    [
      "quorate_quorum_lag_bytes",
      "Leader only: WAL that no quorum has yet",
      status.quorumLsn === null || status.flushLsn === null
        ? null
        : Math.max(0, Number(status.flushLsn - status.quorumLsn)),
    ],
    [
      "quorate_lease_seconds",
      "Leader only: time left of its lease",
      own.leaseLeftMs === null ? null : own.leaseLeftMs / 1000,
    ],
  ];
}

/** Progress of a clone or a rewind of this node's data; absent while there is none. */
function rejoinSamples({ own: { status } }: View): readonly Sample[] {
  const { rejoin } = status.facts;
  if (rejoin?.work == null || rejoin.percent === null) return [];
  const { method, work, percent } = rejoin;
  const labels = { method, source: work.source, phase: work.phase };
  return [
    ["quorate_rejoin_ratio", "How much of a clone or a rewind is done, 0 to 1", percent / 100, labels],
    ["quorate_rejoin_bytes", "Copied by the clone or the rewind under way", work.bytes, labels],
    ["quorate_rejoin_total_bytes", "Size of the whole copy, as Postgres estimates it", work.totalBytes, labels],
    ["quorate_rejoin_bytes_per_second", "Rate of the copy now", work.bytesPerS, labels],
    ["quorate_rejoin_left_seconds", "Time left of the copy, at that rate", seconds(work.leftMs), labels],
    [
      "quorate_rejoin_attempt",
      "Number of this attempt; attempts that failed within the last hour count",
      work.attempt,
      labels,
    ],
  ];
}

/** A whole zone may fail where two nodes of two zones may not: the set that the status names is larger than any set. */
function mayFail(seen: ReturnType<View["cluster"]>): number {
  const rules = rulesShown(seen);
  const there = seen.nodes.filter(({ reachable, voter, role, streaming, lacks_room }) => {
    return reachable && voter && (role === "leader" || streaming) && lacks_room !== true;
  });
  const any =
    rules === null
      ? 0
      : lossesLeft(
          rules,
          there.map(({ id }) => id),
        );
  return Math.min(seen.survives[0]?.length ?? 0, any);
}

function clusterSamples(view: View): readonly Sample[] {
  const seen = view.cluster();
  const { ruleset, blocked } = seen;
  const leads = view.own.leads;
  const own = seen.nodes.find(({ id }) => id === view.own.id);
  return [
    ["quorate_replay_lag_bytes", "WAL that this standby has flushed and not replayed", own?.replay_lag_bytes ?? null],
    ["quorate_replay_lag_seconds", "Estimated time to replay that WAL", seconds(own?.replay_lag_ms ?? null)],
    [
      "quorate_replay_bytes_per_second",
      "Replay rate of this node, measured when it last had a backlog",
      own?.replay_bytes_per_s ?? null,
    ],
    [
      "quorate_expected_failover_seconds",
      "Leader only: failure detection timeout plus the replay time of the node that would be elected",
      leads ? seconds(seen.failover_estimate?.total_ms ?? null) : null,
    ],
    [
      "quorate_leader_known",
      "1 if this node sees an established leader",
      flag(seen.leader !== null && seen.established),
    ],
    ["quorate_ruleset_term", "First part of the number of the newest ruleset", ruleset?.number[0] ?? null],
    ["quorate_ruleset_subterm", "Second part of the number of the newest ruleset", ruleset?.number[1] ?? null],
    ["quorate_ruleset_decided", "1 if the newest ruleset is decided", ruleset === null ? null : flag(ruleset.decided)],
    [
      "quorate_policy_satisfied",
      "Leader only: 1 if it and the followers that stream now are a quorum",
      leads ? quorumStreams(view) : null,
    ],
    [
      "quorate_failures_tolerated",
      "Leader only: number of nodes that may fail now, whichever they are, and the cluster goes on by itself",
      leads ? mayFail(seen) : null,
    ],
    [
      "quorate_blocked",
      "1 if something is blocked, such as writes or an election; quorate explain says why",
      flag(blocked !== null),
    ],
    ...seen.nodes
      .filter(({ id }) => id !== view.own.id)
      .flatMap((node): Sample[] => {
        const labels = { member: node.id };
        return [
          ["quorate_member_reachable", "1 if the member's sidecar is heard", flag(node.reachable), labels],
          ["quorate_member_voter", "1 if the member's vote counts", flag(node.voter), labels],
          [
            "quorate_member_seen_age_seconds",
            "Time since the member was last heard",
            seconds(node.seen_age_ms),
            labels,
          ],
          ["quorate_member_lag_bytes", "WAL of the leader that the member has not flushed", node.lag_bytes, labels],
          [
            "quorate_member_replay_lag_bytes",
            "WAL that the member has flushed and not replayed",
            node.replay_lag_bytes,
            labels,
          ],
          [
            "quorate_member_ack_age_seconds",
            "Leader only: time since the member last acknowledged more WAL",
            seconds(node.ack_age_ms),
            labels,
          ],
        ];
      }),
  ];
}

/** Whether the leader and the followers that stream from it are a quorum, under all rules in force. */
function quorumStreams({ own, cluster }: View): number {
  const rules = inForce(own.status.rulesets);
  if (rules === undefined) return 0;
  const streaming = cluster()
    .nodes.filter((node) => node.reachable && node.streaming && node.voter && node.term === Number(own.status.term))
    .map(({ id }) => id);
  return flag(satisfiedAll(rules.rulesInForce, own.id, new Set([own.id, ...streaming])));
}

function flag(yes: boolean): number {
  return yes ? 1 : 0;
}

function seconds(ms: number | null): number | null {
  return ms === null ? null : ms / 1000;
}

function lsn(value: bigint | null): number | null {
  return value === null ? null : Number(value);
}
