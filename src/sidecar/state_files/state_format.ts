/**
 * A state file consists of a header line and a body:
 *
 *   QUORATE-STATE <format> <bytes of the body> <sha256 of the format and the body>\n
 *   {"cluster":"shop","node":"n1","incarnation":"...","system_identifier":"7301..."}\n
 *   <payload>
 *
 * The header is sufficient to verify the body. The file is text so that it can be read in an emergency.
 */

import { createHash } from "node:crypto";
import { withHint } from "../../core/failure.js";
import { RECLONE_HINT } from "../../core/hints.js";
import { lookUp } from "../../core/lookup.js";
import { errorMessage } from "../../platform/errors.js";

/** Identifies the node that a state file belongs to. A file of another cluster or node is never modified. */
export interface StateIdentity {
  readonly cluster: string;
  readonly node: string;
  /** Generated when the file is created, so that a wiped node with its old name counts as a different node. */
  readonly incarnation: string;
  /** PostgreSQL's system identifier. Null until this node has data. */
  readonly system_identifier: bigint | null;
}

/**
 * An older version must reject a newer format, because it would ignore the additions. Format 2 adds the recent promises
 * and the voter flag, without which a restored node would vote. Format 3 adds the pause, without which a node would
 * start elections. From format 3, the checksum covers the format number, because a flipped bit could select an older
 * format with fewer fields.
 */
export const STATE_FORMAT = 3;
const MAGIC = "QUORATE-STATE";
const HEADER = /^QUORATE-STATE ([1-9]\d{0,8}) (0|[1-9]\d{0,8}) ([0-9a-f]{64})\n/;
/** The maximum length of the header line, which the checksum does not cover. */
const HEADER_BYTES_MAX = 120;

/** Serializes the state. `decode` throws on anything that `encode` of that format cannot have produced. */
export interface StateCodec<T> {
  encode(value: T): string;
  decode(text: string, format: number): T;
}

export type RefusalCode = "torn" | "foreign" | "newer_format" | "unreadable";

export interface StateRefusal {
  readonly code: RefusalCode;
  /** The problem and a hint. */
  readonly message: string;
}

export type Parsed<T> =
  | { readonly kind: "ok"; readonly identity: StateIdentity; readonly value: T }
  | { readonly kind: "refused"; readonly refusal: StateRefusal };

export function serializeState<T>(identity: StateIdentity, value: T, codec: StateCodec<T>): Buffer {
  const { cluster, node, incarnation, system_identifier } = identity;
  const head = JSON.stringify({ cluster, node, incarnation, system_identifier: system_identifier?.toString() ?? null });
  const body = Buffer.from(`${head}\n${codec.encode(value)}`, "utf8");
  return Buffer.concat([
    Buffer.from(`${MAGIC} ${STATE_FORMAT} ${body.length} ${checksum(STATE_FORMAT, body)}\n`, "latin1"),
    body,
  ]);
}

/** Parses a state file and verifies its integrity and format. The caller checks its identity. */
export function parseState<T>(file: string, bytes: Buffer, codec: StateCodec<T>): Parsed<T> {
  const header = HEADER.exec(bytes.subarray(0, HEADER_BYTES_MAX).toString("latin1"));
  if (header === null) return refuse("torn", `state file ${file} has an invalid header. ${CORRUPTION_HINT}`);
  const format = Number(header[1]);
  if (format > STATE_FORMAT) {
    return refuse(
      "newer_format",
      withHint(
        `state file ${file} was written by a newer version of Quorate: its format is ${format}, but this version ` +
          `supports up to ${STATE_FORMAT}`,
        "reinstall the newer version",
      ),
    );
  }
  const body = bytes.subarray(header[0].length);
  if (body.length !== Number(header[2])) {
    return refuse(
      "torn",
      `state file ${file} has ${body.length} bytes of content, expected ${header[2]}. ${CORRUPTION_HINT}`,
    );
  }
  if (checksum(format, body) !== header[3])
    return refuse("torn", `state file ${file} has an incorrect checksum. ${CORRUPTION_HINT}`);
  try {
    const end = body.indexOf("\n");
    const identity = decodeIdentity(body.subarray(0, end).toString("utf8"));
    return { kind: "ok", identity, value: codec.decode(body.subarray(end + 1).toString("utf8"), format) };
  } catch (error) {
    // The checksum matches, so this is not disk corruption: the file was written by an incompatible version.
    const cause = errorMessage(error);
    return refuse(
      "unreadable",
      withHint(
        `could not decode state file ${file}, although its checksum is correct: ${cause}`,
        "install the version of Quorate that wrote it",
      ),
    );
  }
}

/** An older copy of the file may lack a promise, so the hint does not offer to restore one. */
const CORRUPTION_HINT = withHint("The file is corrupt", RECLONE_HINT);

export function refuse(
  code: RefusalCode,
  message: string,
): { readonly kind: "refused"; readonly refusal: StateRefusal } {
  return { kind: "refused", refusal: { code, message } };
}

function checksum(format: number, body: Buffer): string {
  const hash = createHash("sha256");
  if (format >= 3) hash.update(`${format} `);
  return hash.update(body).digest("hex");
}

function decodeIdentity(line: string): StateIdentity {
  const value = JSON.parse(line) as Record<string, unknown>;
  const text = (key: string): string => {
    const field = lookUp(value, key);
    if (typeof field !== "string" || field === "") throw new TypeError(`${key} is missing`);
    return field;
  };
  const system = value.system_identifier;
  if (system !== null && !(typeof system === "string" && /^\d{1,20}$/.test(system))) {
    throw new TypeError("system_identifier is not a number");
  }
  return {
    cluster: text("cluster"),
    node: text("node"),
    incarnation: text("incarnation"),
    system_identifier: system === null ? null : BigInt(system),
  };
}
