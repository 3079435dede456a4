import { readFileSync } from "node:fs";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { decodeBigintJson } from "../../../src/core/bigint_json.js";
import {
  ADMIN_CALLS,
  ADMIN_QUERIES,
  HELD,
  jsonCall,
  NODE_CALLS,
  ROUTE,
  SIDECAR_CALLS,
  WATCH,
} from "../../../src/grpc/calls.js";
import type { Envelope } from "../../../src/grpc/envelope.js";
import * as admin from "../../../src/grpc/wire/admin_requests.js";
import { handoverRefusal } from "../../../src/grpc/wire/admin_results.js";
import * as settings from "../../../src/grpc/wire/cluster_settings.js";
import type { Codec } from "../../../src/grpc/wire/codec.js";
import { commitRestoreRequest, commitRestoreResponse } from "../../../src/grpc/wire/commit_restore.js";
import * as nodes from "../../../src/grpc/wire/nodes.js";
import * as poolers from "../../../src/grpc/wire/poolers.js";
import * as any from "./arbitraries.js";
import { declaredFields, declaredPaths, fieldsIn, readByProto, writeByProto } from "./proto_files.js";
import * as anySettings from "./settings_arbitraries.js";

interface Kind<T> {
  readonly codec: Codec<T>;
  readonly body: fc.Arbitrary<T>;
}

const kind = <T>(codec: Codec<T>, body: fc.Arbitrary<T>): Kind<unknown> =>
  ({ codec, body }) as unknown as Kind<unknown>;

const port = fc.integer({ min: 1, max: 65_535 });
const host = fc.constantFrom("10.0.0.4", "::1", "fe80::1%eth0", "db-4.example");
const others = fc.array(fc.record({ id: any.id, host, port }), { maxLength: 9 });
const ms = fc.integer({ min: 0, max: 3_600_000 });
const adopt = fc.record({
  dryRun: fc.boolean(),
  emptyUnlogged: fc.boolean(),
  waitForClones: fc.boolean(),
  deadlineMs: ms,
  cause: any.text(50),
});

/** Messages that no released version sends. */
const UNRELEASED: Readonly<Record<string, Kind<unknown>>> = {
  CommitRestoreRequest: kind(commitRestoreRequest, any.commitRestore),
  CommitRestoreResponse: kind(commitRestoreResponse, any.restoreCommitted),
  JsonRequest: kind(nodes.jsonRequest, any.text(50)),
  JsonResponse: kind(nodes.jsonResponse, any.text(50)),
  ReadSettingsRequest: kind(settings.readRequest, anySettings.readRequest),
  ReadSettingsResponse: kind(settings.readResponse, anySettings.readResult),
  ValidateSettingsRequest: kind(settings.validateRequest, anySettings.document),
  ValidateSettingsResponse: kind(settings.validateResponse, anySettings.validation),
  ChangeSettingsRequest: kind(settings.changeRequest, anySettings.changeRequest),
  ChangeSettingsResponse: kind(settings.changeResponse, anySettings.changeResult),
};

/** Every released message, by its name in the `.proto` files. */
const KINDS: Readonly<Record<string, Kind<unknown>>> = {
  RecruitRequest: kind(nodes.recruitRequest, any.recruit),
  RecruitResponse: kind(nodes.recruitResult, any.recruited),
  PromoteRequest: kind(nodes.promoteRequest, any.promote),
  PromoteResponse: kind(nodes.promoteResult, any.promoted),
  CatchUpRequest: kind(nodes.catchUpRequest, any.catchUp),
  CatchUpResponse: kind(nodes.catchUpResult, any.promoted),
  FollowRequest: kind(nodes.followRequest, fc.record({ request: any.follow, credentials: any.credentials })),
  FollowResponse: kind(nodes.followResult, any.followed),
  WatchRequest: kind(nodes.watchRequest, any.watching(fc.record({ host, port }))),
  WatchUpdate: kind(nodes.watchUpdate, fc.record({ status: any.nodeStatus, others })),
  StatusRequest: kind(nodes.statusRequest, fc.constant(null)),
  StatusResponse: kind(nodes.statusResponse, any.text(50)),
  HistoryRequest: kind(nodes.historyRequest, fc.constant(null)),
  HistoryResponse: kind(nodes.historyResponse, any.text(50)),
  ConfigurationRequest: kind(nodes.configurationRequest, fc.constant(null)),
  ConfigurationResponse: kind(nodes.configurationResponse, any.text(50)),
  ReportRequest: kind(nodes.reportRequest, fc.constant(null)),
  ReportResponse: kind(nodes.reportResponse, any.text(50)),
  HandoverRequest: kind(admin.handoverRequest, any.handover),
  GiveUpRequest: kind(admin.forceRemoveRequest, any.giveUp),
  AdoptRequest: kind(admin.adoptRequest, adopt),
  HandoverResponse: kind(admin.adoptResponse, any.adopted),
  RestartRequest: kind(admin.restartRequest, any.restart),
  RestartResponse: kind(admin.restartResponse, any.restarted),
  ReloadRequest: kind(admin.reloadRequest, fc.record({ force: fc.boolean(), cause: any.text(50) })),
  ReloadResponse: kind(admin.reloadResponse, any.reloaded),
  ChangeCohortRequest: kind(admin.changeMembershipRequest, any.membershipRequest),
  ChangeRulesRequest: kind(admin.changeRulesetRequest, any.rulesetRequest),
  ChangeCohortResponse: kind(admin.changeResponse, any.changeResult),
  SetPauseRequest: kind(admin.setPauseRequest, fc.boolean()),
  SetPauseResponse: kind(admin.setPauseResponse, fc.record({ pause: any.pause })),
  RouteRequest: kind(poolers.routeRequest, fc.record(any.pooler)),
  RouteNews: kind(
    poolers.routeUpdate,
    fc.tuple(any.route, others).map(([route, members]) => (members.length === 0 ? route : { ...route, members })),
  ),
  HeldRequest: kind(
    poolers.heldRequest,
    fc.record(
      { ...any.pooler, answer: any.poolerResponse, problems: any.problems, successorTerm: fc.constant(3n) },
      { requiredKeys: ["id", "name", "answer"] },
    ),
  ),
  HeldResponse: kind(poolers.heldResponse, fc.constant(null)),
  CancelOrderRequest: kind(admin.cancelRequest, fc.record({ cause: fc.option(any.text(50), { nil: null }) })),
  CancelOrderResponse: kind(admin.cancelResponse, any.cancelled),
};

