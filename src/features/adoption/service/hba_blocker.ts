/** The default rule admits every role with a password from every address, which the server's own rules may not. */

import type { NodeConfig } from "../../../config/cluster_config.js";
import type { AdoptionBlocker } from "../../../core/messages/unmanaged.js";

/** Also those without data, which will be cloned and can become the primary. */
export function nodesWithoutHba(nodes: readonly NodeConfig[]): readonly string[] {
  return nodes.filter(({ witness, postgres }) => !witness && postgres.hba.length === 0).map(({ id }) => id);
}

export function hbaBlockers(withoutHba: readonly string[]): readonly AdoptionBlocker[] {
  if (withoutHba.length === 0) return [];
  return [
    {
      code: "hba",
      reason:
        `postgres.hba is not set for ${withoutHba.join(", ")}, so the server's pg_hba.conf would be replaced by a ` +
        "rule that admits every role with a password from every address",
      nextStep:
        "copy the lines of pg_hba.conf to postgres.hba, as quorate adopt --plan does, and run quorate reload --all",
    },
  ];
}
