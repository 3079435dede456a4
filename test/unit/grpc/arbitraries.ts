import * as fc from "fast-check";
import type {
  AdminRefusal,
  AdoptResult,
  CancelResult,
  ChangeResult,
  HandoverRequest,
  HandoverResult,
  MembershipRequest,
  ReloadResult,
  RestartRequest,
  RestartResult,
  RulesetChangeRequest,
} from "../../../src/core/messages/admin_requests.js";
import { type Findings, NO_FINDINGS } from "../../../src/core/messages/informational.js";
import type {
  Attempt,
  CatchUpRequest,
  FollowRequest,
  FollowResult,
  NodeStatus,
  Pause,
  PromoteRequest,
  PromoteResult,
  RecruitReply,
  RecruitRequest,
  RecruitResult,
  Refusal,
  Sender,
} from "../../../src/core/messages/nodes.js";
import { receivedCode } from "../../../src/core/messages/status_codes.js";
import type { UnmanagedPostgres } from "../../../src/core/messages/unmanaged.js";
import type { Credentials } from "../../../src/core/ports.js";
import type { Policy } from "../../../src/core/ruleset/policy.js";
import type { Member, Ruleset, RulesetRecord } from "../../../src/core/ruleset/ruleset.js";
import type { History } from "../../../src/core/wal/history.js";
import { POSITION_EMPTY, TERM_MAX } from "../../../src/core/wal/position.js";
import type { Envelope } from "../../../src/grpc/envelope.js";
import type { WatchingNode } from "../../../src/grpc/wire/nodes.js";

/** Arbitrary text. The rest of this file generates well-formed values of every message that nodes send. */

export const text = (maxLength: number) => fc.string({ unit: "grapheme", maxLength });
export const id = fc.stringMatching(/^[a-z][a-z0-9-]{0,39}$/);
/** A node name that is not portable. */
const newerId = fc.stringMatching(/^[A-Z][A-Za-z0-9_.-]{0,39}$/);
const token = fc.stringMatching(/^[\x21-\x7e]{1,64}$/);
const lsn = fc.bigInt({ min: 0n, max: (1n << 64n) - 1n });
const anyTerm = fc.bigInt({ min: 0n, max: TERM_MAX });
const leaderTerm = fc.bigInt({ min: 2n, max: TERM_MAX });
const ms = fc.double({ min: 0, max: 1e15, noNaN: true }).map((n) => n + 0);
const system = fc.stringMatching(/^[0-9]{1,20}$/);
const labels = fc.dictionary(text(20), text(20), { maxKeys: 5, noNullPrototype: true });
const orNull = <T>(arbitrary: fc.Arbitrary<T>) => fc.option(arbitrary, { nil: null });

const position = fc.oneof(
  fc.constant(POSITION_EMPTY),
  fc.record({ timeline: fc.bigInt({ min: 1n, max: TERM_MAX }), lsn }),
);
const attempt: fc.Arbitrary<Attempt> = fc.record({ node: id, nonce: token });
const policy: fc.Arbitrary<Policy> = fc.oneof(
  fc.constant("majority" as const),
  fc.record({ at_least: fc.integer({ min: 1, max: 9 }) }),
  fc.constantFrom<Policy>(
    "all",
    { at_least: 1, of: { other: "zone" } },
    { all: [{ spread: "rack", at_least: 2 }, { any: ["majority", { at_least: 1, of: ["n1", "n2"] }] }] },
    { leaders: { n1: { weight: { n1: 2, n2: 1 }, at_least: 3 } } },
  ),
);
const member: fc.Arbitrary<Member> = fc.record(
  {
    id,
    incarnation: token,
    labels,
    eligible: fc.boolean(),
    priority: fc.nat(1000),
    witness: fc.constant(true as const),
    outsideHome: fc.constant(true as const),
  },
  { requiredKeys: ["id", "incarnation", "labels", "eligible"] },
);

export const ruleset: fc.Arbitrary<Ruleset> = fc.record(
  {
    policy,
    members: fc
      .uniqueArray(member, { minLength: 1, maxLength: 7, selector: (m) => m.id })
      .map((members) => members.sort((a, b) => (a.id < b.id ? -1 : 1))),
    home: id,
    manualFailover: fc.constant(true as const),
    previousHome: id,
  },
  { requiredKeys: ["policy", "members"] },
);

