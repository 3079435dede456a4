/** Compares versions of the cluster-wide settings: design/requests.md#cluster-wide-settings */

import { lookUp } from "../lookup.js";
import type { SettingsStamp, SettingsVersion } from "../messages/cluster_settings.js";
import type { State } from "../state/state.js";

export function stampOf(entry: SettingsVersion | null): SettingsStamp | null {
  return entry && { term: entry.term, version: entry.version, unconfirmed: entry.confirmBy !== null };
}

/** The term comes first, because a leader reuses the numbers of versions that a forced promotion has lost. */
export function isNewer(a: SettingsStamp | null, b: SettingsStamp | null): boolean {
  if (a === null || b === null) return a !== null;
  if (a.term !== b.term) return a.term > b.term;
  return a.version === b.version ? b.unconfirmed && !a.unconfirmed : a.version > b.version;
}

export function sameStamp(a: SettingsStamp | null, b: SettingsStamp | null): boolean {
  return !isNewer(a, b) && !isNewer(b, a);
}

/** Whether this follower may still have hba rules that its leader has replaced. */
export function lacksLeadersSettings({ volatile: { following, peers, postgres } }: Pick<State, "volatile">): boolean {
  const own = postgres.clusterSettings;
  if (own === null || following === null) return false;
  const leader = lookUp(peers, following.leader)?.status ?? null;
  if (leader === null) return true;
  const decided = leader.clusterSettings?.decided ?? null;
  return isNewer(decided, own.decided) || own.applied !== (own.decided?.version ?? 0);
}
