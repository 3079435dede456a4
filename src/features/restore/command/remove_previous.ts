/** `quorate restore --remove-previous` deletes the data that restores have replaced. */

import type { Cluster } from "../../../admin_client/context.js";
import type { CliContext } from "../../../cli/context.js";
import { approvePlan } from "../../../cli/operation.js";
import { formatBytes } from "../../../platform/format.js";
import { type StateResponse, statesOf } from "../decide.js";
import type { RemovePreviousJson } from "../schema.js";
import { type CommitOptions, typeClusterName } from "./commit.js";
import { fetchRestoreState, requireAnyResponse } from "./restore_states.js";

export async function removePrevious(
  context: CliContext,
  cluster: Cluster,
  options: CommitOptions,
): Promise<RemovePreviousJson> {
  const nodes = cluster.config.nodes.filter(({ id, witness }) => !witness && options.nodes?.includes(id) !== false);
  const responses = await Promise.all(nodes.map((node) => fetchRestoreState(cluster, node)));
  requireAnyResponse(responses);
  const found = statesOf(responses).flatMap(({ node, previous }) =>
    previous.map(({ id, term, directory, bytes }) => ({ node, id, term, directory, bytes, removed: false })),
  );
  const result = (previous: typeof found, all: readonly StateResponse[]): RemovePreviousJson => {
    const failed = all.flatMap((each) => (each.state === null ? [{ node: each.id, reason: each.reason }] : []));
    return { schema: "quorate.remove_previous/1", ok: failed.length === 0, dry_run: options.dryRun, previous, failed };
  };
  if (found.length === 0) return result(found, responses);
  const lines = found.map(
    ({ node, directory, bytes }) => `  ${node}: ${directory}${bytes === null ? "" : ` (${formatBytes(bytes)})`}`,
  );
  const plan = ["This previous data is deleted, and quorate restore --undo cannot return to it:", ...lines].join("\n");
  const holders = [...new Set(found.map(({ node }) => node))].join(", ");
  const what = `delete the previous data on ${holders} of this cluster`;
  const isApproved = await approvePlan(context, options, plan, typeClusterName(cluster.config.cluster, what));
  if (!isApproved) return result(found, responses);
  // Only the listed directories are removed, even if another restore has added one since.
  const after = await Promise.all(
    nodes.map((node) =>
      fetchRestoreState(
        cluster,
        node,
        found.filter((each) => each.node === node.id).map(({ id }) => id),
      ),
    ),
  );
  const isGone = ({ node, id }: (typeof found)[number]) =>
    statesOf(after).some((state) => state.node === node && !state.previous.some((each) => each.id === id));
  return result(
    found.map((each) => ({ ...each, removed: isGone(each) })),
    after,
  );
}
