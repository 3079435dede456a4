/**
 * An operator takes nodes without a sidecar for stopped, and starts them on new hosts
 * (design/rejoining.md#copied-nodes). The former host keeps its server, watchdog and failsafe process.
 */
import type { Action } from "../schedule/action.js";
import { Machine } from "./machine.js";
import type { World } from "./world.js";

type Move = Extract<Action, { readonly kind: "moved" }>;

/** The copy is taken now, so it lacks what the former server acknowledges until the new host starts. */
export function moveNode(world: World, former: Machine, { forUs, isEmpty, isStopped = false }: Move): void {
  const { disk, postgres } = former;
  const isSettled = disk?.hadData === true && !disk.nonVoter && postgres.running && !former.witness;
  const isTolerated = world.machines.every((m) => !m.damaged || (!isEmpty && m !== former && isCopy(m)));
  if (!isSettled || postgres.flushed === null || !isTolerated) return world.mark("move_left_out");
  former.endSidecar();
  former.refused = "the node was moved";
  const role = postgres.primary === null ? "standby" : "primary";
  if (isStopped || wouldCommitApart(former)) postgres.kill("stopped before the copy");
  former.hasOutlivedCopyAsPrimary = postgres.running && postgres.primary !== null;
  const { flushed } = postgres;
  if (world.machines.some(isCopy)) world.mark("moved another node");
  const moved = new Machine(world, former.index);
  moved.formerHost = former;
  moved.location = "new";
  moved.boot = former.boot + 1;
  moved.incarnations = former.incarnations;
  moved.damaged = true;
  moved.destroyedWal.push({ incarnation: disk.incarnation, tip: flushed });
  if (!isEmpty) {
    moved.disk = { ...(former.disk ?? disk), location: "former" };
    moved.storedPositions = former.storedPositions;
    moved.postgres.restore(flushed);
  }
  world.machines[former.index] = moved;
  world.streams.redirect(former, moved);
  world.mark(`moved ${role}${isEmpty ? " without data" : ""}`);
  moved.restartSidecarAfter(forUs);
}

function isCopy({ formerHost, disk }: Machine): boolean {
  return formerHost !== null && disk?.incarnation === formerHost.disk?.incarnation;
}

/** A former primary and former standbys can acknowledge commits that reach no member. No protocol could find those. */
function wouldCommitApart({ world, postgres }: Machine): boolean {
  const formerHosts = world.machines.flatMap(({ formerHost }) => formerHost ?? []);
  return formerHosts.some((host) => postgres.primary !== null || host.hasOutlivedCopyAsPrimary);
}

/** All hosts on which a server may be running. */
export function allHosts({ machines }: World): readonly Machine[] {
  return [...machines, ...machines.flatMap(({ formerHost }) => formerHost ?? [])];
}

export function powerOffFormerHosts({ machines }: World): void {
  for (const { formerHost } of machines) {
    if (formerHost === null) continue;
    formerHost.powered = false;
    formerHost.postgres.kill("power");
  }
}
