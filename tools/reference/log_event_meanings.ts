import { STATUS_CODES } from "../../src/core/messages/status_codes.js";
import type { Meanings } from "./log_events.js";

const NOT_LOGGED = ["uninstalled", "restore_under_way"];
const BLOCKED_EVENTS = Object.fromEntries(
  Object.entries(STATUS_CODES.blocked)
    .filter(([code]) => !NOT_LOGGED.includes(code))
    .map(([code, { meaning }]) => [`blocked_${code}`, `${meaning}.`]),
);

/** The text of docs/reference/log-events.md. Every event that src logs needs a line here. */
export const LOG_EVENT_MEANINGS: Meanings = {
  Sidecar: {
    started: "The sidecar has started.",
    stopping: "The sidecar is shutting down and fences PostgreSQL.",
    leaving: "The sidecar exits for a restart and leaves PostgreSQL running.",
    not_left: "The sidecar exits for a restart, but fences PostgreSQL because it cannot run unsupervised now.",
    adopted: "A restarted sidecar has reattached to the running PostgreSQL server.",
    not_adopted: "A restarted sidecar cannot reattach to the running PostgreSQL server, so it fences and restarts it.",
    reload: "The sidecar received a request to reload its configuration, or reloads it for `automatic.reload`.",
    config_changed: "`automatic.reload` has detected a change of the configuration file, and validates it.",
    reload_refused: "`automatic.reload` could not apply the changed file. The previous configuration stays in effect.",
    signal_ignored: "The sidecar ignored SIGUSR1, which would otherwise start the Node.js debugger.",
    analyze_completed: "The background `ANALYZE` after a promotion has finished in all databases.",
    wal_budget_changed: "The limits on retained WAL were adjusted to the disk space.",
    upgrade_step: "The leader has begun a step of `quorate upgrade` or of its rehearsal.",
    upgrade_failed: "`quorate upgrade` or its rehearsal has failed or was cancelled.",
    upgrade_decided:
      "The outcome of `quorate upgrade` is known, and the node restarts with the new or the old version.",
    callback_failed: "A command in `callbacks` failed or timed out. It is not retried.",
    fuse_burnt: "The fencing watchdog expired because the sidecar died or hung. It stops PostgreSQL.",
    message_dropped: "A message caused an internal error and was discarded. Report this as a bug.",
  },
  Backups: {
    archive_suspended: "One of two repositories did not store a WAL file, so the leader archives only to the other.",
    archive_resumed: "The leader archives to both repositories again.",
    archive_caught_up: "The leader has copied the WAL that a repository lacked from the other one.",
    archive_catch_up_failed: "WAL could not be copied from one repository to the other. The leader retries.",
    backup_repository_created: "The leader has created the stanza, because the repository had none.",
    backup_repository_upgraded: "The leader has upgraded the stanza to the new major version of PostgreSQL.",
    backup_started: "The leader has started a base backup, for the reason in `cause`.",
    restore_note:
      "A restore or a staging copy reports which settings it has recovered, omitted or sized for the hosts.",
    configuration_stored: "The leader has added the current configuration to the newest backup.",
    backup_completed: "A base backup is complete, and a quorum has the WAL up to its end.",
    backup_warning: "The backup tool has printed a warning, such as the file and number of a corrupt page.",
    backup_damaged: "A backup has pages with invalid checksums. It expires no other backup, and no clone uses it.",
    backups_expired: "The retention has removed the backups in `labels`.",
    backups_kept: "No backup was expired, because a restore can still be undone or the newest backup is not intact.",
    backup_aborted: "A backup was aborted, because the node stepped down or its sidecar stopped.",
    backup_failed: "The leader could not prepare the repository, take a backup or remove expired ones.",
    verification_started: "The node has started a test restore for `quorate backup verify` or the schedule.",
    verification_postponed: "The leader could not start or complete a scheduled test restore, and tries again later.",
    verification_passed: "The test restore has passed all checks.",
    verification_failed: "The test restore has failed a check, or could not be completed. `code` has the reason.",
    restore_started: "The node has started or resumed the preparation of a restored copy.",
    restore_prepared: "The restored copy has reached its recovery target, and can be inspected or committed.",
    restore_failed: "The preparation of a restored copy has failed, for the reason in `code`.",
    restored_copy_discarded: "An operator has removed the restored copy.",
  },
  Kubernetes: {
    service_updated: "The leader has pointed the EndpointSlice of `kubernetes.service` at its pod.",
    pod_withdrawn: "The leader has removed the unreachable `pods` from a Kubernetes Service.",
    selector_restored: "Kubernetes chooses the endpoints of the poolers' Service again.",
    poolers_unreachable: "The leader could not connect to any pooler pod, and has removed none from their Service.",
    kubernetes_failed:
      "Requests to the Kubernetes API have failed for 10 s, for the reason in `code`. They are retried.",
    kubernetes_recovered: "The requests that had failed succeed again.",
    bootstrap_recorded: "The node has written the record in `kubernetes.bootstrap_config_map`.",
    bootstrap_postponed: "A node without data could not read the bootstrap record, and takes part in no bootstrap yet.",
    bootstrap_permitted:
      "The API server has confirmed that no bootstrap is recorded. The sidecar restarts to bootstrap.",
    all_volumes_lost: "The cluster was bootstrapped before, but no configured node has its data.",
  },
  "Automatic membership": {
    membership_step: "The leader starts a clone, a ruleset change or a switchover to match the configuration.",
    membership_pending: "The leader cannot make the ruleset match the configuration yet. `code` has the reason.",
    leaving_cluster: "A stopping pod is no longer listed in the ConfigMap, and keeps running until it is removed.",
    left_cluster: "The stopping pod has been removed from the ruleset.",
    not_removed: "The stopping pod was not removed within 100 s, and stops while it is still a member.",
    zone_detected: "The sidecar has determined its zone for `automatic.zone`.",
    zone_unknown: "The sidecar could not determine its zone. The label in the ruleset is kept.",
  },
  PostgreSQL: {
    postgres_exited: "The local PostgreSQL server exited unexpectedly.",
    work_stalled: "A start, replay, promotion or other `step` shows no progress, so elections stop waiting for it.",
    postgres_failed: "An operation on the local PostgreSQL server failed.",
    postgres_from_npm:
      "The PostgreSQL binaries come from npm. They receive no security updates and are not meant for production.",
    postgres_log:
      "A line of the PostgreSQL log, if `QUORATE_FORWARD_POSTGRES_LOG` is `on`, regardless of `log.level`. A line over 8 kB is cut off and has `truncated`.",
    overloaded:
      "The local PostgreSQL server responds slowly, because it waits for the resource in `shortage`: `cpu` or `memory`.",
    probe_failed: "A health probe of the local PostgreSQL server failed or timed out.",
    action_suspended:
      "A fault has returned after an automatic action against it, so the next one waits for `backoff_ms`. `code` names the fault.",
    probe_recovered: "A health probe that had failed succeeds again.",
    client_path_failed:
      "New clients cannot use the server of `peer`: a login, a tablespace or a session library fails.",
    health_check_failed:
      "This node cannot reach the HTTP port of the leader `peer`. The leader is replaced if the other nodes agree, and can reach that of a follower.",
    logical_slots_lost:
      "The leader of `term` lacks the logical `slots` of the previous leader, or has only new ones with their names.",
    listener_stopped: "PostgreSQL is restarted without a TCP listener, because this node cannot serve clients.",
    listener_started: "PostgreSQL is restarted with its TCP listener.",
    started_afresh: "PostgreSQL is restarted from the last complete WAL record.",
    wal_lost: "The node can read less WAL than it had flushed. It does not vote until it has received that WAL again.",
    commits_discarded: "The leader lacks acknowledged commits. This node keeps its copy of them.",
    wal_damaged: "The local WAL is corrupt, so the node does not vote.",
    delayed_data_kept: "A delayed observer cannot stream. It is not cloned or rewound until an operator decides.",
    foreign_data: "The data directory has a different system identifier than this node's data.",
    foreign_names: "`synchronous_standby_names` on the primary was changed outside Quorate.",
    operation: "Duration of an operation on the local PostgreSQL server, in `ms`.",
    said: "An informational message, such as a line of `pg_rewind` output or an applied password change.",
  },
  "Failure detection and elections": {
    suspected:
      "The node suspects that the leader has failed, without direct evidence: for example, its heartbeats stopped.",
    suspected_first_hand:
      "The node has direct evidence that the leader's term is over, such as a report from the leader itself.",
    recruiting: "The node starts an election as coordinator and requests votes for a new term.",
    promised: "The node voted for a new term, and rejects lower terms from now on.",
    readers_disconnected:
      "A standby terminates its client sessions before it receives WAL that a later election could still discard.",
    recruited: "The node has stopped replication and reported its WAL position to the coordinator.",
    recruit_refused: "Another node refused to vote for this coordinator's term.",
    needs_catch_up: "The candidate must fetch the newest WAL from another node before it is promoted.",
    catching_up: "The node, as candidate, is fetching missing WAL from another node.",
    caught_up: "The node, as candidate, has fetched the missing WAL.",
    catch_up_failed: "The candidate could not fetch the missing WAL.",
    awaits_replay: "The election waits for the candidate to replay its WAL.",
    chosen: "The coordinator has selected a candidate and requests its promotion.",
    unfit_candidate: "The selected candidate fails its takeover checks. The message states the consequence.",
    elected: "The election succeeded: the candidate leads the new term.",
    election_ended: "The coordinator abandoned its election attempt.",
  },
  "Blocked elections": {
    ...BLOCKED_EVENTS,
    region_confirmed: "An operator confirmed that a restarted region was not force-removed, so it may elect a leader.",
  },
  Leadership: {
    promoting: "The node is being promoted to primary.",
    promoted: "PostgreSQL runs as primary on a new timeline, and still rejects client connections.",
    lease_awaited: "The new leader waits for the previous leader's lease to expire.",
    lease_not_held: "The new leader waits for a quorum to grant its own lease.",
    established: "A quorum has flushed the first WAL record of the new term. The primary can accept writes.",
    not_enforceable: "The node cannot lead, because it cannot enforce the durability policy.",
    suspension_started: "The leader's lease expired. PostgreSQL is suspended, and its sessions wait.",
    suspension_ended: "A suspension ended after `ms`. `outcome` is `resumed` or `fenced`.",
    watchdog_suspended: "The fencing watchdog suspended the primary, because the sidecar was stalled or had exited.",
    lease_lost: "A leader without a lease was fenced: it has a successor, or its suspension reached the limit.",
    stepped_down: "The node is no longer the leader.",
    follows: "The node has accepted a leader for a term.",
    former_server_disconnected: "The leader disconnected the former server of a node that was moved or replaced.",
    follow_refused: "Another node refused to follow this leader.",
    streaming: "The standby is streaming WAL from the leader.",
    seated:
      "The leader admitted a node for streaming replication. It counts toward the quorum if the ruleset names its incarnation.",
    released: "The leader no longer keeps a replication slot for a node.",
    relays_assigned: "The leader has changed which nodes of remote regions stream from a relay.",
    relayed: "This node streams from a relay in its region instead of the leader.",
    relay_left: "This node stopped streaming from its relay, and connects to the leader or another relay.",
  },
  "Clone and rewind": {
    cloning: "The node starts a clone: a base backup from another node, unless `clone_source` follows.",
    fetching_wal:
      "Streaming does not start. The follower reads missing WAL from the archive, and clones if that fails.",
    clone_source:
      "A clone is built without a base backup from another node. `source` is `backup`, `local` or `in_place`.",
    clone_source_skipped: "A clone does not use the backup repository, for the reason in `code`.",
    clone_source_failed:
      "A clone could not be built from `source`. The node tries the next source, at last the leader.",
    swapped: "The clone is complete and has replaced the old data directory.",
    hot_standby_blocked: "PostgreSQL accepts no SQL, because of many subtransactions. The node uses its WAL files.",
    crash_recovery: "PostgreSQL accepts no SQL until it has replayed its WAL. The node uses its WAL files meanwhile.",
    promoted_outside: "A standby was promoted outside Quorate. It stays stopped until a clone replaces its data.",
    restored_in_place: "A backup was restored into the data directory. The node does not vote until it has caught up.",
    clone_failed: "A clone failed.",
    clone_unfit: "A completed clone was discarded because it does not cover the node's previous WAL position.",
    clone_waits_for_region: "A clone waits for another node of the same region, so that the data crosses regions once.",
    last_copy_opened:
      "`quorate force-remove --keep` or `quorate open-snapshot` has made this node the only member. Replaced files are in `kept`.",
    rejoin_requested: "`quorate readmit` restarts the sidecar as a new incarnation. The old data directory is kept.",
    recovery_deferred: "A former primary stays stopped until it has a later timeline history, or an election needs it.",
    wal_truncated: "A former primary has discarded its unacknowledged WAL. A copy is in the directory `kept`.",
    truncation_refused: "A diverged node needs a rewind or a clone, for the reason in `code`.",
    clone_instead_of_rewind: "A diverged node is cloned instead of rewound with `pg_rewind`.",
    rewind_awaited: "A rewind waits for a checkpoint on the new primary, and for the other voting nodes to stream.",
    rewinding: "`pg_rewind` is running. The node cannot become leader meanwhile.",
    rewound: "`pg_rewind` has completed, and the node follows the leader again.",
  },
  "Restored and copied nodes": {
    from_the_past:
      "This node's `data_dir` is stale: a restored snapshot or an old copy. It does not vote until it has caught up.",
    peer_from_the_past: "Another node was restored from a snapshot. Its vote does not count until it has caught up.",
    caught_up_from_the_past: "A restored or moved node has caught up with the leader and votes again.",
    vote_is_needed:
      "A node without a vote regained it, because its vote cannot cause the loss of an acknowledged commit.",
    copied:
      "The `data_dir` was copied or moved. The node does not vote until the members have recorded its new location.",
    settled: "The members have recorded the node's new location. Other copies of its `data_dir` no longer count.",
  },
  "Administrative requests": {
    switchover_asked: "A switchover was requested.",
    draining:
      "The primary rejects new client connections, and waits for the switchover target to receive the remaining WAL.",
    drained: "The switchover target has received all WAL.",
    switchover_failed: "A switchover failed after it had begun. The cluster continues in a higher term.",
    handover_refused: "A request to change the leader was refused. The leader is unchanged.",
    pooler_silent: "A pooler did not confirm that it has paused its clients. These clients may see errors.",
    failover_asked: "A manual failover, or the forced removal of lost nodes, was requested.",
    given_up:
      "This node was force-removed with `quorate force-remove`. It never leads, votes or replicates again; its data is kept.",
    wal_kept:
      "This node has WAL that a forced promotion discarded, or that belongs to a fork. Run `quorate lost-commits`.",
    peer_diverged: "Other nodes have WAL that a forced promotion discarded, or that belongs to a fork (split brain).",
    archive_forked: "The backup repository has timelines of another server, or records that this leader was replaced.",
    restart_asked: "A restart of PostgreSQL was requested.",
    restart_refused: "A requested restart was refused. PostgreSQL keeps running.",
    restarting: "PostgreSQL is being stopped for a requested restart.",
    restarted: "A requested restart has completed.",
    restore_requested: "An operator requested that a restored copy or previous data become the cluster's state.",
    restore_refused: "A restore or its undo was refused without effect.",
    restore_promoting: "All members have stopped replication, and the restored data is being promoted.",
    restore_abandoned: "A restore or its undo cannot continue. An election follows.",
    restore_established: "A leader is established with the restored data.",
    paused: "Automatic failover was paused.",
    resumed: "Automatic failover was resumed.",
    order_cancelled: "An operator cancelled a running request.",
  },
  "Bootstrap and adoption": {
    saw_cluster: "A node without data learned that the cluster exists, and will never bootstrap another one.",
    adoption_asked: "The adoption of an existing PostgreSQL server was requested.",
    taken_over: "The sidecar takes control of an existing PostgreSQL server for an adoption.",
    adopted_apart:
      "Adopted data is not part of the leader's history. It is left unchanged, and an operator must decide which to keep.",
  },
  "Membership and durability policy": {
    change_asked: "A ruleset change was requested.",
    change_needless: "The requested ruleset is already in effect.",
    change_waits: "A ruleset change waits for a precondition, such as a node that it needs.",
    change_refused: "A ruleset change was refused. The ruleset is unchanged.",
    change_joint: "Commits must now satisfy both the old and the new ruleset.",
    change_proposed: "The new ruleset is written to the WAL, but not yet committed.",
    change_marked: "The new ruleset is durable under both rulesets, and the leader has written its decision record.",
    decided: "A ruleset is committed: its decision record is durable.",
    change_done: "The ruleset change is complete. Only the new ruleset is in effect.",
    change_given_up:
      "The leader rolls back a ruleset change because it cannot keep its lease or a quorum under both rulesets.",
    change_abandoned: "A ruleset change timed out before anything was written. The old ruleset stays in effect.",
    change_voiding: "A proposed ruleset did not become durable in time, and is being rolled back.",
    change_voided: "The rollback record of a proposed ruleset is written. The old ruleset stays in effect.",
    change_left_undecided:
      "The leader stepped down during a ruleset change. The next leader completes it or rolls it back.",
    found_voided: "A new leader rolled back an uncommitted ruleset of a previous leader.",
    replaces_wiped:
      "A member that lost its data has been cloned and has caught up. The leader restores its membership.",
    inside: "The node is a member in the current ruleset.",
    outside: "The node is not a member in the current ruleset.",
    members_differ: "The nodes in the configuration file differ from the members in the ruleset.",
    members_ignored:
      "`labels`, `lead` or `priority` in the configuration file differ from the ruleset, which takes precedence.",
    policy_ignored: "`policy` in the configuration file differs from the ruleset, which takes precedence.",
    in_maintenance:
      "The ruleset excludes this node from leadership, as `quorate maintenance` does, although its file allows it.",
    records_lost:
      "The current ruleset was deleted or replaced in `quorate.ruleset_history`. The leader writes it again.",
    rulesets_dropped: "The ruleset table is empty or missing. The schema `quorate` may have been dropped.",
  },
  "Cluster-wide settings": {
    settings_decided: "A quorum has stored a new version. Logged by the leader.",
    settings_applied: "The node has applied a version.",
    settings_confirmed: "A quorum has stored the confirmation of a version.",
    settings_rolled_back: "A version was not confirmed in time. The leader stores the previous settings again.",
    settings_restored: "`quorate.settings_history` had lost the current version. The leader wrote it again.",
    settings_superseded: "The node's version was lost in a forced promotion or a restore, and another replaces it.",
    settings_cache_damaged: "The node's cached version is unreadable. It rejects clients until it receives one.",
  },
  "TLS and connections between sidecars": {
    connection_refused: "The sidecar rejected an incoming connection.",
    untrusted: "The connection to another sidecar failed authentication.",
    stranger_refused: "The node refused a vote request from an unknown node or incarnation.",
    tls_reloaded: "The sidecar renewed its TLS certificate, or loaded changed TLS files.",
    https_loaded: "The health port uses a new certificate from `http.cert`.",
    https_not_loaded: "`http.cert` or `http.key` is invalid. The previous certificate, if any, stays in use.",
    tls_not_renewed: "The sidecar could not renew its certificate, or store the renewal. It keeps trying.",
    tls_not_reloaded: "Changed TLS files could not be loaded. The previous certificate stays in use.",
    postgres_tls_reloaded: "The sidecar reloaded PostgreSQL because a file such as `ssl_cert_file` changed.",
    tls_expires: "The TLS certificate expires soon or has expired.",
  },
  "Background checks": {
    check_overdue: "The background check named in `check` has not succeeded within its time limit.",
    check_recovered: "An overdue background check has succeeded, or no longer applies to this node.",
  },
  Pooler: {
    route_loaded: "PgBouncer has loaded the addresses of the current leader and standbys.",
    pgbouncer_suspend_failed:
      "PgBouncer did not accept `SUSPEND`, which 1.26 removed. A failover may disconnect more clients.",
    pgbouncer_tls_reloaded: "The pooler reloaded PgBouncer because its TLS files or `auth_file` had changed.",
    clients_paused: "The pooler paused PgBouncer's clients.",
    clients_resumed: "The pooler resumed PgBouncer's clients.",
    hold_expired: "There was no leader for the duration of `--hold`. Clients now receive errors.",
    replaced_leader_ignored: "A leader that a forced promotion has replaced still accepts writes. It gets no clients.",
  },
};
