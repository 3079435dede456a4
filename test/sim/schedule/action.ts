/**
 * Events from outside the cluster, each with its time. They are a list, so that a run can be shrunk by leaving some out. An
 * action contains its own end (`forUs`), so each can be left out alone. Nodes are numbered from 0. LEADER means the
 * leader that was established last by that time, or the first node if there was none.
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
        | "disk_full"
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
  /** Bit masks, or LEADER: everything from a node of `from` to a node of `to` is cut, in that direction only. */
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
  | { readonly at: number; readonly kind: "slot_lost"; readonly node: number }
  /** Names do not resolve. Only sidecars that have run since before know where the others are. */
  | { readonly at: number; readonly kind: "names_lost"; readonly forUs: number }
  /** The whole machine stands still, its clock included. Afterwards the clock catches up with most of that time. */
  | { readonly at: number; readonly kind: "suspend"; readonly node: number; readonly forUs: number }
  | { readonly at: number; readonly kind: "clock_jump"; readonly node: number; readonly byMs: number }
  /** A node that no ruleset names sends something to this one; `draw` decides what. */
  | { readonly at: number; readonly kind: "stranger"; readonly node: number; readonly draw: number }
  | { readonly at: number; readonly kind: "cancel" }
  | { readonly at: number; readonly kind: "write" | "read"; readonly client: number }
  /** An operator asks `node` to change the rules. `draw` decides how, starting from the rules at that time. */
  | {
      readonly at: number;
      readonly kind: "change";
      readonly node: number;
      readonly what: ChangeKind;
      readonly draw: number;
      readonly waitMs: number;
    }
  /** An operator gives `node` an order: switchover, failover, pause. Without a `target` the best-placed node is to lead. */
  | {
      readonly at: number;
      readonly kind: "order";
      readonly what: "switchover" | "failover" | "pause" | "resume" | "restart";
      readonly node: number;
      readonly target?: number;
      readonly deadlineMs: number;
      /** For a restart: even if commits wait for it. */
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
/** Asked for only where operators ask for any rules. */
export const RULE_KINDS = ["any_policy", "any_policy", "labels", "priorities"] as const;
/** `demote`: a node that does not lead becomes ineligible. */
export type ChangeKind = (typeof CHANGE_KINDS)[number] | (typeof RULE_KINDS)[number] | "demote";
