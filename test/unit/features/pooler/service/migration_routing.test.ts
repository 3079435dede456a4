import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { MigrationStatus } from "../../../../../src/core/messages/postgres_facts.js";
import { type Route, routeDuringMigration } from "../../../../../src/core/view/route.js";
import type { Access, StepName } from "../../../../../src/features/migration/decide.js";
import { STANDALONE_NODE } from "../../../../../src/features/pooler/decide/standalone_source.js";
import {
  handleRoutingEvent,
  initialRoutingState,
  pendingPauseRequest,
  type RoutingEvent,
  type RoutingState,
} from "../../../../../src/features/pooler/decide.js";
import { hostsText, loadStandaloneSource } from "../../../../../src/features/pooler/service/hosts_file.js";
import { applyStep } from "../../../../support/migration_steps.js";
import { tempDir } from "../../../../support/temp_dir.js";

/** The source and target clusters of a migration. The source has the higher term, which must not affect routing. */
const NODES = { old: { host: "10.0.0.1", side: 0 }, fresh: { host: "10.0.0.2", side: 1 } };
type ClusterName = keyof typeof NODES;
const TERMS = { old: 9n, fresh: 2n };
const HOLD_MS = 60_000;

const serves = (clusterName: ClusterName): Route => ({
  state: "serves",
  term: TERMS[clusterName],
  askedMs: null,
  port: 5432,
});
const migrationState = (state: MigrationStatus["state"], turn: number): MigrationStatus => ({
  state,
  turn,
  wish: null,
  near: false,
});

function routeEvent(
  clusterName: ClusterName,
  notes: MigrationStatus | null,
  askedMs: number | null = null,
): RoutingEvent {
  return { kind: "route", node: clusterName, route: routeDuringMigration(serves(clusterName), notes, askedMs) };
}

function stateAfter(...events: readonly RoutingEvent[]): RoutingState {
  return events.reduce<RoutingState>(
    (routing, event, i) => handleRoutingEvent(routing, event, 1_000 * i, HOLD_MS),
    initialRoutingState(NODES),
  );
}

