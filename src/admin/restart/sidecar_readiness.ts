import { setTimeout as sleep } from "node:timers/promises";
import type { StatusJson } from "../../api/schemas.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { deadlineAfter } from "../../platform/polling.js";
import type { TlsMaterial } from "../../tls/material.js";
import { pendingOf } from "../analysis/pending_settings.js";
import { askNode } from "../sidecars/status_query.js";

export const BACK_WITHIN_MS = 60_000;
const LOOK_EVERY_MS = 300;
/** A sidecar looks at the settings of its Postgres every two seconds. */
const LOOKED_WITHIN_MS = 5_000;

type NodeJson = StatusJson["nodes"][number];

export interface ServesAgain {
  /** Null: it is not back in time. */
  readonly row: NodeJson | null;
  readonly leader: string | null;
}

/**
 * Waits until the next sidecar of a node serves as the one before did, and has looked which settings wait.
 * @param before the status of the one before.
 * @param isNext whether this status is of the next one.
 */
export async function servesAgain(
  config: ClusterConfig,
  node: NodeConfig,
  tls: TlsMaterial | null,
  before: StatusJson | null,
  isNext: (row: NodeJson) => boolean | Promise<boolean>,
): Promise<ServesAgain> {
  const deadline = deadlineAfter(BACK_WITHIN_MS);
  let servesSinceMs: number | null = null;
  for (;;) {
    const { status } = await askNode(config, node, tls);
    const row = status?.nodes.find(({ id }) => id === node.id);
    const leads = status?.leader === node.id && status.established;
    const serves = row?.postgres === "running" && (leads || row.streaming === true);
    const leader = status?.leader ?? null;
    // It has no Postgres of its own yet, as before an adoption, so there is nothing to wait for.
    if (row !== undefined && before?.ruleset === null && (await isNext(row))) return { row, leader };
    if (row !== undefined && serves && (await isNext(row))) {
      servesSinceMs ??= performance.now();
      // No setting that waits, and none that was looked at yet, are the same in the status.
      if (pendingOf(row).length > 0 || performance.now() - servesSinceMs > LOOKED_WITHIN_MS) return { row, leader };
    }
    if (deadline.hasPassed()) return { row: null, leader };
    await sleep(LOOK_EVERY_MS);
  }
}
