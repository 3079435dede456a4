/** Reports stored labels that differ only in spelling. No request can add them, but a ruleset of 0.8.0 may have them. */

import type { Problem } from "../messages/postgres_facts.js";
import { findSpellingConflict } from "../ruleset/label_spellings.js";
import type { Ruleset } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";

const cache = new WeakMap<Ruleset, readonly Problem[]>();

export function labelProblems({ config, volatile: { leading } }: State): readonly Problem[] {
  if (leading?.stage !== "established") return [];
  const problems = cache.get(leading.ruleset) ?? findProblems(leading.ruleset, config.automatic?.membership === true);
  cache.set(leading.ruleset, problems);
  return problems;
}

function findProblems({ members }: Ruleset, isAutomatic: boolean): readonly Problem[] {
  const conflict = findSpellingConflict(members);
  if (conflict === null) return [];
  return [
    {
      code: "label_spellings_differ",
      text: `${conflict.reason}, so one location counts as two, and its loss can lose commits`,
      next: isAutomatic
        ? "use one spelling in the configuration and in the zones that the nodes report; the leader then applies it"
        : "use one spelling in the configuration file, and run `quorate policy set FILE`",
    },
  ];
}