const number = fc.record({ term: anyTerm, subterm: fc.integer({ min: 0, max: 2 ** 31 }) });
const forceRemoved = fc.array(fc.record({ id, incarnation: token }), { minLength: 1, maxLength: 3 });
const record: fc.Arbitrary<RulesetRecord> = fc.oneof(
  fc.record({ number, state: fc.constant("proposed" as const), ruleset, writtenBy: id, forceRemoved }),
  fc.record({ number, state: fc.constant("proposed" as const), ruleset, writtenBy: id }),
  fc.record({ number, state: fc.constantFrom("decided", "void"), ruleset: fc.constant(null), writtenBy: id }),
);
const records = fc.array(record, { maxLength: 4 });

export const history: fc.Arbitrary<History> = fc
  .uniqueArray(fc.record({ timeline: leaderTerm, end: lsn }), {
    minLength: 1,
    maxLength: 6,
    selector: (a) => a.timeline,
  })
  .map((entries) => {
    const timelines = entries.map((e) => e.timeline).sort((a, b) => (a < b ? -1 : 1));
    const ends = entries.map((e) => e.end).sort((a, b) => (a < b ? -1 : 1));
    const timeline = timelines.pop() ?? 2n;
    return { timeline, ancestors: timelines.map((t, i) => ({ timeline: t, end: ends[i] ?? 0n })) };
  });

const refusal: fc.Arbitrary<Refusal> = fc.record({
  code: fc.constantFrom(
    "stale_term",
    "promised_to_another",
    "already_follows",
    "not_promised",
    "promotion_already_started",
    "position_moved",
    "non_voter",
    "foreign_cluster",
    "incarnation_unknown",
    "not_ready",
    "cannot_catch_up",
    "cannot_lead",
    "stopping",
  ),
  reason: text(80),
  promise: anyTerm,
});
const refused = fc.record({ ok: fc.constant(false as const), refusal });

const sender: fc.Arbitrary<Sender> = fc.record({ node: id, incarnation: token, systemIdentifier: orNull(system) });

export const envelope: fc.Arbitrary<Envelope> = fc.record({
  cluster: fc.string({ unit: "grapheme", minLength: 1, maxLength: 40 }),
  protocol: fc.record({ min: fc.constantFrom(1, 2), max: fc.constantFrom(2, 7) }),
  sender: orNull(sender),
  to: orNull(id),
});

const promiseFields = { term: anyTerm, sidecarStart: token };
const promises = fc.array(fc.record(promiseFields), { maxLength: 8 });
const moved = fc.record({ number: fc.integer({ min: 1, max: 9 }), location: token, ...promiseFields });
const observationOf = (node: fc.Arbitrary<string>) =>
  fc.record(
    { node, incarnation: token, ...promiseFields, end: orNull(fc.record({ sidecarStart: token, lsn })), moved },
    { requiredKeys: ["node", "incarnation", "term", "sidecarStart", "end"] },
  );
/** Entries with newer node names come last, as they do after decoding. */
const listWith = <T>(of: (node: fc.Arbitrary<string>) => fc.Arbitrary<T>) =>
  fc
    .tuple(fc.array(of(id), { maxLength: 3 }), fc.array(of(newerId), { maxLength: 1 }))
    .map(([plain, newer]) => [...plain, ...newer]);

export const recruit: fc.Arbitrary<RecruitRequest> = fc.record(
  {
    term: leaderTerm,
    attempt,
    seen: orNull(observationOf(id)),
    adopts: system,
    acceptsUnreplayed: fc.boolean(),
    restores: fc.constant(true),
    removes: fc.constant(["n1", "n2"]),
  },
  { requiredKeys: ["term", "attempt", "seen", "acceptsUnreplayed"] },
);

