/** Codecs for reading, validating and changing the cluster-wide settings. */
import type {
  ChangeSettingsRequest,
  ChangeSettingsResult,
  LockedOutClients,
  ReadSettingsRequest,
  ReadSettingsResult,
  SettingRefusal,
  SettingsDocument,
  SettingsRefusalCode,
  SettingsValidation,
  SettingsVersion,
} from "../../core/messages/cluster_settings.js";
import * as pb from "../gen/quorate/v1/admin.js";
import { kind, type Rest } from "./admin_results.js";
import { codec } from "./codec.js";
import { checked, count, flag, json, name, nodeId, requestTimeout, text, word, wordOf } from "./kinds.js";
import { WIRE_LIMITS } from "./limits.js";
import { arranged, firstOf, type Kind, listOf, message, oneOf, orAbsent, orNull, when } from "./table.js";

const ENTRIES = WIRE_LIMITS.settingsEntries;

const parameterList = listOf(message<pb.Parameter, pb.Parameter>({ name, value: json }), ENTRIES);

const parameters: Kind<SettingsDocument["settings"], pb.Parameter[]> = {
  write: (settings) => parameterList.write(Object.entries(settings).map(([key, value]) => ({ name: key, value }))),
  read: (wire) => Object.fromEntries(parameterList.read(wire).map((entry) => [entry.name, entry.value])),
};

const lines = arranged(
  message<{ readonly lines: readonly string[] }, pb.Lines>({ lines: listOf(json, ENTRIES) }),
  (list: readonly string[]) => ({ lines: list }),
  (read) => read.lines,
);

const document = message<SettingsDocument, pb.SettingsDocument>({
  settings: parameters,
  hba: orNull(lines),
  ident: orNull(lines),
});

const time = checked(name, (value) => (Number.isNaN(Date.parse(value)) ? "is not a valid time" : undefined));

const version = message<SettingsVersion, pb.SettingsVersion>(
  {
    version: count,
    term: count,
    document,
    author: word,
    reason: text,
    createdAt: time,
    confirmBy: orNull(time),
    previous: orAbsent(document),
  },
  ({ confirmBy, previous }) =>
    (confirmBy === null) === (previous === undefined) ? undefined : "must have both or none of confirm_by and previous",
);

export const readRequest = codec(
  "ReadSettings",
  pb.ReadSettingsRequest,
  message<ReadSettingsRequest, pb.ReadSettingsRequest>({ limit: count, upTo: orNull(count) }),
);

export const readResponse = codec(
  "ReadSettings response",
  pb.ReadSettingsResponse,
  message<ReadSettingsResult, pb.ReadSettingsResponse>({ versions: firstOf(version, WIRE_LIMITS.settingsVersions) }),
);

const validation = message<SettingsValidation, pb.SettingsValidation>({
  node: nodeId,
  refusals: firstOf(message<SettingRefusal, pb.SettingRefusal>({ setting: word, code: word, message: text }), ENTRIES),
  needsRestart: firstOf(word, ENTRIES),
  overridden: firstOf(word, ENTRIES),
  lockedOut: firstOf(
    message<LockedOutClients, pb.LockedOutClients>({ user: word, database: word, address: word, sessions: count }),
    ENTRIES,
  ),
});

export const validateRequest = codec(
  "ValidateSettings",
  pb.ValidateSettingsRequest,
  arranged(
    message<{ readonly document: SettingsDocument }, pb.ValidateSettingsRequest>({ document }),
    (of: SettingsDocument) => ({ document: of }),
    (read) => read.document,
  ),
);

export const validateResponse = codec(
  "ValidateSettings response",
  pb.ValidateSettingsResponse,
  arranged(
    message<{ readonly validation: SettingsValidation }, pb.ValidateSettingsResponse>({ validation }),
    (of: SettingsValidation) => ({ validation: of }),
    (read) => read.validation,
  ),
);

export const changeRequest = codec(
  "ChangeSettings",
  pb.ChangeSettingsRequest,
  oneOf<ChangeSettingsRequest, pb.ChangeSettingsRequest>("request", {
    change: kind(
      "change",
      message<Rest<ChangeSettingsRequest, "change">, pb.SettingsChange>({
        baseVersion: count,
        document,
        author: word,
        reason: text,
        confirmWithinMs: orNull(requestTimeout),
        dryRun: flag,
      }),
    ),
    confirm: kind(
      "confirm",
      message<Rest<ChangeSettingsRequest, "confirm">, pb.SettingsConfirmation>({ version: count, author: word }),
    ),
  }),
);

/** A record, so that the compiler checks that every code is listed. */
const CODES: Readonly<Record<SettingsRefusalCode, true>> = {
  not_leader: true,
  settings_invalid: true,
  settings_conflict: true,
  settings_unconfirmed: true,
  settings_not_stored: true,
  older_sidecars: true,
};

const nodes = listOf(nodeId, 2 * WIRE_LIMITS.members);
const validations = listOf(validation, 2 * WIRE_LIMITS.members);

type Accepted = Extract<ChangeSettingsResult, { readonly unreachable: unknown }>;
const acceptedFields = message<Omit<Accepted, "kind">, pb.SettingsAccepted>({
  version: count,
  validations,
  unreachable: nodes,
});
const accepted = (as: Accepted["kind"]) =>
  when(
    acceptedFields,
    (result: ChangeSettingsResult) => ("unreachable" in result && result.kind === as ? result : undefined),
    (read): ChangeSettingsResult => ({ kind: as, ...read }),
  );

export const changeResponse = codec(
  "ChangeSettings response",
  pb.ChangeSettingsResponse,
  oneOf<ChangeSettingsResult, pb.ChangeSettingsResponse>("result", {
    validated: accepted("validated"),
    decided: accepted("decided"),
    refused: kind(
      "refused",
      message<Rest<ChangeSettingsResult, "refused">, pb.SettingsRefused>({
        code: wordOf(CODES, "is not known to this Quorate version"),
        reason: text,
        nextStep: text,
        nodes,
        validations,
      }),
    ),
    unknown: kind("unknown", message<Rest<ChangeSettingsResult, "unknown">, pb.SettingsUnknown>({ version: count })),
  }),
);
