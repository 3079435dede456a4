import { describe, expect, test } from "vitest";
import { isOnlyWarning } from "../../../../src/core/messages/status_codes.js";
import {
  type Action,
  type ChangedFile,
  type ClusterView,
  DISTRIBUTION_MS,
  decideReload,
  decideRestart,
  isNextInQueue,
  MEMBER_WAIT_MS,
  type NodeView,
  QUIET_MS,
  unappliedSettings,
  type Wait,
} from "../../../../src/features/reload/decide.js";
import * as problems from "../../../../src/features/reload/service/problems.js";

const IDS = ["n1", "n2", "n3"];
const DETECT_MS = 1500;
const FOR_EVER_MS = 86_400_000;
const DOWN = { available: false };

type Nodes = Readonly<Record<string, Partial<NodeView>>>;

/** A healthy cluster as seen by `self`. n1 is the leader. */
function view(self: string, nodes: Nodes = {}, change: Partial<ClusterView> = {}): ClusterView {
  const node = (id: string): NodeView => ({
    id,
    member: true,
    available: true,
    rejoining: false,
    mayLead: true,
    reloadPending: false,
    restartPending: false,
    queued: false,
    busy: false,
    detectMs: DETECT_MS,
    hasSameFile: true,
    ...nodes[id],
  });
  const peers = [...new Set([...IDS, ...Object.keys(nodes)])].filter((id) => id !== self).map(node);
  const state = {
    leader: "n1",
    healthy: true,
    paused: false,
    settingsUnconfirmed: false,
    commitsBlocked: false,
    hasSoleSlots: false,
    membersChanging: false,
  };
  return { self: node(self), peers, ...state, ...change };
}

const FILE: ChangedFile = {
  listed: IDS,
  detectMs: { file: DETECT_MS, running: DETECT_MS },
  restartsPostgres: false,
  ageMs: 0,
};

const outcome = (decision: Action | Wait) => (decision.kind === "wait" ? decision.code : decision.kind);

/** The outcomes at once and after a long wait. */
const reloads = (cluster: ClusterView, file: Partial<ChangedFile> = {}) =>
  [0, FOR_EVER_MS].map((ms) => outcome(decideReload(cluster, { ...FILE, ageMs: ms, ...file }, ms)));

describe("reload", () => {
  test.each(IDS)("%s reloads in a healthy cluster, and in a paused one", (id) => {
    expect(reloads(view(id))).toEqual(["reload", "reload"]);
    expect(reloads(view(id, {}, { paused: true, healthy: false }))).toEqual(["reload", "reload"]);
  });

  test.each(["n1", "n2"])("%s waits for a member that is down, but not for ever", (id) => {
    const cluster = view(id, { n3: DOWN });
    expect(outcome(decideReload(cluster, FILE, MEMBER_WAIT_MS - 1))).toBe("members_down");
    expect(outcome(decideReload(cluster, FILE, MEMBER_WAIT_MS))).toBe("reload");
  });

  test("does not wait for a new node that is not running, or for a member that the file omits", () => {
    expect(reloads(view("n1", { n4: { ...DOWN, member: false } }), { listed: [...IDS, "n4"] })[0]).toBe("reload");
    expect(reloads(view("n1", { n4: DOWN }))[0]).toBe("reload");
  });

  test("applies a file to a cluster without a leader, and to a node whose PostgreSQL is down", () => {
    expect(reloads(view("n2", { n1: DOWN, n2: DOWN, n3: DOWN }, { leader: null }))).toEqual(["no_leader", "reload"]);
    expect(reloads(view("n2", { n2: DOWN }))[0]).toBe("reload");
  });

  test("never interrupts a clone, a restart or a switchover on this node", () => {
    expect(reloads(view("n2", { n2: { rejoining: true } }))).toEqual(["rejoining", "rejoining"]);
    expect(reloads(view("n1", { n1: { busy: true } }))).toEqual(["request_running", "request_running"]);
  });

  test("a ruleset change delays a follower, and stops the leader unless commits are blocked", () => {
    const changing = { membersChanging: true };
    expect(reloads(view("n2", {}, changing))).toEqual(["members_changing", "reload"]);
    expect(reloads(view("n1", {}, changing))).toEqual(["members_changing", "members_changing"]);
    expect(reloads(view("n1", {}, { ...changing, commitsBlocked: true }))[1]).toBe("reload");
  });

  test("the leader waits for followers that have the file, but not for ever", () => {
    expect(reloads(view("n1", { n2: { reloadPending: true } }))).toEqual(["followers_first", "reload"]);
    expect(reloads(view("n2", { n1: { reloadPending: true }, n3: { reloadPending: true } }))[0]).toBe("reload");
  });
});

describe("timings.detect", () => {
  const raised = { detectMs: { file: 6000, running: DETECT_MS } };
  const lowered = { detectMs: { file: 1000, running: DETECT_MS } };

  test("is raised on the leader last", () => {
    expect(reloads(view("n2"), raised)[0]).toBe("reload");
    for (const detectMs of [DETECT_MS, null])
      expect(reloads(view("n1", { n2: { detectMs: 6000 }, n3: { detectMs } }), raised)[1]).toBe("detect_order");
    expect(reloads(view("n1", { n2: { detectMs: 6000 }, n3: { detectMs: 6000 } }), raised)[0]).toBe("reload");
    expect(reloads(view("n1", { n2: { detectMs: 6000 }, n3: DOWN }), raised)[1]).toBe("reload");
  });

  test("is lowered on the leader first", () => {
    expect(reloads(view("n1", { n2: { reloadPending: true } }), lowered)[0]).toBe("reload");
    for (const detectMs of [DETECT_MS, null])
      expect(reloads(view("n2", { n1: { detectMs } }), lowered)[1]).toBe("detect_order");
    expect(reloads(view("n2", { n1: { detectMs: 1000 } }), lowered)[0]).toBe("reload");
  });

  test("cannot be lowered together with a change that needs a switchover", () => {
    expect(reloads(view("n1"), { ...lowered, restartsPostgres: true })).toEqual(["conflict", "conflict"]);
  });
});

