import { describe, expect, test } from "vitest";
import { type DesiredRuleset, desiredRulesetText } from "../../../../src/config/desired_ruleset.js";
import type { Policy } from "../../../../src/core/ruleset/policy.js";
import type { Member } from "../../../../src/core/ruleset/ruleset.js";
import { LEAD_LABEL, type MemberSettings } from "../../../../src/core/status/config_drift.js";
import { decide } from "../../../../src/features/membership/decide.js";
import type { Observation, ObservedNode } from "../../../../src/features/membership/service/observation.js";

/** "125" stands for n1, n2 and n5. */
const ids = (digits: string) => [...digits].map((digit) => `n${digit}`);
const ZONES: Policy = { spread: "zone", at_least: 2 };

function file(digits: string, policy: Policy = "majority", more: Record<string, Partial<MemberSettings>> = {}) {
  const members = ids(digits).map((id) => ({ id, labels: {}, lead: true, priority: 1, ...more[id] }));
  return { policy, members, automaticZone: false } satisfies DesiredRuleset;
}

interface NodeState extends Partial<ObservedNode> {
  readonly file?: DesiredRuleset;
  readonly zone?: string;
  readonly stopping?: boolean;
}

interface Scenario extends Partial<Pick<Observation, "leader" | "published" | "paused" | "busy">> {
  readonly members: string;
  readonly policy?: Policy;
  readonly attributes?: Record<string, Partial<Member>>;
  /** The file of all nodes that have no other. */
  readonly desired: DesiredRuleset;
  /** The reachable nodes, all caught up unless `nodes` differs. */
  readonly up: string;
  readonly nodes?: Record<string, NodeState>;
}

function decideFor({ members, policy = "majority", attributes = {}, desired, up, nodes = {}, ...rest }: Scenario) {
  const cohort = ids(members).map((id) => ({ id, incarnation: id, labels: {}, eligible: true, ...attributes[id] }));
  const observed = ids(up).map((id): ObservedNode => {
    const { file: own = desired, zone = null, stopping = false, ...state } = nodes[id] ?? {};
    const report = { desired: desiredRulesetText(own), members: own.members.map((m) => m.id), zone, stopping };
    const flags = { witness: false, caughtUp: true, invited: false, rejectsLeader: false };
    return { id, report, counts: ids(members).includes(id), activity: "cloning", ...flags, ...state };
  });
  const defaults = { leader: "n1", published: null, paused: false, busy: null };
  return decide({ ...defaults, ruleset: { policy, members: cohort }, desired, nodes: observed, ...rest });
}

const change = (join: string, remove: string, policy: Policy = "majority") => ({
  kind: "change",
  step: { join: ids(join), remove: ids(remove) },
  target: { policy },
});
const blocked = (code: string, nodes = "") => ({ kind: "blocked", code, nodes: ids(nodes) });
const SETTLED = { kind: "settled" };
const EMPTY = { caughtUp: false };
const CLONING = { caughtUp: false, invited: true };
const STOPPING = { stopping: true };

function cases(table: Record<string, readonly [Scenario, object]>): void {
  test.each(Object.entries(table))("%s", (_, [scenario, expected]) => {
    expect(decideFor(scenario)).toMatchObject(expected);
  });
}

function membersAfter(scenario: Scenario): readonly Member[] {
  const decision = decideFor(scenario);
  if (decision.kind !== "change") throw new Error(`no change: ${JSON.stringify(decision)}`);
  return decision.target.members;
}

describe("a single node", () => {
  const allowed = { ...file("1"), mayShrinkToOne: true };
  cases({
    grows: [{ members: "1", desired: file("123"), up: "123" }, change("23", "")],
    "is not the result of a file alone": [
      { members: "123", desired: file("1"), up: "123" },
      blocked("single_node_not_allowed", "23"),
    ],
    "is the result with consent": [{ members: "123", desired: allowed, up: "123" }, change("", "23")],
    "is no step on the way to other members": [
      { members: "12", desired: file("12"), published: file("134"), up: "12", nodes: { n2: STOPPING } },
      blocked("node_not_running", "34"),
    ],
  });
});

