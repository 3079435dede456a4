import {
  LEADER_FAULTS,
  RECURRING_FAULTS,
  TRANSIENT_FAULTS,
  UNSUPERVISED_FAULTS,
  WAL_LOSSES,
} from "../schedule/config.js";
import { REGION_LOSSES } from "../schedule/regions.js";

/**
 * States that a long simulation must reach: log events of the core, refusal codes and simulator counters. A state that
 * is never reached is a coverage gap, and fails the run.
 *
 * A correct core never reaches `already_follows` for Promote and Follow (two leaders in one term), or a connection
 * attempt by a diverged follower, so these are not listed. Neither is `not_ready` for Recruit (sixteen calls waiting at
 * once), which occurs in one of several thousand runs.
 */
const LOG_EVENTS = [
  ...["promised", "recruited", "recruiting", "recruit_refused", "chosen", "elected", "election_ended", "promoting"],
  ...["promoted", "established", "decided", "stepped_down", "stopping", "follows", "follow_refused", "streaming"],
  ...["cloning", "swapped", "suspected", "suspected_first_hand", "postgres_exited", "postgres_failed"],
  ...["blocked_founding_incomplete", "blocked_not_enough", "blocked_wiped_node", "saw_cluster"],
  ...["change_asked", "change_joint", "change_proposed", "change_marked", "change_done", "change_refused"],
  ...["change_voided", "change_abandoned", "change_waits", "change_needless", "change_left_undecided"],
  ...["paused", "resumed", "switchover_asked", "failover_asked", "handover_refused", "draining", "drained"],
  ...["switchover_failed", "blocked_paused"],
  ...["stranger_refused", "found_voided", "replaces_wiped", "seated", "released", "outside", "inside"],
  ...["relays_assigned", "relayed", "relay_left"],
  ...["lease_awaited", "lease_not_held", "lease_lost", "needs_catch_up", "catch_up_failed"],
].map((mark) => `note ${mark}`);

const REFUSALS = [
  ...["recruit stale_term", "recruit promised_to_another", "recruit already_follows", "recruit stopping"],
  ...["promote not_promised", "promote promotion_already_started"],
  ...["promote not_ready", "promote stopping", "follow stale_term", "follow stopping"],
  ...["follow incarnation_unknown", "follow non_voter"],
].map((code) => `refusal ${code}`);