const leases = fc.array(fc.record({ leader: orNull(id), term: anyTerm, ms }), { maxLength: 4 });
const answer: fc.Arbitrary<RecruitReply> = fc.record({
  position,
  rulesets: records,
  voter: fc.boolean(),
  incarnation: token,
  systemIdentifier: orNull(system),
  initial: text(200),
  leases,
  fencedUntil: anyTerm,
  promises,
  seen: listWith(observationOf),
});
export const recruited: fc.Arbitrary<RecruitResult> = fc.oneof(
  fc.record({ ok: fc.constant(true as const), answer }),
  fc.tuple(answer, history, position).map(([given, history, rewindsFrom]) => ({
    ok: true as const,
    answer: {
      ...given,
      history,
      rewindsFrom,
      committed: rewindsFrom,
      conditionalVote: true,
      discardedTerm: 3n,
    },
  })),
  fc.tuple(answer, lsn).map(([given, walFrom]) => ({ ok: true as const, answer: { ...given, walFrom } })),
  fc.tuple(answer, lsn).map(([given, replayLsn]) => ({
    ok: true as const,
    answer: { ...given, replayLsn, partialRecord: true, restores: true, restarted: true, removes: ["n1"] },
  })),
  refused,
);

const promoteFields = {
  term: leaderTerm,
  attempt,
  position,
  rulesInForce: fc.array(ruleset, { maxLength: 3 }),
  ruleset,
  voids: orNull(number),
  bootstrapping: fc.boolean(),
  recruited: fc.array(id, { maxLength: 7 }),
  cause: text(100),
  leases,
};
export const promote: fc.Arbitrary<PromoteRequest> = fc.oneof(
  fc.record(promoteFields),
  fc.record({ ...promoteFields, forceRemoved, chosen: text(80), partialRecord: fc.constant(true) }),
);
export const promoted: fc.Arbitrary<PromoteResult> = fc.oneof(fc.constant({ ok: true as const }), refused);

export const catchUp: fc.Arbitrary<CatchUpRequest> = fc.record({ term: leaderTerm, attempt, source: id, position });

export const follow: fc.Arbitrary<FollowRequest> = fc.record({
  term: leaderTerm,
  attempt,
  leader: id,
  leaderIncarnation: token,
  memberIncarnation: token,
  ready: orNull(fc.record({ history, systemIdentifier: system })),
  beginsAt: orNull(position),
  restoreTerm: fc.option(anyTerm, { nil: undefined }),
  removal: fc.option(
    fc.record({ term: anyTerm, removed: forceRemoved, remaining: forceRemoved, branchPoint: orNull(position) }),
    { nil: undefined },
  ),
});
export const credentials: fc.Arbitrary<Credentials | null> = orNull(
  fc.record({
    superuserPassword: fc.string({ unit: "grapheme", minLength: 1, maxLength: 40 }),
    replicationPassword: fc.string({ unit: "grapheme", minLength: 1, maxLength: 40 }),
  }),
);
export const followed: fc.Arbitrary<FollowResult> = fc.oneof(
  fc.record({ ok: fc.constant(true as const), contained: orNull(fc.boolean()) }),
  refused,
);

const port = fc.integer({ min: 0, max: 65_535 });
const pid = fc.integer({ min: 0, max: 2 ** 31 });
const requiredFacts = {
  postgresVersion: orNull(text(20)),
  host: text(40),
  postgresPort: port,
  labels,
  sidecarPid: pid,
  postmasterPid: orNull(pid),
  dataDir: text(80),
  phases: orNull(
    fc.record({ term: anyTerm, startedUnixMs: ms, detectMs: ms, recruitMs: ms, promoteMs: ms, establishMs: ms }),
  ),
  rejoin: orNull(
    fc.record({
      term: anyTerm,
      method: fc.constantFrom("stream", "rewind", "clone"),
      ms,
      percent: orNull(fc.double({ min: 0, max: 100, noNaN: true }).map((n) => n + 0)),
      work: orNull(
        fc.record({
          source: id,
          attempt: fc.nat(99),
          reason: text(80),
          phase: fc.constantFrom(
            "waiting",
            "waiting_for_turn",
            "waiting_for_checkpoint",
            "copying",
            "syncing",
            "replaying",
          ),
          bytes: orNull(fc.nat()),
          totalBytes: orNull(fc.nat()),
          bytesPerS: orNull(fc.nat()),
          leftMs: orNull(ms),
          origin: fc.option(text(40), { nil: undefined }),
        }),
      ),
    }),
  ),
};
const facts: fc.Arbitrary<NodeStatus["facts"]> = fc.oneof(
  fc.record(requiredFacts),
  fc.record({
    ...requiredFacts,
    lead: fc.constant(false as const),
    priority: fc.nat(1000),
    locale: text(20),
    quorateVersion: text(20),
    hbaDigest: text(16),
    identDigest: text(16),
    applyDelayMs: fc.nat(),
    divergedWal: fc.record({ end: position, code: text(16), detail: text(40) }),
    commitGuard: fc.boolean(),
    awaitsCommitGuard: fc.boolean(),
    http: fc.constantFrom({ host: null, port: null, isHttps: false }, { host: "10.0.0.1", port: 8008, isHttps: true }),
  }),
);

