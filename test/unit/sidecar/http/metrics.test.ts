import { describe, expect, test } from "vitest";
import type { LogEvent } from "../../../../src/core/messages/effects.js";
import { EventMetrics } from "../../../../src/platform/telemetry/prometheus.js";
import { renderGauges } from "../../../../src/sidecar/http/gauges.js";
import { type PatroniMetricsInput, renderPatroniMetrics } from "../../../../src/sidecar/http/patroni_metrics.js";
import type { View, ViewResult } from "../../../../src/sidecar/http/view.js";
import { follower, leader, row } from "./fake_view.js";

const OPTIONS = { cluster: "shop", node: "n1", version: "0.1.0", nodeVersion: "20.20.2" };
const FIGURES = { cpuSeconds: 1.5, residentBytes: 5e7, startedUnixSeconds: 1.7e9 };

const FACTS: PatroniMetricsInput = {
  scope: "shop",
  nowUnixMs: 1_800_000_000_000,
  times: { startedUnixSeconds: 1_700_000_000.5, replayedUnixSeconds: null, replayPaused: false },
};

/** Returns the values by metric name, including only the labels that are not common to all metrics. */
async function gauges(viewOrResult: View | ViewResult): Promise<Record<string, number>> {
  const observed: ViewResult = "kind" in viewOrResult ? viewOrResult : { kind: "current", view: viewOrResult };
  return valuesOf(await renderGauges(observed, FIGURES, OPTIONS));
}

