import { lostShape } from "../../src/features/quorum_loss/schema/lost.js";
import { forceRemovalShape } from "../../src/features/quorum_loss/schema.js";
import { isHealthy } from "../../src/local_cluster/cluster_status.js";
import type { WriteLoad } from "../rto/clients.js";
import { ensure } from "../rto/faults.js";
import { rounded } from "../statistics.js";
import type { SiteCluster } from "./cluster.js";

const WRITE_BEFORE_MS = 1000;
const WRITE_CUT_OFF_MS = 2000;

export interface ForcedPromotion {
  readonly acked: number;
  /** Acknowledged rows that the new primary lacks. */
  readonly missing: number;
  /** Rows in the output of `quorate lost-commits --rows`. */
  readonly listed: number;
  readonly lists_exactly_the_missing_rows: boolean;
  /** How long before the first missing commit the time is that `force-remove` stated. Negative if it is later. */
  readonly loss_time_margin_ms: number;
  readonly give_up_ms: number;
  readonly rejoin_ms: number;
}

/** Cuts the east off under load, loses it, promotes the west, and compares `quorate lost-commits` with the ledger. */
export async function forcePromotion(cluster: SiteCluster, load: WriteLoad): Promise<ForcedPromotion> {
  const { east, west } = cluster.sites.hosts;
  const eastIds = cluster.nodesIn("east").map(({ id }) => id);
  await load.commitAfter(WRITE_BEFORE_MS);
  await west.block([east.address]);
  await load.commitAfter(WRITE_CUT_OFF_MS);
  // A write in progress at the crash would have an unknown outcome, and the comparison could not be exact.
  await load.stop();
  await cluster.crash("east");

  await cluster.untilStatus(cluster.nodesIn("west"), "a blocked election", ({ blocked }) => blocked !== null);
  const giveUpMs = performance.now();
  const promotion = await forceRemovalShape.parse(await cluster.command("west", "force-remove", ...eastIds, "--yes"));
  const promotedMs = performance.now();
  const missing = await load.missingOn(await cluster.healthyIn("west"));
  const firstMissingMs = performance.timeOrigin + (missing[0]?.atMs ?? Number.NaN);
  ensure(missing.length > 0, "the west received every commit although the link was cut");

  for (const host of [east, west]) await host.unblock();
  await cluster.start(cluster.nodesIn("east"));
  await cluster.untilStatus(cluster.nodesIn("west"), "the east to be reachable", ({ nodes }) => {
    return eastIds.every((id) => nodes.some((node) => node.id === id && node.reachable));
  });
  const { rows = [] } = lostShape.parse(await cluster.command("west", "lost-commits", "--rows"));
  const listed = rows.map(({ values }) => Number(values?.n));

  const rejoinMs = performance.now();
  await cluster.command("west", "readmit", ...eastIds, "--yes");
  await cluster.untilStatus(cluster.nodesIn("west"), "the east to rejoin", (status) => {
    return isHealthy(status) && eastIds.every((id) => status.ruleset?.cohort.includes(id));
  });
  return {
    acked: load.acked().length,
    missing: missing.length,
    listed: listed.length,
    lists_exactly_the_missing_rows: inOrder(listed) === inOrder(missing.map(({ n }) => n)),
    loss_time_margin_ms: rounded(firstMissingMs - Date.parse(promotion.missing_after?.time ?? ""), 0),
    give_up_ms: rounded(promotedMs - giveUpMs, 0),
    rejoin_ms: rounded(performance.now() - rejoinMs, 0),
  };
}

function inOrder(rows: readonly number[]): string {
  return rows.toSorted((a, b) => a - b).join();
}
