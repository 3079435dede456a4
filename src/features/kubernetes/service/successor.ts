/** Chooses the successor of a leader whose pod is being deleted. */

import { priorityOf } from "../../../core/ruleset/ruleset.js";
import type { State } from "../../../core/state/state.js";
import { hasStatus, type KubernetesApi } from "../api.js";
import { readySuccessors } from "../decide/roles.js";

/** The leader serves clients during the lookup, and decides without it after this time. */
const LOOKUP_TIMEOUT_MS = 500;

/**
 * A rolling update replaces the pods in descending order of their ordinals. The pod with the next higher ordinal has
 * therefore been replaced already. If there is none, the lowest is replaced last.
 * @returns null to leave the choice to the core.
 */
export async function preferredSuccessor(
  api: KubernetesApi,
  state: () => State,
  timeoutMs = LOOKUP_TIMEOUT_MS,
): Promise<string | null> {
  const { self } = state().config;
  const own = parsePodName(self);
  if (own === null) return null;
  const ids = readySuccessors(state()).map(({ id }) => id);
  const terminating = ids.length > 1 ? await findTerminating(api, ids, timeoutMs) : [];
  const candidates = readySuccessors(state()).filter(({ id }) => !terminating.includes(id));
  const priority = Math.max(...candidates.map(priorityOf));
  const pods = candidates
    .filter((member) => priorityOf(member) === priority)
    .flatMap(({ id }) => parsePodName(id) ?? [])
    .filter(({ statefulSet }) => statefulSet === own.statefulSet)
    .sort((a, b) => a.ordinal - b.ordinal);
  return (pods.find(({ ordinal }) => ordinal > own.ordinal) ?? pods[0])?.name ?? null;
}

function parsePodName(name: string) {
  const [, statefulSet, ordinal] = /^(.+)-(\d+)$/.exec(name) ?? [];
  return ordinal === undefined ? null : { name, statefulSet, ordinal: Number(ordinal) };
}

/**
 * Finds the pods that are being deleted, as in a scale-down. The Role lists the pods by name, and no longer includes
 * those that a scale-down removes, so a refusal counts too unless every pod is refused.
 */
async function findTerminating(
  api: KubernetesApi,
  pods: readonly string[],
  timeoutMs: number,
): Promise<readonly string[]> {
  const results = await Promise.all(
    pods.map((pod) =>
      api.find("pods", pod, { timeoutMs }).then(
        (found) => found === null || found.metadata.deletionTimestamp !== undefined,
        (error: unknown) => hasStatus(error, 403),
      ),
    ),
  );
  return results.every(Boolean) ? [] : pods.filter((_, index) => results[index]);
}
