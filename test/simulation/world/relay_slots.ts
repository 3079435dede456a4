import type { Connection } from "./connection.js";
import type { Tip } from "./wal.js";

/** Suffix of the application name of a standby that streams from a relay. */
export const RELAYED_SUFFIX = "/relayed";

export function isRelayed(name: string): boolean {
  return name.endsWith(RELAYED_SUFFIX);
}

export function relayedName(id: string, term: bigint): string {
  return `${id}@${term}${RELAYED_SUFFIX}`;
}

/** Whether a relay's own connection, named `upstreamName`, is still that of the term in which it serves this node. */
export function relaysWithinTerm({ down, name }: Connection, upstreamName: string | undefined): boolean {
  return isRelayed(name) && name === `${down.machine.id}@${upstreamName?.split("@")[1]}${RELAYED_SUFFIX}`;
}

/**
 * H3: once a relay has promised a term and stopped replication, it forwards no WAL of that term to a node that has not
 * promised it (design/regions.md#relays). Until then it can receive such WAL from a former leader, as any
 * follower can.
 */
export function checkRelayedWal({ up, down, name }: Connection, { branch }: Tip, sentWithinTerm: boolean): void {
  if (!isRelayed(name)) return;
  const { world, id, disk } = down.machine;
  world.mark("wal_relayed");
  const promised = disk?.promise.term ?? 0n;
  if (!sentWithinTerm && branch.timeline > promised && (up.machine.disk?.promise.term ?? 0n) >= branch.timeline)
    world.violate("I4", `relay ${up.machine.id} sent timeline ${branch.timeline} to ${id}, which promised ${promised}`);
}
