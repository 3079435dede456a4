/**
 * After a change of leader the cluster is weaker for a moment: the rules are not decided in the new term, and the old
 * leader is not back. A sidecar that is restarted then costs another failover. So the command returns once that is over.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { StatusJson } from "../../api/schemas.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import type { TlsMaterial } from "../../tls/material.js";
import type { AdminContext } from "../context.js";
import { ask, best } from "../sidecars/status_query.js";

const LOOK_EVERY_MS = 100;
/** A node that needs a clone takes much longer: nobody waits for that. */
const WITHIN_MS = 15_000;

export interface Changed {
  readonly config: ClusterConfig;
  readonly tls: TlsMaterial | null;
  readonly before: StatusJson;
  readonly leader: string;
  readonly term: number;
}

/** Waits until the new leader is as well served as the old one was. @returns what is still under way; null if nothing is. */
export async function settled(changed: Changed, withinMs = WITHIN_MS): Promise<string | null> {
  const untilMs = performance.now() + withinMs;
  for (;;) {
    const under = underWay(changed, best(await ask(changed.config, changed.tls)));
    if (under === null || performance.now() > untilMs) return under;
    await sleep(LOOK_EVERY_MS);
  }
}

export function underWay({ before, leader, term }: Omit<Changed, "config" | "tls">, now: StatusJson | null) {
  if (now === null) return "no sidecar answers";
  if ((now.term ?? 0) > term) return `there is a newer leader: ${now.leader ?? "none yet"}, term ${now.term}`;
  if (now.leader !== leader || !now.established) return `${leader} is not known as the leader everywhere`;
  if (now.ruleset?.decided === false) return "the rules are not decided in the new term";
  const late = serving(before).filter((id) => !serving(now).includes(id));
  return late.length === 0 ? null : `${late.join(" and ")} ${late.length > 1 ? "do" : "does"} not stream yet`;
}

/** The nodes whose copy counts now. */
function serving({ nodes, leader }: StatusJson): string[] {
  const there = nodes.filter((n) => n.reachable && n.voter && (n.id === leader || n.streaming === true));
  return there.map(({ id }) => id);
}

/** Says what a leader loses that stops leading: its unlogged tables are on no other node, and each start empties them. */
export function tellOfUnlogged({ stderr }: AdminContext, { nodes, leader }: StatusJson): void {
  const tables = nodes.find(({ id }) => id === leader)?.unlogged_tables ?? 0;
  if (tables === 0) return;
  const what = tables === 1 ? "1 unlogged table" : `${tables} unlogged tables`;
  stderr.write(`${leader} has ${what} with rows, which will be gone: no other node has them\n`);
}
