/** `quorate status` and the alerts agree: promtool evaluates the shipped rules on what the exporters print. */
import { describe, expect, test } from "vitest";
import { operatorCause } from "../../../../src/core/messages/admin_requests.js";
import { NODE_PROBLEMS, receivedCode } from "../../../../src/core/messages/status_codes.js";
import { clusterState, type DEGRADED_REASONS } from "../../../../src/core/status/cluster_state.js";
import type { Readings } from "../../../../src/core/status/readings.js";
import type { Snapshot } from "../../../../src/json_output/status_snapshot.js";
import { EventMetrics } from "../../../../src/platform/telemetry/prometheus.js";
import { renderGauges } from "../../../../src/sidecar/http/gauges.js";
import type { View } from "../../../../src/sidecar/http/view.js";
import { CLUSTER, detachedStandby, follower, leader, row } from "./fake_view.js";
import { firedAlerts, lastingAlerts, NEEDS_PROMTOOL } from "./promtool.js";

type Change = Partial<Snapshot>;

const [DAY_MS, GB] = [86_400_000, 2 ** 30];
const CLUSTERS_PER_RUN = 25;
const UNFIT = { takeover: { state: "unfit", risks: [] } };

function scrape(view: View, readings: Readings = {}, cluster = "shop"): Promise<string> {
  const stats = { cpuSeconds: 1, residentBytes: 1, startedUnixSeconds: 1 };
  const labels = { cluster, node: view.local.id, version: "0", nodeVersion: "0" };
  return renderGauges({ kind: "current", view }, stats, labels, readings);
}

async function scrapeBoth(change: Change, cluster?: string): Promise<string> {
  return (await scrape(leader({}, change), {}, cluster)) + (await scrape(follower({}, change), {}, cluster));
}

const problems = (code: string) => [{ code: receivedCode(code), text: "", next: "" }];
const onStandby = (change: Parameters<typeof row>[1]): Change => ({ nodes: [row("n1"), row("n2", change), row("n3")] });
const firedInShop = async (scrapes: readonly string[], intervalS?: number) =>
  (await firedAlerts(scrapes, intervalS)).get("shop") ?? [];

/** The compiler requires an entry for each reason. */
const DEGRADED: Record<keyof typeof DEGRADED_REASONS, readonly [Change, ...Change[]]> = {
  history_forked: [onStandby({ troubles: problems("history_forked") })],
  commits_discarded: [onStandby({ troubles: problems("commits_discarded") })],
  primary_unsupervised: [{ unsupervised: { node: "n1", for_ms: 9000, failover_in_ms: null } }],
  paused: [{ paused: true }],
  member_unhealthy: [
    { nodes: [row("n1"), row("n2")] },
    onStandby({ reachable: false }),
    onStandby({ voter: false }),
    onStandby({ postgres: "cloning" }),
    onStandby({ why_not: "wiped" }),
    onStandby({ streaming: false }),
    onStandby({ term: 2 }),
    onStandby({ role: "none" }),
    onStandby({ takeover: { state: "unchecked", risks: [] } }),
  ],
  no_fit_successor: [{ nodes: [row("n1"), row("n2", UNFIT), row("n3", UNFIT)] }],
  fault_tolerance_reduced: [{ survives: [] }],
  pooler_misroutes: [{ poolers: [{ name: "p1", problems: problems("route_not_loaded") }] }],
};