describe("client routing during a migration between clusters", () => {
  const before = [routeEvent("fresh", null), routeEvent("old", null), routeEvent("old", migrationState("open", 0))];
  const copied = [...before, routeEvent("fresh", migrationState("follows", 0))];
  const pauseRequested = [...copied, routeEvent("old", migrationState("open", 0), 77)];
  const left = [
    ...pauseRequested,
    routeEvent("old", migrationState("shut", 0)),
    routeEvent("old", migrationState("follows", 1)),
  ];
  const moved = [...left, routeEvent("fresh", migrationState("open", 1))];

  it("stays on the source while the target is empty or copying, even if the source has no leader", () => {
    expect(stateAfter(routeEvent("fresh", null))).toMatchObject({ leader: null, pausedSinceMs: null });
    for (const history of [before, copied]) {
      expect(stateAfter(...history)).toMatchObject({ leader: { node: "old" }, pausedSinceMs: null });
      const gone: RoutingEvent = { kind: "route", node: "old", route: { ...serves("old"), state: "closed", term: 0n } };
      expect(stateAfter(...history, gone)).toMatchObject({
        leader: { node: "old" },
        pausedSinceMs: 1_000 * history.length,
      });
    }
  });

  it("pauses on request and resumes on the cluster that accepts writes", () => {
    expect(pendingPauseRequest(stateAfter(...pauseRequested))).toEqual({ node: "old", askedMs: 77 });
    expect(stateAfter(...pauseRequested).pausedSinceMs).toBe(4_000);
    expect(stateAfter(...left)).toMatchObject({ leader: { node: "old" }, pausedSinceMs: 4_000 });
    expect(stateAfter(...moved)).toMatchObject({ leader: { node: "fresh", term: 2n }, pausedSinceMs: null });
    const back = [routeEvent("fresh", migrationState("follows", 2)), routeEvent("old", migrationState("open", 2))];
    expect(stateAfter(...moved, ...back)).toMatchObject({ leader: { node: "old", term: 9n }, pausedSinceMs: null });
  });

  it("stays on the target after the migration, also for an agent that starts afterwards", () => {
    const over = [routeEvent("old", migrationState("left", 1)), routeEvent("fresh", null)];
    expect(stateAfter(...moved, ...over)).toMatchObject({ leader: { node: "fresh" }, pausedSinceMs: null });
    expect(stateAfter(...over)).toMatchObject({ leader: { node: "fresh" }, pausedSinceMs: null });
  });

  it("stays on the source after a rollback, ignoring the last report of an unreachable node", () => {
    const nodes = { ...NODES, gone: { host: "10.0.0.3", side: 1 } };
    const reads: Route = { state: "reads", term: 2n, askedMs: null, port: 5432 };
    const events: readonly RoutingEvent[] = [
      ...moved,
      { kind: "route", node: "gone", route: routeDuringMigration(reads, migrationState("open", 1), null) },
      { kind: "lost", node: "gone" },
      ...[routeEvent("fresh", migrationState("follows", 2)), routeEvent("old", migrationState("open", 2))],
      ...[routeEvent("fresh", null), routeEvent("old", null)],
    ];
    const over = events.reduce(
      (routing, event, i) => handleRoutingEvent(routing, event, 1_000 * i, HOLD_MS),
      initialRoutingState(nodes),
    );
    expect(over).toMatchObject({ leader: { node: "old" }, pausedSinceMs: null });
  });

  it("routes only to a cluster last reported as open, and eventually to the one that is open", async () => {
    const step = fc.record({
      clusterName: fc.constantFrom<ClusterName>("old", "fresh"),
      name: fc.constantFrom<StepName>("block", "unblock", "leave", "enter"),
      /** The cluster whose next queued report is delivered. */
      delivered: fc.constantFrom<ClusterName | null>("old", "fresh", null),
    });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        const accessStates: Record<ClusterName, Access> = {
          old: { state: "open", turn: 0, attempt: null },
          fresh: { state: "follows", turn: 0, attempt: null },
        };
        const sent: Record<ClusterName, Access[]> = { old: [accessStates.old], fresh: [accessStates.fresh] };
        const last: Partial<Record<ClusterName, Access>> = {};
        let [routing, nowMs] = [initialRoutingState(NODES), 0];
        const deliver = (clusterName: ClusterName) => {
          const access = sent[clusterName].shift();
          if (access === undefined) return;
          last[clusterName] = access;
          nowMs += 1;
          routing = handleRoutingEvent(
            routing,
            routeEvent(clusterName, migrationState(access.state, access.turn)),
            nowMs,
            HOLD_MS,
          );
          const { leader, pausedSinceMs } = routing;
          if (leader !== null && pausedSinceMs === null) expect(last[leader.node as ClusterName]?.state).toBe("open");
        };
        for (const { clusterName, name, delivered } of steps) {
          const other = accessStates[clusterName === "old" ? "fresh" : "old"];
          // The command opens a cluster only after the other one has handed over.
          const allowed =
            name !== "enter" || (other.state === "follows" && other.turn > accessStates[clusterName].turn);
          const next = allowed
            ? applyStep(accessStates[clusterName], name, { turn: accessStates[clusterName].turn, attempt: "a" })
            : null;
          if (next !== null) sent[clusterName].push(next);
          accessStates[clusterName] = next ?? accessStates[clusterName];
          if (delivered !== null) deliver(delivered);
        }
        while (sent.old.length + sent.fresh.length > 0)
          for (const clusterName of ["old", "fresh"] as const) deliver(clusterName);
        const open = (["old", "fresh"] as const).find((clusterName) => accessStates[clusterName].state === "open");
        if (open !== undefined) expect(routing).toMatchObject({ leader: { node: open }, pausedSinceMs: null });
        else expect(routing.pausedSinceMs).not.toBe(null);
      }),
      { seed: 32, numRuns: 2_000 },
    );
  });
});

