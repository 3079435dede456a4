/**
 * The command line of a private server. PostgreSQL always reads the directory's postgresql.auto.conf, so every
 * parameter that could affect anything outside the directory is overridden here.
 */
import { join } from "node:path";
import { formatLsn } from "../../core/wal/lsn.js";
import { formatMicros } from "../../platform/format.js";
import type { ControlData } from "../data_directory/control_data.js";
import { socketDirFor } from "../session/socket_dir.js";
import { parametersFor } from "../versions.js";
import {
  PRIVATE_CLUSTER_NAME,
  PRIVATE_PORT,
  type PrivateServerOptions,
  privatePaths,
  type StopPoint,
} from "./options.js";

type Parameters = Record<string, string>;

const ISOLATED: Readonly<Parameters> = {
  listen_addresses: "",
  port: String(PRIVATE_PORT),
  unix_socket_group: "",
  unix_socket_permissions: "0700",
  ssl: "off",
  cluster_name: PRIVATE_CLUSTER_NAME,
  archive_mode: "off",
  archive_command: "",
  archive_library: "",
  archive_cleanup_command: "",
  recovery_end_command: "",
  primary_conninfo: "",
  primary_slot_name: "",
  synchronous_standby_names: "",
  max_logical_replication_workers: "0",
  shared_preload_libraries: "",
  session_preload_libraries: "",
  local_preload_libraries: "",
  autovacuum: "off",
  restart_after_crash: "off",
  logging_collector: "off",
  log_destination: "stderr",
  log_line_prefix: "%m [%p] ",
  log_min_messages: "warning",
  log_error_verbosity: "default",
  lc_messages: "C",
  update_process_title: "on",
  shared_buffers: "128MB",
  wal_buffers: "-1",
  huge_pages: "off",
  min_dynamic_shared_memory: "0",
  dynamic_shared_memory_type: "mmap",
  superuser_reserved_connections: "0",
  fsync: "on",
  full_page_writes: "on",
  wal_log_hints: "on",
  data_sync_retry: "off",
  ignore_invalid_pages: "off",
  allow_in_place_tablespaces: "on",
  wal_keep_size: "0",
  wal_recycle: "off",
  max_slot_wal_keep_size: "-1",
  // Every slot and replication origin in the directory needs an entry, which takes a few hundred bytes.
  max_replication_slots: "1024",
  wal_retrieve_retry_interval: "2s",
  recovery_min_apply_delay: "0",
  promote_trigger_file: "",
  reserved_connections: "0",
  allow_alter_system: "off",
  summarize_wal: "off",
  sync_replication_slots: "off",
  synchronized_standby_slots: "",
  idle_replication_slot_timeout: "0",
  max_active_replication_origins: "1024",
};

/**
 * The action is never `pause`: if hot standby has not begun at the target, PostgreSQL promotes instead. Without hot
 * standby, replay also does not depend on the primary's `max_connections`.
 */
function targetParameters(stop: StopPoint | null): Parameters {
  // PostgreSQL rejects even an empty target after another one is set, so the empty ones come first.
  const none = { recovery_target: "", recovery_target_name: "", recovery_target_xid: "" };
  if (stop === null) return { ...none, recovery_target_lsn: "", recovery_target_time: "", hot_standby: "on" };
  const target =
    stop.kind === "lsn"
      ? { recovery_target_time: "", recovery_target_lsn: formatLsn(stop.lsn) }
      : { recovery_target_lsn: "", recovery_target_time: formatMicros(stop.micros).replace("Z", "+00") };
  return {
    ...none,
    ...target,
    recovery_target_inclusive: stop.inclusive ? "on" : "off",
    recovery_target_action: "shutdown",
    hot_standby: "off",
  };
}

export interface Run {
  readonly control: ControlData;
  /** `max_connections` and the related parameters. */
  readonly minimums: Readonly<Record<string, number>>;
  readonly stop: StopPoint | null;
  /** Segments that must be read from pg_wal instead of the archive. */
  readonly localSegments: readonly string[];
}

export function privateCommandLine(options: PrivateServerOptions, run: Run): string[] {
  const { control, minimums, stop, localSegments } = run;
  const { runDir, hbaFile, emptyFile } = privatePaths(options);
  const segmentMb = control.walSegmentBytes / 2 ** 20;
  const skip = localSegments.length === 0 ? "" : `case %f in ${localSegments.join("|")}) exit 1;; esac; `;
  const parameters = {
    ...parametersFor(options.binaries.major, ISOLATED),
    ...minimums,
    ...targetParameters(stop),
    data_directory: options.dir,
    config_file: emptyFile,
    ident_file: emptyFile,
    hba_file: hbaFile,
    external_pid_file: join(runDir, "pid"),
    unix_socket_directories: socketDirFor(runDir),
    // A promotion writes these to the WAL, and would discard the commit timestamps.
    wal_level: control.walLevelLogical ? "logical" : "replica",
    track_commit_timestamp: control.tracksCommitTimestamps ? "on" : "off",
    min_wal_size: `${2 * segmentMb}MB`,
    max_wal_size: `${Math.max(1024, 4 * segmentMb)}MB`,
    recovery_target_timeline: String(options.history.timeline),
    restore_command: options.restoreCommand === undefined ? "" : skip + options.restoreCommand,
    ...options.settings,
  };
  return Object.entries(parameters).flatMap(([name, value]) => ["-c", `${name}=${value}`]);
}
