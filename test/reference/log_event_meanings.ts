import type { Meanings } from "./log_events.js";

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
    callback_failed: "A command in `callbacks` failed or timed out. It is not retried.",
    fuse_burnt: "The fencing watchdog expired because the sidecar died or hung. It stops PostgreSQL.",
    message_dropped: "A message caused an internal error and was discarded. Report this as a bug.",
  },
  Backups: {
    backup_repository_created: "The leader has created the stanza, because the repository had none.",
    backup_started: "The leader has started a base backup, for the reason in `cause`.",
    backup_completed: "A base backup is complete, and a quorum has the WAL up to its end.",
    backup_aborted: "A backup was aborted, because the node stepped down or its sidecar stopped.",
    backup_failed: "The leader could not prepare the repository, take a backup or remove expired ones.",
    verification_started: "The node has started a test restore for `quorate backup verify`.",
    verification_passed: "The test restore has passed all checks.",
    verification_failed: "The test restore has failed a check, or could not be completed. `code` has the reason.",
  },
  Kubernetes: {
    service_updated: "The leader has pointed the EndpointSlice of `kubernetes.service` at its pod.",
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
    postgres_failed: "An operation on the local PostgreSQL server failed.",
    postgres_from_npm:
      "The PostgreSQL binaries come from npm. They receive no security updates and are not meant for production.",
    postgres_log:
      "A line of the PostgreSQL log, if `QUORATE_FORWARD_POSTGRES_LOG` is `on`, regardless of `log.level`. A line over 8 kB is cut off and has `truncated`.",
    probe_failed: "A health probe of the local PostgreSQL server failed or timed out.",
    probe_recovered: "A health probe that had failed succeeds again.",
    started_afresh: "PostgreSQL is restarted from the last complete WAL record.",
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
    recruited: "The node has stopped replication and reported its WAL position to the coordinator.",
    recruit_refused: "Another node refused to vote for this coordinator's term.",
    needs_catch_up: "The candidate must fetch the newest WAL from another node before it is promoted.",
    catching_up: "The node, as candidate, is fetching missing WAL from another node.",
    caught_up: "The node, as candidate, has fetched the missing WAL.",
    catch_up_failed: "The candidate could not fetch the missing WAL.",
    awaits_replay: "The election waits for the candidate to replay its WAL.",
    chosen: "The coordinator has selected a candidate and requests its promotion.",
    elected: "The election succeeded: the candidate leads the new term.",
    election_ended: "The coordinator abandoned its election attempt.",
  },
  "Blocked elections": {
    blocked_not_enough:
      "Too few nodes are reachable to elect a leader without risking the loss of acknowledged commits.",
    blocked_no_quorum: "The leader or candidate has too few streaming standbys for a quorum, so writes are blocked.",
    blocked_paused: "An election is needed, but automatic failover is paused.",
    blocked_needs_catch_up: "The newest WAL is on a node that may not lead, and no eligible node can fetch it.",
    blocked_wiped_node: "A node that the election needs has lost its data, so its vote does not count.",
    blocked_disk_full: "The node that would be elected has a full disk.",
    blocked_nobody: "No node responded, or none is eligible to lead.",
    blocked_mixed_clusters: "The nodes have data with different system identifiers.",
    blocked_no_ruleset: "The newest WAL contains no ruleset. Report this as a bug.",
    blocked_founding_incomplete: "Bootstrap waits until all nodes of the configuration are reachable.",
    blocked_different_configuration:
      "Bootstrap waits because the nodes are configured with different members or policies.",
    blocked_founded_already:
      "Bootstrap is refused because the cluster already exists, but no reachable member has its data.",
    blocked_restore_required: "Bootstrap is refused because there is a backup to restore. Run `quorate restore`.",
    blocked_repository_unchecked: "Bootstrap waits until each data node has read the backup repository.",
    blocked_data_not_ready: "Nodes with the cluster's data are reachable, but cannot take part in an election yet.",
    blocked_not_adopted:
      "Bootstrap is refused because a node has existing PostgreSQL data. Run `quorate adopt` to use it.",
    blocked_adopting: "The adoption of existing PostgreSQL servers has not completed on all nodes.",
    blocked_not_gone: "A forced removal is refused because a node to be removed is reachable.",
    blocked_remaining_missing: "A forced removal waits for a member that would remain.",
    blocked_invalid_ruleset:
      "A forced removal is refused because the remaining members would not form a valid ruleset.",
  },
  Leadership: {
    promoting: "The node is being promoted to primary.",
    promoted: "PostgreSQL runs as primary on a new timeline, and still rejects client connections.",
    lease_awaited: "The new leader waits for the previous leader's lease to expire.",
    lease_not_held: "The new leader waits for a quorum to grant its own lease.",
    established: "A quorum has flushed the first WAL record of the new term. The primary can accept writes.",
    not_enforceable: "The node cannot lead, because it cannot enforce the durability policy.",
    lease_lost: "The leader could not renew its lease with a quorum. Another leader may be elected.",
    stepped_down: "The node is no longer the leader.",
    follows: "The node has accepted a leader for a term.",
    follow_refused: "Another node refused to follow this leader.",
    streaming: "The standby is streaming WAL from the leader.",
    seated:
      "The leader admitted a node for streaming replication. It counts toward the quorum if the ruleset names its incarnation.",
    released: "The leader no longer keeps a replication slot for a node.",
  },
  "Clone and rewind": {
    cloning: "The node starts a clone: a base backup from another node, unless `clone_source` follows.",
    clone_source:
      "A clone is built without a base backup from another node. `source` is `backup`, `local` or `in_place`.",
    clone_source_failed:
      "A clone could not be built from `source`. The node tries the next source, at last the leader.",
    swapped: "The clone is complete and has replaced the old data directory.",
    restored_in_place: "A backup was restored into the data directory. The node does not vote until it has caught up.",
    clone_failed: "A clone failed.",
    clone_unfit: "A completed clone was discarded because it does not cover the node's previous WAL position.",
    clone_instead_of_rewind: "A diverged node is cloned instead of rewound with `pg_rewind`.",
    rewind_awaited: "A rewind waits for a checkpoint on the new primary, and for the other voting nodes to stream.",
    rewinding: "`pg_rewind` is running. The node does not vote meanwhile.",
    rewound: "`pg_rewind` has completed, and the node follows the leader again.",
  },
  "Restored and copied nodes": {
    from_the_past:
      "This node's `data_dir` is stale: a restored snapshot or an old copy. It does not vote until it has caught up.",
    peer_from_the_past: "Another node was restored from a snapshot. Its vote does not count until it has caught up.",
    caught_up_from_the_past: "A restored node has caught up with the leader and votes again.",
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
      "This node was force-removed with `quorate give-up`. It never leads, votes or replicates again; its data is kept.",
    restart_asked: "A restart of PostgreSQL was requested.",
    restart_refused: "A requested restart was refused. PostgreSQL keeps running.",
    restarting: "PostgreSQL is being stopped for a requested restart.",
    restarted: "A requested restart has completed.",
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
    tls_reloaded: "The sidecar loaded a renewed TLS certificate.",
    tls_not_reloaded: "Changed TLS files could not be loaded. The previous certificate stays in use.",
    postgres_tls_reloaded: "The sidecar reloaded PostgreSQL because a file such as `ssl_cert_file` changed.",
    tls_expires: "The TLS certificate expires soon or has expired.",
  },
  Pooler: {
    route_loaded: "PgBouncer has loaded the addresses of the current leader and standbys.",
    pgbouncer_tls_reloaded: "The pooler reloaded PgBouncer because its TLS files had changed.",
    clients_paused: "The pooler paused PgBouncer's clients.",
    clients_resumed: "The pooler resumed PgBouncer's clients.",
    hold_expired: "There was no leader for the duration of `--hold`. Clients now receive errors.",
  },
};
