/**
 * The code, severity and meaning of everything that `quorate status` reports. The codes are a released interface.
 * The meanings are Markdown for docs/reference/codes.md, which `npm run generate:reference` updates.
 */

import { lookUp } from "../lookup.js";
import { FORMER_WARNINGS } from "../releases.js";

/**
 * The effect on the cluster state. A warning has none. It is for a condition that is intended, is normal progress, or
 * cannot be fixed by the administrator, and that would therefore mask later problems.
 */
export type Severity = "blocked" | "degraded" | "warning";

/** What a promotion would cause, worst first. */
export type TakeoverEffect = "corruption" | "errors" | "loss" | "delay" | "none";

export interface Definition {
  readonly severity: Severity;
  readonly meaning: string;
}

const blocking = (meaning: string): Definition => ({ severity: "blocked", meaning });
const degraded = (meaning: string): Definition => ({ severity: "degraded", meaning });
const warning = (meaning: string): Definition => ({ severity: "warning", meaning });
const risk = (effect: TakeoverEffect, definition: Definition) => ({ ...definition, effect });

export const STATUS_CODES = {
  /** Why no leader is elected, or why commits wait: `blocked.code`. */
  blocked: {
    no_quorum: blocking("Too few standbys follow the leader or the best candidate, or the leader's lease has expired"),
    not_enough: blocking("An unreachable node may have commits that the others lack"),
    wiped_node: blocking("A node returned without its data, and too few others are running"),
    needs_catch_up: blocking("The nodes with the newest WAL cannot lead, and no other can catch up from them"),
    commits_missing: blocking(
      "A node has [lost WAL](../operations/troubleshooting.md#lost-wal) or the leader was [copied while it ran](../operations/nodes.md#move-a-node-to-another-host), and no available node has those commits",
    ),
    data_not_ready: blocking(
      "The nodes with data are reachable, but cannot vote yet, usually because PostgreSQL has not started",
    ),
    disk_full: blocking("The node with the newest WAL could not be promoted, because its disk is full"),
    region_unconfirmed: blocking(
      "An [isolated region has restarted](../operations/regions.md#restart-of-an-isolated-region)",
    ),
    collation_differs: blocking(
      "Only a node with [another sort order](../operations/takeover-checks.md#failover-to-another-sort-order) could lead, which needs consent",
    ),
    paused: blocking("An election is needed, but automatic failover is paused"),
    restore_under_way: blocking("A restore is replacing the cluster's data"),
    uninstalled: blocking("The leader was [converted to plain PostgreSQL](../installation/uninstall.md)"),
    state_lost: blocking("A node has the cluster's data, but no usable state file"),
    mixed_clusters: blocking("The nodes have data with different system identifiers"),
    no_ruleset: blocking("The newest WAL records neither membership nor durability policy. Report this as a bug"),
    nobody: blocking("No node responded, or the configuration lets no suitable node become the first leader"),
    founding_incomplete: blocking("Bootstrap waits for all configured nodes"),
    different_configuration: blocking("Bootstrap waits until all files have the same policy and node list"),
    repository_unchecked: blocking("Bootstrap waits for confirmation that the backup repository is empty"),
    commit_guard_required: blocking(
      "Bootstrap waits until every data node has a tested [commit guard](../connecting/connection-strings.md#commit-guard)",
    ),
    founded_already: blocking("The cluster exists, but no reachable member has its data"),
    restore_required: blocking("No node has data, but the repository has backups or WAL, or `restore_from` is set"),
    not_adopted: blocking("An existing PostgreSQL server or data directory awaits adoption"),
    adopting: blocking("An adoption has begun, and waits for a node"),
    not_gone: blocking("A node that is to be force-removed still responds"),
    remaining_missing: blocking("A forced removal lacks the vote of a remaining member"),
    invalid_ruleset: blocking("A forced removal would leave only witnesses, or members that cannot satisfy the policy"),
  },

  /** Why a cluster with a leader is degraded: the label `reason` of `quorate_degraded`. */
  cluster: {
    history_forked: degraded("A node reports split brain"),
    commits_discarded: degraded("A node has commits that are not in the cluster's history"),
    primary_unsupervised: degraded("The primary serves, but its sidecar is down or unreachable"),
    paused: degraded("Automatic failover is paused"),
    member_unhealthy: degraded("A member is unreachable, unchecked, not voting or not streaming, or has a problem"),
    no_fit_successor: degraded("Takeover findings leave no standby that could replace the leader"),
    fault_tolerance_reduced: degraded("Fewer nodes may fail than the policy allows"),
    pooler_misroutes: degraded("A pooler has a problem with the severity `degraded`"),
  },

  /** Why a node does not participate fully. `nodes[].why_not` has only the text, so these codes are not released. */
  node: {
    removed: degraded("The node, or the leader that it followed, was force-removed"),
    data_lost: degraded("Its data directory is missing, or has the data of another cluster"),
    damaged: degraded("Its WAL is damaged, or a rewind is unfinished"),
    replaced: degraded("Its data was restored or promoted outside Quorate"),
    unmanaged: degraded("Its state file has no record of its data, which is left untouched"),
    relocating: degraded("It runs on a copy of its `data_dir`, and another instance may still count"),
    catching_up: degraded(
      "It may lack WAL that it acknowledged, after a rewind, a clone, a move, a reverted snapshot or a loss of WAL",
    ),
    rulesets_unknown: degraded("It cannot read the membership and durability policy from its data"),
    fault: degraded("An operation on PostgreSQL, such as a start or a clone, has failed or cannot proceed"),
    awaits_clone: degraded("It has no data under its configured name, and may not bootstrap a cluster"),
  },

  /** The problems and warnings of a node: `nodes[].troubles[].code`. */
  problem: {
    // Data and history
    history_forked: degraded("Split brain: both sides of a forced removal have continued"),
    commits_discarded: degraded(
      "A node has commits that the cluster [continued without](../operations/troubleshooting.md#discarded-commits)",
    ),
    wal_lost: degraded("Flushed WAL is damaged or missing. The node votes again once it has received that WAL"),
    last_copy: degraded("No reachable node can be elected, and this one may have the only remaining data"),
    runs_twice: degraded("Several sidecars run under one node name"),
    promoted_outside: degraded("PostgreSQL was promoted outside Quorate. It is stopped, and needs a clone"),
    restored_in_place: degraded(
      "A backup replaced the node's data. It catches up by itself; do not start PostgreSQL by hand",
    ),
    restored_without_state: degraded("The data directory has a restored backup, of which the state file has no record"),
    ruleset_not_written: degraded(
      "The leader cannot write its ruleset record, so changes of membership, policy and settings wait. A new leader accepts no clients",
    ),
    delayed_data_kept: degraded("A delayed observer can no longer follow the leader, and keeps its data"),
    corrupt_source: degraded("A clone found corrupt pages on its source, which the text names"),
    damaged_data_kept: warning("`pgdata.damaged`, or the damaged files of a witness, still exist after a repair"),
    stale_data_kept: warning(
      "`pgdata.discarded.stale-TERM` still exists after a [rebuild from a backup](../concepts/durability.md#recovery-from-a-backup)",
    ),
    old_data_kept: warning(
      "A node still has the data that `readmit`, `reinit`, `force-remove`, `adopt --cancel` or a bootstrap set aside",
    ),
    previous_data_kept: warning("The data that a restore replaced still exists"),
    // Any role can cause it, and it may be intended.
    durability_waived: warning(
      "`synchronous_commit` is lowered for a role or database, whose commits a failover can lose",
    ),

    // Server and connections
    primary_suspended: degraded("The leader's lease has expired, and all sessions wait"),
    cannot_connect: degraded("The sidecar's new connections to its PostgreSQL fail or hang"),
    cannot_flush: degraded("WAL flushes fail or hang"),
    clients_cannot_connect: degraded("Other nodes cannot open a client connection to this node"),
    health_check_failed: degraded("The other nodes can reach the HTTP port of a follower, but not that of this leader"),
    client_files_unusable: degraded("The data disk, a tablespace or a library that clients need is unusable"),
    no_tcp_listener: degraded(
      "PostgreSQL does not listen on TCP while it cannot serve clients, so that they try another host",
    ),
    crash_recovery: degraded(
      "The node replays WAL after a restart, or [waits for the next leader](../operations/nodes.md#rejoin-of-a-former-primary)",
    ),
    hot_standby_blocked: degraded(
      "The standby serves no reads: it was cut off, a catalog is locked, or a transaction has over 64 subtransactions",
    ),
    observation_expired: degraded("The sidecar's polls of a standby have failed for 15 s"),
    could_not_follow: degraded(
      "A replication connection to the named node fails, for example because of a firewall or `pg_hba.conf`",
    ),
    foreign_standby: degraded(
      "A [standby outside the cluster](../concepts/guarantees.md#commits) uses the `application_name` of a member",
    ),
    former_server: warning(
      "The server of a [moved or replaced node](../operations/nodes.md#move-a-node-to-another-host) is still running on its former host",
    ),
    name_unresolved: degraded("The standby cannot resolve the leader's host name"),
    fetching_wal: degraded("The standby reads WAL from the archive, because the leader no longer has it"),
    action_suspended: degraded("An automatic action is postponed, because the fault returned after the last one"),
    roles_damaged: degraded("The sidecar cannot check or repair its own roles and database"),
    sidecar_locked_out: degraded("The sidecar has [no superuser that can log in](../security/roles.md#hardening)"),
    no_fallback_superuser: warning("The configured superuser cannot log in, so the sidecars have only their own role"),
    socket_removed: degraded("The Unix socket was deleted while PostgreSQL was running"),
    socket_unreachable: degraded(
      "The directory of the sidecar's Unix socket is unusable, so the next start would fail",
    ),
    // Any local user can cause it in /tmp, and it affects no failover.
    socket_dir_unusable: warning("Local clients cannot use one of the additional socket directories"),
    log_collector_failed: warning("PostgreSQL could not open its log file, and runs without the logging collector"),
    callback_failed: degraded(
      "The last run of a [callback](../operations/maintenance.md#callbacks) failed or timed out",
    ),
    dns_slow: warning("DNS lookups are slow. Running sidecars use the last addresses"),
    host_overloaded: warning(
      "PostgreSQL responds slowly because it waits for CPU time or memory. That causes no failover",
    ),
    slow_for_detect: warning("The host has had delays that are too long for `timings.detect`"),

    // Storage and limits
    disk_full: degraded("A disk has too little free space, or too few inodes"),
    disk_silent: degraded("A disk does not respond"),
    disk_missing: degraded("The directory of a tablespace or of the WAL is missing or unusable"),
    data_is_mount_point: degraded("The data directory is a mount point, which a clone cannot replace"),
    data_behind_link: degraded("The data directory contains a symbolic link that base backups skip"),
    tablespace_shared: degraded("Another server on the host uses the same tablespace directory"),
    witness_disk: degraded("A witness cannot write WAL, and does not count toward the quorum"),
    witness_room: degraded("A witness is low on disk space, and removes its oldest WAL"),
    wal_budget_exceeded: warning(
      "`rejoin.keep_wal`, `max_wal_size` or `max_slot_wal_keep_size` is too large for the disk",
    ),
    slot_disk_space_low: warning("A slot retains so much WAL that it will be invalidated before the disk is full"),
    wraparound_imminent: degraded(
      "Fewer than 200 million transaction IDs, multixact IDs or multixact members are left",
    ),
    wraparound_approaching: warning("Freezing has fallen [far behind](#resource-limits)"),
    replication_capacity_exceeded: degraded(
      "There are too few WAL senders or slots for all members to stream from this node",
    ),
    // `automatic.reload` performs the restart that raises a limit only in a healthy cluster.
    capacity_low: warning(
      "90% of a [limit](#resource-limits), such as `max_connections`, has been in use for a minute",
    ),
    shared_buffers_exceed_memory: warning(
      "`shared_buffers` is at least the memory of the node's host, container or systemd unit",
    ),

    // Slots, subscriptions and migration
    logical_slot_ends_with_leader: degraded("A leader change would lose a logical slot without the `failover` option"),
    logical_slot_kept_by_leader_alone: warning(
      "A leader change would lose a logical slot, which PostgreSQL before 17 cannot synchronize",
    ),
    logical_slot_lost: warning(
      "A leader change in the last 24 hours lost a logical slot, which has not been recreated",
    ),
    slot_retains_wal: warning("A slot's consumer is more than `rejoin.keep_wal` behind, and its WAL is accumulating"),
    slot_far_behind: degraded("WAL that a slot's consumer has not read will soon be removed"),
    slot_cut_off: degraded("WAL that a slot needs is no longer retained"),
    subscription_loses_rows: degraded(
      "A subscription confirms rows before a standby has them, so a failover can lose them",
    ),
    subscription_may_lose_rows: warning(
      "Without the commit guard, a subscription can lose its latest rows if only the postmaster is killed",
    ),
    move_under_way: warning("The cluster is the source or target of an online migration"),
    moved_away: warning("The databases were migrated to another cluster, and the migration has ended"),
    // Any role with CREATEDB can cause it.
    move_database_untrusted: warning(
      "A database named `quorate_move` is not trusted as the state of a migration, and is ignored",
    ),

    // WAL archive and backups
    archive_fails: degraded("`archive_command` fails"),
    archive_behind: degraded("WAL archiving has a backlog"),
    archive_gap: degraded("The archive lacks WAL segments, so later commits cannot be recovered"),
    archive_lacks_timelines: degraded("A timeline history file could not be archived"),
    archive_left_over: degraded("A former leader could not archive its remaining WAL"),
    archive_forked: degraded("The archive has WAL of another history, or records that this leader was force-removed"),
    archive_fork_kept: warning("The archive has a timeline of another history, which restores ignore"),
    archive_suspended: degraded("Only one of the two repositories receives WAL"),
    archive_catch_up_failed: degraded("Missing WAL could not be copied from one repository to the other"),
    previous_wal_not_archived: degraded("The last WAL of the data that a restore replaced could not be archived"),
    backup_failed: degraded("The last backup failed"),
    backup_overdue: degraded("A scheduled or required backup is late"),
    backup_damaged: degraded(
      "A backup has invalid page checksums, or failed a verification. No backup expires meanwhile",
    ),
    backup_expire_failed: degraded("Expired backups could not be removed"),
    backup_verification_failed: degraded("A test restore on this node failed"),
    backup_verification_overdue: warning("A scheduled test restore is late. The backup may be intact"),
    // `automatic.reload` performs the restart only in a healthy cluster.
    backup_needs_restart: warning("`archive_mode` is off until PostgreSQL restarts"),
    backup_not_configured: degraded(
      "The backup tool could not be configured, for example because a secret is unreadable",
    ),
    backup_setup_unsupported: degraded("The pgBackRest configuration has an unsupported option or set of repositories"),
    backup_repository_unreachable: degraded("The node repeatedly could not read the repository"),
    backup_repository_missing: degraded("The repository has disappeared, or has lost `archive.info` or `backup.info`"),
    backup_repository_mismatch: degraded("The stanza belongs to another system identifier or major version"),
    backup_repository_not_shared: degraded("The node and the leader do not use the same repositories"),
    repository_not_owned: degraded("The stanza has the backups of another cluster"),

    // Configuration
    setting_refused: degraded("PostgreSQL rejects a parameter"),
    hba_refused: degraded("PostgreSQL rejects a line of `postgres.hba`"),
    ident_refused: degraded("A line of the user name maps is invalid"),
    would_not_start: degraded("PostgreSQL would fail to restart, even without custom settings"),
    apply_delay_ignored: degraded("`recovery_min_apply_delay` has no effect while the node is a member"),
    label_spellings_differ: degraded("Two labels in effect differ only in spelling, so one location counts as two"),
    hba_differs: warning("`postgres.hba` differs between nodes"),
    ident_differs: warning("`postgres.ident` differs between nodes"),
    policy_ignored: warning("The file's policy or region settings are not those in effect"),
    members_ignored: warning("The file's member settings are not those in effect"),
    in_maintenance: warning("The node is in maintenance mode, and may not lead"),
    membership_pending: warning("`automatic.membership` waits before its next change"),
    leaving_cluster: warning("The ConfigMap no longer lists the node, which stops once it is removed"),
    // Password files reach the nodes at different times, and all nodes use the leader's passwords meanwhile.
    password_not_applied: warning(
      "A configured password is unreadable, outdated, surrounded by white space, or not yet set on the leader",
    ),
    superuser_password_changed: warning(
      "The superuser's password was changed with SQL, and differs from the stored one",
    ),
    file_edit_ignored: warning("An edit of PostgreSQL's files, or `ALTER SYSTEM`, has no effect"),
    file_edit_not_replicated: warning("An edit of PostgreSQL's files, or `ALTER SYSTEM`, affects only this node"),
    file_edit_overwritten: warning("An edit of a generated file was overwritten, or will be"),
    cluster_setting_refused: degraded("The node rejects some or all of the cluster-wide settings"),
    settings_cache_damaged: degraded(
      "The local copy of the cluster-wide settings is damaged. Clients are rejected until it is replaced",
    ),
    settings_not_cached: degraded(
      "The cluster-wide settings could not be stored locally, so a restart would use older ones",
    ),
    settings_table_unusable: degraded(
      "`quorate.settings_history` is unusable, so settings are neither changed nor rolled back",
    ),
    settings_ignored: warning("The cluster-wide settings override a change in the configuration file"),
    settings_behind: warning("The node lacks the newest cluster-wide settings, or has not applied them"),
    settings_ahead: warning("The node uses a version of the cluster-wide settings that the leader lacks"),
    settings_unconfirmed: warning("A change of the cluster-wide settings is rolled back unless it is confirmed"),
    reload_pending: warning("`automatic.reload` will apply the changed file"),
    reload_skipped: warning("The changed file is not applied, because it omits `automatic.reload` or this node"),
    reload_delayed: degraded("`automatic.reload` is late in applying the changed file"),
    reload_refused: degraded("The changed file was rejected, and the previous configuration stays in effect"),
    restart_scheduled: warning("`automatic.reload` will restart PostgreSQL"),
    restart_ineffective: degraded("An automatic restart did not apply a parameter, and is not repeated"),
    change_queued: warning("The node awaits its turn for an automatic reload, restart or switchover"),
    change_running: warning("The node restarts PostgreSQL, or switches over, to apply its configuration"),

    // Installation and certificates
    postgres_not_installed: degraded("The binaries of the running server were removed, so it could not restart"),
    wrong_bin_dir: degraded("`postgres.bin_dir` is unusable for this data, and other binaries are used"),
    package_upgraded: warning("The running server has not loaded the installed PostgreSQL package"),
    package_auto_installed: warning(
      "[Debian's tools](../installation/converting.md#debian-and-ubuntu) could remove the binaries as unused",
    ),
    bootstrap_unrecorded: warning(
      "The node could not write its [bootstrap record](../installation/hosts.md#bootstrap)",
    ),
    debian_cluster_registered: warning(
      "[Debian's tools](../installation/converting.md#debian-and-ubuntu) could delete the data",
    ),
    few_letters: warning("Bootstrap fell back to the locale `C`, in which case conversion covers only ASCII"),
    adopting_source: degraded(
      "The node copies or follows a primary on another host, until the cutover of the adoption",
    ),
    source_copy_failed: degraded("Copying or following the primary that is to be adopted has failed"),
    upgrade_under_way: degraded("The node is stopped for a major version upgrade"),
    upgrade_failed: degraded("A step of a major version upgrade failed on this node"),
    commit_guard_missing: degraded("The commit guard is not installed, or is unreadable"),
    commit_guard_failed: degraded("The test of the commit guard failed or timed out"),
    commit_guard_skipped: degraded("PostgreSQL started only without the commit guard"),
    commit_guard_overridden: degraded(
      "`shared_preload_libraries` in `postgresql.auto.conf` keeps the commit guard from loading",
    ),
    certificate_expiring: degraded(
      "A node, CA or HTTPS certificate has less than 7 days and a tenth of its lifetime left",
    ),
    certificate_renewal_due: warning(
      "A certificate has less than 30 days and a quarter of its lifetime left, or `http.cert` could not be reloaded",
    ),
    certificate_renewal_failed: warning("The node could not renew its certificate, or store the renewal"),
    https_unavailable: degraded("`http.cert` could not be loaded, so health checks over HTTPS fail"),
    tls_file_of_root: degraded("The sidecar's user cannot read a TLS file, and its path is unsafe to read as root"),

    // Kubernetes
    kubernetes_unreachable: degraded("The Kubernetes API server is unavailable"),
    kubernetes_forbidden: degraded("The API server denies a request of the pod's service account"),
    kubernetes_object_missing: degraded("A required Kubernetes object does not exist"),
    kubernetes_rejected: degraded("A Kubernetes object could not be read or updated for another reason"),
    kubernetes_node_shared: warning("All data pods run on one Kubernetes node"),
    kubernetes_pooler_unreachable: warning("The leader cannot connect to a pooler that Kubernetes considers ready"),
    kubernetes_poolers_unreachable: warning(
      "The leader cannot connect to any pooler, so their clients may be unable to write",
    ),
    kubernetes_volume_too_small: warning("A pod's volume is still growing to the configured size, or cannot grow"),
    kubernetes_volume_too_large: warning("A pod's claim exceeds the configured size, and cannot shrink"),
    service_stale: degraded("The leader cannot point the Service's EndpointSlice to itself"),
    all_volumes_lost: degraded("The cluster was bootstrapped, but no node has its data any more"),
    configuration_refused: degraded("In Kubernetes, the sidecar cannot restart for the bootstrap: its file is invalid"),
    needs_its_host: degraded(
      "In Kubernetes, the sidecar cannot restart for the bootstrap: the cluster name or a data directory has changed, or it needs root",
    ),
    reload_under_way: degraded("In Kubernetes, the sidecar cannot restart for the bootstrap: a reload is running"),

    // Checks. A takeover finding of all nodes is a warning, because no failover makes it worse.
    collation_mismatch_shared: warning("`collation_mismatch`, and no other member is known to be free of it"),
    library_missing_shared: warning("`library_missing`, and no other member is known to be free of it"),
    locale_missing_shared: warning("`locale_missing`, and no other member is known to be free of it"),
    extension_outdated_shared: warning("`extension_outdated`, and no other member is known to be free of it"),
    database_unreadable_shared: warning("`database_unreadable`, and no other member is known to be free of it"),
    database_not_checked: warning(
      "The takeover checks skip a database that is locked, does not respond, or has a name that is not UTF-8",
    ),
    check_overdue: degraded("A [background check](#background-checks) has not succeeded in time"),
    slots_not_kept: degraded(
      "The [maintenance](#background-checks) of user slots and the WAL archive has not succeeded in time",
    ),
    minor_check_overdue: warning("A less important [background check](#background-checks) has not succeeded in time"),
  },

  /** `nodes[].takeover.risks[].code`. All but `older_minor_version` are also reported as problems of the node. */
  takeover: {
    collation_mismatch: risk(
      "corruption",
      degraded("The host's libc or ICU collation version differs from the recorded one, or from the leader's"),
    ),
    corrupt_pages: risk(
      "errors",
      degraded("The node has [corrupt pages](../operations/troubleshooting.md#corrupt-pages)"),
    ),
    library_missing: risk("errors", degraded("The library of an extension, C function or output plugin is missing")),
    locale_missing: risk("errors", degraded("The locale of a database, or of a collation in use, is missing")),
    extension_outdated: risk("errors", degraded("The extension's package is older than the version in the database")),
    database_unreadable: risk("errors", degraded("Connecting to a database, or reading its catalogs, keeps failing")),
    commit_guard_inactive: risk(
      "loss",
      degraded(
        "The [commit guard](../connecting/connection-strings.md#commit-guard) is enabled, but PostgreSQL runs without it",
      ),
    ),
    logical_slot_unconsumed: risk("loss", warning("A logical slot cannot be copied until its consumer connects")),
    physical_slot_unconsumed: risk("loss", warning("A physical slot cannot be copied until its consumer connects")),
    logical_slot_synchronizing: risk(
      "loss",
      warning("A [failover slot](../connecting/cdc.md) has been missing for a short time"),
    ),
    logical_slot_not_synchronized: risk("loss", degraded("A [failover slot](../connecting/cdc.md) remains missing")),
    slot_copy_begins_late: risk("loss", degraded("WAL that a physical slot needs is missing")),
    archive_needs_leader: risk("loss", degraded("WAL that the archive needs is missing")),
    replication_behind: risk(
      "delay",
      degraded("The standby has not caught up, or lacks WAL that the primary had 10 s ago"),
    ),
    replay_paused: risk("delay", degraded("Replay was paused with `pg_wal_replay_pause`")),
    replay_stalled: risk(
      "delay",
      degraded("Received WAL has not been replayed for 30 s, and no query or apply delay holds it"),
    ),
    older_minor_version: risk("none", warning("The standby runs an older PostgreSQL minor version than the primary")),
  },

  /** `poolers[].problems[].code`. Degraded means that clients miss the leader, now or after the next leader change. */
  pooler: {
    primary_unreachable: degraded("New connections from this host to the primary fail, or `auth_user` is refused"),
    database_pinned: degraded("An entry will not follow the primary"),
    not_included: degraded("The `%include` is missing"),
    route_not_loaded: degraded("`quorate.ini` was not loaded, usually because an earlier line is invalid"),
    no_database_follows: degraded("Another `*` entry overrides the agent's, and `--databases` is empty"),
    server_tls_failed: warning("A standby, or a server of a migration, would fail PgBouncer's `server_tls` settings"),
    server_not_verified: warning("The cluster uses TLS, but `server_tls_sslmode` does not verify the server"),
    databases_file_invalid: warning("The agent cannot read or parse the `--databases` file"),
    databases_file_rejected: warning("PgBouncer rejects a line of the `--databases` file"),
    auth_query_failed: warning("`auth_user` is refused in some databases, or before any client has needed it"),
    auth_dbname_missing: warning("`auth_user` looks up passwords in databases that other roles may own"),
    database_line_unused: warning("The agent overrides an entry in `pgbouncer.ini`"),
    pool_mode: warning("The default `pool_mode` is `session`, whose connections a switchover closes"),
    session_mode: warning("Roles or databases use session mode"),
    server_login_retry: warning("`server_login_retry` is above 1 s"),
    query_wait_timeout: warning("`query_wait_timeout` is shorter than `--hold`"),
    query_timeout: warning("`query_timeout` is shorter than `--hold`, and also applies to paused clients"),
    client_login_timeout: warning("`client_login_timeout` is shorter than `--hold`, and also applies to paused logins"),
    database_paused: warning("A database was left paused"),
    console_unreachable: warning("PgBouncer is down or rejects the agent"),
    reload_failed: warning("PgBouncer reported an error for `RELOAD`"),
    inspection_failed: warning("The agent's periodic check of PgBouncer failed"),
    config_unreadable: warning("The agent cannot read PgBouncer's configuration files"),
    nodes_unknown: warning(
      "Without the cluster's configuration, the agent cannot check whether an entry points at a node",
    ),
    certificate_expiring: degraded("The agent's certificate has less than 7 days and a tenth of its lifetime left"),
    certificate_renewal_due: warning(
      "The agent's certificate has less than 30 days and a quarter of its lifetime left",
    ),
    certificate_renewal_failed: warning("The agent could not renew its certificate, or store the renewal"),
    tls_files_unreadable: warning("The agent cannot load PgBouncer's `server_tls` files"),
  },
} as const;