export const pause: fc.Arbitrary<Pause> = fc.record({
  paused: fc.boolean(),
  number: fc.nat(),
  by: fc.oneof(id, newerId, fc.constant("")),
});

export const handover: fc.Arbitrary<HandoverRequest> = fc.record(
  {
    to: orNull(id),
    deadlineMs: fc.nat(1e6),
    cause: text(80),
    force: fc.constant(true),
    acceptsUnfit: fc.constant(true),
    confirmRegion: token,
  },
  { requiredKeys: ["to", "deadlineMs", "cause"] },
);
export const pooler = { id: token, name: text(50) };
export const poolerResponse = fc.record({ askedMs: fc.nat(1e9), held: fc.boolean(), running: text(80) });
export const route = fc.record(
  {
    state: fc.constantFrom("closed", "serves", "leaves", "reads"),
    term: leaderTerm,
    askedMs: orNull(fc.nat(1e9)),
    port: fc.nat(65_535),
    part: fc.record({ serves: fc.boolean(), turn: fc.nat(100) }),
    forceRemoved: fc.nat(100),
    suspended: fc.constant(true),
    unsupervised: fc.record({
      node: fc.constant("n1"),
      term: leaderTerm,
      port: fc.nat(65_535),
      forceRemoved: fc.nat(100),
    }),
  },
  { requiredKeys: ["state", "term", "askedMs", "port"] },
);
const removal = fc.record({
  to: fc.constant(null),
  deadlineMs: fc.nat(1e6),
  cause: text(80),
  giveUp: fc.record({
    nodes: fc.array(id, { minLength: 1, maxLength: 4 }),
    policy: orNull(policy),
    stranded: fc.option(fc.constant(["w1"]), { nil: undefined }),
    archivedTimeline: fc.option(anyTerm, { nil: undefined }),
  }),
});
export const giveUp = fc.oneof(
  removal,
  removal.map((request) => ({ ...request, acceptsUnfit: true as const })),
);
export const handedOver: fc.Arbitrary<HandoverResult> = fc.oneof(
  fc.record({ kind: fc.constant("done" as const), leader: id, term: leaderTerm }),
  fc.record({
    kind: fc.constant("refused" as const),
    refusal: fc.record({
      code: fc.constantFrom("not_leader", "target_lags", "target_unfit", "not_possible"),
      reason: text(80),
      missing: fc.array(id, { maxLength: 5 }),
      nextStep: text(80),
    }),
  }),
  fc.record({ kind: fc.constant("failed" as const), leader: id, term: leaderTerm, reason: text(80) }),
  fc.record({ kind: fc.constant("unknown" as const), reason: text(80), nextStep: text(80) }),
);
const plan = {
  leader: id,
  systemIdentifier: system,
  term: leaderTerm,
  nodes: fc.array(fc.record({ id, does: fc.constantFrom("leads", "follows", "clones") }), { maxLength: 3 }),
};
const toDo = fc.array(fc.record({ reason: text(80), nextStep: text(80) }), { minLength: 1, maxLength: 2 });
export const adopted: fc.Arbitrary<AdoptResult> = fc.oneof(
  handedOver,
  fc.record({ kind: fc.constant("planned" as const), plan: fc.record(plan) }),
  fc.record({
    kind: fc.constant("refused" as const),
    refusal: fc.record({
      code: fc.constant("not_adoptable" as const),
      reason: text(80),
      missing: fc.array(id, { maxLength: 5 }),
      nextStep: text(80),
    }),
    plan: fc.record({ ...plan, toDo }),
  }),
);

