/** Extracts the rulesets from the WAL messages that `wal_message.ts` writes. */
import type { RulesetRecord } from "../../core/ruleset/ruleset.js";
import type { WalEvent } from "../data_directory/wal_walk.js";
import { MESSAGE_PREFIX, parseRulesetMessage, RESTORE_POINT } from "./wal_message.js";

/** The ruleset state that a witness stores next to its WAL. */
export interface StoredRulesets {
  /** The last message whose transaction committed, or empty. */
  readonly text: string;
  /** The end LSN of that commit record. */
  readonly at: string;
  /** Open transactions that created the superuser-only restore point, each with its message. */
  readonly begun: readonly { readonly xid: number; readonly text: string }[];
}

export const NO_RULESETS: StoredRulesets = Object.freeze({ text: "", at: "0", begun: [] });

/** @returns the same object if the record changes nothing. */
export function applyWalRecord(stored: StoredRulesets, record: WalEvent): StoredRulesets {
  if (stored.begun.length === 0 && record.kind !== "restore_point") return stored;
  // Records near the end of the WAL can be read more than once.
  if (record.end <= BigInt(stored.at)) return stored;
  const begun = stored.begun.find(({ xid }) => xid === record.xid);
  const others = stored.begun.filter((other) => other !== begun);
  switch (record.kind) {
    case "restore_point":
      if (restorePointName(record.body) !== RESTORE_POINT) return stored;
      return { ...stored, begun: [...others, { xid: record.xid, text: "" }] };
    case "message": {
      const text = messageText(record.body);
      // Any role can write a message, but only a superuser can create the restore point that precedes it.
      if (begun === undefined || text === null || begun.text === text) return stored;
      return { ...stored, begun: [...others, { xid: record.xid, text }] };
    }
    // Open transactions end with their timeline. The history file alone does not prove that: another leader could
    // continue the old timeline and commit them.
    case "timeline_begins":
      return { ...stored, begun: [] };
    case "abort":
      return begun === undefined ? stored : { ...stored, begun: others };
    case "commit":
      if (begun === undefined) return stored;
      return begun.text === ""
        ? { ...stored, begun: others }
        : { text: begun.text, at: String(record.end), begun: others };
  }
}

/** @throws if a newer version wrote the rulesets in a form that this version cannot parse. */
export function parseStoredRulesets({ text }: StoredRulesets): readonly RulesetRecord[] {
  return text === "" ? [] : parseRulesetMessage(text);
}

/** access/xlog_internal.h: xl_restore_point is a timestamp followed by a 64-byte name. */
function restorePointName(body: Buffer): string {
  return cString(body.subarray(8));
}

/** replication/message.h: xl_logical_message. Returns null for another prefix or a non-transactional message. */
export function messageText(body: Buffer, prefix = MESSAGE_PREFIX): string | null {
  const HEADER_BYTES = 24;
  if (body.length < HEADER_BYTES || body.readUInt8(4) !== 1) return null;
  const prefixBytes = Number(body.readBigUInt64LE(8));
  const rest = body.subarray(HEADER_BYTES);
  if (cString(rest.subarray(0, prefixBytes)) !== prefix) return null;
  return rest.toString("utf8", prefixBytes, prefixBytes + Number(body.readBigUInt64LE(16)));
}

function cString(bytes: Buffer): string {
  const end = bytes.indexOf(0);
  return bytes.toString("utf8", 0, end < 0 ? bytes.length : end);
}
