import { createHash } from "node:crypto";
import { lookUp } from "../core/look_up.js";
import { explain } from "../platform/errors.js";

/** Whose state a file holds. The file of another cluster or node is left alone. */
export interface StateIdentity {
  readonly cluster: string;
  readonly node: string;
  /** Drawn when the file is created: a wiped node under its old name is a stranger. */
  readonly incarnation: string;
  /** Postgres' own number of the database cluster; null until this node has data. */
  readonly system_identifier: bigint | null;
}

/*
 * A state file is a header line and a body:
 *
 *   QUORATE-STATE <format> <bytes of the body> <sha256 of the format and the body>\n
 *   {"cluster":"shop","node":"n1","incarnation":"...","system_identifier":"7301..."}\n
 *   <payload>
 *
 * The header line alone says whether the rest is whole; text, so that a person can read it in an emergency.
 */

/**
 * An older program must refuse a newer format, since it would ignore what that adds. Format 2 adds the last promises
 * and the vote: without them a restored node would vote. Format 3 adds the pause: without it a node would elect. The
 * checksum covers the format from 3 on, since a flipped bit could turn it into an older one, of which less is read.
 */
export const STATE_FORMAT = 3;
const MAGIC = "QUORATE-STATE";
const HEADER = /^QUORATE-STATE ([1-9]\d{0,8}) (0|[1-9]\d{0,8}) ([0-9a-f]{64})\n/;
/** No header line is longer. Its checksum does not cover the line itself. */
const HEADER_BYTES_MAX = 120;

/** Turns the state into text and back. `decode` throws on anything that `encode` of that format cannot have written. */
export interface StateCodec<T> {
  encode(value: T): string;
  decode(text: string, format: number): T;
}

export type RefusalCode = "torn" | "foreign" | "newer_format" | "unreadable";

export interface StateRefusal {
  readonly code: RefusalCode;
  /** What is wrong; what to do. */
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

/** Reads a state file that is whole and of a known format. The caller checks whose it is. */
export function parseState<T>(file: string, bytes: Buffer, codec: StateCodec<T>): Parsed<T> {
  const header = HEADER.exec(bytes.subarray(0, HEADER_BYTES_MAX).toString("latin1"));
  if (header === null) return refuse("torn", `${file} has no intact header; ${RESTORE}`);
  const format = Number(header[1]);
  if (format > STATE_FORMAT) {
    return refuse(
      "newer_format",
      `${file} was written by a newer Quorate (format ${format}, this one knows ${STATE_FORMAT}); install that version again`,
    );
  }
  const body = bytes.subarray(header[0].length);
  if (body.length !== Number(header[2])) {
    return refuse("torn", `${file} has ${body.length} bytes of ${header[2]}; ${RESTORE}`);
  }
  if (checksum(format, body) !== header[3]) return refuse("torn", `${file} does not match its checksum; ${RESTORE}`);
  try {
    const end = body.indexOf("\n");
    const identity = decodeIdentity(body.subarray(0, end).toString("utf8"));
    return { kind: "ok", identity, value: codec.decode(body.subarray(end + 1).toString("utf8"), format) };
  } catch (error) {
    // The checksum matches, so the disk is not at fault: a program wrote what this one does not understand.
    const cause = explain(error);
    return refuse(
      "unreadable",
      `${file} is whole but says nothing that this Quorate understands (${cause}); install the version that wrote it`,
    );
  }
}

/**
 * A promise may be lost with the file. So an operator decides: bring the file back, or give up the data of the node.
 */
const RESTORE =
  "the disk damaged it: restore the state directory as it was, or, if it is lost for good, remove the whole data_dir of this node and let it join anew";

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
    const found = lookUp(value, key);
    if (typeof found !== "string" || found === "") throw new TypeError(`${key} is missing`);
    return found;
  };
  const system = value.system_identifier;
  if (system !== null && !(typeof system === "string" && /^\d{1,20}$/.test(system))) {
    throw new TypeError("system_identifier is no number");
  }
  return {
    cluster: text("cluster"),
    node: text("node"),
    incarnation: text("incarnation"),
    system_identifier: system === null ? null : BigInt(system),
  };
}