export const restart: fc.Arbitrary<RestartRequest> = fc.record(
  {
    force: fc.boolean(),
    pendingOnly: fc.boolean(),
    acceptsUnfit: fc.constant(true),
    deadlineMs: fc.nat(1e6),
    cause: text(80),
  },
  { requiredKeys: ["force", "pendingOnly", "deadlineMs", "cause"] },
);
export const reloaded: fc.Arbitrary<ReloadResult> = fc.oneof(
  fc.record({ kind: fc.constant("begun" as const) }),
  fc.record({
    kind: fc.constant("refused" as const),
    refusal: fc.record({
      code: fc.constantFrom(
        "configuration_refused",
        "starts_anew",
        "others_away",
        "reload_under_way",
        "needs_its_host",
      ),
      reason: text(80),
      missing: fc.array(id, { maxLength: 5 }),
      nextStep: text(80),
    }),
  }),
);
export const cancelled: fc.Arbitrary<CancelResult> = fc.record({
  orders: fc.array(fc.record({ order: text(80), takenBack: fc.boolean(), reason: text(80) }), { maxLength: 3 }),
});
export const restarted: fc.Arbitrary<RestartResult> = fc.oneof(
  fc.record({ kind: fc.constant("done" as const), leader: id, term: leaderTerm, handedOver: fc.boolean() }),
  fc.record({ kind: fc.constant("not_needed" as const) }),
  fc.record({
    kind: fc.constant("refused" as const),
    refusal: fc.record({
      code: fc.constantFrom("commits_would_wait", "setting_refused", "would_not_start", "nobody_to_lead"),
      reason: text(80),
      missing: fc.array(id, { maxLength: 5 }),
      nextStep: text(80),
    }),
  }),
  fc.record({ kind: fc.constant("unknown" as const), reason: text(80), nextStep: text(80) }),
);

export const commitRestore = fc.record({
  source: fc.oneof(
    fc.record({ kind: fc.constant("restored" as const), id: token }),
    fc.record({ kind: fc.constant("previous" as const), term: leaderTerm }),
  ),
  bootstrap: fc.boolean(),
  minTerm: anyTerm,
  lastRestoreTerm: anyTerm,
  assumeNoMigration: fc.option(fc.boolean(), { nil: undefined }),
  dryRun: fc.boolean(),
  deadlineMs: fc.nat(3_600_000),
  cause: text(50),
});
export const restoreCommitted = fc.oneof(
  fc.record({ kind: fc.constant("done" as const), leader: id, term: leaderTerm, restoreTerm: leaderTerm }),
  fc.record({ kind: fc.constant("failed" as const), reason: text(80) }),
  fc.record({ kind: fc.constant("planned" as const) }),
  restarted.filter((result) => result.kind === "refused" || result.kind === "unknown"),
);

const settings = fc.record({
  pending: fc.array(fc.record({ name: text(40), from: text(40), to: text(40) }), { minLength: 1, maxLength: 3 }),
  held: fc.array(fc.record({ name: text(40), wanted: text(40), runs: text(40), why: text(80) }), { maxLength: 3 }),
});

const diskSpace = fc.record({ freeBytes: fc.nat(2 ** 30), lacking: fc.boolean() });
export const problems = fc.array(fc.record({ code: text(20).map(receivedCode), text: text(80), next: text(80) }), {
  minLength: 1,
  maxLength: 3,
});

const findings = Object.fromEntries(Object.keys(NO_FINDINGS).map((key) => [key, fc.nat(9)])) as {
  readonly [K in keyof Findings]: fc.Arbitrary<number>;
};

