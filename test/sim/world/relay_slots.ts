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

/**
 * H3: a relay forwards no WAL of a term that it has promised and the receiver has not
 * (docs/development/protocol.md#relays). A relay that has not promised that term either received the WAL from a former
 * leader, as any follower can.
 */
export function checkRelayedWal({ up, down, name }: Connection, { branch }: Tip): void {
  if (!isRelayed(name)) return;
  const { world, id, disk } = down.machine;
  world.mark("wal_relayed");
  const promised = disk?.promise.term ?? 0n;
  if (branch.timeline > promised && (up.machine.disk?.promise.term ?? 0n) >= branch.timeline)
    world.violate("I4", `relay ${up.machine.id} sent timeline ${branch.timeline} to ${id}, which promised ${promised}`);
}
