/**
 * Builds the server's command line. Mandatory parameters go there, because neither ALTER SYSTEM nor a reload can
 * override it: design/server.md#managed-parameters
 */

import { release } from "node:os";
import { lookUp } from "../../core/lookup.js";
import { HOT_STANDBY_SETTINGS } from "../../core/messages/postgres_facts.js";
import { compareVersion } from "../../platform/tested_versions.js";
import { checkSetting, DISABLED_TIMEOUTS, hasSeveralDots, MINIMUMS } from "../managed_settings.js";
import { parametersFor, traitsOf } from "../versions.js";
import { archiveCommandOf } from "./archiving.js";
import { logCommandLine, withLogDestination } from "./log_settings.js";

/**
 * A value that no follower satisfies. synchronous_standby_names must never be empty:
 * design/postgres.md#trap-16
 */
export const NO_SYNC_STANDBY = 'ANY 1 ("quorate_nobody")';

export interface CommandLineOptions {
  /** PostgreSQL major version. */
  readonly major: number;
  readonly port: number;
  readonly listenAddresses: readonly string[];
  readonly withoutHotStandby?: boolean;
  readonly collectorFailure?: string | undefined;
  readonly socketDir: string;
  /** The directories of the public sockets. */
  readonly socketDirs?: readonly string[];
  readonly hbaFile: string;
  readonly identFile?: string | undefined;
  /** The file that `settings_file.ts` writes. */
  readonly configFile: string;
  /** `postgres.settings`. Parameters that the configuration rejects are omitted. */
  readonly userSettings?: Readonly<Record<string, string>>;
  /** The apply delay of a delayed observer. It is not taken from `userSettings`, which validation may roll back. */
  readonly delayMs?: number;
  /** Uses smaller buffers, for a demo on one host. Does not reduce durability. */
  readonly fast?: boolean;
  /** Minimum values, from `standby_minimums.ts`. */
  readonly floors?: Readonly<Record<string, number>>;
  readonly platform?: NodeJS.Platform;
  /** Kernel version, as printed by `uname -r`. */
  readonly kernel?: string;
}

/** They apply to the private socket too, and are therefore omitted from a start without public sockets. */
const SOCKET_PARAMETERS = ["unix_socket_group", "unix_socket_permissions"];

/** Parameters that affect durability or that a standby needs to start. In a file, ALTER SYSTEM could override them. */
const ON_COMMAND_LINE: ReadonlySet<string> = new Set([
  ...["fsync", "full_page_writes", "synchronous_commit", "wal_level", "max_replication_slots"],
  ...["superuser_reserved_connections", ...HOT_STANDBY_SETTINGS, ...SOCKET_PARAMETERS],
]);

const isOnCommandLine = (name: string) => ON_COMMAND_LINE.has(name) || hasSeveralDots(name);

/**
 * Returns the user's parameters that belong in the generated postgresql.conf. `archiving.ts` sets `archive_command`.
 */
export function fileSettings(userSettings: CommandLineOptions["userSettings"]): Record<string, string> {
  const entries = Object.entries(userSettings ?? {}).map(([name, value]) => [name.toLowerCase(), value] as const);
  const allowed = entries.filter(
    ([name, value]) =>
      name !== "archive_command" && !isOnCommandLine(name) && checkSetting(name, value, 0) === undefined,
  );
  return withLogDestination(Object.fromEntries(allowed));
}

/** Whether the server synchronizes logical slots, which requires version 17 or later. */
export function synchronizesSlots(major: number, userSettings: Readonly<Record<string, string>> = {}): boolean {
  const [, level = ""] = Object.entries(userSettings).find(([name]) => name.toLowerCase() === "wal_level") ?? [];
  return traitsOf(major).failoverSlots && level.trim().toLowerCase() === "logical";
}