const withoutSettings: fc.Arbitrary<NodeStatus> = fc.record({
  interlocks: fc.record(
    { keepsPreviousData: fc.boolean(), isDataSuspect: fc.boolean(), isMigrating: fc.boolean() },
    { requiredKeys: [] },
  ),
  awaitsCheckpoint: fc.boolean(),
  restoreTerm: anyTerm,
  ...findings,
  node: id,
  incarnation: token,
  sidecarStart: token,
  systemIdentifier: orNull(system),
  initial: text(200),
  promise: anyTerm,
  promises,
  role: fc.constantFrom("leader", "follower", "none"),
  term: anyTerm,
  leader: orNull(id),
  established: fc.boolean(),
  checkpointed: fc.boolean(),
  streaming: fc.boolean(),
  position,
  rulesets: records,
  voter: fc.boolean(),
  whyNot: orNull(text(80)),
  postgres: fc.constantFrom("running", "starting", "stopped", "cloning", "rewinding", "failed"),
  ledUntil: anyTerm,
  suspects: anyTerm,
  electing: anyTerm,
  backWithinMs: ms,
  awaitsMs: ms,
  flushLsn: orNull(lsn),
  replayLsn: orNull(lsn),
  quorumLsn: orNull(lsn),
  blocked: orNull(
    fc.record({
      code: text(20).map(receivedCode),
      reason: text(80),
      missing: listWith((node) => node),
      nextStep: text(80),
    }),
  ),
  fencedUntil: anyTerm,
  leaseAsk: orNull(
    fc.record({ stampMs: ms, leaseMs: ms, replicationMs: ms }, { requiredKeys: ["stampMs", "leaseMs"] }),
  ),
  leaseGrant: orNull(
    fc.record(
      { leader: id, term: leaderTerm, stampMs: ms, leaseMs: ms, replicationMs: ms },
      { requiredKeys: ["leader", "term", "stampMs", "leaseMs"] },
    ),
  ),
  seen: listWith(observationOf),
  pause,
  change: orNull(
    fc.record({
      stage: text(20),
      number: orNull(number),
      cause: text(80),
      members: fc.array(id, { maxLength: 5 }),
      waitsFor: text(80),
    }),
  ),
  enforced: orNull(fc.record({ names: text(80), exact: fc.boolean() })),
  facts,
});
const unmanaged: fc.Arbitrary<UnmanagedPostgres> = fc.record({
  systemIdentifier: system,
  running: fc.boolean(),
  primary: fc.boolean(),
  position,
  highestTimeline: anyTerm,
  sample: orNull(
    fc.record({
      timeline: anyTerm,
      from: lsn,
      to: lsn,
      digest: token,
      parts: fc.option(fc.array(token, { minLength: 1, maxLength: 3 }), { nil: undefined }),
    }),
  ),
  compared: fc.array(
    fc.record({
      node: id,
      digest: token,
      result: fc.constantFrom("same" as const, "differs" as const, "gone" as const),
    }),
    { maxLength: 3 },
  ),
  objections: fc.array(fc.record({ code: text(20), reason: text(80), nextStep: text(80) }), { maxLength: 3 }),
});

const settingsStatus = fc.record({
  decided: orNull(fc.record({ term: fc.nat(), version: fc.nat(), unconfirmed: fc.boolean() })),
  applied: fc.nat(),
});

export const nodeStatus: fc.Arbitrary<NodeStatus> = fc.oneof(
  withoutSettings,
  fc.tuple(withoutSettings, unmanaged).map(([status, unmanaged]) => ({ ...status, unmanaged })),
  fc.tuple(withoutSettings, settings).map(([status, waiting]) => ({ ...status, settings: waiting })),
  fc.tuple(withoutSettings, problems).map(([status, problems]) => ({ ...status, problems })),
  fc.tuple(withoutSettings, diskSpace).map(([status, left]) => ({
    ...status,
    room: left,
    branchPoint: status.position,
    rewindsFrom: status.position,
    committed: status.position,
    conditionalVote: true,
    discardedTerm: 3n,
    history: { timeline: 3n, ancestors: [{ timeline: 2n, end: 80n }] },
  })),
  withoutSettings.map((status) => ({
    ...status,
    takeover: {
      risks: [
        { code: "library_missing" as const, subject: "$libdir/vector", isShared: true },
        { code: "replay_paused" as const, subject: "" },
        { code: "database_unreadable" as const, subject: "16384", blocksDatabase: true },
        { code: "collation_mismatch" as const, subject: "ICU de 153.112", blocksElection: true },
      ],
      collations: ["libc en_US.UTF-8 2.36"],
      isComplete: status.voter,
      ...(status.voter ? {} : { awaitsCollationCheck: true }),
    },
  })),
  withoutSettings.map((status) => ({ ...status, unreached: ["n2", "constructor"] })),
  fc.tuple(withoutSettings, settingsStatus).map(([status, clusterSettings]) => ({ ...status, clusterSettings })),
  withoutSettings.map((status) => ({
    ...status,
    receiverBusy: true,
    archivedLsn: 0n,
  })),
  fc
    .tuple(
      withoutSettings,
      fc.constantFrom("unknown", "off", "unverified", "ca", "channel_binding", "ca_and_channel_binding"),
    )
    .map(([status, replicationTls]) => ({ ...status, replicationTls })),
  withoutSettings.map((status) => ({ ...status, upstream: "n4", acceptsRelay: true })),
  withoutSettings.map((status) => ({
    ...status,
    canRelay: true,
    relaying: ["n5"],
    relays: [{ node: "n5", relay: "n4" }],
  })),
  withoutSettings.map((status) => ({ ...status, restarted: true, removes: ["n1"] })),
  withoutSettings.map((status) => ({
    ...status,
    cannotConnect: true,
    cannotFlush: true,
    rejectsClients: true,
    suspended: true,
    work: { step: "promotion", ageMs: 1500, stalled: true },
  })),
  withoutSettings.map((status) => ({
    ...status,
    durableReads: true,
    offersSoleSlots: true,
    clientPaths: {
      failed: [{ node: "n1", error: "refused", failsLogin: true }],
      passed: ["n2"],
      healthChecks: { failed: ["n1"], passed: ["n3"], error: "timed out" },
    },
  })),
  withoutSettings.map((status) => ({
    ...status,
    clientPaths: {
      failed: [{ node: "n1", error: "full", failsLogin: false, isPartial: true, isDiskFault: true }],
      passed: [],
    },
    actions: [
      { fault: "disk_full", node: null, count: 2, version: 3 },
      { fault: "logins_fail", node: "n2", count: 0, version: 2 },
    ],
  })),
  fc.tuple(withoutSettings, orNull(lsn)).map(([status, from]) => ({ ...status, witness: { from } })),
  fc.tuple(withoutSettings, text(80)).map(([status, stepDownReason]) => ({ ...status, stepDownReason })),
  fc.tuple(withoutSettings, moved).map(([status, last]) => ({ ...status, moved: last })),
  fc
    .tuple(withoutSettings, moved)
    .map(([status, last]) => ({ ...status, moved: { ...last, hasOwnSlot: true }, copied: true })),
);