describe("client routing during a migration from a standalone server", () => {
  const standalone = { host: "10.0.0.9", port: 5432, isCutOver: false };
  const stateAfterRoutes = (left: boolean, ...events: readonly RoutingEvent[]) =>
    events.reduce<RoutingState>(
      (routing, event, i) => handleRoutingEvent(routing, event, 1_000 * i, HOLD_MS),
      initialRoutingState({ fresh: NODES.fresh }, { ...standalone, isCutOver: left }),
    );
  const at = { node: STANDALONE_NODE, host: "10.0.0.9", port: 5432 };
  const cutoverPending = { ...migrationState("follows", 0), wish: "a", near: true };
  const follows = [routeEvent("fresh", null), routeEvent("fresh", migrationState("follows", 0))];
  const pauseRequested = [...follows, routeEvent("fresh", cutoverPending, 77)];
  const moved = [...pauseRequested, routeEvent("fresh", migrationState("open", 1))];

  it("stays on the source before and during the copy", () => {
    expect(stateAfterRoutes(false, routeEvent("fresh", null))).toMatchObject({ leader: at, pausedSinceMs: null });
    expect(stateAfterRoutes(false, ...follows)).toMatchObject({ leader: at, pausedSinceMs: null });
  });

  it("pauses at the target's request and responds to the target", () => {
    expect(stateAfterRoutes(false, ...pauseRequested)).toMatchObject({ leader: at, pausedSinceMs: 2_000 });
    expect(pendingPauseRequest(stateAfterRoutes(false, ...pauseRequested))).toEqual({ node: "fresh", askedMs: 77 });
    expect(stateAfterRoutes(false, ...pauseRequested, routeEvent("fresh", migrationState("follows", 0)))).toMatchObject(
      {
        leader: at,
        pausedSinceMs: null,
      },
    );
  });

  it("routes to the target after cutover and completion, also for an agent that starts afterwards", () => {
    expect(stateAfterRoutes(false, ...moved)).toMatchObject({ leader: { node: "fresh" }, pausedSinceMs: null });
    expect(stateAfterRoutes(false, ...moved, routeEvent("fresh", null))).toMatchObject({
      leader: { node: "fresh" },
      pausedSinceMs: null,
    });
    expect(stateAfterRoutes(true, routeEvent("fresh", null))).toMatchObject({
      leader: { node: "fresh" },
      pausedSinceMs: null,
    });
  });

  it("infers a cutover from the include file only if a migration wrote it", async () => {
    const file = join(await tempDir(), "quorate.ini");
    const [old, leader] = [
      { host: "10.0.0.9", port: 5432 },
      { host: "10.0.0.2", port: 5432 },
    ];
    expect(loadStandaloneSource(old, file).isCutOver).toBe(false);
    await writeFile(file, hostsText({ leader, readers: [] }, []));
    expect(loadStandaloneSource(old, file).isCutOver).toBe(false);
    await writeFile(file, hostsText({ leader, readers: [], migratedFrom: old }, []));
    expect([
      loadStandaloneSource(old, file).isCutOver,
      loadStandaloneSource({ ...old, port: 5433 }, file).isCutOver,
    ]).toEqual([true, false]);
  });

  it("routes back only after the target reports that the source is open", () => {
    const blockedEvents = [
      ...moved,
      routeEvent("fresh", { ...migrationState("open", 1), wish: "b" }, 88),
      routeEvent("fresh", migrationState("shut", 1)),
    ];
    expect(stateAfterRoutes(false, ...blockedEvents)).toMatchObject({
      leader: { node: "fresh" },
      pausedSinceMs: 4_000,
    });
    const left = [...blockedEvents, routeEvent("fresh", { ...migrationState("follows", 2), wish: "b" }, 88)];
    expect(stateAfterRoutes(false, ...left)).toMatchObject({ leader: { node: "fresh" }, pausedSinceMs: 4_000 });
    expect(stateAfterRoutes(false, ...left, routeEvent("fresh", migrationState("follows", 2)))).toMatchObject({
      leader: at,
      pausedSinceMs: null,
    });
  });

  it("follows the report of the target's leader and ignores stale reports of other nodes", () => {
    const nodes = { fresh: NODES.fresh, other: { host: "10.0.0.3", side: 1 } };
    const reads: Route = { state: "reads", term: 2n, askedMs: null, port: 5432 };
    const other = (notes: MigrationStatus | null): RoutingEvent => ({
      kind: "route",
      node: "other",
      route: routeDuringMigration(reads, notes, null),
    });
    const routingAfter = (...events: readonly RoutingEvent[]) =>
      events.reduce(
        (routing, event, i) => handleRoutingEvent(routing, event, 1_000 * i, HOLD_MS),
        initialRoutingState(nodes, standalone),
      );
    const ended = [other(migrationState("follows", 0)), ...moved, routeEvent("fresh", null), other(null)];
    expect(routingAfter(...ended)).toMatchObject({ leader: { node: "fresh" }, pausedSinceMs: null });
    const lost: RoutingEvent = { kind: "lost", node: "other" };
    const returned = [
      ...moved,
      other(migrationState("open", 1)),
      lost,
      routeEvent("fresh", migrationState("follows", 2)),
      routeEvent("fresh", null),
    ];
    expect(routingAfter(...returned)).toMatchObject({ leader: at, pausedSinceMs: null });
    const restarted = [...returned, routeEvent("fresh", migrationState("follows", 0))];
    expect(routingAfter(...restarted)).toMatchObject({ leader: at, pausedSinceMs: null });
    expect(routingAfter(...restarted, routeEvent("fresh", migrationState("open", 1)))).toMatchObject({
      leader: { node: "fresh" },
      pausedSinceMs: null,
    });
  });
});
