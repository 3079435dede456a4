import { lookUp } from "../core/look_up.js";

/**
 * The Postgres settings that an operator may not choose freely, each with the reason. The configuration refuses them,
 * and the command line of Postgres leaves them out.
 */

/** Settings that decide durability or who leads. Another value could lose an acknowledged commit. */
const MANAGED: Readonly<Record<string, string>> = {
  synchronous_standby_names: "the durability policy is compiled into it; change `policy` instead",
  primary_conninfo: "it says which leader a node follows, and changes with every term",
  primary_slot_name: "every follower streams through a slot of its own that the sidecar makes",
  recovery_target_timeline: "a follower follows the timeline of its leader's term",
  hba_file: "the sidecar's own hba file keeps clients out of a node that must not serve; add lines with postgres.hba",
  data_directory: "it follows from `data_dir`",
  config_file: "the sidecar starts Postgres with its own",
  external_pid_file: "the sidecar watches the postmaster by its own pid file",
  port: "use `postgres.port`, which the other nodes know too",
  listen_addresses: "it follows from the node's `host`",
  unix_socket_directories: "the sidecar connects through a directory of its own",
  hot_standby: "a follower must answer the sidecar's questions while it recovers",
  restart_after_crash: "a Postgres that restarts by itself shows commits that no quorum has",
  wal_retrieve_retry_interval: "its default of 5s would be part of every failover",
  wal_receiver_status_interval: "commits wait for the followers' reports",
  wal_log_hints: "a diverged node cannot come back without it",
  wal_keep_size: "the sidecar keeps enough WAL for followers that come back",
  max_slot_wal_keep_size: "a follower whose slot is cut off must clone; set `rejoin.keep_wal` instead",
  restore_command: "a node must get WAL from its leader only: an archive may hold WAL that was never decided",
  archive_mode: "it is on where there is an archive_command, and only an established leader runs that",
  archive_library: "the sidecar lets only an established leader archive, and does so by archive_command",
  archive_cleanup_command: "no node recovers from an archive",
  promote_trigger_file: "only the sidecars promote, after an election",
  recovery_end_command: "only the sidecars promote, after an election",
  standby_mode: "every Postgres is started as a standby",
  allow_alter_system: "the sidecar decides what may be altered",
  recovery_min_apply_delay: "every failover would wait for it",
  data_sync_retry: "a commit whose fsync failed would be acknowledged",
  recovery_init_sync_method: "the sidecar chooses it for every start",
  unix_socket_permissions: "the only socket is the sidecar's own",
  unix_socket_group: "the only socket is the sidecar's own",
  logging_collector: "the sidecar reads Postgres' log from standard error",
  log_destination: "the sidecar reads Postgres' log from standard error",
  lc_messages: "the sidecar reads Postgres' log in English",
  zero_damaged_pages: "it turns damaged pages into lost rows",
  ignore_invalid_pages: "it turns damaged pages into lost rows",
  ignore_checksum_failure: "it serves damaged pages",
};

export interface SettingRefusal {
  readonly reason: string;
  /** `managed`: the sidecar sets it. `remove`: it must be removed. `correct`: the reason names what to write instead. */
  readonly kind: "managed" | "remove" | "correct";
}

const correct = (reason: string): SettingRefusal => ({ kind: "correct", reason });

/** Settings of which some values are refused. Each function returns the reason, or undefined if the value is fine. */
const BOUNDED: Readonly<Record<string, (value: string, needed: number) => SettingRefusal | undefined>> = {
  fsync: mustBeOn("without it an acknowledged commit is on no disk"),
  full_page_writes: mustBeOn("without it a torn page survives a crash"),
  synchronous_commit: (value) =>
    ["on", "true", "yes", "1", "remote_apply"].includes(value)
      ? undefined
      : correct(
          `${value} would acknowledge commits that no quorum has; use on or remote_apply (a session may still lower it for itself)`,
        ),
  wal_level: (value) =>
    ["replica", "logical"].includes(value)
      ? undefined
      : correct(`${value} cannot feed a follower; use replica or logical`),
  // It stands in the titles of Postgres' processes, between blanks and colons.
  cluster_name: (value) =>
    /[\s:]/.test(value)
      ? correct(
          "the sidecar tells Postgres' processes apart by their titles, which begin with it; write it without blanks and colons",
        )
      : undefined,
  max_wal_senders: atLeast,
  max_replication_slots: atLeast,
};

function mustBeOn(reason: string): (value: string) => SettingRefusal | undefined {
  return (value) => (["on", "true", "yes", "1"].includes(value) ? undefined : { kind: "remove", reason });
}

function atLeast(value: string, needed: number): SettingRefusal | undefined {
  return /^\d+$/.test(value) && Number(value) >= needed
    ? undefined
    : correct(`${value} is too few for the followers of this cluster; use ${needed} or more, or remove it`);
}

/**
 * Why a setting of the operator is refused, and what to do; undefined if it is passed on. `walSendersNeeded` is the
 * number of walsenders and slots that this cluster needs; 0: too small a number is raised instead of refused.
 */
export function refuseSetting(name: string, value: string, walSendersNeeded: number): SettingRefusal | undefined {
  if (name !== name.toLowerCase()) return correct(`Postgres' names are lower case; write ${name.toLowerCase()}`);
  if (!/^[a-z_][a-z0-9_]*([.][a-z_][a-z0-9_]*)?$/.test(name))
    return correct("not a name of a Postgres setting; correct it");
  const reason = lookUp(MANAGED, name);
  if (reason !== undefined) return { kind: "managed", reason };
  if (name.startsWith("recovery_target"))
    return { kind: "remove", reason: "a node recovers as far as its leader says, never to a target" };
  if (/[\r\n\0]/.test(value)) return correct("a value must be one line; remove the line break");
  return lookUp(BOUNDED, name)?.(value.trim().toLowerCase(), walSendersNeeded);
}

/** Why the setting is refused, without the hint to remove it. */
export function refusalReason({ kind, reason }: SettingRefusal): string {
  return kind === "managed" ? `managed by Quorate; ${reason}` : reason;
}

/** The message for a configuration file that contains the setting. */
export function refusalMessage(refusal: SettingRefusal): string {
  return refusal.kind === "correct" ? refusal.reason : `${refusalReason(refusal)}; remove it`;
}
