import { describe, expect, test } from "vitest";
import type { NodeStatus } from "../../../../src/core/messages/nodes.js";
import type { Leading } from "../../../../src/core/state/leading.js";
import type { LeaderTransfer } from "../../../../src/core/state/operations.js";
import type { Peer, State, Volatile } from "../../../../src/core/state/state.js";
import { servesReads, servesWrites } from "../../../../src/sidecar/http/health.js";
import { buildView } from "../../../../src/sidecar/http/view.js";
import { freshState } from "../event_loop/scripted_ports.js";
import { CLUSTER, STATUS } from "./fake_view.js";

function stateOf(change: Partial<Volatile>, postgres: Partial<Volatile["postgres"]> = {}): State {
  const state = freshState();
  const { volatile } = state;
  return { ...state, volatile: { ...volatile, ...change, postgres: { ...volatile.postgres, ...postgres } } };
}

/** Contains only the fields that the view reads. */
function leading(stage: Leading["stage"], term = 3n): Leading {
  const parts: Partial<Leading> = {
    term,
    request: {} as Leading["request"],
    stage,
    history: null,
    startedMs: 0,
    quorumLsn: 0n,
    senders: {},
    displaced: {},
    relays: [],
    ruleset: { policy: { at_least: 1 }, members: [] },
    effectiveRulesets: [],
    change: null,
    syncStandbyNames: "",
  };
  return parts as Leading;
}

const UP = { process: "running", clientAccess: "open" } as const;
const FINAL_POSITION = {
  position: { timeline: 2n, lsn: 1n },
  rulesets: [],
  replayLsn: null,
  partialRecord: false,
  receivedMore: false,
  emptyTimelines: [],
  restarted: false,
};
const RECEIVER = { leader: "n2", term: 3n, connectStartedMs: 0, streamsSinceMs: null };

/** Returns which clients may be routed to the node: w for writers, r for readers. */
function serves(state: State, observedAgoMs = 0): string {
  const { local } = buildView(state, { nowMs: state.volatile.nowMs, observedAgoMs }, () => {
    throw new Error("unexpected call of the cluster snapshot");
  });
  return `${servesWrites(local) ? "w" : "-"}${servesReads(local) ? "r" : "-"}`;
}

function peer(status: Partial<NodeStatus>): Peer {
  return {
    id: "n2",
    connected: true,
    lost: null,
    electingSinceMs: 0,
    seen: null,
    lostPromise: false,
    status: { ...STATUS, node: "n2", incarnation: "n2-a", ...status },
  };
}

describe("client routing by core state", () => {
  test.each(["promoting", "writing", "establishing", "established"] as const)("a leader that is %s", (stage) => {
    expect(serves(stateOf({ leading: leading(stage) }, UP))).toBe(stage === "established" ? "w-" : "--");
  });

  test("an established leader that rejects clients, or whose PostgreSQL is stopped or unresponsive", () => {
    const leadership = { leading: leading("established") };
    expect(serves(stateOf(leadership, { ...UP, clientAccess: "closed" }))).toBe("--");
    expect(serves(stateOf(leadership, { ...UP, process: "stopped" }))).toBe("--");
    expect(serves(stateOf(leadership, UP), 60_000)).toBe("--");
    expect(serves(stateOf({ ...leadership, stopping: true }, UP))).toBe("--");
  });

  test("a leader that is about to reject clients for a switchover", () => {
    const leadership = { leading: leading("established") };
    const transfer = (stage: LeaderTransfer["stage"]): Partial<Volatile> => ({
      leaderTransfer: {
        kind: "switchover",
        stage,
        call: "c",
        to: "n2",
        from: "n1",
        term: 3n,
        cause: "a test",
        sinceMs: 0,
        untilMs: 1000,
        polls: 0,
        waitsFor: "",
      },
    });
    expect(serves(stateOf({ ...leadership, ...transfer("waiting") }, UP))).toBe("w-");
    expect(serves(stateOf({ ...leadership, ...transfer("draining") }, UP))).toBe("--");
  });

  test("an established leader that has observed a leader of a higher term", () => {
    const known = (term: bigint) => ({
      leading: leading("established"),
      peers: { n2: peer({ role: "leader", term }) },
    });
    expect(serves(stateOf(known(2n), UP))).toBe("w-");
    expect(serves(stateOf(known(4n), UP))).toBe("--");
  });

  test("a witness is not a standby", () => {
    const { config, ...state } = stateOf({}, { ...UP, receiver: RECEIVER });
    const moment = { nowMs: 0, observedAgoMs: 0 };
    const localView = (witness: boolean) =>
      buildView({ ...state, config: { ...config, witness } }, moment, () => CLUSTER).local;
    expect([localView(false).standby, localView(true).standby]).toEqual([true, false]);
  });

  test("a standby serves reads with or without an upstream, but a possible primary does not", () => {
    expect(serves(stateOf({}, { ...UP, receiver: RECEIVER }))).toBe("-r");
    expect(serves(stateOf({}, { ...UP, finalPosition: FINAL_POSITION }))).toBe("-r");
    expect(serves(stateOf({}, UP))).toBe("--");
    expect(serves(stateOf({}, { ...UP, receiver: RECEIVER, clientAccess: "closed" }))).toBe("--");
    expect(serves(stateOf({ leading: leading("promoting") }, { ...UP, finalPosition: FINAL_POSITION }))).toBe("--");
  });
});
