import { decodeBigintJson, encodeBigintJson } from "../../core/bigint_json.js";
import { DIVERGENCE_KINDS } from "../../core/messages/forks.js";
import { NEVER_PAUSED, type Relocation } from "../../core/messages/nodes.js";
import { type Renamed, renameKeys } from "../../core/rename_keys.js";
import type { Durable, PeerRelocation } from "../../core/state/durable.js";
import type { Position, Term } from "../../core/wal/position.js";
import type { StateCodec } from "./state_format.js";

/** Serializes a node's durable state. `decode` rejects anything that `encode` cannot have produced. */
export const durableCodec: StateCodec<Durable> = {
  encode: (durable) => encodeBigintJson(toFile(durable)),
  decode: (text, format) => {
    const value = upgradeFormat(decodeBigintJson(text), format);
    if (!isFileState(value)) throw new SyntaxError("payload is not a valid node state");
    return fromFile(value);
  },
};

const TO_FILE = Object.freeze({ bootstrapping: "founding", forceRemoved: "givenUp", location: "place" });
const FROM_FILE = Object.freeze({ founding: "bootstrapping", givenUp: "forceRemoved", place: "location" });

type Stored<T> = Renamed<T, typeof TO_FILE>;

/**
 * The durable state with the keys used in the file. These keys never change, because older and newer sidecars read
 * them.
 */
type FileState = Stored<
  Omit<Durable, "hadData" | "promises" | "rewindsFrom" | "conditionalVote" | "moved" | "moves">
> & {
  readonly moved?: Stored<Relocation>;
  readonly moves?: readonly Stored<PeerRelocation>[];
  readonly held: boolean;
  readonly promises: readonly {
    readonly term: Term;
    readonly boot: string;
    readonly rewindsFrom?: Position;
    readonly conditionalVote?: Pick<Durable, "nonVoter">;
  }[];
};

/**
 * `rewindsFrom` and `conditionalVote` are stored in the last promise, where a write by a version without them drops
 * them. It would preserve top-level keys, which would be outdated after the next upgrade. Such a version reads a node
 * with a conditional vote as a non-voter.
 */
function toFile({ hadData, promises, rewindsFrom, conditionalVote, ...rest }: Durable): FileState {
  const votes = {
    ...(rewindsFrom && { rewindsFrom }),
    ...(conditionalVote === true && { conditionalVote: { nonVoter: rest.nonVoter } }),
  };
  const stored = promises.map(({ term, sidecarStart: boot }, i) =>
    i === promises.length - 1 ? { term, boot, ...votes } : { term, boot },
  );
  const renamed: Omit<Stored<typeof rest>, "moved" | "moves"> = renameKeys(rest, TO_FILE);
  return {
    ...renamed,
    ...(rest.moved && { moved: renameKeys(rest.moved, TO_FILE) }),
    ...(rest.moves && { moves: rest.moves.map((move) => renameKeys(move, TO_FILE)) }),
    nonVoter: rest.nonVoter || conditionalVote === true,
    held: hadData,
    promises: stored,
  };
}

function fromFile({ held, promises, ...rest }: FileState): Durable {
  const { rewindsFrom, conditionalVote } = promises.at(-1) ?? {};
  const renamed: Omit<Durable, "hadData" | "promises" | "moved" | "moves"> = renameKeys(rest, FROM_FILE);
  return {
    ...renamed,
    ...(rest.moved && { moved: renameKeys(rest.moved, FROM_FILE) }),
    ...(rest.moves && { moves: rest.moves.map((move) => renameKeys(move, FROM_FILE)) }),
    hadData: held,
    promises: promises.map(({ term, boot }) => ({ term, sidecarStart: boot })),
    ...(rewindsFrom === undefined ? {} : { rewindsFrom }),
    ...(conditionalVote && { conditionalVote: true, nonVoter: conditionalVote.nonVoter }),
  };
}

function upgradeFormat(value: unknown, format: number): unknown {
  if (!isRecord(value)) return value;
  const since2 = format < 2 ? { ...value, ...DEFAULTS_FOR_FORMAT_2 } : value;
  return format < 3 ? { ...since2, ...DEFAULTS_FOR_FORMAT_3 } : since2;
}

/** Format 1 did not store earlier promises. */
const DEFAULTS_FOR_FORMAT_2 = Object.freeze({ promises: [], nonVoter: false });

