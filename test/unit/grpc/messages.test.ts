import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type FollowRequest, NEVER_PAUSED, type NodeStatus } from "../../../src/core/messages/nodes.js";
import { receivedCode } from "../../../src/core/messages/status_codes.js";
import type { Ruleset } from "../../../src/core/ruleset/ruleset.js";
import type { Envelope } from "../../../src/grpc/envelope.js";
import * as admin from "../../../src/grpc/wire/admin_requests.js";
import type { Codec } from "../../../src/grpc/wire/codec.js";
import * as commitRestore from "../../../src/grpc/wire/commit_restore.js";
import { WIRE_LIMITS } from "../../../src/grpc/wire/limits.js";
import type { MalformedCode } from "../../../src/grpc/wire/malformed.js";
import * as codecs from "../../../src/grpc/wire/nodes.js";
import * as poolers from "../../../src/grpc/wire/poolers.js";
import * as any from "./arbitraries.js";
import { type AnyCodec, expectNoInternalError } from "./decoding.js";
import { readByProto, writeByProto } from "./proto_files.js";
import { sampleStatus } from "./test_peers.js";

const ENVELOPE: Envelope = {
  cluster: "shop",
  protocol: { min: 1, max: 1 },
  sender: { node: "n1", incarnation: "i1", systemIdentifier: null },
  to: "n2",
};
const ATTEMPT = { node: "n1", nonce: "x1" };
const MEMBER = { id: "n1", incarnation: "i1", labels: {}, eligible: true };
const RULESET: Ruleset = { policy: "majority", members: [MEMBER] };

const updateOf = (status: NodeStatus): codecs.StatusUpdate => ({ status, others: [] });

function roundTrips<T>(name: string, codec: Codec<T>, body: fc.Arbitrary<T>): void {
  it(`${name} survives a round trip`, async () => {
    await fc.assert(
      fc.property(any.envelope, body, (envelope, value) => {
        expect(codec.decode(codec.encode(envelope, value))).toEqual({ ok: true, value: { envelope, body: value } });
      }),
    );
  });
}

function refusalOf<T>(codec: Codec<T>, body: T) {
  const decoded = codec.decode(codec.encode(ENVELOPE, body));
  if (decoded.ok) throw new Error("expected the message to be rejected");
  return decoded;
}

/** @param value what the reason must contain. */
const refusal = (code: MalformedCode, field: string, value: string | RegExp = /./) => ({
  ok: false,
  code,
  field,
  reason: expect.stringMatching(value),
});

describe("a node name that is not portable", () => {
  it("is sent and read in the fields that 0.8.0 uses for it", () => {
    const seen = ["DB4", "n3"].map((node) => ({ node, incarnation: "i", term: 2n, sidecarStart: "s", end: null }));
    const status: NodeStatus = {
      ...sampleStatus("n1"),
      seen,
      pause: { paused: true, number: 1, by: "DB4" },
      blocked: {
        code: receivedCode("missing"),
        reason: "DB4 and n3 are missing",
        missing: ["DB4", "n3"],
        nextStep: "start them",
      },
    };
    const bytes = codecs.watchUpdate.encode(ENVELOPE, updateOf(status));
    expect(readByProto("WatchUpdate", bytes).status).toMatchObject({
      seen: [{ node: "n3" }],
      moreSeen: [{ node: "DB4" }],
      blocked: { missing: ["n3"], moreMissing: ["DB4"] },
      pause: { moreBy: "DB4" },
    });
    const decoded = codecs.watchUpdate.decode(bytes);
    expect(decoded.ok && decoded.value.body.status).toMatchObject({
      seen: [seen[1], seen[0]],
      pause: { by: "DB4" },
      blocked: { missing: ["n3", "DB4"] },
    });
  });
});

describe("a message consisting of many empty submessages", () => {
  it("is rejected before all of them are decoded", () => {
    // Field 5 of Promote with length 0, repeated.
    const bytes = Buffer.alloc(WIRE_LIMITS.messageBytes - 2, Buffer.from([(5 << 3) | 2, 0]));
    const decoded = codecs.promoteRequest.decode(bytes);
    expect(decoded).toEqual(refusal("too_large", "", `${WIRE_LIMITS.wireNumbers}`));
  });
});

