/** The home region of a ruleset, as the JSON output reports it. */

import * as z from "zod";
import type { Ruleset } from "../core/ruleset/ruleset.js";

/** Absent without a home region. */
export const regionsShape = z.looseObject({
  home: z.string(),
  /** Failover to another region. */
  failover: z.enum(["automatic", "manual"]),
  /** With manual failover, the region that is also eligible during a region switch. */
  previous_home: z.string().nullable(),
  /** The members that are ineligible only because failover is manual. */
  outside_home: z.array(z.string()),
});

export function homeJson({ home, manualFailover, previousHome, members }: Ruleset): {
  regions?: z.infer<typeof regionsShape>;
} {
  if (home === undefined) return {};
  const outside_home = members.filter(({ outsideHome }) => outsideHome).map(({ id }) => id);
  const failover = manualFailover ? "manual" : "automatic";
  return { regions: { home, failover, previous_home: previousHome ?? null, outside_home } };
}
