import type { StartupData } from "../../src/core/messages/postgres_facts.js";
import type { UnmanagedPostgres } from "../../src/core/messages/unmanaged.js";
import type { Machine } from "./machine.js";
import type { PostgresModel } from "./postgres_model.js";
import type { ScriptedCluster } from "./scripted_cluster.js";

/** The sidecar's report about an unmanaged server. Empty if there is none. */
export function unmanagedReport(
  postgres: PostgresModel,
  compared: UnmanagedPostgres["compared"] = [],
): Pick<StartupData, "unmanaged"> {
  const { foreign, position, system } = postgres;
  if (foreign === null) return {};
  const { lsn, timeline } = position;
  const digest = `${postgres.id}-${lsn}`;
  return {
    unmanaged: {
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
export function inspectUnmanaged(world: ScriptedCluster): void {
  const machines = [...world.machines.values()];
  for (const { postgres, loop } of machines) {
    if (postgres.foreign === null || loop === null) continue;
    const compared = machines.flatMap(({ id, postgres: other }) => {
      const sample = unmanagedReport(other).unmanaged?.sample;
      if (sample == null || !postgres.foreign?.primary) return [];
      const result = other.log.every((entry, i) => postgres.log[i] === entry)
        ? ("same" as const)
        : ("differs" as const);
      return [{ node: id, digest: sample.digest, result }];
    });
    const { unmanaged } = unmanagedReport(postgres, compared);
    if (unmanaged !== undefined) loop.deliver({ kind: "postgres", report: { kind: "unmanaged_observed", unmanaged } });
  }
  world.settle();
}

/** An unmanaged primary acknowledges a commit without waiting for standbys. */
export function writeUnmanaged(world: ScriptedCluster, { postgres }: Machine, name: string): void {
  if (postgres.foreign?.primary !== true) return;
  postgres.append(1n, { write: name });
  world.acknowledged.set(name, 1n);
}