const codecOf = (name: string): Codec<unknown> => {
  const entry = KINDS[name];
  if (entry === undefined) throw new Error(`unknown message type ${name}`);
  return entry.codec;
};

describe("messages recorded from 0.8.0", () => {
  const lines = readFileSync(new URL("recorded/messages.txt", import.meta.url), "utf8")
    .split("\n")
    .slice(1);
  const recorded = lines
    .filter((line) => line !== "")
    .map((line) => {
      const [first, last] = [line.indexOf(" "), line.lastIndexOf(" ")];
      const decoded = decodeBigintJson(line.slice(first, last)) as {
        readonly envelope: Envelope;
        readonly body: unknown;
      };
      return { name: line.slice(0, first), decoded, hex: line.slice(last + 1) };
    });

  it("cover every message type", () => {
    expect(new Set(recorded.map(({ name }) => name))).toEqual(new Set(Object.keys(KINDS)));
  });

  it.each(recorded.map((entry, i) => [`${entry.name}, line ${i + 2}`, entry] as const))(
    "%s",
    (_, { name, decoded, hex }) => {
      expect(codecOf(name).encode(decoded.envelope, decoded.body).toString("hex")).toBe(hex);
      expect(codecOf(name).decode(Buffer.from(hex, "hex"))).toEqual({ ok: true, value: decoded });
    },
  );
});

describe("the .proto files describe the wire format", () => {
  const coveredFields = new Set<string>();

  /** Asserts that fields with the same name have the same value. */
  function expectSameFields(core: unknown, wire: unknown, at: string): void {
    if (typeof core !== "object" || core === null || typeof wire !== "object" || wire === null) {
      const isEnum = typeof core === "string" && typeof wire === "number";
      // `expect` is too slow to call for every field.
      if (!isEnum && typeof core !== "object" && typeof wire !== "object" && `${core}` !== `${wire}`)
        expect([at, `${core}`]).toEqual([at, `${wire}`]);
      return;
    }
    for (const [key, value] of Object.entries(wire))
      if (Object.hasOwn(core, key)) expectSameFields((core as never)[key], value, `${at}.${key}`);
  }

  it.each(Object.entries({ ...KINDS, ...UNRELEASED }))("%s", async (name, { codec, body }) => {
    await fc.assert(
      fc.property(any.envelope, body, (envelope, value) => {
        const read = readByProto(name, codec.encode(envelope, value));
        for (const field of fieldsIn(name, read)) coveredFields.add(field);
        expectSameFields({ envelope, ...(value as object) }, read, name);
        expect(codec.decode(writeByProto(name, read))).toEqual({ ok: true, value: { envelope, body: value } });
      }),
      // A status has some twenty variants, each of which must occur often enough to set all its fields.
      { numRuns: 400 },
    );
  });

  it("target_unfit is sent and read where 0.8.0 has it", () => {
    const wire = handoverRefusal.write({ code: "target_unfit", reason: "", missing: [], nextStep: "" });
    expect(wire).toMatchObject({ code: "not_possible", exactCode: "target_unfit" });
    expect(handoverRefusal.read({ ...wire, exactCode: "of_a_later_version" }).code).toBe("not_possible");
  });

  it("every declared method has a call", () => {
    const calls = Object.values({ ...NODE_CALLS, ...ADMIN_CALLS, ...ADMIN_QUERIES, ...SIDECAR_CALLS, ROUTE, HELD });
    expect([WATCH.path, ...calls.map(({ method }) => method.path)].sort()).toEqual(declaredPaths().sort());
  });

  it.each([
    ["backup", "Backup"],
    ["lost", "Lost"],
    ["rejoin", "Rejoin"],
    ["restoredCopy", "RestoredCopy"],
    ["restoreState", "RestoreState"],
  ] as const)("the JSON method %s has the path and the fields of 0.8.0", async (name, path) => {
    const { method, request, response } = jsonCall(name);
    expect(method.path).toBe(`/quorate.v1.Admin/${path}`);
    await fc.assert(
      fc.property(any.envelope, any.text(50), (envelope, json) => {
        // The recorded StatusResponse has the same two fields.
        const bytes = nodes.statusResponse.encode(envelope, json);
        expect([request.encode(envelope, json), response.encode(envelope, json)]).toEqual([bytes, bytes]);
      }),
    );
  });

  it("every declared field occurred in these messages", () => {
    expect(declaredFields().filter((field) => !coveredFields.has(field))).toEqual([]);
  });
});
