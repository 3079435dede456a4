import { describe, expect, it } from "vitest";
import { onFollow, onPromote, onRecruit, replyToPendingRecruits } from "../../../../src/core/acceptor/acceptor.js";
import { lastCopyHint } from "../../../../src/core/hints.js";
import { type Durable, initialDurable } from "../../../../src/core/state/durable.js";
import type { LocalPostgres } from "../../../../src/core/state/postgres.js";
import { initialState } from "../../../../src/core/state/state.js";
import { StepContext } from "../../../../src/core/state/step_context.js";
import { statusOf } from "../../../../src/core/status/status.js";
import { timingsFrom } from "../../../../src/core/timings.js";
import { type Rights, rightsOf, type Standing, standingOf } from "../../../../src/core/view/standing.js";

const members = ["n1", "n2", "n3"].map((id) => ({ id, incarnation: `${id}-a`, labels: {}, eligible: true }));
const ruleset = { policy: "majority", members } as const;
const position = { timeline: 2n, lsn: 80n };
const promise = { term: 3n, attempt: { node: "n2", nonce: "x" } };
const from = { node: "n2", incarnation: "n2-a", systemIdentifier: null };
const FINAL = {
  position,
  replayLsn: null,
  rulesets: [],
  partialRecord: false,
  receivedMore: false,
  emptyTimelines: [],
  restarted: false,
};
const CONFIG = {
  self: "n1",
  sidecarStart: "n1.1",
  initial: { policy: "majority", nodes: members },
  timings: timingsFrom(3000),
  host: "n1",
  postgresPort: 1,
  postgresVersion: null,
  dataDir: "data",
  sidecarPid: 1,
  unixOffsetMs: 0,
  admitObservers: false,
  observers: [],
  location: "here",
} as const;

function nodeWith(durable: Partial<Durable>, postgres: Partial<LocalPostgres>): StepContext {
  const stored = { ...initialDurable("shop", "n1", "n1-a"), promise, hadData: true, location: "here", ...durable };
  const ctx = new StepContext(initialState(CONFIG, stored, { present: true, previousDataKept: false }, 0));
  ctx.setPostgres({ finalPosition: FINAL, ...postgres });
  return ctx;
}

const REWINDING = { nonVoter: true, rewindsFrom: position };
const COPIED = { location: "elsewhere" };
const NO_RULESETS = { finalPosition: { ...FINAL, rulesets: null } };

type Row = [Standing, Partial<Durable>, Partial<LocalPostgres>, vote: Rights["vote"], leads: boolean, follows: boolean];

