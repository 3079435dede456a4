/** Confirms that a restarted region was not force-removed, so that it can elect a leader alone. */

import { requireConfirmation } from "../../admin_client/confirmation.js";
import { type AdminContext, type Cluster, writeLines } from "../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import { transferLeadership } from "../../admin_client/leadership/handover.js";
import { fetchAllStatuses } from "../../admin_client/sidecars/status_query.js";
import { regionOf } from "../../core/ruleset/regions.js";
import type { HandoverJson } from "../../json_output/operation_schemas.js";

interface ConfirmationOptions {
  readonly confirmRegion: string;
  readonly to?: string;
  /** The node that receives the request. */
  readonly node?: string;
  readonly deadlineMs: number;
  readonly reason: string;
  readonly yes?: boolean;
}

/** Returns null if interrupted by Ctrl-C. */
export async function confirmRegion(
  context: AdminContext,
  cluster: Cluster,
  options: ConfirmationOptions,
): Promise<HandoverJson | null> {
  const { confirmRegion: region } = options;
  const node = await selectRecipient(cluster, options);
  writeLines(
    context.stderr,
    `Region ${region} will elect a leader without the vote of another region.\n` +
      "If quorate force-remove has promoted a node in another region, both regions then accept writes (split brain), and " +
      `the commits made in ${region} are discarded when the regions reconnect.\n` +
      "Check quorate status in every other region first, or make sure that their nodes are powered off and were not " +
      "promoted.",
  );
  await requireConfirmation(context, options, {
    question: `to confirm that no other region was promoted, type ${region}:`,
    accepts: (typed) => typed === region,
    ifDeclined: `you did not type ${region}; nothing was changed`,
  });
  return transferLeadership(context, cluster, { ...options, kind: "failover", node });
}

/** An older sidecar would ignore the confirmation and run a plain failover, so no request is sent beside a leader. */
async function selectRecipient({ config, tls }: Cluster, options: ConfirmationOptions): Promise<string> {
  const { confirmRegion: region, node } = options;
  const refused = (
    exit: typeof EXIT.usage | typeof EXIT.refused | typeof EXIT.unreachable,
    code: string,
    why: string,
  ) => new CommandFailed(exit, code, `cannot confirm region ${region}: ${why}; nothing was changed`);
  const inRegion = config.nodes.filter((each) => !each.observer && regionOf(each) === region).map(({ id }) => id);
  if (inRegion.length === 0) throw refused(EXIT.usage, "unknown_region", `no member in ${config.file} is in it`);
  if (node !== undefined && !inRegion.includes(node))
    throw refused(EXIT.usage, "invalid_argument", `--node ${node} is not one of its members`);
  const responses = await fetchAllStatuses(config, tls);
  const led = responses.find(({ status }) => status?.established === true && status.blocked === null);
  if (led !== undefined)
    throw refused(EXIT.refused, "not_needed", `${led.id} reports the leader ${led.status?.leader}`);
  const reachable = responses.filter(
    ({ id, status }) => status !== null && inRegion.includes(id) && id === (node ?? id),
  );
  const isVoter = ({ id, status }: (typeof responses)[number]) => status?.nodes.some((n) => n.id === id && n.voter);
  const recipient = reachable.find(isVoter) ?? reachable[0];
  if (recipient === undefined)
    throw refused(EXIT.unreachable, "no_sidecar_answered", `could not reach ${node ?? inRegion.join(" or ")}`);
  if (recipient.status?.blocked === null)
    throw refused(EXIT.refused, "not_needed", `${recipient.id} reports no blocked election`);
  return recipient.id;
}
