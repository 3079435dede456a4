/** Parses the recovery target of `quorate restore`. */

import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import { formatLsn, parseLsn } from "../../../core/wal/lsn.js";
import type { RecoveryTarget } from "../../../json_output/restored_copy.js";
import { parseTime } from "./target_time.js";

export interface TargetFlags {
  readonly to?: string;
  readonly toLsn?: string;
  readonly toXid?: string;
  readonly toName?: string;
  readonly before?: boolean;
}

const LSN = /^[0-9a-f]{1,8}\/[0-9a-f]{1,8}$/i;
/** As PostgreSQL's MAXFNAMELEN, without the terminator. */
const NAME_BYTES_MAX = 63;
/** The lower IDs are reserved. */
const XID_FIRST = 3;

const invalid = (message: string, code = "invalid_argument") => new CommandFailed(EXIT.usage, code, message);

/** Returns null if no target is given. */
export function parseTarget({ to, toLsn, toXid, toName, before = false }: TargetFlags): RecoveryTarget | null {
  if ([to, toLsn, toXid, toName].filter((flag) => flag !== undefined).length > 1)
    throw invalid("specify only one of --to, --to-lsn, --to-xid and --to-name", "conflicting_arguments");
  const inclusive = !before;
  const lsn = toLsn ?? (to !== undefined && LSN.test(to) ? to : undefined);
  if (lsn !== undefined) {
    if (!LSN.test(lsn)) throw invalid(`invalid LSN ${lsn}: expected a value such as 0/3000060`);
    return { kind: "lsn", lsn: formatLsn(parseLsn(lsn)), inclusive };
  }
  if (toXid !== undefined) return { kind: "xid", xid: parseXid(toXid), inclusive };
  if (to !== undefined && to !== "latest") return { kind: "time", time: parseTime(to), inclusive };
  if (before) throw invalid("--before requires a time, an LSN or a transaction ID", "conflicting_arguments");
  if (toName === undefined) return to === undefined ? null : { kind: "latest" };
  if (toName === "" || Buffer.byteLength(toName) > NAME_BYTES_MAX)
    throw invalid(`invalid restore point name: expected 1 to ${NAME_BYTES_MAX} bytes`);
  return { kind: "name", name: toName };
}

/** `pg_current_xact_id()` includes the epoch, which the WAL does not store. */
function parseXid(text: string): number {
  const xid = /^\d{1,20}$/.test(text) ? Number(BigInt.asUintN(32, BigInt(text))) : 0;
  if (xid < XID_FIRST) throw invalid(`invalid transaction ID ${text}: expected an integer of at least ${XID_FIRST}`);
  return xid;
}
