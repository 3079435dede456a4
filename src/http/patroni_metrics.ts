/**
 * `/metrics?compat=patroni`: the same facts under Patroni's metric names, for existing dashboards. A metric whose value is
 * unknown is left out. https://patroni.readthedocs.io/en/latest/rest_api.html#monitoring-endpoint
 */
import { Gauge, Registry } from "prom-client";
import type { Snapshot } from "../api/status_snapshot.js";
import { sufficesForAny } from "../core/quorum/sufficiency.js";
import { rulesShown } from "../core/status/outlook.js";
import { servesReads, servesWrites } from "./health.js";
import { PATRONI_VERSION, versionNumber } from "./patroni.js";
import type { View } from "./view.js";

/** What only Postgres knows, at this moment. */
export interface PostgresTimes {
  readonly startedUnixSeconds: number;
  readonly replayedUnixSeconds: number | null;
  readonly replayPaused: boolean;
}

export interface PatroniFacts {
  readonly scope: string;
  readonly nowUnixMs: number;
  /** Null if Postgres does not answer. */
  readonly times: PostgresTimes | null;
}

type SetGauge = (name: string, help: string, value: number | null) => void;

/** Patroni's numbers for the states of Postgres. It has none for `unknown`. */
const STATE_NUMBERS = { running: 5, starting: 6, stopped: 12, cloning: 4, rewinding: 9, failed: 8 } as const;

export async function patroniText(view: View, facts: PatroniFacts): Promise<string> {
  const registry = new Registry();
  const gauge: SetGauge = (name, help, value) => {
    if (value === null) return;
    const metric = new Gauge({ name: `patroni_${name}`, help, labelNames: ["scope", "name"], registers: [registry] });
    metric.set({ scope: facts.scope, name: view.own.id }, value);
  };
  setOwn(gauge, view);
  setTimes(gauge, facts);
  setCluster(gauge, view, facts);
  return registry.metrics();
}

function setOwn(gauge: SetGauge, view: View): void {
  const { own } = view;
  const { status } = own;
  const leads = servesWrites(own);
  const listed = servesReads(own) && status.streaming && status.voter;
  const runs = own.alive && status.witness === undefined;
  const lsn = (value: bigint | null) => (value === null ? 0 : Number(value));
  gauge("postgres_running", "1 if Postgres is running", Number(runs));
  gauge("primary", "1 if this node is the leader", Number(leads));
  gauge("master", "patroni_primary, as dashboards for Patroni before 4.0 ask for it", Number(leads));
  gauge("standby_leader", "Quorate has no standby clusters", 0);
  gauge("replica", "1 if this node is a replica", Number(own.standby && own.alive));
  gauge("sync_standby", "Quorate's standbys are quorum standbys", 0);
  gauge("quorum_standby", "1 if this node's acknowledgements count", Number(listed));
  gauge("xlog_location", "Location of the WAL on the leader, 0 on a replica", leads ? lsn(status.flushLsn) : 0);
  gauge("xlog_received_location", "Received WAL of a replica, 0 on the leader", leads ? 0 : lsn(status.flushLsn));
  // Dashboards subtract it from what was received: a witness that replays nothing would lag by its whole log.
  const replayed = status.witness !== undefined ? null : leads ? 0 : lsn(status.replayLsn);
  gauge("xlog_replayed_location", "Replayed WAL of a replica, 0 on the leader", replayed);
  gauge("postgres_streaming", "1 if Postgres is streaming", Number(status.streaming));
  gauge("postgres_in_archive_recovery", "Quorate's standbys replay no archive", 0);
  gauge("postgres_server_version", "server_version_num", versionNumber(status.facts.postgresVersion));
  gauge("postgres_timeline", "Timeline of the last record", Number(status.position.timeline));
  const waits = (status.settings?.pending.length ?? 0) > 0;
  gauge("pending_restart", "1 if a setting waits for a restart of Postgres", Number(waits));
  gauge("postgres_state", "Numeric state of Postgres", runs ? STATE_NUMBERS.running : stateNumber(view));
}

function setTimes(gauge: SetGauge, { times }: PatroniFacts): void {
  if (times === null) return;
  gauge("postmaster_start_time", "When Postgres started, in Unix seconds", times.startedUnixSeconds);
  const replayed =
    "When the last transaction was committed that a replica has replayed, in Unix seconds, 0 if there is none";
  gauge("xlog_replayed_timestamp", replayed, times.replayedUnixSeconds ?? 0);
  gauge("xlog_paused", "1 if replay is paused", Number(times.replayPaused));
}

function setCluster(gauge: SetGauge, { own, cluster }: View, { nowUnixMs }: PatroniFacts): void {
  const seen = cluster();
  // 4.1.4 is 040104.
  const version = PATRONI_VERSION.split(".").reduce((number, part) => 100 * number + Number(part), 0);
  gauge("version", "The version of Patroni whose metrics these are", version);
  gauge("cluster_unlocked", "1 if there is no leader", Number(seen.leader === null || !seen.established));
  gauge("is_paused", "1 if automatic failover is off", Number(seen.paused));
  for (const name of ["failsafe_mode_is_active", "failsafe_mode_enabled", "failsafe_member"])
    gauge(name, "Quorate has no store to do without", 0);
  const ageMs = quorumSeenAgeMs(seen);
  const heard = "When this node last heard enough nodes to elect a leader, in Unix seconds";
  gauge("dcs_last_seen", heard, ageMs === null ? null : Math.floor((nowUnixMs - ageMs) / 1000));
  const member = seen.ruleset?.members.find(({ id }) => id === own.id);
  const priority = member?.lead === true ? member.priority : 0;
  gauge("failover_priority", "Priority of this node, 0 if it never leads", seen.ruleset === null ? null : priority);
}

/** How long ago this node heard the last one of those that could elect a leader; null if it never heard so many. */
function quorumSeenAgeMs(seen: Snapshot): number | null {
  const rules = rulesShown(seen);
  if (rules === null) return null;
  const heard = new Set<string>();
  const ages = seen.nodes.flatMap(({ id, seen_age_ms: ageMs }) => (ageMs === null ? [] : [{ id, ageMs }]));
  for (const { id, ageMs } of ages.sort((a, b) => a.ageMs - b.ageMs)) {
    heard.add(id);
    if (sufficesForAny([rules], heard)) return ageMs;
  }
  return null;
}

function stateNumber({ own }: View): number | null {
  const { postgres } = own.status;
  // Postgres runs but does not answer: Patroni has no number for that.
  return postgres === "running" ? null : STATE_NUMBERS[postgres];
}
