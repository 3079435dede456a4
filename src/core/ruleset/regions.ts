/** Regions are the values of the node label `region` (docs/development/protocol.md#regions). */

import { lookUp } from "../lookup.js";
import type { Member } from "./ruleset.js";

export const REGION_LABEL = "region";

/** Null for a node without the label, whose location is unknown. */
export function regionOf(node: Pick<Member, "labels"> | undefined): string | null {
  return lookUp(node?.labels, REGION_LABEL) ?? null;
}