const ids = fc.uniqueArray(id, { minLength: 2, maxLength: 6 });
export const membershipRequest: fc.Arbitrary<MembershipRequest> = fc
  .record({
    named: ids,
    singleNode: fc.constantFrom(true, undefined),
    waitMs: fc.integer({ min: 0, max: 86_400_000 }),
    cause: text(80),
  })
  .map(({ named, ...rest }) => ({ join: named.slice(1), remove: named.slice(0, 1), ...rest }));

export const rulesetRequest: fc.Arbitrary<RulesetChangeRequest> = fc.record({
  join: fc.uniqueArray(
    id.map((name) => `j${name}`),
    { maxLength: 3 },
  ),
  remove: fc.uniqueArray(
    id.map((name) => `r${name}`),
    { maxLength: 3 },
  ),
  policy: orNull(policy),
  members: fc.uniqueArray(
    fc.record({ id, labels: orNull(labels), eligible: orNull(fc.boolean()), priority: orNull(fc.nat(1000)) }),
    { maxLength: 4, selector: (member) => member.id },
  ),
  regions: orNull(fc.record({ home: id, failover: fc.constantFrom("automatic" as const, "manual" as const) })),
  homeSwitch: fc.record({ to: id, from: orNull(id) }),
  singleNode: fc.constantFrom(true, undefined),
  dryRun: fc.boolean(),
  waitMs: fc.integer({ min: 0, max: 86_400_000 }),
  cause: text(80),
});

const changeRefusal: fc.Arbitrary<AdminRefusal> = fc.record({
  code: fc.constantFrom("not_leader", "change_under_way", "not_connected", "lease_not_held"),
  reason: text(80),
  missing: fc.array(id, { maxLength: 5 }),
  nextStep: text(80),
});
const enforced = orNull(fc.record({ names: text(80), exact: fc.boolean() }));
export const changeResult: fc.Arbitrary<ChangeResult> = fc.oneof(
  fc.record({
    kind: fc.constant("planned" as const),
    plan: fc.record({
      before: ruleset,
      after: ruleset,
      refusal: orNull(changeRefusal),
      enforced: fc.record({ before: enforced, joint: enforced, after: enforced }),
    }),
  }),
  fc.record({ kind: fc.constant("done" as const), number }),
  fc.record({ kind: fc.constantFrom("refused" as const, "voided" as const), refusal: changeRefusal }),
  fc.record({ kind: fc.constant("unknown" as const), reason: text(80), nextStep: text(80) }),
);

export const watching = (address: fc.Arbitrary<WatchingNode["address"]>): fc.Arbitrary<WatchingNode> =>
  fc.record({ address: orNull(address), sidecarStart: orNull(token) });
