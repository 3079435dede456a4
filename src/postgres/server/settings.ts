/**
 * The command line of Postgres. Settings that must hold stand there, because neither ALTER SYSTEM nor a reload can
 * change them: docs/development/postgres.md#managed-parameters
 */

import { release } from "node:os";
import { lookUp } from "../../core/look_up.js";
import { AS_HIGH_AS_THE_PRIMARY } from "../../core/messages/postgres_facts.js";
import { refuseSetting } from "../managed_settings.js";
import { archiveCommandOf } from "./archiving.js";

/**
 * It would end the slots of followers that are away, and of an archive that is stuck, just when they are needed. The
 * configuration takes it nevertheless: files of earlier versions may have it.
 */
export const SLOT_TIMEOUT = "idle_replication_slot_timeout";

/** Names that no follower satisfies. The names must never be empty: docs/development/postgres.md#trap-16 */
export const NAMES_NOBODY = 'ANY 1 ("quorate_nobody")';

export interface CommandLineOptions {
  /** Postgres' major version. */
  readonly major: number;
  readonly port: number;
  readonly listenAddresses: readonly string[];
  readonly socketDir: string;
  readonly hbaFile: string;
  /** The file that `settings_file.ts` writes. */
  readonly configFile: string;
  /** The operator's settings. Those that the configuration refuses are left out. */
  readonly userSettings?: Readonly<Record<string, string>>;
  readonly slotWalKeepKb?: number;
  /** Smaller buffers for a demo on one machine; never less durable. */
  readonly fast?: boolean;
  /**
   * The values below which Postgres refuses to start as a standby, from its control data. Every start is that of a
   * standby, so these settings can be raised and never lowered.
   */
  readonly floors?: Readonly<Record<string, number>>;
  readonly platform?: NodeJS.Platform;
  /** The version of the kernel, as `uname -r` says it. */
  readonly kernel?: string;
}

/** Settings that decide durability, or without which a standby does not start: ALTER SYSTEM would beat a file. */
const ON_COMMAND_LINE: ReadonlySet<string> = new Set([
  ...["fsync", "full_page_writes", "synchronous_commit", "wal_level", "max_replication_slots"],
  ...["superuser_reserved_connections", ...AS_HIGH_AS_THE_PRIMARY],
]);

/** The operator's settings that stand in our file. `archiving.ts` sets `archive_command`. */
export function inFile(userSettings: CommandLineOptions["userSettings"]): Record<string, string> {
  const entries = Object.entries(userSettings ?? {}).map(([name, value]) => [name.toLowerCase(), value] as const);
  return Object.fromEntries(
    entries.filter(
      ([name, value]) =>
        name !== "archive_command" && !ON_COMMAND_LINE.has(name) && refuseSetting(name, value, 0) === undefined,
    ),
  );
}

/** Whether this Postgres synchronizes logical slots: from version 17 on. */
export function synchronizesSlots(major: number, userSettings: Readonly<Record<string, string>> = {}): boolean {
  const [, level = ""] = Object.entries(userSettings).find(([name]) => name.toLowerCase() === "wal_level") ?? [];
  return major >= 17 && level.trim().toLowerCase() === "logical";
}

/** The `-c name=value` arguments of Postgres, without `-D`. */
export function commandLine(options: CommandLineOptions): string[] {
  const filed = inFile(options.userSettings);
  const chosen = Object.fromEntries(
    Object.entries(overridable(options)).filter(([name]) => !Object.hasOwn(filed, name)),
  );
  for (const [name, value] of Object.entries(options.userSettings ?? {})) {
    const key = name.toLowerCase();
    // Too small a number is raised below.
    if (ON_COMMAND_LINE.has(key) && refuseSetting(key, value, 0) === undefined) chosen[key] = value;
  }
  for (const [name, floor] of [...Object.entries(AT_LEAST), ...Object.entries(options.floors ?? {})]) {
    chosen[name] = atLeast(lookUp(chosen, name), floor);
  }
  // The last argument of a name wins, so the managed settings come last.
  const all = { ...chosen, ...managed(options) };
  return Object.entries(all).flatMap(([name, value]) => ["-c", `${name}=${value}`]);
}

/**
 * Defaults that suit a cluster. The operator may change those that are not in the list of managed settings. Timeouts of
 * connections are not among them: they would end the sessions of others too (`timeouts.ts`).
 */
