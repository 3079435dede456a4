import { ACCEPTOR_MUTANTS } from "./list_acceptor.js";
import { ADMIN_REQUEST_MUTANTS } from "./list_admin_requests.js";
import { ADOPT_MUTANTS } from "./list_adopt.js";
import { AUTOMATION_MUTANTS } from "./list_automation.js";
import { CATCH_UP_MUTANTS } from "./list_catch_up.js";
import { CHANGE_MUTANTS } from "./list_change.js";
import { CLIENT_PATH_MUTANTS } from "./list_client_path.js";
import { CLUSTER_SETTINGS_MUTANTS } from "./list_cluster_settings.js";
import { COORDINATOR_MUTANTS } from "./list_coordinator.js";
import { DELETION_MUTANTS } from "./list_deletion.js";
import { DURABLE_READS_MUTANTS } from "./list_durable_reads.js";
import { FORCE_REMOVE_MUTANTS } from "./list_force_remove.js";
import { FORK_MUTANTS } from "./list_forks.js";
import { HOME_MUTANTS } from "./list_home.js";
import { LEADER_MUTANTS } from "./list_leader.js";
import { LEASE_MUTANTS } from "./list_lease.js";
import { LOST_WAL_MUTANTS } from "./list_lost_wal.js";
import { QUORUM_MUTANTS } from "./list_quorum.js";
import { REGION_CLONE_MUTANTS } from "./list_region_clone.js";
import { RELAY_MUTANTS } from "./list_relay.js";
import { RELOCATION_MUTANTS } from "./list_relocation.js";
import { REPLAY_LAG_MUTANTS } from "./list_replay_lag.js";
import { REPLICATION_LEASE_MUTANTS } from "./list_replication_lease.js";
import { RESTART_MUTANTS } from "./list_restart.js";
import { RESTARTED_REGION_MUTANTS } from "./list_restarted_region.js";
import { RESTORE_MUTANTS } from "./list_restore.js";
import { REWIND_MUTANTS } from "./list_rewind.js";
import { SLOW_WORK_MUTANTS } from "./list_slow_work.js";
import { STANDBY_MUTANTS } from "./list_standby.js";
import { SUSPENSION_MUTANTS } from "./list_suspension.js";
import { SYNC_STANDBY_MUTANTS } from "./list_sync_standbys.js";
import { TAKEOVER_MUTANTS } from "./list_takeover.js";
import { TRUNCATION_MUTANTS } from "./list_truncation.js";
import { UNKNOWN_NODE_MUTANTS } from "./list_unknown_nodes.js";
import { WITNESS_MUTANTS } from "./list_witness.js";
import type { Mutant } from "./mutant.js";
import { HOLE_MUTANTS } from "./safety_holes.js";

/**
 * Each mutant disables one guard of a protocol invariant. Tuning and the validation of operator requests have no
 * mutants.
 */
export const MUTANTS: readonly Mutant[] = [
  ...HOLE_MUTANTS,
  ...QUORUM_MUTANTS,
  ...ACCEPTOR_MUTANTS,
  ...UNKNOWN_NODE_MUTANTS,
  ...RELOCATION_MUTANTS,
  ...COORDINATOR_MUTANTS,
  ...CATCH_UP_MUTANTS,
  ...REPLAY_LAG_MUTANTS,
  ...LOST_WAL_MUTANTS,
  ...TRUNCATION_MUTANTS,
  ...LEADER_MUTANTS,
  ...SYNC_STANDBY_MUTANTS,
  ...CHANGE_MUTANTS,
  ...LEASE_MUTANTS,
  ...SLOW_WORK_MUTANTS,
  ...SUSPENSION_MUTANTS,
  ...REPLICATION_LEASE_MUTANTS,
  ...STANDBY_MUTANTS,
  ...RELAY_MUTANTS,
  ...CLIENT_PATH_MUTANTS,
  ...AUTOMATION_MUTANTS,
  ...TAKEOVER_MUTANTS,
  ...DURABLE_READS_MUTANTS,
  ...RESTART_MUTANTS,
  ...ADMIN_REQUEST_MUTANTS,
  ...FORCE_REMOVE_MUTANTS,
  ...FORK_MUTANTS,
  ...RESTARTED_REGION_MUTANTS,
  ...REWIND_MUTANTS,
  ...REGION_CLONE_MUTANTS,
  ...ADOPT_MUTANTS,
  ...HOME_MUTANTS,
  ...RESTORE_MUTANTS,
  ...DELETION_MUTANTS,
  ...WITNESS_MUTANTS,
  ...CLUSTER_SETTINGS_MUTANTS,
];
