/**
 * The record that the cluster was bootstrapped. It is stored in a ConfigMap, so it survives the loss of all volumes,
 * after which the empty nodes would otherwise bootstrap an empty cluster under the same name.
 */

import { withHint } from "../../../core/failure.js";
import type { Problem } from "../../../core/messages/postgres_facts.js";
import { problemOf } from "./failures.js";
import type { AdapterContext, NodeState } from "./node_state.js";
import { changedVersions, recordedMajor } from "./version_record.js";

/** How often a data node checks that the record still exists. */
const RESYNC_MS = 30_000;
/** An empty node waits this long for the record before it starts with the bootstrap disabled. */
const LOOKUP_TIMEOUT_MS = 3_000;

/** Writes the record if it is missing. Only the primary replaces that of another cluster. */
export async function recordBootstrap(context: AdapterContext, state: () => NodeState): Promise<number> {
  const { api, objects, logger } = context;
  const { metadata, data } = await api.get("configmaps", objects.bootstrap_config_map);
  const { role, systemIdentifier, postgresMajors } = state();
  const versions = changedVersions(context, data, postgresMajors);
  const recorded = data?.system_identifier;
  const isKept = recorded !== undefined && (recorded === systemIdentifier || role !== "primary");
  if (isKept || systemIdentifier === null) {
    // Each node writes only its own key, so this needs no resource version.
    if (Object.keys(versions).length > 0)
      await api.mergePatch("configmaps", objects.bootstrap_config_map, { data: versions });
    return RESYNC_MS;
  }
  await api.mergePatch("configmaps", objects.bootstrap_config_map, {
    metadata: { resourceVersion: metadata.resourceVersion },
    data: { system_identifier: systemIdentifier, recorded_at: new Date().toISOString(), ...versions },
  });
  logger.info(
    { mark: "bootstrap_recorded", system_identifier: systemIdentifier },
    `recorded in ConfigMap ${objects.bootstrap_config_map} that the cluster is bootstrapped`,
  );
  return RESYNC_MS;
}

/** @throws ApiError if that is unknown. A missing ConfigMap may have contained a record. */
export async function isRecorded({ api, objects }: AdapterContext): Promise<boolean> {
  const { data } = await api.get("configmaps", objects.bootstrap_config_map, { timeoutMs: LOOKUP_TIMEOUT_MS });
  return data?.system_identifier !== undefined;
}

/** @throws ApiError if the record cannot be read. */
export async function lookUpMajor(context: AdapterContext): Promise<number | null> {
  const { api, objects } = context;
  const { data } = await api.get("configmaps", objects.bootstrap_config_map, { timeoutMs: LOOKUP_TIMEOUT_MS });
  return recordedMajor(context, data);
}

export const BOOTSTRAP_POSTPONED =
  "this node has no data, and takes part in no bootstrap until it has confirmed that the cluster is new";

export type RecordLookup = "recorded" | "absent" | "unknown";

/** The lookup at the start of a node without data. Never rejects. */
export async function lookUpRecord(context: AdapterContext): Promise<RecordLookup> {
  try {
    return (await isRecorded(context)) ? "recorded" : "absent";
  } catch (error) {
    const { code, text, next } = problemOf(error, BOOTSTRAP_POSTPONED);
    context.logger.warn({ mark: "bootstrap_postponed", code }, withHint(text, next));
    return "unknown";
  }
}

/**
 * The volumes are deleted too, because a witness or a node that has observed the old cluster also prevents a
 * bootstrap. They are deleted first, because the bootstrap starts as soon as the record is removed.
 */
export function dataLostProblem({ api, objects, config }: AdapterContext): Problem {
  const kubectl = `kubectl -n ${api.namespace}`;
  const deletion = (nodes: readonly { readonly id: string }[]) =>
    `\`${kubectl} delete ${nodes.map(({ id }) => `pvc/data-${id} pod/${id}`).join(" ")}\`, then `;
  const witnesses = config.nodes.filter(({ witness }) => witness);
  const hasRepository = config.nodes.some((node) => (node.backup ?? node.restore_from) !== undefined);
  const pod = config.nodes.find(({ witness }) => !witness)?.id;
  const fromBackup =
    `, or run ${witnesses.length === 0 ? "" : deletion(witnesses)}` +
    `\`${kubectl} exec -it ${pod} -- quorate restore --to latest --commit\``;
  return {
    code: "all_volumes_lost",
    text: "all volumes are lost: the cluster was bootstrapped before, but none of the configured nodes has its data",
    next:
      (witnesses.length === 0 ? "" : "snapshot each witness's volume, which may have the only copy of commits. Then ") +
      `restore the volumes${hasRepository ? fromBackup : ""}. To start an empty cluster instead, run ` +
      deletion(config.nodes) +
      `\`${kubectl} patch configmap ${objects.bootstrap_config_map} --type merge -p '{"data":null}'\``,
  };
}