function valuesOf(text: string): Record<string, number> {
  const values: Record<string, number> = {};
  for (const line of text.split("\n")) {
    const [, name, labels = "", value] = /^([a-z_]+)(?:\{(.*)\})? (\S+)$/.exec(line) ?? [];
    if (name === undefined) continue;
    const specific = labels.split(",").filter((label) => !/^(cluster|node|scope|name)="/.test(label));
    values[specific.join() === "" ? name : `${name} ${specific.join()}`] = Number(value);
  }
  return values;
}

function logEvent(mark: string, data: LogEvent["data"] = {}): LogEvent {
  return { kind: "note", level: "info", mark, text: mark, data };
}

describe("gauges", () => {
  test("of a witness omit the PostgreSQL metrics", async () => {
    const { local } = follower();
    const witness = follower({ standby: false, status: { ...local.status, witness: { from: 0x1000000n } } });
    expect(await gauges(witness)).not.toHaveProperty("quorate_postgres_up");
    const compat = valuesOf(await renderPatroniMetrics(witness, FACTS));
    expect(compat).toMatchObject({ patroni_postgres_running: 0, patroni_replica: 0 });
    expect(compat).not.toHaveProperty("patroni_postgres_state");
    expect(compat).not.toHaveProperty("patroni_xlog_replayed_location");
  });

  test("of replay: each standby reports its own lag, and the leader the expected failover time", async () => {
    const lagging = row("n2", { replay_lag_bytes: 9000, replay_lag_ms: 4500, replay_bytes_per_s: 2000 });
    const cluster = { nodes: [row("n1"), lagging] };
    const [ofLeader, ofStandby] = [await gauges(leader({}, cluster)), await gauges(follower({}, cluster))];
    expect(ofLeader).toMatchObject({
      quorate_expected_failover_seconds: 1.5,
      'quorate_member_replay_lag_bytes member="n2"': 9000,
    });
    expect(ofLeader).not.toHaveProperty("quorate_replay_lag_bytes");
    expect(ofStandby).toMatchObject({
      quorate_replay_lag_bytes: 9000,
      quorate_replay_lag_seconds: 4.5,
      quorate_replay_bytes_per_second: 2000,
    });
    expect(ofStandby).not.toHaveProperty("quorate_expected_failover_seconds");
  });

  test("of a leader", async () => {
    expect(await gauges(leader())).toMatchObject({
      quorate_loop_fresh: 1,
      quorate_postgres_up: 1,
      quorate_primary: 1,
      quorate_replica: 0,
      quorate_term: 3,
      quorate_promised_term: 3,
      quorate_timeline: 3,
      quorate_leader_known: 1,
      quorate_ruleset_term: 3,
      quorate_flush_lsn_bytes: 0x3000400,
      quorate_quorum_lsn_bytes: 0x3000300,
      quorate_quorum_lag_bytes: 256,
      quorate_policy_satisfied: 1,
      quorate_failures_tolerated: 1,
      quorate_blocked: 0,
      'quorate_member_reachable member="n2"': 1,
      'quorate_member_ack_age_seconds member="n3"': 0.04,
      process_cpu_seconds_total: 1.5,
      process_resident_memory_bytes: 5e7,
    });
  });

  test("of a follower omit the leader-only metrics instead of reporting zero", async () => {
    const values = await gauges(follower());
    expect(values).toMatchObject({ quorate_primary: 0, quorate_replica: 1, quorate_streaming: 1 });
    for (const name of ["quorate_policy_satisfied", "quorate_failures_tolerated", "quorate_quorum_lsn_bytes"])
      expect(values).not.toHaveProperty(name);
  });

  test("a leader without streaming followers has no quorum", async () => {
    const alone = [row("n1"), row("n2", { streaming: false }), row("n3", { reachable: false })];
    expect(await gauges(leader({}, { nodes: alone, survives: [] }))).toMatchObject({
      quorate_policy_satisfied: 0,
      quorate_failures_tolerated: 0,
      'quorate_member_reachable member="n3"': 0,
    });
    const elsewhere = [row("n1"), row("n2", { term: 2 }), row("n3", { voter: false })];
    expect(await gauges(leader({}, { nodes: elsewhere }))).toMatchObject({ quorate_policy_satisfied: 0 });
  });

  test("one failure is tolerated if a whole zone may fail but not any two nodes", async () => {
    const ids = ["n1", "n2", "n3", "n4", "n5", "n6"];
    const nodes = ids.map((id, i) => row(id, { labels: { zone: "abc".charAt(i / 2) } }));
    const policy = { spread: "zone", at_least: 2 } as const;
    const ruleset = {
      number: [3, 0],
      decided: true,
      durable_standby_reads: "all" as const,
      policy,
      cohort: ids,
      members: [],
    };
    const zones = {
      nodes,
      ruleset,
      survives: [
        ["n1", "n2"],
        ["n3", "n4"],
      ],
    };
    expect(await gauges(leader({}, zones))).toMatchObject({ quorate_failures_tolerated: 1 });
  });

  test("of the lease exist only if leases are enabled", async () => {
    expect(await gauges(leader({ leaseLeftMs: 750 }))).toMatchObject({ quorate_lease_seconds: 0.75 });
    expect(await gauges(leader())).not.toHaveProperty("quorate_lease_seconds");
  });

  test("of a sidecar with an unresponsive main loop are limited to process metrics", async () => {
    const names = Object.keys(await gauges({ kind: "stuck", reason: "x" })).map((name) => name.split(" ")[0]);
    expect(names).toEqual([
      ...["process_cpu_seconds_total", "quorate_build_info", "quorate_loop_fresh", "process_resident_memory_bytes"],
      "process_start_time_seconds",
    ]);
    expect(await gauges({ kind: "stuck", reason: "x" })).toMatchObject({ quorate_loop_fresh: 0 });
  });

  test("are also exported under the names of Patroni", async () => {
    const text = await renderPatroniMetrics(leader(), FACTS);
    expect(text).toContain('patroni_primary{scope="shop",name="n1"} 1');
    expect(valuesOf(text)).toMatchObject({
      patroni_version: 40_104,
      patroni_master: 1,
      patroni_postgres_running: 1,
      patroni_replica: 0,
      patroni_xlog_location: 0x3000400,
      patroni_postgres_state: 5,
      patroni_postgres_server_version: 150018,
      patroni_postgres_timeline: 3,
      patroni_cluster_unlocked: 0,
      patroni_postmaster_start_time: 1_700_000_000.5,
      patroni_xlog_replayed_timestamp: 0,
      patroni_failover_priority: 1,
    });
    const times = { startedUnixSeconds: 1_700_000_000, replayedUnixSeconds: 1_800_000_000.25, replayPaused: true };
    expect(valuesOf(await renderPatroniMetrics(follower(), { ...FACTS, times }))).toMatchObject({
      patroni_primary: 0,
      patroni_replica: 1,
      patroni_quorum_standby: 1,
      patroni_xlog_location: 0,
      patroni_xlog_received_location: 0x3000300,
      patroni_xlog_replayed_location: 0x3000200,
      patroni_xlog_replayed_timestamp: 1_800_000_000.25,
      patroni_xlog_paused: 1,
    });
  });

  test("all Patroni metrics exist, except those that need a response from an unresponsive PostgreSQL", async () => {
    const names = async (times: typeof FACTS.times | null) =>
      Object.keys(valuesOf(await renderPatroniMetrics(leader(), { ...FACTS, times }))).sort();
    const all = await names(FACTS.times);
    expect(all).toEqual([...PATRONI_NAMES, "master"].map((name) => `patroni_${name}`).sort());
    const withoutTimes = await names(null);
    const missing = ["postmaster_start_time", "xlog_paused", "xlog_replayed_timestamp"].map(
      (name) => `patroni_${name}`,
    );
    expect(all.filter((name) => !withoutTimes.includes(name))).toEqual(missing);
  });

  test("patroni_dcs_last_seen is the last time that enough nodes for an election were reachable", async () => {
    const observed = async (ages: readonly (number | null)[]) => {
      const nodes = ages.map((age, i) => row(`n${i + 1}`, { seen_age_ms: age }));
      return valuesOf(await renderPatroniMetrics(leader({}, { nodes }), FACTS)).patroni_dcs_last_seen;
    };
    expect(await observed([0, 100, 90_000])).toBe(1_799_999_999);
    expect(await observed([0, 60_000, 90_000])).toBe(1_799_999_940);
    expect(await observed([0, null, null])).toBeUndefined();
  });

  test("the priority of a node that is not eligible to lead is 0", async () => {
    const members = ["n1", "n2"].map((id) => ({ id, labels: {}, lead: id === "n2", priority: 5 }));
    const ruleset = {
      number: [3, 0],
      decided: true,
      durable_standby_reads: "all" as const,
      policy: "majority" as const,
      cohort: ["n1", "n2"],
      members,
    };
    const priority = async (of: typeof leader) =>
      valuesOf(await renderPatroniMetrics(of({}, { ruleset }), FACTS)).patroni_failover_priority;
    expect([await priority(leader), await priority(follower)]).toEqual([0, 5]);
  });
});

/** All metrics of Patroni 4.1.4. */
const PATRONI_NAMES = [
  ...["version", "postgres_running", "postmaster_start_time", "primary", "xlog_location", "standby_leader", "replica"],
  ...["sync_standby", "quorum_standby", "xlog_received_location", "xlog_replayed_location", "xlog_replayed_timestamp"],
  ...[
    "xlog_paused",
    "postgres_streaming",
    "postgres_in_archive_recovery",
    "postgres_server_version",
    "cluster_unlocked",
  ],
  ...["failsafe_mode_is_active", "failsafe_mode_enabled", "failsafe_member", "postgres_timeline", "dcs_last_seen"],
  ...["pending_restart", "is_paused", "postgres_state", "failover_priority"],
];

describe("counters", () => {
  test("count log events, elections by result and cause, phase durations, and rejoins by method", async () => {
    const metrics = new EventMetrics({ cluster: "shop", node: "n1" });
    metrics.recordEvent(logEvent("recruiting", { first_hand: true }));
    metrics.recordEvent(logEvent("chosen", { recruit_ms: 90 }));
    metrics.recordEvent(logEvent("established", { promote_ms: 250, establish_ms: 40 }));
    metrics.recordEvent(logEvent("elected"));
    metrics.recordEvent(logEvent("recruiting", { first_hand: false }));
    metrics.recordEvent(logEvent("election_ended"));
    for (const mark of ["cloning", "swapped"]) metrics.recordEvent(logEvent(mark));
    metrics.recordEvent(logEvent("streaming", { method: "clone" }));
    metrics.recordStateWrite(3);
    const values = valuesOf(await metrics.registry.metrics());
    expect(values).toMatchObject({
      'quorate_notes_total mark="recruiting",level="info"': 2,
      'quorate_elections_total result="begun",cause="first_hand"': 1,
      'quorate_elections_total result="won",cause="first_hand"': 1,
      'quorate_elections_total result="begun",cause="silence"': 1,
      'quorate_elections_total result="given_up",cause="silence"': 1,
      'quorate_elections_total result="won",cause="silence"': 0,
      'quorate_election_phase_seconds_sum phase="recruit"': 0.09,
      'quorate_election_phase_seconds_sum phase="promote"': 0.25,
      'quorate_election_phase_seconds_count phase="establish"': 1,
      'quorate_rejoins_total method="clone",outcome="done"': 1,
      'quorate_rejoins_total method="clone",outcome="streams"': 1,
      quorate_promise_fsync_seconds_sum: 0.003,
    });
  });
});