describe("round trips", () => {
  roundTrips("Recruit", codecs.recruitRequest, any.recruit);
  roundTrips("Recruit response", codecs.recruitResult, any.recruited);
  roundTrips("Promote", codecs.promoteRequest, any.promote);
  roundTrips("Promote response", codecs.promoteResult, any.promoted);
  roundTrips("CatchUp", codecs.catchUpRequest, any.catchUp);
  roundTrips("CatchUp response", codecs.catchUpResult, any.promoted);
  roundTrips("Follow", codecs.followRequest, fc.record({ request: any.follow, credentials: any.credentials }));
  roundTrips("Follow response", codecs.followResult, any.followed);
  const port = fc.integer({ min: 1, max: 65_535 });
  const host = fc.constantFrom("10.0.0.4", "::1", "fe80::1%eth0", "db-4.example");
  roundTrips("Watch", codecs.watchRequest, any.watching(fc.record({ host, port })));
  roundTrips("ChangeCohort", admin.changeMembershipRequest, any.membershipRequest);
  roundTrips("ChangeRules", admin.changeRulesetRequest, any.rulesetRequest);
  roundTrips("ChangeCohort response", admin.changeResponse, any.changeResult);
  const others = fc.array(fc.record({ id: any.id, host, port }), { maxLength: 9 });
  roundTrips("status", codecs.watchUpdate, fc.record({ status: any.nodeStatus, others }));
  roundTrips("Status response", codecs.statusResponse, fc.string({ unit: "grapheme" }));
  roundTrips("History response", codecs.historyResponse, fc.string({ unit: "grapheme" }));

  it("a label may be named like a property of Object.prototype", () => {
    const labels = JSON.parse('{"__proto__":"a","constructor":"b"}') as Record<string, string>;
    const status: NodeStatus = { ...sampleStatus("n1"), facts: { ...sampleStatus("n1").facts, labels } };
    const decoded = codecs.watchUpdate.decode(codecs.watchUpdate.encode(ENVELOPE, updateOf(status)));
    expect(decoded.ok && Object.entries(decoded.value.body.status.facts.labels)).toEqual(Object.entries(labels));
  });
});

