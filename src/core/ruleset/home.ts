/**
 * The home region of a ruleset (design/regions.md#home-region). Quorums and elections read only
 * `Member.eligible`, so every ruleset with a home region is built by `withHome`, which derives that field.
 */

import { regionOf } from "./regions.js";
import { type Member, memberOf, type RegionSettings, type Ruleset } from "./ruleset.js";

export type Home = { readonly [K in "home" | "manualFailover" | "previousHome"]?: Ruleset[K] | undefined };

/** Moves the home region. */
export interface HomeSwitch {
  readonly to: string;
  /** With manual failover, the region that stays eligible until the leader has left it. */
  readonly from: string | null;
}

/** The part of a ruleset change that concerns regions. Absent fields keep the current values. */
export interface HomeChange {
  /** The section `regions` of a configuration file; null if the file has none. */
  readonly regions?: RegionSettings | null | undefined;
  readonly homeSwitch?: HomeSwitch | undefined;
}

/** Whether the member is eligible, or would be if its region were the home. */
export function hasOwnEligibility({ eligible, outsideHome }: Member): boolean {
  return eligible || outsideHome === true;
}

export function withOwnEligibility({ outsideHome: _, ...member }: Member, eligible: boolean): Member {
  return { ...member, eligible };
}

export function dataMembersIn({ members }: Pick<Ruleset, "members">, region: string): readonly Member[] {
  return members.filter((member) => member.witness !== true && regionOf(member) === region);
}

/** Whether the ruleset has a home region that does not contain this node. */
export function isAwayFromHome(ruleset: Ruleset, id: string): boolean {
  return ruleset.home !== undefined && regionOf(memberOf(ruleset, id)) !== ruleset.home;
}

/** The policy and members of the first argument, with the home region of the second. */
export function withHome({ policy, members }: Ruleset, { home, manualFailover, previousHome }: Home): Ruleset {
  const isManual = home !== undefined && manualFailover === true;
  const isSwitching =
    isManual &&
    previousHome !== undefined &&
    previousHome !== home &&
    dataMembersIn({ members }, previousHome).length > 0;
  const leading: readonly (string | null)[] = isManual ? [home, ...(isSwitching ? [previousHome] : [])] : [];
  const updated = members.map((member): Member => {
    const isExcluded = isManual && hasOwnEligibility(member) && !leading.includes(regionOf(member));
    if (isExcluded === (member.outsideHome === true)) return member;
    return isExcluded ? { ...member, eligible: false, outsideHome: true } : withOwnEligibility(member, true);
  });
  const ruleset: { -readonly [K in keyof Ruleset]: Ruleset[K] } = { policy, members: updated };
  if (home !== undefined) ruleset.home = home;
  if (isManual) ruleset.manualFailover = true;
  if (isSwitching) ruleset.previousHome = previousHome;
  return ruleset;
}

/**
 * Completes the policy and members in `target` to the desired ruleset. A file's home is only the initial value: the
 * current one is kept as long as it has a data node, so that no file reverts a region switch.
 */
export function withDesiredHome(target: Ruleset, current: Home, { regions, homeSwitch }: HomeChange): Ruleset {
  if (regions === null) return withHome(target, {});
  const manualFailover = regions === undefined ? current.manualFailover : regions.failover === "manual" || undefined;
  if (homeSwitch !== undefined)
    return withHome(target, { home: homeSwitch.to, manualFailover, previousHome: homeSwitch.from ?? undefined });
  const { home, previousHome } = current;
  const keepsHome = regions === undefined || (home !== undefined && dataMembersIn(target, home).length > 0);
  return withHome(target, keepsHome ? { home, manualFailover, previousHome } : { home: regions.home, manualFailover });
}

/** The section `regions` that describes this ruleset. */
export function regionSettingsOf({ home, manualFailover }: Home): RegionSettings | null {
  return home === undefined ? null : { home, failover: manualFailover === true ? "manual" : "automatic" };
}

/**
 * After a forced removal that leaves no node of the home region that may lead, the region with the most such nodes
 * becomes the home. There is none if no such node has a region.
 */
export function withSurvivingHome(remaining: Ruleset, before: Home): Ruleset {
  const regions = remaining.members.filter(hasOwnEligibility).flatMap((member) => regionOf(member) ?? []);
  if (before.home === undefined || regions.includes(before.home)) return withHome(remaining, before);
  const size = (region: string) => regions.filter((other) => other === region).length;
  const [home] = [...regions].sort((a, b) => size(b) - size(a) || (a < b ? -1 : 1));
  return withHome(remaining, { home, manualFailover: before.manualFailover });
}

/**
 * The nodes of the home region that rank before every eligible node outside it. They are chosen even if another node
 * has more WAL. The ranking puts health before the region, so an unhealthy node is not among them.
 */
export function preferredHomeNodes(
  ruleset: Ruleset,
  ids: readonly string[],
  rank: (a: string, b: string) => number,
): ReadonlySet<string> {
  const rivals = ids.filter((id) => isAwayFromHome(ruleset, id) && memberOf(ruleset, id)?.eligible === true);
  if (rivals.length === 0) return new Set();
  return new Set(ids.filter((id) => !isAwayFromHome(ruleset, id) && rivals.every((rival) => rank(id, rival) < 0)));
}
