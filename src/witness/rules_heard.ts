/** What a log says of the rules: `postgres/rulesets/wal_message.ts` writes it. */
import type { RulesetRecord } from "../core/ruleset/ruleset.js";
import type { Told } from "../postgres/data_directory/wal_walk.js";
import { MESSAGE_PREFIX, RESTORE_POINT, readRulesText } from "../postgres/rulesets/wal_message.js";

/** As a witness keeps it beside its log. */
export interface RulesKept {
  /** The last message whose transaction has committed; empty: none has. */
  readonly text: string;
  /** Behind that commit. */
  readonly at: string;
  /** Transactions under way with the restore point of a superuser, and the message of each. */
  readonly begun: readonly { readonly xid: number; readonly text: string }[];
}

export const NO_RULES: RulesKept = Object.freeze({ text: "", at: "0", begun: [] });

/** @returns the very same object if the record changes nothing. */
export function hearing(kept: RulesKept, record: Told): RulesKept {
  if (kept.begun.length === 0 && record.kind !== "restore_point") return kept;
  // A log is read again from somewhat before its end.
  if (record.end <= BigInt(kept.at)) return kept;
  const begun = kept.begun.find(({ xid }) => xid === record.xid);
  const others = kept.begun.filter((other) => other !== begun);
  switch (record.kind) {
    case "restore_point":
      if (nameOf(record.body) !== RESTORE_POINT) return kept;
      return { ...kept, begun: [...others, { xid: record.xid, text: "" }] };
    case "message": {
      const text = textOf(record.body);
      // Any role may write a message. Only a superuser may make the restore point before it.
      if (begun === undefined || text === null || begun.text === text) return kept;
      return { ...kept, begun: [...others, { xid: record.xid, text }] };
    }
    // Transactions end with their timeline. Its history does not say so yet: another leader may go on with it, and commit them.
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

/** @throws if a later version wrote them, with something that this one does not know. */
export function recordsOf({ text }: RulesKept): readonly RulesetRecord[] {
  return text === "" ? [] : readRulesText(text);
}

/** access/xlog_internal.h: xl_restore_point has a time and 64 characters. */
function nameOf(body: Buffer): string {
  return cString(body.subarray(8));
}

/** replication/message.h: xl_logical_message. Null: it is another program's, or outlives its transaction. */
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
