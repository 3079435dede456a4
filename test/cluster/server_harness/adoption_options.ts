import type { AdoptionOptions } from "../../../src/features/adoption/service/session.js";
import { type Node, SUPERUSER } from "./replication_node.js";

export const REPLICATION_ROLE = "quorate_replication";

/** The options with which this node's sidecar would inspect its server before an adoption. */
export function adoptionOptionsOf({ cluster, id, dataDir, rootDir, port }: Node): AdoptionOptions {
  const { binaries, user } = cluster;
  const hba = { superuser: SUPERUSER, replicationUser: REPLICATION_ROLE };
  return {
    start: { binaries, user, dataDir, stateDir: rootDir, port, listenAddresses: [], hba, deadlineMs: 1 },
    password: null,
    replicationPassword: null,
    withoutHba: [],
    initialRuleset: () => ({ policy: "majority", members: [{ id, incarnation: "i", labels: {}, eligible: true }] }),
    samples: () => [],
  };
}
