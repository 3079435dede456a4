/** Checks of the section `regions` against the nodes' labels and the policy. */

import { sufficesForAny } from "../core/quorum/sufficiency.js";
import { validateRuleset } from "../core/quorum/validate_ruleset.js";
import { withHome } from "../core/ruleset/home.js";
import type { Policy } from "../core/ruleset/policy.js";
import { regionOf } from "../core/ruleset/regions.js";
import { type CheckInput, isRejected } from "./check_input.js";
import { membersOf, type NodeConfig } from "./cluster_config.js";
import { expectedRuleset } from "./policy.js";
import type { Problem } from "./problems.js";
import { resolveRegions } from "./resolve.js";

const NODE_KEYS = ["labels", "lead", "observer", "witness"];

export function checkRegions(input: CheckInput): readonly Problem[] {
  const { source, file, nodes } = input;
  if (file.regions === undefined || isRejected(input, ["regions", "home"])) return [];
  const { home } = file.regions;
  const atHome = (message: string) => [source.problem(["regions", "home"], message)];
  if (home === undefined) return atHome("required key is missing; set the region of the leader, such as `home: east`");
  if (nodes.some(({ id }) => NODE_KEYS.some((key) => isRejected(input, ["nodes", id, key])))) return [];
  const members = membersOf(nodes);
  const unlabelled = members.filter((node) => !node.witness && !regionOf(node));
  if (unlabelled.length > 0)
    return unlabelled.map(({ id }) =>
      source.problem(
        ["nodes", id],
        `${id} has no label \`region\`, which the section \`regions\` requires; add \`labels: { region: REGION }\``,
      ),
    );
  const known = regionsOf(nodes);
  if (!known.includes(home)) return atHome(`no node is in region ${home}; use one of ${known.join(", ")}`);
  if (members.some((node) => node.lead && regionOf(node) === home)) return [];
  return atHome(
    `no node in region ${home} may become leader; add a node there that is not a witness or an observer and does ` +
      "not have `lead: false`, or use another region",
  );
}

function regionsOf(nodes: readonly NodeConfig[]): string[] {
  return [...new Set(nodes.flatMap((node) => regionOf(node) ?? []))].sort();
}

/** Warns about layouts that do not provide what the section `regions` suggests. */
export function regionWarnings({ source, file, nodes }: CheckInput, policy: Policy): readonly Problem[] {
  const regions = resolveRegions(file.regions);
  if (regions === undefined) return [];
  const members = membersOf(nodes);
  const warnings = members
    .filter((node) => node.witness && regionOf(node) === null)
    .map(({ id }) =>
      source.problem(
        ["nodes", id],
        `witness ${id} has no label \`region\`, so it counts for no region; add \`labels: { region: REGION }\`, with ` +
          "a region of its own if it is at a third site",
      ),
    );
  const ruleset = expectedRuleset({ policy, nodes, regions }, file.automatic?.zone);
  const warn = (message: string) => warnings.push(source.problem(["regions"], message));
  const { home, failover } = regions;
  const others = regionsOf(members.filter(({ lead }) => lead)).filter((region) => region !== home);
  if (others.length === 0)
    warn(
      `no node outside region ${home} may become leader, so quorate switchover --region cannot move the leader; ` +
        "remove `lead: false` in the other region, and use `failover: manual` to keep the leader in the home region",
    );
  for (const region of others) {
    const fault = validateRuleset(withHome(ruleset, { ...ruleset, home: region }));
    if (fault !== null) warn(`region ${region} cannot become the home region: ${fault.reason}; ${fault.nextStep}`);
  }
  const remote = members.filter((node) => regionOf(node) !== home).map(({ id }) => id);
  const local = members.filter((node) => regionOf(node) === home).map(({ id }) => id);
  const isSufficient = (ids: readonly string[]) => sufficesForAny([ruleset], new Set(ids));
  if (failover === "automatic" && others.length > 0 && !isSufficient(remote) && !isSufficient(local))
    warn(
      `elections need nodes both in and outside region ${home}, so the loss of that region causes no automatic ` +
        "failover; add a witness in a third region with `policy: majority` and equal regions, or use " +
        "`failover: manual` with `policy: { at_least: 2, of: { same: region } }`",
    );
  return warnings;
}