const WORLD = [
  ...["request_lost", "request_again", "answer_lost", "answer_again", "peer_lost", "died_between_effects"],
  ...["state_write_lost", "start_refused_torn_state", "fatal_state_file", "emergency_fence", "unflushed_tail_torn"],
  ...["part_ends_with_a_page", "part_ends_with_a_segment", "part_in_two_segments", "part_begins_a_timeline"],
  ...["durable_read_on_a_standby", "note crash_recovery", "note hot_standby_blocked", "promoted_without_sql"],
  ...["note recovery_deferred", "note wal_truncated", "note truncation_refused"],
  ...["started_afresh emptyTimelines", "note started_afresh"],
  ...[
    "revoked_before_replay",
    "interim_for_replay",
    "interim_for_a_part",
    "walreceiver_took_over",
    "note awaits_replay",
    "failover_in_time with replay lag",
  ],
  ...["died_with_waiters", "commit_cancelled", "waited_for_replay", "promotion_swallowed", "clone_interrupted"],
  ...[
    "swap_finished_after_crash",
    "slot_busy",
    "slot_missing",
    "cascade",
    "standby_opens",
    "promotion_awaits_the_state_file",
  ],
  ...["operation_failed_before promote", "operation_failed_after promote", "operation_failed_after swap"],
  ...["operation_failed_after revoke", "operation_failed_after write_record", "damage data_lost", "damage wiped"],
  ...["damage restored", "note from_the_past", "note peer_from_the_past", "note caught_up_from_the_past"],
  ...["damage state_torn", "write_refused", "write_unknown", "write_acknowledged", "read_from_leader"],
  ...["read_from_standby", "read_in_an_old_session", "two_open_leaders", "chosen_but_never_established"],
  ...["two_coordinators", "established_after_another", "leader_again", "established_by_all_but_one"],
  ...["promoted_but_never_established", "diverged_tail_dropped", "progress_after_healing", "silence_without_a_core"],
  ...["no_candidate_left", "blocked_and_reported", "chosen_with_position_only_vote", "restored_up_to_a_witness"],
  ...["no_core_left", "bootstrapped_during_faults", "change done", "change refused", "change voided", "change unknown"],
  ...["change_interrupted proposed", "change_interrupted decided"],
  ...["joint_rule_in_effect", "acknowledged_under_a_joint_rule", "found_undecided_finished", "leader_removed"],
  ...[
    "admin_request done",
    "admin_request failed",
    "admin_request refused",
    "admin_request unknown",
    "operation_failed_after drain",
  ],
  ...["restart done", "restart refused", "restart unknown", "restarted_a_leader", "operation_failed_after stop"],
  ...["restart_refused commits_would_wait", "restart_refused no_leader"],
  ...["primary_restarted", "operation_failed_after restart_primary", "restart_refused would_not_start"],
  ...["wiped_node_put_back", "observer_streams", "caught_up", "follower_put_out"],
  ...["lease_waited_out", "lease_over_by_then", "lease_released_first_hand", "lease_of_a_recruited_leader"],
  ...["lease_of_an_unknown_leader_waited_for", "lease_under_a_joint_rule", "leader_yields"],
  ...["established_with_leases_under_several_rulesets", "void_written_with_leases", "change_done_with_leases"],
  ...["found_undecided_finished_with_leases", "emergency_fence_asked", "fenced_behind_an_operation", "fuse_burnt"],
  ...["orphans_left", "fence_took_long", "stale_read", "stale_after_a_thaw", "stale_beyond_the_clocks_bound"],
  ...["action suspend", "action pause_postgres", "action clock_jump", "action disk_full", "change_of demote"],
  ...[
    "action unfit",
    "note unfit_candidate",
    "note blocked_collation_differs",
    "chosen_with_consent",
    "action storage_hangs",
    "action refuses_connections",
    "note probe_failed",
    "note probe_recovered",
  ],
  ...LEADER_FAULTS.map((fault) => `failover_in_time ${fault}`),
  ...[...TRANSIENT_FAULTS, ...UNSUPERVISED_FAULTS].map((fault) => `ridden_out ${fault}`),
  ...["primary_outlives_its_sidecar", "standby_outlives_its_sidecar", "lease_proven_for_a_sidecar", "failsafe_lost"],
  ...["note suspension_started", "note suspension_ended", "primary_resumed", "suspended_primary_adopted"],
  ...["watchdog_expired suspend", "watchdog_expired hold", "successor_reported", "successor_reported_late"],
  ...["host_probe_accepted", "host_probe_refused", "connection_replaced", "replication_timed_out"],
  "transient_with_a_standby_down",
  ...RECURRING_FAULTS.map((fault) => `few_actions ${fault}`),
  ...["note action_suspended", "established_without_a_proposal"],
  ...WAL_LOSSES.map((loss) => `wal_loss ${loss}`),
  ...["note wal_lost", "discarded_commits_kept"],
  ...REGION_LOSSES.map((loss) => `region_returned ${loss}`),
  ...["forced_promotion_with_loss", "forced_promotion_without_loss", "removed_region_elected"],
  ...["note blocked_region_unconfirmed", "note region_confirmed", "confirmed_region_leads"],
  ...["deleted node_data", "deleted backups", "reinit_refused force_removed"],
  ...["action names_lost", "request_without_an_address", "led_while_slow"],
  ...["witness_recruited", "witness_grants_a_lease", "caught_up_from_a_witness", "caught_up_from_an_ineligible"],
  ...["led_after_a_catch_up", "rewound", "rewind_interrupted", "note rewound", "note rewinding"],
  ...["note rewind_awaited", "note clone_instead_of_rewind"],
  ...["taken_over", "adopted", "adopted_leader", "adopted_follower", "leader_adopted_under_a_lease"],
  ...["killed_leader_adopted_under_its_lease", "leader_adopted_after_a_change"],
  ...["note not_adopted", "note leaving", "note not_left"],
  ...["stricter_setting_in_effect", "reselected_after_a_loss", "reselected_after_a_silence"],
  ...["reselected_after_a_return", "change_of any_policy", "change_of labels", "change_of priorities"],
  ...["policy", "grow", "shrink", "swap", "remove_leader", "eligibility", "disjoint", "anything"].map(
    (what) => `change_of ${what}`,
  ),
  ...["not_leader", "change_under_way", "invalid_ruleset", "not_enforceable", "not_connected", "paused"].map(
    (code) => `change_refused ${code}`,
  ),
];

export const REQUIRED_STATES: readonly string[] = [...LOG_EVENTS, ...REFUSALS, ...WORLD];

export function unreachedStates(marks: Readonly<Record<string, number>>): string[] {
  return REQUIRED_STATES.filter((mark) => (marks[mark] ?? 0) === 0);
}