describe("switchover", () => {
  const restarts = { restartsPostgres: true };

  test("replaces a reload that would restart the primary, once the followers run with the file", () => {
    expect(reloads(view("n1"), restarts)[0]).toBe("switchover");
    expect(reloads(view("n1", { n3: { hasSameFile: false } }), restarts)).toEqual(["files_differ", "switchover"]);
    expect(reloads(view("n1", { n3: { reloadPending: true } }), restarts)[1]).toBe("files_differ");
  });

  test("needs a successor and a cluster that is not paused", () => {
    expect(reloads(view("n1", {}, { paused: true }), restarts)[1]).toBe("paused");
    expect(reloads(view("n1", { n2: { mayLead: false }, n3: DOWN }), restarts)[1]).toBe("no_successor");
  });

  test("destroys no slot, which a change without a restart does not concern", () => {
    expect(reloads(view("n1", {}, { hasSoleSlots: true }), restarts)).toEqual(["slots_lost", "slots_lost"]);
    expect(reloads(view("n1", {}, { hasSoleSlots: true }))).toEqual(["reload", "reload"]);
  });

  test("goes to a node that the file lists", () => {
    const decide = (listed: readonly string[]) => decideReload(view("n1"), { ...FILE, ...restarts, listed }, 0);
    expect(decide(["n1", "n3"])).toEqual({ kind: "switchover", to: "n3" });
    expect(decide(IDS)).toEqual({ kind: "switchover", to: null });
  });
});

describe("restart", () => {
  const restart = (cluster: ClusterView, ageMs = 0, quietMs = QUIET_MS) =>
    outcome(decideRestart(cluster, { listed: IDS, ageMs }, quietMs));

  test.each([
    ["restart", view("n2", { n1: { restartPending: true }, n3: { restartPending: true } })],
    ["restart", view("n1")],
    ["restart", view("n1", { n2: { member: false }, n3: { member: false } })],
    ["followers_first", view("n1", { n3: { restartPending: true } })],
    ["no_successor", view("n1", { n2: { mayLead: false }, n3: { mayLead: false } })],
    ["paused", view("n2", {}, { paused: true, healthy: false })],
    ["not_healthy", view("n2", { n3: DOWN }, { healthy: false })],
    ["unconfirmed", view("n2", {}, { settingsUnconfirmed: true })],
    ["members_changing", view("n2", {}, { membersChanging: true })],
    ["files_differ", view("n2", { n1: { reloadPending: true } })],
    ["request_running", view("n2", { n2: { busy: true } })],
  ])("%s (%#)", (expected, cluster) => {
    expect(restart(cluster, FOR_EVER_MS)).toBe(expected);
  });

  test("waits for the file to reach the other nodes, unless their files differ permanently", () => {
    const cluster = view("n2", { n3: { hasSameFile: false } });
    expect([restart(cluster, DISTRIBUTION_MS - 1), restart(cluster, DISTRIBUTION_MS)]).toEqual([
      "files_differ",
      "restart",
    ]);
  });

  test("does not use the short healthy period between two steps of a rolling update", () => {
    expect(restart(view("n2"), 0, QUIET_MS - 1)).toBe("not_quiet");
  });

  test("detects only the parameters that a completed restart did not apply", () => {
    const buffers = { name: "shared_buffers", from: "32MB", to: "48MB" };
    const requested = { postmasterPid: 1, pending: [buffers] };
    expect(unappliedSettings(null, requested)).toEqual([]);
    expect(unappliedSettings(requested, requested)).toEqual([]);
    expect(unappliedSettings(requested, { postmasterPid: 2, pending: [{ ...buffers, to: "64MB" }] })).toEqual([]);
    expect(unappliedSettings(requested, { postmasterPid: 2, pending: [buffers] })).toEqual([buffers]);
  });
});

describe("queue", () => {
  test.each(IDS)("exactly one of any set of queued nodes is next, and the leader %s is last", (leader) => {
    for (let bits = 1; bits < 2 ** IDS.length; bits += 1) {
      const queued = IDS.filter((_, i) => (bits >> i) % 2 === 1);
      const nodes = Object.fromEntries(queued.map((id) => [id, { queued: true }]));
      const next = queued.filter((id) => isNextInQueue(view(id, nodes, { leader })));
      expect(next).toEqual([queued.find((id) => id !== leader) ?? leader]);
    }
  });

  test("no node is next while another is busy", () => {
    expect(["n1", "n2"].map((id) => isNextInQueue(view(id, { n3: { busy: true } })))).toEqual([false, false]);
  });
});

test("only a refused file, a long delay and an ineffective restart make the cluster degraded", () => {
  const { QUEUED, RUNNING, DISABLED, UNLISTED, pendingReload, pendingRestart } = problems;
  const warnings = [
    QUEUED,
    RUNNING,
    DISABLED,
    UNLISTED,
    pendingReload(DISTRIBUTION_MS - 1, null),
    pendingRestart(null),
  ];
  expect(warnings.filter((problem) => !isOnlyWarning(problem))).toEqual([]);
  const errors = [pendingReload(DISTRIBUTION_MS, null), problems.refusedFile("", ""), problems.ineffectiveRestart([])];
  expect(errors.filter(isOnlyWarning)).toEqual([]);
});
