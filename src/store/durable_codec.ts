import { decodeBigintJson, encodeBigintJson } from "../core/bigint_json.js";
import type { Term } from "../core/log/position.js";
import { NEVER_PAUSED } from "../core/messages/nodes.js";
import type { Durable } from "../core/state/durable.js";
import type { StateCodec } from "./state_format.js";

/** Serializes a node's durable state. `decode` rejects anything that `encode` cannot have produced. */
export const durableCodec: StateCodec<Durable> = {
  encode: (durable) => encodeBigintJson(toFile(durable)),
  decode: (text, format) => {
    const value = upgraded(decodeBigintJson(text), format);
    if (!isFileState(value)) throw new SyntaxError("payload is not a valid node state");
    return fromFile(value);
  },
};

/**
 * The durable state with the keys used in the file. These keys never change, because older and newer sidecars read
 * them.
 */
type FileState = Omit<Durable, "hadData" | "promises"> & {
  readonly held: boolean;
  readonly promises: readonly { readonly term: Term; readonly boot: string }[];
};

function toFile({ hadData, promises, ...same }: Durable): FileState {
  return { ...same, held: hadData, promises: promises.map(({ term, sidecarStart }) => ({ term, boot: sidecarStart })) };
}

function fromFile({ held, promises, ...same }: FileState): Durable {
  return { ...same, hadData: held, promises: promises.map(({ term, boot }) => ({ term, sidecarStart: boot })) };
}

function upgraded(value: unknown, format: number): unknown {
  if (!isRecord(value)) return value;
  const since2 = format < 2 ? { ...value, ...KEPT_SINCE_2 } : value;
  return format < 3 ? { ...since2, ...KEPT_SINCE_3 } : since2;
}

/** Format 1 did not store earlier promises. */
const KEPT_SINCE_2 = Object.freeze({ promises: [], nonVoter: false });

/** Formats 1 and 2 did not store whether elections are paused. */
const KEPT_SINCE_3 = Object.freeze({ pause: NEVER_PAUSED });

function isFileState(value: unknown): value is FileState {
  if (!isRecord(value) || !isRecord(value.promise) || !Array.isArray(value.promises)) return false;
  const { attempt, term } = value.promise;
  const attemptFits =
    attempt === null || (isRecord(attempt) && typeof attempt.node === "string" && typeof attempt.nonce === "string");
  return (
    typeof value.cluster === "string" &&
    typeof value.node === "string" &&
    typeof value.incarnation === "string" &&
    (value.systemIdentifier === null || typeof value.systemIdentifier === "string") &&
    typeof term === "bigint" &&
    attemptFits &&
    value.promises.every((made) => isRecord(made) && typeof made.term === "bigint" && typeof made.boot === "string") &&
    typeof value.nonVoter === "boolean" &&
    typeof value.promotionStarted === "bigint" &&
    typeof value.founding === "bigint" &&
    typeof value.joining === "bigint" &&
    typeof value.held === "boolean" &&
    (value.leaseMs === undefined || typeof value.leaseMs === "number") &&
    (value.sawCluster === undefined || typeof value.sawCluster === "boolean") &&
    (value.adopting == null || (isRecord(value.adopting) && typeof value.adopting.systemIdentifier === "string")) &&
    (value.place === undefined || typeof value.place === "string") &&
    (value.moved === undefined || isMove(value.moved)) &&
    (value.moves === undefined || (Array.isArray(value.moves) && value.moves.every(isMoveOf))) &&
    (value.givenUp === undefined || typeof value.givenUp === "boolean") &&
    isPause(value.pause)
  );
}

function isMove(value: unknown): value is Record<string, unknown> {
  return (
    isRecord(value) &&
    Number.isSafeInteger(value.number) &&
    typeof value.place === "string" &&
    typeof value.term === "bigint" &&
    typeof value.sidecarStart === "string"
  );
}

function isMoveOf(value: unknown): boolean {
  return isMove(value) && typeof value.node === "string" && typeof value.incarnation === "string";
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
