/** Determines the time after which a forced removal may lose commits: design/regions.md#lost-commits */

import type { Cluster } from "../../../../admin_client/context.js";
import { CommandFailed } from "../../../../admin_client/errors.js";
import type { ForceRemovalJson } from "../../schema.js";
import { askSidecar } from "./requests.js";

export type MissingAfter = NonNullable<ForceRemovalJson["missing_after"]>;

const DEADLINE_MS = 5_000;

/**
 * Returns the latest time that the WAL of these nodes proves, or null. A node that fails to respond only makes the time
 * earlier, and must not delay the recovery.
 * @param beforeTerm ignores the commits of this and later terms.
 */
export async function findMissingAfter(
  cluster: Cluster,
  nodes: readonly string[],
  beforeTerm: number | null = null,
): Promise<MissingAfter | null> {
  const ask = async (node: string): Promise<MissingAfter | null> => {
    try {
      const request = { kind: "last_commit", before_term: beforeTerm } as const;
      const { time } = await askSidecar(cluster, node, request, ["last_commit"], DEADLINE_MS);
      return time === null ? null : { time, node };
    } catch (error) {
      if (error instanceof CommandFailed) return null;
      throw error;
    }
  };
  return (await Promise.all(nodes.map(ask))).reduce(later, null);
}

export function later(a: MissingAfter | null, b: MissingAfter | null): MissingAfter | null {
  return a === null || (b !== null && b.time > a.time) ? b : a;
}
