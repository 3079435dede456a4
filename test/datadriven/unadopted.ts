import type { BootData } from "../../src/core/messages/postgres_facts.js";
import type { Unadopted } from "../../src/core/messages/unadopted.js";
import type { Machine } from "./machine.js";
import type { PostgresTable } from "./postgres_table.js";
import type { World } from "./world.js";

/** The sidecar's report about an unmanaged server. Empty if there is none. */
export function unadoptedIn(
  postgres: PostgresTable,
  compared: Unadopted["compared"] = [],
): Pick<BootData, "unadopted"> {
  const { foreign, position, system } = postgres;
  if (foreign === null) return {};
  const { lsn, timeline } = position;
  const digest = `${postgres.id}-${lsn}`;
  return {
    unadopted: {
      ...foreign,
      systemIdentifier: system ?? "?",
      position,
      highestTimeline: timeline,
      compared,
      sample: foreign.primary ? null : { timeline, from: 0n, to: lsn, digest },
    },
  };
}

/**
 * Each sidecar inspects its unmanaged server again. The primary's sidecar compares the WAL of the others with its own.
 */
export function lookAgain(world: World): void {
  const machines = [...world.machines.values()];
  for (const { postgres, loop } of machines) {
    if (postgres.foreign === null || loop === null) continue;
    const compared = machines.flatMap(({ id, postgres: other }) => {
      const sample = unadoptedIn(other).unadopted?.sample;
      if (sample == null || !postgres.foreign?.primary) return [];
      const result = other.log.every((entry, i) => postgres.log[i] === entry)
        ? ("same" as const)
        : ("differs" as const);
      return [{ node: id, digest: sample.digest, result }];
    });
    const { unadopted } = unadoptedIn(postgres, compared);
    if (unadopted !== undefined) loop.deliver({ kind: "postgres", report: { kind: "unadopted_seen", unadopted } });
  }
  world.settle();
}

/** An unmanaged primary acknowledges a commit without waiting for standbys. */
export function writeBefore(world: World, { postgres }: Machine, name: string): void {
  if (postgres.foreign?.primary !== true) return;
  world.acknowledged.set(name, postgres.append(1n, { write: name }));
}