/** Formats 1 and 2 did not store whether elections are paused. */
const DEFAULTS_FOR_FORMAT_3 = Object.freeze({ pause: NEVER_PAUSED });

function isFileState(value: unknown): value is FileState {
  if (!isRecord(value) || !isRecord(value.promise) || !Array.isArray(value.promises)) return false;
  const { attempt, term } = value.promise;
  const isAttemptValid =
    attempt === null || (isRecord(attempt) && typeof attempt.node === "string" && typeof attempt.nonce === "string");
  return (
    typeof value.cluster === "string" &&
    typeof value.node === "string" &&
    typeof value.incarnation === "string" &&
    (value.systemIdentifier === null || typeof value.systemIdentifier === "string") &&
    typeof term === "bigint" &&
    isAttemptValid &&
    value.promises.every(
      (promise) =>
        isRecord(promise) &&
        typeof promise.term === "bigint" &&
        typeof promise.boot === "string" &&
        (promise.rewindsFrom === undefined || isPosition(promise.rewindsFrom)) &&
        (promise.conditionalVote === undefined ||
          (isRecord(promise.conditionalVote) && typeof promise.conditionalVote.nonVoter === "boolean")),
    ) &&
    typeof value.nonVoter === "boolean" &&
    typeof value.promotionStarted === "bigint" &&
    typeof value.founding === "bigint" &&
    typeof value.joining === "bigint" &&
    typeof value.held === "boolean" &&
    (value.leaseMs === undefined || typeof value.leaseMs === "number") &&
    (value.sawCluster === undefined || typeof value.sawCluster === "boolean") &&
    (value.adopting == null || (isRecord(value.adopting) && typeof value.adopting.systemIdentifier === "string")) &&
    (value.place === undefined || typeof value.place === "string") &&
    (value.moved === undefined || isRelocation(value.moved)) &&
    (value.moves === undefined || (Array.isArray(value.moves) && value.moves.every(isPeerRelocation))) &&
    [value.givenUp, value.copied].every((flag) => flag === undefined || typeof flag === "boolean") &&
    [value.restoreTerm, value.discardedTerm, value.stoppedTerm].every(
      (term) => term === undefined || typeof term === "bigint",
    ) &&
    [value.lostWal, value.discardedCommits, value.truncatedAt].every(
      (position) => position === undefined || isPosition(position),
    ) &&
    (value.settledRestore === undefined || typeof value.settledRestore === "bigint") &&
    (value.removedNodes === undefined || isStringList(value.removedNodes)) &&
    (value.divergence === undefined || isDivergence(value.divergence)) &&
    (value.removal === undefined || isRemoval(value.removal)) &&
    (value.sortOrder === undefined || isSortOrder(value.sortOrder)) &&
    isPause(value.pause)
  );
}

function isSortOrder(value: unknown): boolean {
  if (!isRecord(value) || !isRecord(value.leader)) return false;
  return typeof value.differs === "boolean" && [value.leader.matching, value.leader.mismatched].every(isStringList);
}

function isRemoval(value: unknown): boolean {
  return isRecord(value) && typeof value.term === "bigint" && isStringList(value.nodes);
}

function isStringList(value: unknown): boolean {
  return Array.isArray(value) && value.every((id) => typeof id === "string");
}

function isRelocation(value: unknown): value is Record<string, unknown> {
  return (
    isRecord(value) &&
    Number.isSafeInteger(value.number) &&
    typeof value.place === "string" &&
    typeof value.term === "bigint" &&
    typeof value.sidecarStart === "string"
  );
}

function isPeerRelocation(value: unknown): boolean {
  return isRelocation(value) && typeof value.node === "string" && typeof value.incarnation === "string";
}

function isDivergence(value: unknown): boolean {
  if (!isRecord(value) || typeof value.term !== "bigint") return false;
  const { kind, branchPoint: at } = value;
  return DIVERGENCE_KINDS.some((known) => known === kind) && (at === null || isPosition(at));
}

function isPosition(value: unknown): boolean {
  return isRecord(value) && typeof value.timeline === "bigint" && typeof value.lsn === "bigint";
}

function isPause(value: unknown): boolean {
  return (
    isRecord(value) &&
    typeof value.paused === "boolean" &&
    Number.isSafeInteger(value.number) &&
    typeof value.by === "string"
  );
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}