describe("adding members", () => {
  const grow = { members: "123", desired: file("12345"), up: "12345" };
  cases({
    "does nothing if the ruleset matches, even with a member down": [
      { members: "123", desired: file("123"), up: "12" },
      SETTLED,
    ],
    "lets new nodes clone first": [
      { ...grow, nodes: { n4: EMPTY, n5: EMPTY } },
      { kind: "invite", nodes: ids("45") },
    ],
    "waits for the clones": [{ ...grow, nodes: { n4: CLONING, n5: CLONING } }, blocked("node_catching_up", "45")],
    "adds the nodes that have caught up": [grow, change("45", "")],
    "does not wait for a node that never starts": [{ ...grow, up: "1234" }, change("4", "")],
    "reports a listed node that is not running": [
      { ...grow, members: "1234", up: "1234" },
      blocked("node_not_running", "5"),
    ],
    "never adds a node that is shutting down": [
      { ...grow, nodes: { n4: STOPPING, n5: { ...STOPPING, ...EMPTY } } },
      blocked("node_not_running", "45"),
    ],
    "ignores new nodes while the members have the old file": [
      { ...grow, desired: file("123"), nodes: { n4: { file: file("12345") }, n5: { file: file("12345") } } },
      SETTLED,
    ],
    "does not add a node that has another file": [
      { members: "123", desired: file("1234"), up: "1234", nodes: { n4: { file: file("12345") } } },
      blocked("configuration_differs", "4"),
    ],
    "adds a node that promised a higher term, which streams only as a member": [
      { ...grow, nodes: { n5: { ...EMPTY, rejectsLeader: true } } },
      change("45", ""),
    ],
    "waits for all nodes if one alone would end failover": [
      { members: "123", desired: file("12345"), up: "1234", nodes: { n3: { counts: false } } },
      blocked("node_not_running", "5"),
    ],
  });
});

describe("removing members", () => {
  const shrink = { members: "12345", desired: file("123") };
  const oldFile = { file: file("12345") };
  cases({
    "removes members, which keep a file that lists them": [
      { ...shrink, up: "12345", nodes: { n4: oldFile, n5: oldFile } },
      change("", "45"),
    ],
    "removes dead members": [{ ...shrink, up: "123" }, change("", "45")],
    "keeps live members if writes would stop": [{ ...shrink, up: "145" }, blocked("writes_would_stop", "23")],
    "keeps live members if failover would stop": [{ ...shrink, up: "1245" }, blocked("failover_would_stop", "3")],
    "keeps a live member even if failover is impossible already": [
      { ...shrink, up: "124" },
      blocked("failover_would_stop", "3"),
    ],
    "shrinks to two members if both run": [{ members: "1234", desired: file("12"), up: "1234" }, change("", "34")],
    "does not remove a member before its replacement has caught up": [
      { members: "123", desired: file("124"), up: "1234", nodes: { n4: CLONING } },
      blocked("node_catching_up", "4"),
    ],
    "replaces a dead member in one change": [{ members: "123", desired: file("124"), up: "124" }, change("4", "3")],
    "a leader that the other files omit switches over to a listed node": [
      {
        ...shrink,
        leader: "n5",
        desired: oldFile.file,
        up: "45123",
        nodes: { n1: { file: file("123") }, n2: { file: file("123") }, n3: { file: file("123") } },
      },
      { kind: "switchover", to: "n1" },
    ],
    "but not for a single node with such a file": [
      { ...shrink, leader: "n5", desired: oldFile.file, up: "145", nodes: { n1: { file: file("123") } } },
      blocked("configuration_differs", "1"),
    ],
  });
});

describe("files that differ", () => {
  const newFile = { file: file("12345") };
  cases({
    "a new leader with the old file does not undo a change": [
      { members: "12345", desired: file("123"), up: "12345", nodes: { n2: newFile, n4: newFile, n5: newFile } },
      blocked("configuration_differs", "2"),
    ],
    "nor if the nodes with the new file are down": [
      { members: "12345", desired: file("123"), up: "145", nodes: { n4: newFile, n5: newFile } },
      blocked("writes_would_stop", "23"),
    ],
    "a quorum that is too small for an election confirms nothing": [
      { members: "12345", policy: "majority", desired: file("12345", { at_least: 2 }), up: "123" },
      blocked("too_few_agree", "45"),
    ],
    "a member that does not respond prevents a change": [
      { members: "1234", desired: file("123"), up: "123", nodes: { n2: { report: null } } },
      blocked("configuration_differs", "2"),
    ],
    "but is no problem by itself": [
      { members: "123", desired: file("123"), up: "123", nodes: { n2: { report: null } } },
      SETTLED,
    ],
    "a change waits during a pause": [
      { members: "1234", desired: file("123"), up: "123", paused: true },
      blocked("paused"),
    ],
    "and during a request": [{ members: "1234", desired: file("123"), up: "123", busy: "restart" }, blocked("busy")],
  });
});

