import type { Mutant } from "./mutant.js";

const SYNC_STANDBYS = "src/core/leader/sync_standbys.ts";
/** The simulated adapter follows the same procedure as the real one, so mutating it shows why each step is needed. */
const WORLD = "test/simulation/world/operations.ts";
const LOSSES = "sync_standbys_after_failures.txt";

/** Guards of a setting that is stricter than the policy (docs/concepts/durability.md#enforcement-by-postgresql). */
export const SYNC_STANDBY_MUTANTS: readonly Mutant[] = [
  {
    name: "setting-never-recomputed",
    file: SYNC_STANDBYS,
    find: "if (!isQuorum(responsive)) return",
    replace: "if (Boolean(1) || (!isQuorum(responsive))) return",
    why: "The leader recomputes the setting when a required follower is lost (docs/concepts/durability.md#enforcement-by-postgresql)",
    script: LOSSES,
  },
  {
    name: "setting-without-gate",
    file: WORLD,
    find: "put(BARRIER, () => {",
    replace: "put(parseSyncStandbyNames(text), () => {",
    why: "No commit is released between two settings, because a mixture of both would release some too early (design/promotion.md#changing-synchronous_standby_names)",
    script: "settings_between_losses.txt",
  },
  {
    name: "gate-opened-before-all-reloaded",
    file: WORLD,
    find: "if (this.current === operation) loaded();\n        });",
    replace: "});\n        loaded();",
    why: "The gate opens only when every walsender has loaded it (design/promotion.md#changing-synchronous_standby_names)",
    script: "settings_between_losses.txt",
  },
];
