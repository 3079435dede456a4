/** Well-formed values of the messages for cluster-wide settings. */
import * as fc from "fast-check";
import type { ChangeSettingsRequest, ChangeSettingsResult } from "../../../src/core/messages/cluster_settings.js";
import { id, text } from "./arbitraries.js";

const orNull = <T>(arbitrary: fc.Arbitrary<T>) => fc.option(arbitrary, { nil: null });
const few = <T>(arbitrary: fc.Arbitrary<T>) => fc.array(arbitrary, { maxLength: 2 });
const words = text(10);
const time = fc.nat().map((seconds) => new Date(seconds * 1000).toISOString());

export const document = fc.record({
  settings: fc.dictionary(id, words, { maxKeys: 3, noNullPrototype: true }),
  hba: orNull(few(words)),
  ident: orNull(few(words)),
});

const common = { version: fc.nat(), term: fc.nat(), document, author: words, reason: words, createdAt: time };
const version = fc.oneof(
  fc.record({ ...common, confirmBy: fc.constant(null) }),
  fc.record({ ...common, confirmBy: time, previous: document }),
);

export const readRequest = fc.record({ limit: fc.nat(), upTo: orNull(fc.nat()) });
export const readResult = fc.record({ versions: few(version) });

export const validation = fc.record({
  node: id,
  refusals: few(fc.record({ setting: words, code: words, message: words })),
  needsRestart: few(id),
  overridden: few(id),
  lockedOut: few(fc.record({ user: words, database: words, address: words, sessions: fc.nat() })),
});

export const changeRequest: fc.Arbitrary<ChangeSettingsRequest> = fc.oneof(
  fc.record({
    kind: fc.constant("change" as const),
    baseVersion: fc.nat(),
    document,
    author: words,
    reason: words,
    confirmWithinMs: orNull(fc.nat(86_400_000)),
    dryRun: fc.boolean(),
  }),
  fc.record({ kind: fc.constant("confirm" as const), version: fc.nat(), author: words }),
);

export const changeResult: fc.Arbitrary<ChangeSettingsResult> = fc.oneof(
  fc.record({
    kind: fc.constantFrom("validated", "decided"),
    version: fc.nat(),
    validations: few(validation),
    unreachable: few(id),
  }),
  fc.record({
    kind: fc.constant("refused" as const),
    code: fc.constantFrom("not_leader", "settings_invalid", "settings_conflict", "older_sidecars"),
    reason: words,
    nextStep: words,
    nodes: few(id),
    validations: few(validation),
  }),
  fc.record({ kind: fc.constant("unknown" as const), version: fc.nat() }),
);