export type BlockedCode = keyof typeof STATUS_CODES.blocked;
export type DegradedReason = keyof typeof STATUS_CODES.cluster;
export type NodeReasonCode = keyof typeof STATUS_CODES.node;
export type TakeoverCode = keyof typeof STATUS_CODES.takeover;
export type ProblemCode = keyof typeof STATUS_CODES.problem | Exclude<TakeoverCode, "older_minor_version">;
export type PoolerCode = keyof typeof STATUS_CODES.pooler;

/** A code from another process, whose version may define other codes. No string literal has this type. */
export type ReceivedCode = string & { readonly brand: "ReceivedCode" };

/** Only for decoding a message or a file. */
export function receivedCode(code: string): ReceivedCode {
  return code as ReceivedCode;
}

const { older_minor_version: _, ...TAKEOVER_PROBLEMS } = STATUS_CODES.takeover;

/** Everything in `nodes[].troubles`. */
export const NODE_PROBLEMS: Readonly<Record<ProblemCode, Definition>> = {
  ...STATUS_CODES.problem,
  ...TAKEOVER_PROBLEMS,
};

export function isProblemCode(code: string): code is ProblemCode {
  return Object.hasOwn(NODE_PROBLEMS, code);
}

/** For a problem of a node. An unknown code makes the cluster degraded. */
export function isOnlyWarning({ code }: { readonly code?: unknown }): boolean {
  if (typeof code !== "string") return false;
  return lookUp(NODE_PROBLEMS, code)?.severity === "warning" || FORMER_WARNINGS.has(code);
}

/** For a problem of a pooler. An unknown code is a warning. */
export function misroutesClients({ code }: { readonly code?: unknown }): boolean {
  return typeof code === "string" && lookUp(STATUS_CODES.pooler, code)?.severity === "degraded";
}
