/**
 * Timed external events. A schedule is a list of them, so a run can be shrunk by removing entries. Each action includes
 * its own duration (`forUs`) and can be removed independently. Nodes are numbered from 0. LEADER means the most
 * recently established leader, or the first node if there has been none.
 */
export const LEADER = -1;

export type Action =
  | {
      readonly at: number;
      readonly kind: "machine_dies" | "sidecar_dies" | "sidecar_leaves" | "postgres_dies" | "shutdown";
      readonly node: number;
      readonly forUs: number;
    }
  | {
      readonly at: number;
      readonly kind: "dies_at_effect";
      readonly node: number;
      readonly effects: number;
      readonly what: "machine" | "sidecar";
      readonly forUs: number;
    }
  | { readonly at: number; readonly kind: "all_die"; readonly forUs: number; readonly spreadUs: number }
  | {
      readonly at: number;
      readonly kind:
        | "pause"
        | "pause_sidecar"
        | "pause_postgres"
        | "disk_hangs"
        | "storage_hangs"
        | "refuses_connections"
        | "disk_fails"
        | "start_fails"
        | "disk_full"
        | "unfit"
        | "replay_stalls";
      readonly node: number;
      readonly forUs: number;
    }
  | {
      readonly at: number;
      readonly kind: "slow";
      readonly node: number;
      readonly factor: number;
      readonly forUs: number;
    }
  /** Cuts the links from `from` to `to`, in that direction only. Both are bit masks or LEADER. */
  | {
      readonly at: number;
      readonly kind: "cut";
      readonly what: "all" | "wal" | "sidecars";
      readonly from: number;
      readonly to: number;
      readonly forUs: number;
    }
  | { readonly at: number; readonly kind: "clog"; readonly from: number; readonly to: number; readonly forUs: number }
  | {
      readonly at: number;
      readonly kind: "data_lost" | "wiped" | "state_torn";
      readonly node: number;
      readonly forUs: number;
    }
  | { readonly at: number; readonly kind: "restored"; readonly node: number; readonly forUs: number }
  /** The sidecar dies, and starts on a new host after `forUs`: with a copy of its `data_dir`, or empty. */
  | {
      readonly at: number;
      readonly kind: "moved";
      readonly node: number;
      readonly forUs: number;
      readonly isEmpty: boolean;
      /** The server is stopped before the copy is made, as the manual requires. */
      readonly isStopped?: boolean;
    }
  | { readonly at: number; readonly kind: "slot_lost"; readonly node: number }
  /** A DNS outage. Only sidecars that were already running have the addresses of the others. */
  | { readonly at: number; readonly kind: "names_lost"; readonly forUs: number }
  /** Suspends the machine and its clock. Afterwards the clock recovers most of the lost time. */
  | { readonly at: number; readonly kind: "suspend"; readonly node: number; readonly forUs: number }
  | { readonly at: number; readonly kind: "clock_jump"; readonly node: number; readonly byMs: number }
  /** An unknown node sends this node a message, selected by the seed `draw`. */
  | { readonly at: number; readonly kind: "stranger"; readonly node: number; readonly draw: number }
  | { readonly at: number; readonly kind: "cancel" }
  | { readonly at: number; readonly kind: "write" | "read"; readonly client: number }
  /** An operator requests a ruleset change on `node`. The seed `draw` derives it from the ruleset at that time. */
  | {
      readonly at: number;
      readonly kind: "change";
      readonly node: number;
      readonly what: ChangeKind;
      readonly draw: number;
      readonly waitMs: number;
      /** The leader crashes just after it starts to write this record, with nodes that the new ruleset needs. */
      readonly crashAt?: "proposed" | "decided";
    }
  /** Concerns the cluster-wide settings, which are simulated only if the schedule has such an action. */
  | {
      readonly at: number;
      readonly kind: "settings";
      readonly node: number;
      /** `invalid` is a change that one node rejects. `damage_cache` takes effect at the next start. */
      readonly what: "change" | "invalid" | "confirm" | "drop_table" | "damage_cache";
      readonly confirmWithinMs?: number;
      /** The node crashes instead of starting or completing its store's operation number `step`, counted from 0. */
      readonly crash?: "machine" | "sidecar" | "postgres";
      readonly step?: number;
    }
  /** An operator restores the state `back` records ago on `node`. An undo goes to a node with the previous data. */
  | {
      readonly at: number;
      readonly kind: "restore";
      readonly what: "commit" | "undo" | "bootstrap" | "cancel";
      readonly node: number;
      readonly back: number;
      readonly deadlineMs: number;
    }
  /** An operator repeats a deletion until it is permitted. A reinitialized node is down for `forUs`. */
  | {
      readonly at: number;
      readonly kind: "delete";
      readonly what: "node_data" | "previous_data" | "backups";
      readonly node: number;
      readonly forUs: number;
    }
  /** An operator sends `node` an administrative request. Without a `target`, the best candidate becomes leader. */
  | {
      readonly at: number;
      readonly kind: "admin_request";
      readonly what: "switchover" | "failover" | "pause" | "resume" | "restart";
      /** Restart only: a lower `max_connections` is pending. */
      readonly lowers?: boolean;
      readonly node: number;
      readonly target?: number;
      readonly deadlineMs: number;
      /** Restart even if that blocks commits. */
      readonly force?: boolean;
    };

export const CHANGE_KINDS = [
  "policy",
  "grow",
  "shrink",
  "swap",
  "remove_leader",
  "eligibility",
  "disjoint",
  "anything",
] as const;
/** Used only with `anyRules`. */
export const RULE_KINDS = ["any_policy", "any_policy", "labels", "priorities"] as const;
/** `demote` makes a follower ineligible to lead. `all_copies` makes commits wait for every member. */
export type ChangeKind = (typeof CHANGE_KINDS)[number] | (typeof RULE_KINDS)[number] | "demote" | "home" | "all_copies";