describe("the shipped alerts", NEEDS_PROMTOOL, () => {
  test("fire for a problem code if and only if it degrades the cluster", async () => {
    const codes = [...Object.keys(NODE_PROBLEMS), "code_of_a_later_version"];
    expect(codes).toEqual(
      expect.arrayContaining(["cannot_flush", "history_forked", "collation_mismatch", "witness_room"]),
    );
    const changeOf = (code: string) => onStandby({ troubles: problems(code) });
    const fired = new Map<string, string[]>();
    for (let first = 0; first < codes.length; first += CLUSTERS_PER_RUN) {
      const batch = codes.slice(first, first + CLUSTERS_PER_RUN);
      const text = (await Promise.all(batch.map((code) => scrapeBoth(changeOf(code), code)))).join("");
      for (const [code, alerts] of await firedAlerts([text, text], 300)) fired.set(code, alerts);
    }
    const degrading = codes.filter((code) => clusterState({ ...CLUSTER, ...changeOf(code) }) === "degraded");
    for (const alert of ["QuorateDegraded", "QuorateNodeProblem"])
      expect(codes.filter((code) => fired.get(code)?.includes(alert))).toEqual(degrading);
    expect([...fired].filter(([code]) => !degrading.includes(code))).toEqual([
      ["wraparound_approaching", ["QuorateWraparoundApproaching"]],
      ["certificate_renewal_failed", ["QuorateCertificateRenewalFails"]],
      ["kubernetes_pooler_unreachable", ["QuoratePoolerUnreachable"]],
      ["kubernetes_poolers_unreachable", ["QuoratePoolerUnreachable"]],
    ]);
  });

  test.for(["certificate_renewal_due", "certificate_renewal_failed"])("fire for a pooler with %s", async (code) => {
    const text = await scrapeBoth({ poolers: [{ name: "p1", problems: problems(code) }] });
    expect(await lastingAlerts(text)).toEqual(["QuoratePoolerCertificate"]);
  });

  test.for(Object.entries(DEGRADED))("fire for the reason %s", async ([reason, changes]) => {
    for (const change of changes) {
      expect(clusterState({ ...CLUSTER, ...change })).toBe("degraded");
      const text = await scrapeBoth(change);
      expect(text).toMatch(new RegExp(`^quorate_degraded.*"${reason}".* 1$`, "m"));
      expect(await lastingAlerts(text)).toContain("QuorateDegraded");
    }
  });

  test.for(["cannot_connect", "cannot_flush"])("are critical for %s only on the primary", async (code) => {
    const troubles = problems(code);
    const onPrimary = { nodes: [row("n1", { troubles }), row("n2"), row("n3")] };
    expect(await lastingAlerts(await scrapeBoth(onPrimary))).toContain("QuoratePrimaryUnusable");
    expect(await lastingAlerts(await scrapeBoth(onStandby({ troubles })))).not.toContain("QuoratePrimaryUnusable");
  });

  test("fire if the reason keeps changing", async () => {
    const texts = [await scrapeBoth({ paused: true }), await scrapeBoth(DEGRADED.pooler_misroutes[0])];
    expect(await firedInShop(Array(4).fill(texts).flat())).toEqual(["QuorateDegraded"]);
  });

  test("report that no failure is tolerated while the leader could not be replaced", async () => {
    for (const [change] of [DEGRADED.paused, DEGRADED.no_fit_successor])
      expect(await lastingAlerts(await scrapeBoth(change))).toContain("QuorateNoFailureTolerated");
    const oneUnfit = { ...onStandby(UNFIT), survives: [["n1"], ["n2"], ["n3"]] };
    expect(await lastingAlerts(await scrapeBoth(oneUnfit))).toEqual(["QuorateNodeUnfit"]);
  });

  test.for([
    { cause: operatorCause("switchover", "upgrade"), alerts: [] },
    { cause: "crash", alerts: ["QuorateElectionsRepeat"] },
  ])("after ten elections for $cause are $alerts", async ({ cause, alerts }) => {
    const events = new EventMetrics({ cluster: "shop", node: "n1" });
    const phases = [
      await scrape(detachedStandby()),
      await scrapeBoth(onStandby({ streaming: false })),
      await scrapeBoth({}),
    ];
    const scrapes: string[] = [];
    for (let round = 0; round < 10; round += 1) {
      events.recordEvent({
        kind: "note",
        level: "info",
        mark: "recruiting",
        text: "",
        data: { cause, first_hand: true },
      });
      for (const phase of phases) scrapes.push(phase + (await events.registry.metrics()));
    }
    expect(await firedInShop(scrapes, 15)).toEqual(alerts);
  });

  test.for<[string, (number | null)[], ...string[]]>([
    ["on a host", [null, null, null]],
    ["without a restart", [0, 0, 0]],
    ["with an old restart", [2, 2, 2]],
    ["whose container is replaced", [2, 2, 0]],
    ["with a new restart", [0, 0, 1], "QuorateSidecarRestarted"],
  ])("for a sidecar %s", async ([, counts, ...alerts]) => {
    const labels = { cluster: "shop", node: "n1", version: "0", nodeVersion: "0" };
    const scrapes = counts.map((restarts) => {
      const stats = { cpuSeconds: 1, residentBytes: 1, startedUnixSeconds: 1, restarts };
      return renderGauges({ kind: "current", view: leader() }, stats, labels);
    });
    expect(await firedInShop(await Promise.all(scrapes))).toEqual(alerts);
  });

  const certificate = (daysLeft: number, days: number): Readings => ({
    certificates: [{ certificate: "node", notAfterMs: daysLeft * DAY_MS, lifetimeMs: days * DAY_MS }],
  });

  test.for<[Readings, ...string[]]>([
    [{}],
    [{ failoverAgeMs: 10_000 }, "QuorateFailoverOccurred"],
    [{ failoverAgeMs: 900_000 }],
    [{ replayStalenessMs: 30_000 }],
    [{ replayStalenessMs: 400_000 }, "QuorateReplayStale"],
    [{ ids: [{ kind: "transaction", left: 2e9 }] }],
    [{ ids: [{ kind: "multixact", left: 1e8 }] }, "QuorateWraparoundImminent"],
    [{ capacities: [{ parameter: "max_wal_senders", used: 8, limit: 10 }] }],
    [{ capacities: [{ parameter: "max_wal_senders", used: 9, limit: 10 }] }, "QuorateCapacityLow"],
    [certificate(31, 365)],
    [certificate(1, 3)],
    [certificate(29, 365), "QuorateCertificateRenewalDue"],
    [certificate(6, 365), "QuorateCertificateExpiring", "QuorateCertificateRenewalDue"],
    [certificate(-1, 3), "QuorateCertificateExpiring", "QuorateCertificateRenewalDue"],
  ])("for the readings %j", async ([readings, ...alerts]) => {
    expect(await lastingAlerts((await scrape(leader(), readings)) + (await scrape(follower(), readings)))).toEqual(
      alerts,
    );
  });

  test.for<[string, minutes: number, (minute: number) => number, fires: boolean]>([
    ["a load in the first minutes", 60, (minute) => 70 - Math.min(minute, 6), false],
    ["one large step", 120, (minute) => (minute < 60 ? 100 : 40) - minute / 1000, false],
    ["a trend of three hours", 45, (minute) => 60 - minute / 3, true],
    ["a trend of half an hour", 10, (minute) => 60 - 2 * minute, true],
    ["little free space", 10, () => 0.5, true],
  ])("for a disk with %s", async ([, length, freeGb, fires]) => {
    const scrapes = Array.from({ length }, (_, minute) => scrape(leader(), { freeBytes: freeGb(minute) * GB }));
    expect(await firedInShop(await Promise.all(scrapes))).toEqual(fires ? ["QuorateDiskFillsUp"] : []);
  });
});
