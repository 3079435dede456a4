/** Translates `postgresql.parameters` and `postgresql.recovery_conf`. */

import { resolve } from "node:path";
import { APPLY_DELAY, parseApplyDelay } from "../../../../config/apply_delay.js";
import { formatKilobytes, parseKilobytes } from "../../../../config/units.js";
import { checkSetting, DISABLED_TIMEOUTS, isRaised, rejectionReason } from "../../../../postgres/managed_settings.js";
import {
  REFUSES_ARCHIVED_FILES,
  refusesArchivedFiles,
  repeatableHint,
} from "../../../../postgres/repeatable_archive.js";
import { type EffectiveConfig, isOn, type Key, textOf } from "./effective.js";
import { hasSecret } from "./secrets.js";
import { byName, carried, notNeeded, SECRET, unsupported, type Verdict } from "./verdict.js";

export interface NodeContext {
  readonly config: EffectiveConfig;
  /** The absolute path of the PostgreSQL data directory. */
  readonly dataDir: string | null;
  /** The walsenders that the whole cluster needs. */
  readonly walSenders: number;
}

/** Null leaves the decision to the general rules. */
type Rule = Verdict | ((text: string, node: NodeContext, key: Key) => Verdict | null);

const setting = (name: string, text: string, reason?: string) => carried(["postgres", "settings", name], text, reason);
const SAME_VALUE = notNeeded("Quorate uses the same value");
const ifEqual = (value: RegExp) => (text: string) => (value.test(text) ? SAME_VALUE : null);
const archives = ({ config }: NodeContext) =>
  isOn(config.parameter("archive_mode")) || config.parameter("archive_mode") === "always";

/** The range of `rejoin.keep_wal` starts here. */
const KEEP_WAL_MIN_KB = 256 * 1024;

const RULES = byName<Rule>([
  ["hot_standby wal_log_hints", notNeeded("always on")],
  ["wal_receiver_status_interval wal_retrieve_retry_interval", notNeeded("Quorate sets a short interval itself")],
  ["wal_keep_size wal_keep_segments", notNeeded("replication slots retain WAL for each node, up to rejoin.keep_wal")],
  ["primary_conninfo primary_slot_name standby_mode", notNeeded("Quorate configures streaming replication")],
  ["stats_temp_directory checkpoint_segments", notNeeded("PostgreSQL 15 and later do not have this parameter")],
  ["data_directory config_file external_pid_file", notNeeded("Quorate sets it when it starts PostgreSQL")],
  ["hba_file ident_file", notNeeded("Quorate generates this file from postgres.hba or postgres.ident")],
  ["synchronized_standby_slots", unsupported("it names replication slots that Quorate's followers do not use")],
  [
    "restart_after_crash data_sync_retry zero_damaged_pages ignore_invalid_pages ignore_checksum_failure",
    ifEqual(/^(off|false|no|0)$/i),
  ],
  ["recovery_target_timeline", ifEqual(/^latest$/)],
  ["synchronous_standby_names restore_command archive_library archive_cleanup_command", ifEqual(/^$/)],
  ...Object.entries(DISABLED_TIMEOUTS).map(
    ([name, { off, why }]) => [name, (text: string) => (text === off ? SAME_VALUE : unsupported(why))] as const,
  ),
  ["wal_level", (text) => setting("wal_level", text.toLowerCase().replace("hot_standby", "replica"))],
  [
    "archive_mode",
    (text) =>
      text === "always"
        ? unsupported("only the leader archives WAL")
        : notNeeded("archiving is on if archive_command is set"),
  ],
  [
    "archive_command",
    (text, node) => {
      if (!archives(node)) return notNeeded("archive_mode is not on, and the command alone would enable it");
      return refusesArchivedFiles(text) ? unsupported(`${REFUSES_ARCHIVED_FILES}; ${repeatableHint(text)}`) : null;
    },
  ],
  [
    "max_slot_wal_keep_size",
    (text) => {
      const kb = parseKilobytes(/^\d+$/.test(text) ? `${text}MB` : text);
      return kb === undefined || kb < KEEP_WAL_MIN_KB
        ? unsupported(
            "rejoin.keep_wal limits the WAL for nodes, to 256MB or more, and the disk limits that for other slots",
          )
        : carried("rejoin.keep_wal", formatKilobytes(kb));
    },
  ],
  [
    "unix_socket_directories",
    (text, { dataDir }) => {
      const dirs = text.split(",").map((dir) => dir.trim().replace(/^"(.*)"$/, "$1"));
      if (dirs.every((dir) => dir === "")) return notNeeded("Quorate creates no public socket by default");
      if (dirs.some((dir) => dir.startsWith("@"))) return unsupported("a socket must be in a directory");
      // PostgreSQL's working directory is the data directory.
      const absolute = dirs.filter((dir) => dir !== "").map((dir) => resolve(dataDir ?? "/", dir));
      return carried("postgres.socket_dirs", absolute);
    },
  ],
  [
    APPLY_DELAY,
    (text, _, { source }) => {
      if (parseApplyDelay(text) === 0) return SAME_VALUE;
      return source === "local"
        ? setting(APPLY_DELAY, text, "the node becomes an observer")
        : unsupported("only an observer can be delayed; set it in the postgres.settings of that node");
    },
  ],
]);

export function translateParameter(key: Key, node: NodeContext): Verdict {
  const [name, text] = [(key.path[2] ?? "").toLowerCase(), textOf(key)];
  const rule = RULES.get(name);
  const verdict = typeof rule === "function" ? rule(text, node, key) : rule;
  if (verdict != null) return verdict;
  const isTooLow = /^max_(wal_senders|replication_slots)$/.test(name) && Number(text) < node.walSenders;
  if (isTooLow || isRaised(name, text)) return notNeeded("Quorate needs more for its followers and sidecars");
  if (hasSecret(name, text, node.config)) return SECRET;
  const rejection = checkSetting(name, text, node.walSenders);
  return rejection === undefined ? setting(name, text) : unsupported(rejectionReason(rejection));
}