describe.each<Row>([
  ["voter", {}, {}, "full", true, true],
  ["voter", { hadData: false }, {}, "full", true, true],
  ["voter", { rewindsFrom: position, lostWal: position }, {}, "full", true, true],
  ["rulesets_unknown", {}, NO_RULESETS, "none", true, true],
  ["rulesets_unknown", { conditionalVote: true }, NO_RULESETS, "none", true, true],
  ["copied", { conditionalVote: true }, {}, "conditional", true, true],
  ["catching_up", { conditionalVote: true, nonVoter: true }, {}, "none", false, true],
  ["relocating", { ...COPIED, conditionalVote: true }, {}, "none", false, false],
  ["catching_up", { nonVoter: true }, {}, "none", false, true],
  ["catching_up", { nonVoter: true }, NO_RULESETS, "none", false, true],
  ["catching_up", { nonVoter: true, hadData: false }, { data: "absent" }, "none", false, true],
  ["damaged", {}, { data: "wal_damaged" }, "none", false, true],
  ["damaged", { nonVoter: true }, { data: "rewind_incomplete" }, "none", false, true],
  ["position_only", REWINDING, {}, "position", false, true],
  ["position_only", REWINDING, { data: "rewind_incomplete" }, "position", false, true],
  ["position_without_data", REWINDING, { data: "absent" }, "position", false, false],
  ["relocating", COPIED, {}, "none", false, false],
  ["relocating", { ...COPIED, ...REWINDING }, { data: "rewind_incomplete" }, "none", false, false],
  ["data_lost", {}, { data: "absent" }, "none", false, false],
  ["data_lost", { nonVoter: true }, { data: "wrong_system_id" }, "none", false, false],
  ["data_lost", { ...COPIED, ...REWINDING }, { data: "absent" }, "none", false, false],
  ["removed", { forceRemoved: true }, {}, "none", false, false],
  ["removed", { forceRemoved: true, ...REWINDING }, {}, "none", false, false],
  ["removed", { forceRemoved: true, ...COPIED }, { data: "absent" }, "none", false, false],
])("%s (row %#)", (standing, durable, postgres, vote, mayLead, mayFollow) => {
  it("is derived from the state", () => {
    expect(standingOf(nodeWith(durable, postgres))).toBe(standing);
    expect(rightsOf(standing)).toEqual({ vote, mayLead, mayFollow });
  });

  it("determines the vote in the reply to Recruit and in the status", () => {
    const ctx = nodeWith(durable, postgres);
    onRecruit(ctx, "c", from, { ...promise, seen: null, acceptsUnreplayed: false });
    replyToPendingRecruits(ctx);
    const result = ctx.after.find((effect) => effect.kind === "answer_recruit")?.result;
    for (const reported of [result?.ok ? result.answer : null, statusOf(ctx.state())]) {
      expect(reported?.voter).toBe(vote === "full");
      expect(reported?.conditionalVote).toBe(vote === "conditional" ? true : undefined);
      expect(reported?.rewindsFrom).toBe(vote === "position" ? position : undefined);
    }
  });

  it("determines the reply to Promote", () => {
    const ctx = nodeWith(durable, postgres);
    const election = { bootstrapping: false, recruited: ["n1", "n2"], cause: "test", voids: null, leases: [] };
    onPromote(ctx, "c", from, { ...promise, ...election, position, ruleset, rulesInForce: [ruleset] });
    expect(ctx.after.at(-1)).toMatchObject({ result: mayLead ? { ok: true } : { refusal: { code: "non_voter" } } });
  });

  it("determines the reply to Follow", () => {
    const ctx = nodeWith(durable, postgres);
    onFollow(ctx, "c", from, {
      ...promise,
      leader: "n2",
      leaderIncarnation: "n2-a",
      memberIncarnation: "n1-a",
      ready: null,
      beginsAt: null,
    });
    const code = standing === "relocating" ? "not_ready" : "non_voter";
    expect(ctx.after.at(-1)).toMatchObject({ result: mayFollow ? { ok: true } : { refusal: { code } } });
  });
});

const DAMAGE = { detail: "invalid record", systemIdentifier: "1", blocker: null };
const INSPECTED = { systemIdentifier: "1", position, highestTimeline: 2n, sample: null, compared: [] };
const unmanagedWith = (...codes: string[]): Partial<LocalPostgres> => ({
  data: "unmanaged",
  unmanaged: {
    ...INSPECTED,
    running: false,
    primary: false,
    objections: codes.map((code) => ({ code, reason: "", nextStep: "" })),
  },
});

it.each<[string, Partial<Durable>, Partial<LocalPostgres>]>([
  ["damaged WAL", {}, { data: "wal_damaged", walDamage: DAMAGE }],
  ["damaged WAL and kept data", {}, { data: "wal_damaged", walDamage: { ...DAMAGE, blocker: "rm -r" } }],
  ["a restored backup", {}, { data: "wal_damaged", walDamage: { ...DAMAGE, restored: true } }],
  ["a backup without state", { hadData: false, sawCluster: true }, unmanagedWith("backup")],
  ["unknown data", { hadData: false, sawCluster: true }, unmanagedWith()],
])("a lone node with %s is advised to keep its data", (_, durable, postgres) => {
  const { whyNot } = statusOf(nodeWith(durable, postgres).state());
  expect(whyNot).toContain(lastCopyHint("n1"));
  expect(whyNot).not.toMatch(/reinit|rm -r|force-remove n1/);
});
