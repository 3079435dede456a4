/** The value types used in messages, each with its validation. */

import { type ReceivedCode, receivedCode } from "../../core/messages/status_codes.js";
import { isNodeName } from "../../core/ruleset/node_names.js";
import { isEmptyPosition, type Position, TERM_FIRST, TERM_MAX } from "../../core/wal/position.js";
import type * as pb from "../gen/quorate/v1/cluster.js";
import { WIRE_LIMITS } from "./limits.js";
import { Malformed, type MalformedCode } from "./malformed.js";
import { type Kind, message } from "./table.js";

const unchecked = <T>(): Kind<T> => ({ write: (value) => value, read: (wire) => wire });

export const flag = unchecked<boolean>();
export const count = unchecked<number>();
export const large = unchecked<bigint>();
export const lsn = large;
const double = unchecked<number>();
const characters = unchecked<string>();

/** False is represented as undefined in the core. */
export const trueOrAbsent: Kind<boolean | undefined, boolean> = {
  write: (value) => value === true,
  read: (wire) => wire || undefined,
};

/** @param validate Returns the error text that follows the field name, or undefined if the value is valid. */
export function checked<T>(
  { write, read }: Kind<T>,
  validate: (value: T) => string | undefined,
  code: MalformedCode = "invalid",
): Kind<T> {
  return {
    write,
    read: (wire) => {
      const value = read(wire);
      const errorText = validate(value);
      if (errorText !== undefined) throw new Malformed(errorText, code);
      return value;
    },
  };
}

export const nodeId = checked(characters, (value) =>
  isNodeName(value) ? undefined : `is not a valid node name: ${quoted(value)}`,
);

const TOKEN = /^[\x21-\x7e]+$/;

/** A random string: an incarnation, a nonce or a sidecar start id. */
export const token = checked(characters, (value) =>
  value.length <= WIRE_LIMITS.tokenChars && TOKEN.test(value)
    ? undefined
    : `must be 1 to ${WIRE_LIMITS.tokenChars} printable characters: ${quoted(value)}`,
);

const SYSTEM_IDENTIFIER = /^[0-9]{1,20}$/;

export const systemIdentifier = checked(characters, (value) =>
  SYSTEM_IDENTIFIER.test(value) ? undefined : `is not a valid system identifier: ${quoted(value)}`,
);

/** Machine-readable text, which is rejected if too long and never truncated. */
export const exact = (maxChars: number): Kind<string> =>
  checked(
    characters,
    ({ length }) => (length <= maxChars ? undefined : `has ${length} characters, at most ${maxChars} are allowed`),
    "too_large",
  );

export const name = exact(WIRE_LIMITS.nameChars);

export const json = characters;

/** Human-readable text. The sender truncates it, because the receiver would reject a longer one. */
const truncatedTo = (charsMax: number): Kind<string> => ({
  ...exact(charsMax),
  write: (value) => truncate(value, charsMax),
});
export const text = truncatedTo(WIRE_LIMITS.textChars);
export const word = truncatedTo(WIRE_LIMITS.nameChars);

/** A code of the status. One that this version does not define is passed on unchanged. */
export function statusCode<Code extends string>({ write, read }: Kind<string>): Kind<Code | ReceivedCode, string> {
  return { write, read: (wire) => receivedCode(read(wire)) };
}

/** Never splits a surrogate pair. */
function truncate(value: string, charsMax: number): string {
  if (value.length <= charsMax) return value;
  const last = value.charCodeAt(charsMax - 1);
  return value.slice(0, last >= 0xd800 && last <= 0xdbff ? charsMax - 1 : charsMax);
}

/** A term or timeline, including 0 for none. */
export const term = checked(large, (value) =>
  value >= 0n && value <= TERM_MAX ? undefined : `${value} is outside the range 0 to ${TERM_MAX}`,
);

/** A term that can have a leader. */
export const leaderTerm = checked(large, (value) =>
  value >= TERM_FIRST && value <= TERM_MAX ? undefined : `${value} is outside the range ${TERM_FIRST} to ${TERM_MAX}`,
);

export const position = message<Position, pb.Position>({ timeline: term, lsn }, (read) =>
  isEmptyPosition(read) && read.lsn !== 0n ? "has an LSN but no timeline" : undefined,
);

const amountOf = (what: string): Kind<number> =>
  checked(double, (value) => (Number.isFinite(value) && value >= 0 ? undefined : `is not a valid ${what}: ${value}`));

/** A duration or timestamp in milliseconds: finite and not negative. */
export const ms = amountOf("duration");
export const bytes = amountOf("number of bytes");

export const percentage = checked(double, (value) =>
  value >= 0 && value <= 100 ? undefined : `is not a valid percentage: ${value}`,
);

/** Longer than any operator waits for a command, and within the range of a timer. */
const WAIT_MAX_MS = 24 * 3_600_000;

/** The timeout of an administrative request. */
export const requestTimeout: Kind<number> = { ...ms, read: (wire) => Math.min(ms.read(wire), WAIT_MAX_MS) };

/** The core spells the values of a generated enum in lower case. `UNSPECIFIED` and unknown numbers are rejected. */
export function enumOf<K extends string, N extends number>(
  numbers: Readonly<Record<K, N>>,
): Kind<Lowercase<Exclude<K, "UNSPECIFIED">>, N> {
  type Word = Lowercase<Exclude<K, "UNSPECIFIED">>;
  const words = new Map(Object.entries<N>(numbers).map(([key, number]) => [number, key.toLowerCase() as Word]));
  return {
    write: (value) => numbers[value.toUpperCase() as K],
    read: (wire) => {
      const value = words.get(wire);
      if (value === undefined || wire === 0) throw new Malformed(`has an unknown value: ${wire}`, "unknown_value");
      return value;
    },
  };
}

/** One of a fixed set of strings. */
export function wordOf<T extends string>(words: Readonly<Record<T, true>>, complaint: string): Kind<T, string> {
  return {
    write: (value) => value,
    read: (wire) => {
      if (!Object.hasOwn(words, wire)) throw new Malformed(complaint, "unknown_value");
      return wire as T;
    },
  };
}

/** Quotes and truncates untrusted text for an error message. */
function quoted(value: string): string {
  return JSON.stringify(value.length > 60 ? `${value.slice(0, 60)}…` : value);
}