describe("a scale-down on Kubernetes", () => {
  const four: Policy = { at_least: 4 };
  const stale = { members: "12345", policy: four, desired: file("12345", four), published: file("123"), up: "12345" };
  const both = { n4: STOPPING, n5: STOPPING };
  cases({
    "removes the stopping pods and changes the policy before any file has changed": [
      { ...stale, nodes: both },
      change("", "45"),
    ],
    "removes only the pods that have stopped or are stopping": [{ ...stale, nodes: { n5: STOPPING } }, change("", "5")],
    "a stopping leader switches over to a node that stays": [
      { ...stale, leader: "n5", up: "45231", nodes: both },
      { kind: "switchover", to: "n2" },
    ],
    "removes the stopping pods although a remaining member is down, since writes would stop with them": [
      { ...stale, up: "1245", nodes: both },
      change("", "45"),
    ],
    "the stale files neither add the pods again nor restore the policy": [
      { members: "123", desired: file("12345", { at_least: 3 }), up: "12345", nodes: both },
      blocked("node_not_running", "45"),
    ],
    "a running pod that the ConfigMap omits is not added": [
      { members: "123", desired: file("12345"), published: file("123"), up: "12345" },
      blocked("configuration_differs", "1"),
    ],
    "a stopping pod that is still listed remains a member": [
      { members: "123", desired: file("123"), published: file("123"), up: "123", nodes: { n3: STOPPING } },
      SETTLED,
    ],
    "a stopping pod waits for the witness that replaces it": [
      { members: "123", desired: file("123"), published: file("124"), up: "123", nodes: { n3: STOPPING } },
      blocked("node_not_running", "4"),
    ],
  });
});

describe("member settings", () => {
  const three = { members: "123", up: "123" };

  test("applies the policy, labels and priority", () => {
    const desired = file("123", "all", { n2: { labels: { rack: "r1" }, priority: 3 } });
    expect(decideFor({ ...three, desired })).toMatchObject(change("", "", "all"));
    expect(membersAfter({ ...three, desired })[1]).toMatchObject({ labels: { rack: "r1" }, priority: 3 });
  });

  test("applies lead in both directions, but does not end maintenance mode", () => {
    const [, n2] = membersAfter({ ...three, desired: file("123", "majority", { n2: { lead: false } }) });
    expect(n2).toMatchObject({ eligible: false, labels: { [LEAD_LABEL]: "false" } });
    const after = membersAfter({ ...three, desired: file("123"), attributes: { n2: { ...n2 } } });
    expect(after[1]).toEqual({ id: "n2", incarnation: "n2", eligible: true, labels: {}, priority: 1 });
    expect(decideFor({ ...three, desired: file("123"), attributes: { n2: { eligible: false } } })).toEqual(SETTLED);
  });

  test("a leader switches over before it becomes ineligible", () => {
    const desired = file("123", "majority", { n1: { lead: false } });
    expect(decideFor({ ...three, desired })).toEqual({ kind: "switchover", to: "n2" });
  });

  test("a witness needs no change", () => {
    const desired = file("123", "majority", { n3: { lead: false } });
    expect(decideFor({ ...three, desired, attributes: { n3: { witness: true, eligible: false } } })).toEqual(SETTLED);
  });
});

describe("reported zones", () => {
  const zoned = (policy: Policy, more = {}) => ({ ...file("123", policy, more), automaticZone: true });
  const reports = (zones: string) => Object.fromEntries([...zones].map((zone, i) => [`n${i + 1}`, { zone }]));
  const labeled = (zones: string) =>
    Object.fromEntries([...zones].map((zone, i) => [`n${i + 1}`, { labels: { zone } }]));
  const bootstrapped = { members: "123", up: "123", policy: "all", desired: zoned(ZONES) } as const;
  cases({
    "replace the bootstrap policy": [{ ...bootstrapped, nodes: reports("abc") }, change("", "", ZONES)],
    "are awaited": [bootstrapped, blocked("zone_unknown", "123")],
    "are recorded although they cannot satisfy the policy": [
      { ...bootstrapped, nodes: reports("aaa") },
      change("", "", "all"),
    ],
    "are a problem if they cannot satisfy the policy": [
      { ...bootstrapped, nodes: reports("aaa"), attributes: labeled("aaa") },
      blocked("invalid_ruleset"),
    ],
    "are not needed for majority": [{ members: "123", up: "123", desired: zoned("majority") }, SETTLED],
    "are kept while a node reports none": [{ ...bootstrapped, policy: ZONES, attributes: labeled("abc") }, SETTLED],
  });

  test("follow a node that has moved, unless the file has its zone", () => {
    const desired = zoned(ZONES, { n1: { labels: { zone: "a" } } });
    const after = membersAfter({
      ...bootstrapped,
      policy: ZONES,
      desired,
      attributes: labeled("abc"),
      nodes: reports("xbd"),
    });
    expect(after.map(({ labels }) => labels.zone)).toEqual(["a", "b", "d"]);
  });
});
