import type { Durable } from "../../src/core/state/durable.js";
import type { Machine } from "./machine.js";
import type { PostgresModel } from "./postgres_model.js";

/** The contents of a `data_dir`, for use in two locations. */
interface Contents {
  readonly disk: Durable | null;
  readonly postgres: Partial<PostgresModel>;
  readonly place: string;
}

/** The location of a machine whose file system does not report one. */
export const UNKNOWN_LOCATION = "unknown";

const otherCopies = new WeakMap<Machine, Contents>();

/** Relocates a stopped machine with a copy of its `data_dir`. The original stays in place. */
export function relocate(machine: Machine, place: string): void {
  const { disk, postgres } = machine;
  otherCopies.set(machine, { disk, postgres: { ...postgres }, place: machine.place });
  machine.place = place;
}

/**
 * Replaces this stopped machine with the one that has the other copy. A second call switches back.
 * @param isLocationUnknown whether its file system reports no location.
 */
export function switchToOtherCopy(machine: Machine, isLocationUnknown: boolean): void {
  const old = otherCopies.get(machine);
  if (old === undefined) throw new Error(`${machine.id} has not been relocated`);
  const { disk, postgres, place } = machine;
  otherCopies.set(machine, { disk, postgres: { ...postgres }, place });
  machine.disk = old.disk;
  machine.place = isLocationUnknown ? UNKNOWN_LOCATION : old.place;
  Object.assign(machine.postgres, old.postgres);
}

/** An operator declares that no other instance will run, in a file that the sidecar reads at its next start. */
export function declareOnlyInstance(machine: Machine): void {
  if (machine.disk !== null) machine.disk = { ...machine.disk, location: machine.place, conditionalVote: undefined };
}
