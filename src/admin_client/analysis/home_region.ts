/** What the status shows about the home region. */

import { withHint } from "../../core/failure.js";
import { regionOf } from "../../core/ruleset/regions.js";
import type { StatusJson } from "../../json_output/schemas.js";

/** A member's region in the ruleset; null if it has none or is not a member. */
export function memberRegion({ ruleset }: StatusJson, id: string | null): string | null {
  return regionOf(ruleset?.members?.find((member) => member.id === id));
}

/** The members of a region that may lead while it is the home. */
export function possibleLeadersIn({ ruleset }: StatusJson, region: string) {
  const mayLead = ({ id, lead }: { id: string; lead: boolean }) => lead || ruleset?.regions?.outside_home.includes(id);
  return (ruleset?.members ?? []).filter((member) => regionOf(member) === region && mayLead(member));
}

/** The leader, and the voters that stream. */
export function activeMembers({ nodes, leader }: StatusJson): StatusJson["nodes"] {
  return nodes.filter(({ id, reachable, voter, streaming }) => reachable && voter && (id === leader || streaming));
}

/** The leader never returns to the home region by itself, because that would interrupt clients a second time. */
export function homeWarnings(status: StatusJson): string[] {
  const { leader, established, ruleset } = status;
  if (ruleset?.regions === undefined || !ruleset.decided || !established) return [];
  const { home, previous_home: previous } = ruleset.regions;
  if (previous !== null)
    return [
      withHint(
        `the switch from region ${previous} to ${home} is not complete, so elections may need both regions`,
        `complete it with \`quorate switchover --region ${home}\`, or go back with \`--region ${previous}\``,
      ),
    ];
  const region = memberRegion(status, leader);
  const active = activeMembers(status).map(({ id }) => id);
  if (region === home || !possibleLeadersIn(status, home).some(({ id }) => active.includes(id))) return [];
  const stay = region === null ? "" : `, or make its region the home with \`--region ${region}\``;
  return [
    withHint(
      `leader ${leader} is outside home region ${home}`,
      `move it back with \`quorate switchover --region ${home}\`${stay}`,
    ),
  ];
}
