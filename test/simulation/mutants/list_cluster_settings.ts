import type { Mutant } from "./mutant.js";

const WRITER = "src/sidecar/event_loop/cluster_settings/writer.ts";
const REFUSALS = "src/sidecar/event_loop/cluster_settings/refusals.ts";
const REPLICA = "src/sidecar/event_loop/cluster_settings/replica.ts";
const DOCS = "(design/requests.md#cluster-wide-settings)";

/** Guards of the store of cluster-wide settings. */
export const CLUSTER_SETTINGS_MUTANTS: readonly Mutant[] = [
  {
    name: "settings-decided-without-quorum",
    file: WRITER,
    find: "quorumLsn < table.lsn",
    replace: "quorumLsn < 0n",
    why: `A version is decided only when the quorum LSN has passed it ${DOCS}`,
    script: "settings_version_undecided_is_lost.txt",
  },
  {
    name: "settings-written-while-undecided",
    file: WRITER,
    find: "isNewer(stampOf(table.newest), replica.stamp) || replica.sources",
    replace: "replica.sources",
    why: `At most one row is undecided ${DOCS}`,
    script: "settings_version_concurrent_changes.txt",
  },
  {
    name: "settings-overwrite-concurrent-change",
    file: REFUSALS,
    find: "base !== version ||",
    replace: "",
    why: `A change is based on the current version ${DOCS}`,
    script: "settings_version_concurrent_changes.txt",
  },
  {
    name: "settings-stored-despite-refusal",
    file: REFUSALS,
    find: "if (refusing.length === 0) return null;",
    replace: "if (refusing.length < validations.length || refusing.length === 0) return null;",
    why: `One node's refusal rejects a change ${DOCS}`,
    script: "settings_version_refusals.txt",
  },
  {
    name: "settings-changed-while-unconfirmed",
    file: REFUSALS,
    find: "!sameDocument(document, current.previous)",
    replace: "Boolean(0)",
    why: `Only its rollback may follow an unconfirmed version ${DOCS}`,
    script: "settings_version_refusals.txt",
  },
  {
    name: "settings-never-rolled-back",
    file: WRITER,
    find: "this.isOverdue(current)",
    replace: "this.isOverdue(current) && current.term === this.term",
    why: `Any leader rolls back an unconfirmed version ${DOCS}`,
    script: "settings_version_rolled_back_by_successor.txt",
  },
  {
    name: "settings-deadline-by-wall-clock-only",
    file: WRITER,
    find: "nowMs() - this.replica.receivedMs >=",
    replace: "nowMs() - this.replica.receivedMs >= 1e9 +",
    why: `A slow wall clock does not postpone a rollback ${DOCS}`,
    script: "settings_version_rolled_back_by_successor.txt",
  },
  {
    name: "settings-not-restored",
    file: WRITER,
    find: "if (term > this.term) return;",
    replace: "if (term !== this.term) return;",
    why: `The leader rewrites a version that the table has lost ${DOCS}`,
    script: "settings_version_restored_from_cache.txt",
  },
  {
    name: "settings-applied-before-cached",
    file: REPLICA,
    find: " || (this.saved !== decided && this.saving.failure === null)",
    replace: "",
    why: `A node caches a version before it applies it ${DOCS}`,
    script: "settings_version_cached_first.txt",
  },
  {
    name: "settings-not-awaited-by-follower",
    file: "src/core/view/cluster_settings.ts",
    find: "if (own === null || following === null) return false;",
    replace: "if (own === null || following === null || Boolean(1)) return false;",
    why: `A follower opens client access only with its leader's version ${DOCS}`,
    script: "settings_version_awaited_before_clients.txt",
  },
];