function overridable(options: CommandLineOptions): Record<string, string> {
  const { slotWalKeepKb = GB_KB } = options;
  return {
    wal_level: "replica",
    synchronous_commit: "on",
    max_connections: "100",
    superuser_reserved_connections: "5",
    max_wal_senders: "10",
    max_replication_slots: "20",
    // Postgres keeps this much without any slot that needs it, so it is never more than the cap of a slot.
    wal_keep_size: slotWalKeepKb < GB_KB ? `${slotWalKeepKb}kB` : "1GB",
    log_line_prefix: "%m [%p] %e %q%u@%d ",
    // Without this cap an absent follower fills the leader's disk.
    max_slot_wal_keep_size: options.slotWalKeepKb === undefined ? "4GB" : `${options.slotWalKeepKb}kB`,
    // Postgres keeps the leader's logical slots on followers. It needs the feedback, so that no row vanishes too early.
    ...(synchronizesSlots(options.major, options.userSettings)
      ? { sync_replication_slots: "on", hot_standby_feedback: "on" }
      : {}),
    ...(options.fast === true ? FAST : {}),
  };
}

const GB_KB = 1024 ** 2;

const FAST: Readonly<Record<string, string>> = {
  shared_buffers: "32MB",
  wal_keep_size: "64MB",
  max_slot_wal_keep_size: "512MB",
  jit: "off",
  // Inside the data directory: a demo that is deleted leaves nothing in the system's shared memory.
  dynamic_shared_memory_type: "mmap",
};

function managed(options: CommandLineOptions): Record<string, string> {
  return {
    listen_addresses: options.listenAddresses.join(","),
    port: String(options.port),
    unix_socket_directories: options.socketDir,
    hba_file: options.hbaFile,
    config_file: options.configFile,
    hot_standby: "on",
    wal_log_hints: "on",
    fsync: "on",
    restart_after_crash: "off",
    recovery_target_timeline: "latest",
    // Left over from a restore, a target would stop the replay of a follower for good, or promote it.
    recovery_target: "",
    recovery_target_lsn: "",
    recovery_target_name: "",
    recovery_target_time: "",
    recovery_target_xid: "",
    recovery_target_action: "pause",
    ...(options.major < 16 ? { promote_trigger_file: "" } : {}),
    restore_command: "",
    recovery_min_apply_delay: "0",
    data_sync_retry: "off",
    wal_receiver_status_interval: "1s",
    // With `always` the followers would archive as well.
    archive_mode: archiveCommandOf(options.userSettings) === null ? "off" : "on",
    // The sidecar reads the log: one stream, in English.
    logging_collector: "off",
    log_destination: "stderr",
    lc_messages: "C",
    ...(syncfsTellsOfErrors(options) ? { recovery_init_sync_method: "syncfs" } : {}),
    ...(options.major >= 17 ? { allow_alter_system: "off" } : {}),
    ...(options.major >= 18 ? { [SLOT_TIMEOUT]: "0" } : {}),
  };
}

/**
 * From Linux 5.8 on. An older kernel hides a write error from it, and Postgres would start on data that is not on disk.
 * https://www.postgresql.org/docs/current/runtime-config-error-handling.html#GUC-RECOVERY-INIT-SYNC-METHOD
 */
function syncfsTellsOfErrors({ platform = process.platform, kernel = release() }: CommandLineOptions): boolean {
  const [major = 0, minor = 0] = kernel.split(".").map((part) => Number.parseInt(part, 10));
  return platform === "linux" && (major > 5 || (major === 5 && minor >= 8));
}

/** With fewer, followers and clones find no walsender or slot, and the sidecar no connection. */
const AT_LEAST: Readonly<Record<string, number>> = {
  max_wal_senders: 10,
  max_replication_slots: 16,
  superuser_reserved_connections: 5,
};

/** Whether a cluster runs with more than this, whatever its configuration says. */
export function isRaised(name: string, value: string): boolean {
  return Number(value) < (lookUp(AT_LEAST, name) ?? 0);
}

/** Raises a value to the floor. Keeps a value that is no number, so that Postgres reports the mistake. */
function atLeast(value: string | undefined, floor: number): string {
  return value === undefined || Number(value) < floor ? String(floor) : value;
}
