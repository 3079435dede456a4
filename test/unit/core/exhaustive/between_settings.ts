import type { SyncStandbyRule } from "../../../../src/core/quorum/enforcement.js";
import { enforcementFor } from "../../../../src/core/quorum/enforcement.js";
import type { Ruleset } from "../../../../src/core/ruleset/ruleset.js";
import { bitsOf, everyMembership, everyPolicy, idsOf, ZONE_POLICIES } from "./memberships.js";
import { count, Oracle, subsets } from "./oracle.js";

/** `synchronous_standby_names` as one walsender has loaded it. */
interface Loaded {
  readonly need: number;
  readonly followers: number;
}

/** A setting that names no existing follower. */
const GATE: Loaded = { need: 1, followers: 0 };

/**
 * Whether PostgreSQL releases a commit that these followers acknowledged, while some walsenders have loaded `later` and
 * the others still use `earlier`. A walsender that is listed in its own setting may release commits. It uses its own
 * required count, and counts every walsender that is listed in its respective setting.
 */
function releases(earlier: Loaded, later: Loaded, reloaded: number, acknowledged: number): boolean {
  const listed = (earlier.followers & ~reloaded) | (later.followers & reloaded);
  const having = count(listed & acknowledged);
  return ((listed & reloaded) !== 0 && having >= later.need) || ((listed & ~reloaded) !== 0 && having >= earlier.need);
}

const loadedFrom = ({ need, followers }: SyncStandbyRule): Loaded => ({ need, followers: bitsOf(followers) });

interface Transition {
  readonly ruleset: Ruleset;
  readonly leader: number;
  /** The settings before and after the set of available followers changed. */
  readonly earlier: Loaded;
  readonly later: Loaded;
}

/** Every transition that a leader can make when followers disconnect or reconnect. */
function everyTransition(nodesMax: number): Transition[] {
  return everyMembership(nodesMax).flatMap((members) =>
    [...everyPolicy(members.length), ...ZONE_POLICIES].flatMap((policy) =>
      members.flatMap((member, leader) => {
        const ruleset = { policy, members };
        if (!member.eligible) return [];
        const settings = subsets(2 ** members.length - 1 - (1 << leader)).flatMap((available) => {
          const result = enforcementFor([ruleset], member.id, {}, idsOf(available));
          return result.ok ? [loadedFrom(result.rule)] : [];
        });
        const distinct = settings.filter(
          (a, i) => settings.findIndex((b) => a.need === b.need && a.followers === b.followers) === i,
        );
        return distinct.flatMap((earlier) =>
          distinct.flatMap((later) => (earlier === later ? [] : [{ ruleset, leader, earlier, later }])),
        );
      }),
    ),
  );
}

/** Counts the mixtures of the two settings that release a commit with fewer acks than the policy requires. */
function countEarlyReleases({ ruleset, leader, earlier, later }: Transition): number {
  const oracle = new Oracle(ruleset);
  const followers = subsets(oracle.members & ~(1 << leader));
  let result = 0;
  for (const acknowledged of followers) {
    if (oracle.holds(leader, acknowledged | (1 << leader))) continue;
    for (const reloaded of followers) if (releases(earlier, later, reloaded, acknowledged)) result++;
  }
  return result;
}

/**
 * Checks every mixture of a setting and the gate. Also checks two settings without a gate, to show that the test can
 * fail.
 */
export function checkEveryTransition(nodesMax: number) {
  const switches = everyTransition(nodesMax);
  return {
    switches: switches.length,
    unsafe: switches.filter(
      (s) => countEarlyReleases({ ...s, later: GATE }) + countEarlyReleases({ ...s, earlier: GATE }) > 0,
    ),
    unsafeWithoutGate: switches.filter((s) => countEarlyReleases(s) > 0).length,
  };
}
