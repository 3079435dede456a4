import type { Mutant } from "./mutant.js";

const COUNTED = "src/core/leader/counted.ts";
/** The simulated adapter follows the recipe of the real one, and shows what each step is for. */
const WORLD = "test/sim/world/operations.ts";
const LOSSES = "counted_after_losses.txt";

/** Guards of the choice of a setting that is stricter than the rules (docs/concepts/durability.md#enforcement-by-postgresql). */
export const COUNTED_MUTANTS: readonly Mutant[] = [
  {
    name: "never-chosen-anew",
    file: COUNTED,
    find: "if (!holds(there)) return",
    replace: "if (Boolean(1) || (!holds(there))) return",
    why: "The leader chooses anew when a follower that it needs is gone (docs/concepts/durability.md#enforcement-by-postgresql)",
    script: LOSSES,
  },
  {
    name: "setting-without-a-gate",
    file: WORLD,
    find: "put(GATE, () => {",
    replace: "put(parseNames(text), () => {",
    why: "Between two settings no commit is released: out of a mixture of both Postgres would release some too early (docs/development/postgres.md#changing-synchronous_standby_names)",
    script: "settings_between_losses.txt",
  },
  {
    name: "gate-opened-before-all-have-loaded-it",
    file: WORLD,
    find: "if (this.current === operation) loaded();\n        });",
    replace: "});\n        loaded();",
    why: "The gate opens when every walsender has loaded it (docs/development/postgres.md#changing-synchronous_standby_names)",
    script: "settings_between_losses.txt",
  },
];