describe("malformed messages are rejected with a reason", () => {
  const everyCodec = Object.entries({ ...codecs, ...admin, ...poolers, ...commitRestore }).filter(
    ([, item]) => typeof item === "object" && "encode" in item,
  ) as [string, AnyCodec][];

  it("for arbitrary bytes", async () => {
    expect(everyCodec.length).toBeGreaterThanOrEqual(42);
    await fc.assert(
      fc.property(fc.constantFrom(...everyCodec), fc.uint8Array({ maxLength: 300 }), ([, codec], bytes) => {
        expectNoInternalError(codec, bytes);
      }),
      { numRuns: 2000 },
    );
  });

  it("for a valid message with any byte changed, or truncated anywhere", async () => {
    const change = fc.record({ at: fc.nat(), to: fc.integer({ min: 0, max: 255 }), keep: fc.nat() });
    await fc.assert(
      fc.property(any.nodeStatus, change, (status, { at, to, keep }) => {
        const bytes = codecs.watchUpdate.encode(ENVELOPE, updateOf(status));
        bytes[at % bytes.length] = to;
        expectNoInternalError(codecs.watchUpdate, bytes);
        expectNoInternalError(codecs.watchUpdate, bytes.subarray(0, keep % bytes.length));
      }),
      { numRuns: 500 },
    );
  });

  it.each([
    ["a term of 2^31", { term: 1n << 31n, attempt: ATTEMPT, seen: null }, refusal("invalid", "term", "2147483648")],
    [
      "a term below the first leader term",
      { term: 1n, attempt: ATTEMPT, seen: null },
      refusal("invalid", "term", /\b1\b/),
    ],
    [
      "a node id with a space",
      { term: 2n, attempt: { node: "n 1", nonce: "x" }, seen: null },
      refusal("invalid", "attempt.node", "n 1"),
    ],
    [
      "an empty nonce",
      { term: 2n, attempt: { node: "n1", nonce: "" }, seen: null },
      refusal("invalid", "attempt.nonce"),
    ],
    [
      "an oversize nonce",
      { term: 2n, attempt: { node: "n1", nonce: "x".repeat(65) }, seen: null },
      refusal("invalid", "attempt.nonce"),
    ],
  ])("%s", (_, body, expected) => {
    expect(refusalOf(codecs.recruitRequest, { ...body, acceptsUnreplayed: false })).toEqual(expected);
  });

  it("a negative term, as another implementation might encode it", () => {
    const bytes = Buffer.from([0x10, ...Array<number>(9).fill(0xff), 0x01]);
    const whole = Buffer.concat([codecs.watchRequest.encode(ENVELOPE, { address: null, sidecarStart: null }), bytes]);
    expect(codecs.recruitRequest.decode(whole)).toEqual(refusal("invalid", "term"));
  });

  it("missing fields, each by name", () => {
    expect(codecs.recruitRequest.decode(Buffer.alloc(0))).toEqual(refusal("missing", "envelope"));
    const enveloped = codecs.watchRequest.encode(ENVELOPE, { address: null, sidecarStart: null });
    expect(codecs.recruitResult.decode(enveloped)).toEqual(refusal("missing", "", "result"));
    expect(codecs.watchUpdate.decode(enveloped)).toEqual(refusal("missing", "status"));
  });

  it("a nested message that does not end at its declared length", () => {
    const enveloped = codecs.watchRequest.encode(ENVELOPE, { address: null, sidecarStart: null });
    const decode = (...bytes: number[]) => codecs.watchRequest.decode(Buffer.from([...enveloped, ...bytes]));
    // WatchRequest.address with host "a" and port 1.
    const [tag, address] = [0x12, [0x0a, 1, 0x61, 0x10, 1]];
    expect(decode(tag, 5, ...address)).toMatchObject({ ok: true });
    expect(decode(tag, 4, ...address)).toEqual(refusal("corrupt", "", "Address"));
    expect(decode(tag, 8, ...address, 0, 0, 0)).toEqual(refusal("corrupt", "", "Address"));
  });

  it.each([
    [
      "too many members",
      Array.from({ length: WIRE_LIMITS.members + 1 }, (_, i) => ({ ...MEMBER, id: `n${i}` })),
      refusal("too_large", "ruleset.cohort"),
    ],
    ["no members", [], refusal("invalid", "ruleset", "cohort")],
    ["a duplicate member", [MEMBER, MEMBER], refusal("invalid", "ruleset", /n1.*n1/)],
    ["members out of order", [{ ...MEMBER, id: "n2" }, MEMBER], refusal("invalid", "ruleset", "n2")],
  ])("a ruleset with %s", (_, members, expected) => {
    const ruleset: Ruleset = { ...RULESET, members };
    const request = {
      term: 2n,
      attempt: ATTEMPT,
      position: { timeline: 0n, lsn: 0n },
      rulesInForce: [],
      recruited: [],
    };
    const rest = { bootstrapping: true, cause: "", voids: null, leases: [] };
    expect(refusalOf(codecs.promoteRequest, { ...request, ruleset, ...rest })).toEqual(expected);
  });

  it("a proposal without its ruleset", () => {
    const record = { number: { term: 2n, subterm: 0 }, state: "proposed" as const, ruleset: null, writtenBy: "n1" };
    const status = { ...sampleStatus("n1"), rulesets: [record] };
    expect(refusalOf(codecs.watchUpdate, updateOf(status))).toEqual(refusal("invalid", "status.rulesets[0]"));
  });

  it("an invalid address, or too many addresses", () => {
    const status = sampleStatus("n1");
    const rejectionOf = (...others: codecs.StatusUpdate["others"]) => refusalOf(codecs.watchUpdate, { status, others });
    expect(rejectionOf({ id: "n4", host: "10.0.0.4", port: 0 })).toEqual(refusal("invalid", "others[0].address.port"));
    expect(rejectionOf({ id: "n4", host: "-o evil", port: 1 })).toEqual(refusal("invalid", "others[0].address.host"));
    expect(rejectionOf({ id: "N 4", host: "10.0.0.4", port: 1 })).toEqual(refusal("invalid", "others[0].node"));
    const many = Array.from({ length: WIRE_LIMITS.members + 1 }, () => ({ id: "n4", host: "10.0.0.4", port: 1 }));
    expect(rejectionOf(...many)).toEqual(refusal("too_large", "others"));
  });

  it("an impossible timeline history", () => {
    const request: FollowRequest = {
      term: 4n,
      attempt: ATTEMPT,
      leader: "n1",
      leaderIncarnation: "i1",
      memberIncarnation: "i1",
      ready: { systemIdentifier: "7", history: { timeline: 4n, ancestors: [{ timeline: 5n, end: 1n }] } },
      beginsAt: null,
    };
    expect(refusalOf(codecs.followRequest, { request, credentials: null })).toEqual(
      refusal("invalid", "ready.history", /\b5\b/),
    );
  });

  function decodedWith(change: object) {
    const update = readByProto("WatchUpdate", codecs.watchUpdate.encode(ENVELOPE, updateOf(sampleStatus("n1"))));
    const status = { ...(update.status as object), ...change };
    return codecs.watchUpdate.decode(writeByProto("WatchUpdate", { ...update, status }));
  }

  it.each([0, 9, -1])("the unknown enum value %d", (role) => {
    expect(decodedWith({ role })).toEqual(refusal("unknown_value", "status.role", `${role}`));
  });

  it("the reason names the message, the field and the error", { tags: ["wording"] }, () => {
    expect(decodedWith({ role: 9 })).toMatchObject({ reason: "malformed status: status.role has an unknown value: 9" });
  });

  it("the status of an unsupported release can be read, so that its version is reported", () => {
    const lacking = { pause: undefined, interlocks: undefined, restoreTerm: undefined, awaitsCheckpoint: undefined };
    expect(decodedWith(lacking)).toMatchObject({
      value: { body: { status: { pause: NEVER_PAUSED, interlocks: {} } } },
    });
  });

  it("a password is never quoted", () => {
    const credentials = { superuserPassword: "hunter2".repeat(200), replicationPassword: "x" };
    const request: FollowRequest = {
      term: 4n,
      attempt: ATTEMPT,
      leader: "n1",
      leaderIncarnation: "i1",
      memberIncarnation: "i1",
      ready: null,
      beginsAt: null,
    };
    const refused = refusalOf(codecs.followRequest, { request, credentials });
    expect(refused).toEqual(refusal("too_large", "credentials.superuser_password", "1400"));
    expect(refused.reason).not.toContain("hunter2");
  });

  it("the sender truncates long text at a character boundary", () => {
    const whyNot = `${"x".repeat(WIRE_LIMITS.textChars - 1)}😀`;
    const status = { ...sampleStatus("n1"), whyNot };
    const decoded = codecs.watchUpdate.decode(codecs.watchUpdate.encode(ENVELOPE, updateOf(status)));
    expect(decoded.ok && decoded.value.body.status.whyNot).toBe("x".repeat(WIRE_LIMITS.textChars - 1));
  });

  it("the sender truncates informational fields, but oversize election data is rejected", () => {
    const blocker = { code: "c".repeat(WIRE_LIMITS.nameChars + 9), reason: "r", nextStep: "n" };
    const many = Array.from({ length: WIRE_LIMITS.problems + 1 }, () => blocker);
    const unmanaged = {
      systemIdentifier: "1",
      running: true,
      primary: true,
      position: { timeline: 1n, lsn: 1n },
      highestTimeline: 1n,
      sample: null,
      compared: [],
      objections: many,
    };
    const status = { ...sampleStatus("n1"), unmanaged };
    const decoded = codecs.watchUpdate.decode(codecs.watchUpdate.encode(ENVELOPE, updateOf(status)));
    expect(decoded.ok && decoded.value.body.status.unmanaged?.objections).toEqual(
      many.slice(1).map((item) => ({ ...item, code: "c".repeat(WIRE_LIMITS.nameChars) })),
    );
    const forceRemoved = Array.from({ length: WIRE_LIMITS.forceRemoved + 1 }, (_, i) => ({
      id: `n${i}`,
      incarnation: "a",
    }));
    const record = { number: { term: 2n, subterm: 0 }, state: "proposed" as const, ruleset: RULESET, writtenBy: "n1" };
    const withElectionData = { ...sampleStatus("n1"), rulesets: [{ ...record, forceRemoved }] };
    expect(refusalOf(codecs.watchUpdate, updateOf(withElectionData))).toEqual(
      refusal("too_large", "status.rulesets[0].given_up", "1025"),
    );
  });
});
