/** Extracts the rulesets from the WAL messages that `postgres/rulesets/wal_message.ts` writes. */
import type { RulesetRecord } from "../core/ruleset/ruleset.js";
import type { Told } from "../postgres/data_directory/wal_walk.js";
import { MESSAGE_PREFIX, RESTORE_POINT, readRulesText } from "../postgres/rulesets/wal_message.js";

/** The ruleset state that a witness stores next to its WAL. */
export interface RulesKept {
  /** The last message whose transaction committed, or empty. */
  readonly text: string;
  /** The end LSN of that commit record. */
  readonly at: string;
  /** Open transactions that created the superuser-only restore point, each with its message. */
  readonly begun: readonly { readonly xid: number; readonly text: string }[];
}

export const NO_RULES: RulesKept = Object.freeze({ text: "", at: "0", begun: [] });

/** @returns the same object if the record changes nothing. */
export function hearing(kept: RulesKept, record: Told): RulesKept {
  if (kept.begun.length === 0 && record.kind !== "restore_point") return kept;
  // Records near the end of the WAL can be read more than once.
  if (record.end <= BigInt(kept.at)) return kept;
  const begun = kept.begun.find(({ xid }) => xid === record.xid);
  const others = kept.begun.filter((other) => other !== begun);
  switch (record.kind) {
    case "restore_point":
      if (nameOf(record.body) !== RESTORE_POINT) return kept;
      return { ...kept, begun: [...others, { xid: record.xid, text: "" }] };
    case "message": {
      const text = textOf(record.body);
      // Any role can write a message, but only a superuser can create the restore point that precedes it.
      if (begun === undefined || text === null || begun.text === text) return kept;
      return { ...kept, begun: [...others, { xid: record.xid, text }] };
    }
    // Open transactions end with their timeline. The history file alone does not prove that: another leader could
    // continue the old timeline and commit them.
    case "timeline_begins":
      return { ...kept, begun: [] };
    case "abort":
      return begun === undefined ? kept : { ...kept, begun: others };
    case "commit":
      if (begun === undefined) return kept;
      return begun.text === ""
        ? { ...kept, begun: others }
        : { text: begun.text, at: String(record.end), begun: others };
  }
}

/** @throws if a newer version wrote the rulesets in a form that this version cannot parse. */
export function recordsOf({ text }: RulesKept): readonly RulesetRecord[] {
  return text === "" ? [] : readRulesText(text);
}

/** access/xlog_internal.h: xl_restore_point is a timestamp followed by a 64-byte name. */
function nameOf(body: Buffer): string {
  return cString(body.subarray(8));
}

/** replication/message.h: xl_logical_message. Returns null for another prefix or a non-transactional message. */
function textOf(body: Buffer): string | null {
  const HEADER_BYTES = 24;
  if (body.length < HEADER_BYTES || body.readUInt8(4) !== 1) return null;
  const prefixBytes = Number(body.readBigUInt64LE(8));
  const rest = body.subarray(HEADER_BYTES);
  if (cString(rest.subarray(0, prefixBytes)) !== MESSAGE_PREFIX) return null;
  return rest.toString("utf8", prefixBytes, prefixBytes + Number(body.readBigUInt64LE(16)));
}

function cString(bytes: Buffer): string {
  const end = bytes.indexOf(0);
  return bytes.toString("utf8", 0, end < 0 ? bytes.length : end);
}