/** Returns the server's `-c name=value` arguments, without `-D`. */
export function commandLine(options: CommandLineOptions): string[] {
  const inConfigFile = fileSettings(options.userSettings);
  const chosen = Object.fromEntries(
    Object.entries(overridable(options)).filter(([name]) => !Object.hasOwn(inConfigFile, name)),
  );
  for (const [name, value] of Object.entries(options.userSettings ?? {})) {
    const key = name.toLowerCase();
    if (SOCKET_PARAMETERS.includes(key) && (options.socketDirs ?? []).length === 0) continue;
    // The next loop raises values that are below the minimum.
    if (isOnCommandLine(key) && checkSetting(key, value, 0) === undefined) chosen[key] = value;
  }
  for (const [name, floor] of [...Object.entries(MINIMUMS), ...Object.entries(options.floors ?? {})]) {
    chosen[name] = atLeast(lookUp(chosen, name), floor);
  }
  if (options.collectorFailure !== undefined) chosen.logging_collector = "off";
  if (options.identFile !== undefined) chosen.ident_file = options.identFile;
  // Managed parameters come last, so that they take precedence.
  const all = { ...chosen, ...parametersFor(options.major, managed(options)) };
  return Object.entries(all).flatMap(([name, value]) => ["-c", `${name}=${value}`]);
}

/**
 * Defaults for a cluster, which the user may override unless they are managed. Connection timeouts are not set here,
 * since they would affect other clients too (`timeouts.ts`).
 */
function overridable(options: CommandLineOptions): Record<string, string> {
  return {
    wal_level: "replica",
    synchronous_commit: "on",
    max_connections: "100",
    superuser_reserved_connections: "5",
    max_wal_senders: "10",
    max_replication_slots: "20",
    // Slot synchronization needs standby feedback, so that the primary does not remove rows too early.
    ...(synchronizesSlots(options.major, options.userSettings) && (options.delayMs ?? 0) === 0
      ? { sync_replication_slots: "on", hot_standby_feedback: "on" }
      : {}),
    ...(options.fast === true ? FAST : {}),
  };
}

const FAST: Readonly<Record<string, string>> = {
  shared_buffers: "32MB",
  wal_keep_size: "64MB",
  max_slot_wal_keep_size: "512MB",
  jit: "off",
  // Stored in the data directory, so that deleting a demo leaves no shared memory behind.
  dynamic_shared_memory_type: "mmap",
};

function managed(options: CommandLineOptions): Record<string, string> {
  return {
    listen_addresses: options.listenAddresses.join(","),
    port: String(options.port),
    // postmaster.pid lists only the first.
    unix_socket_directories: [options.socketDir, ...(options.socketDirs ?? [])].join(","),
    hba_file: options.hbaFile,
    config_file: options.configFile,
    hot_standby: options.withoutHotStandby === true ? "off" : "on",
    wal_log_hints: "on",
    fsync: "on",
    full_page_writes: "on",
    restart_after_crash: "off",
    recovery_target_timeline: "latest",
    // A recovery target left over from a restore would stop a follower's replay permanently, or promote it.
    recovery_target: "",
    recovery_target_lsn: "",
    recovery_target_name: "",
    recovery_target_time: "",
    recovery_target_xid: "",
    recovery_target_action: "pause",
    promote_trigger_file: "",
    restore_command: "",
    recovery_min_apply_delay: String(options.delayMs ?? 0),
    data_sync_retry: "off",
    wal_receiver_status_interval: "1s",
    // With `always` the followers would archive as well.
    archive_mode: archiveCommandOf(options.userSettings) === null ? "off" : "on",
    ...logCommandLine(fileSettings(options.userSettings)),
    ...(syncfsReportsErrors(options) ? { recovery_init_sync_method: "syncfs" } : {}),
    allow_alter_system: "off",
    ...Object.fromEntries(Object.entries(DISABLED_TIMEOUTS).map(([name, { argument }]) => [name, argument])),
  };
}

/**
 * Before Linux 5.8, syncfs does not report write errors, so PostgreSQL could start on data that is not on disk.
 * https://www.postgresql.org/docs/current/runtime-config-error-handling.html#GUC-RECOVERY-INIT-SYNC-METHOD
 */
function syncfsReportsErrors({ platform = process.platform, kernel = release() }: CommandLineOptions): boolean {
  return platform === "linux" && compareVersion(kernel, "5.8") >= 0;
}

/** Raises a value to the minimum. A non-numeric value is kept, so that PostgreSQL reports the error. */
function atLeast(value: string | undefined, floor: number): string {
  return value === undefined || Number(value) < floor ? String(floor) : value;
}
