/** Regions are the values of the node label `region` (design/regions.md#regions). */

import { lookUp } from "../lookup.js";
import type { Member, Ruleset } from "./ruleset.js";

export const REGION_LABEL = "region";

/** Null for a node without the label, whose location is unknown. */
export function regionOf(node: Pick<Member, "labels"> | undefined): string | null {
  return lookUp(node?.labels, REGION_LABEL) ?? null;
}

/** Whether any member of these rulesets has a region. */
export function hasRegions(rulesets: readonly Ruleset[] = []): boolean {
  return rulesets.some(({ members }) => members.some((member) => regionOf(member) !== null));
}
