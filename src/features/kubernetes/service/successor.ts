/** Chooses the successor of a leader whose pod is being deleted. */

import { LAG_CAUGHT_UP_BYTES } from "../../../core/limits.js";
import { lookUp } from "../../../core/lookup.js";
import { isAwayFromHome } from "../../../core/ruleset/home.js";
import { type Member, priorityOf } from "../../../core/ruleset/ruleset.js";
import type { State } from "../../../core/state/state.js";
import { hasFullDisk } from "../../../core/view/blocked.js";
import { reportsFailingProbe } from "../../../core/view/health.js";
import { isFresh, isNonVoter } from "../../../core/view/peers.js";
import { hasStatus, type KubernetesApi } from "../api.js";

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

/** The members that could take over without delay. The core checks the target again, and may refuse it. */
function readySuccessors(state: State): readonly Member[] {
  const { leading, peers, postgres } = state.volatile;
  if (leading === null) return [];
  const reachable = Object.values(peers).flatMap((peer) => (isFresh(state, peer) ? [peer.status] : []));
  const unreached = [...postgres.unreached, ...reachable.flatMap((status) => status.unreached ?? [])];
  return leading.ruleset.cohort.filter(({ id, eligible, incarnation }) => {
    // Only the core decides to leave the home region.
    if (isAwayFromHome(leading.ruleset, id)) return false;
    const sender = lookUp(leading.senders, id);
    const peer = lookUp(peers, id);
    if (!eligible || sender === undefined || !isFresh(state, peer) || isNonVoter(peer)) return false;
    if (lookUp(leading.liveIncarnations, id) !== incarnation || unreached.includes(id)) return false;
    const { flushLsn, replayLsn, troubles: problems } = peer.status;
    if (problems?.some(({ code }) => code === "leaving_cluster")) return false;
    const lags = [leading.flushLsn - sender.flushLsn, (flushLsn ?? 0n) - (replayLsn ?? flushLsn ?? 0n)];
    return (
      lags.every((lag) => lag <= LAG_CAUGHT_UP_BYTES) && !hasFullDisk(state, id) && !reportsFailingProbe(peer.status)
    );
  });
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
