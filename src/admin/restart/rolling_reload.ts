/** Reloads the configuration of every sidecar, one at a time. Each reads its own file. */

import type { ReloadAllJson } from "../../api/operation_schemas.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { deadlineAfter, pollUntil } from "../../platform/polling.js";
import type { TlsMaterial } from "../../tls/material.js";
import { giveOrder, SIDECAR_ORDERS } from "../../transport/order_client.js";
import { awayIn, pendingOf } from "../analysis/pending_settings.js";
import { differencesOf } from "../configuration/differences.js";
import { configurationOf } from "../configuration/running_config.js";
import { CommandFailed, EXIT } from "../errors.js";
import { orderTo, refusalJson } from "../sidecars/requests.js";
import { ask, askNode, best } from "../sidecars/status_query.js";
import { BACK_WITHIN_MS, servesAgain } from "./reload.js";

/** The sidecar responds only after PostgreSQL has validated all parameters. */
const ANSWER_WITHIN_MS = 60_000;
/** How long to wait for the followers to stream again before reloading the leader. */
const SETTLE_MS = 20_000;
const LOOK_EVERY_MS = 300;

export interface ReloadAsked {
  readonly config: ClusterConfig;
  readonly tls: TlsMaterial | null;
  /** Null for all nodes. */
  readonly only: string | null;
  readonly force: boolean;
  readonly cause: string;
  /** Prints a progress message. */
  readonly tell: (line: string) => void;
}

export type Reloaded = ReloadAllJson["nodes"][number];

/** The leader goes last, because it depends on the followers while its sidecar restarts. */
export async function reloadAll(asked: ReloadAsked): Promise<ReloadAllJson> {
  const { config, tls, tell } = asked;
  const answers = await ask(config, tls);
  const status = best(answers);
  if (status === null) {
    const reasons = answers.map(({ id, reason }) => `${id}: ${reason}`).join("; ");
    throw new CommandFailed(EXIT.nobodyAnswered, "no_sidecar_answered", `could not reach any sidecar: ${reasons}`);
  }
  const isLeader = ({ id }: NodeConfig) => id === status.leader;
  const nodes: Reloaded[] = [];
  const named = config.nodes.filter(({ id }) => asked.only === null || id === asked.only);
  for (const node of [...named.filter((one) => !isLeader(one)), ...named.filter(isLeader)]) {
    const silence = answers.find(({ id }) => id === node.id)?.reason ?? null;
    if (isLeader(node) && awayIn(status).length === 0) await othersStream(asked);
    if (silence === null) tell(`${node.id}: reading and validating the configuration file`);
    nodes.push(silence === null ? await reloadOne(asked, node) : { ...nothing(node), reason: silence });
  }
  return { schema: "quorate.reload_all/1", ok: nodes.every(({ ok }) => ok), nodes };
}

async function othersStream({ config, tls, tell }: ReloadAsked): Promise<void> {
  tell("waiting for the followers to stream again: the leader needs them while its sidecar restarts");
  await pollUntil(deadlineAfter(SETTLE_MS), LOOK_EVERY_MS, async () => {
    const status = best(await ask(config, tls));
    return status !== null && awayIn(status).length === 0;
  });
}

function nothing({ id }: NodeConfig): Reloaded {
  return { node: id, ok: false, changed: [], pending: [], postgres_restarted: false, refusal: null, reason: null };
}

async function reloadOne({ config, tls, force, cause, tell }: ReloadAsked, node: NodeConfig): Promise<Reloaded> {
  const { id } = node;
  const before = await configurationOf(config, node, tls);
  const { status } = await askNode(config, node, tls);
  const pidBefore = status?.nodes.find((one) => one.id === id)?.postmaster_pid ?? null;
  const to = { ...orderTo(config, node, tls), deadlineMs: ANSWER_WITHIN_MS };
  const reply = await giveOrder(to, SIDECAR_ORDERS.reload, { force, cause });
  if (!reply.ok) return { ...nothing(node), reason: reply.unimplemented ? older(node) : reply.reason };
  if (reply.result.kind === "refused") return { ...nothing(node), refusal: refusalJson(reply.result.refusal) };
  if (!before.ok) return { ...nothing(node), reason: before.reason };
  tell(`${id}: configuration accepted; restarting the sidecar while PostgreSQL keeps running`);
  const { read_at, reload_failed, values } = before.told;
  let after = before.told;
  const { row } = await servesAgain(config, node, tls, status, async () => {
    const now = await configurationOf(config, node, tls);
    if (now.ok) after = now.told;
    return after.read_at !== read_at || after.reload_failed?.at !== reload_failed?.at;
  });
  if (row === null)
    return {
      ...nothing(node),
      reason: `${id} did not become ready within ${BACK_WITHIN_MS / 1000} s. Hint: run quorate status.`,
    };
  const pending = [...pendingOf(row)];
  const waits = new Set(pending.map(({ name }) => `postgres.settings.${name}`));
  const changed = differencesOf(after.values, values)
    .map(({ path, in_force, file }) => ({ path: path.replace(`nodes.${id}.`, ""), from: in_force, to: file }))
    .filter(({ path }) => !waits.has(path));
  const failed = after.read_at === read_at ? (after.reload_failed?.reason ?? null) : null;
  return {
    node: id,
    ok: failed === null,
    changed,
    pending,
    postgres_restarted: row.postmaster_pid !== pidBefore,
    refusal: null,
    reason:
      failed === null ? null : `could not apply the new configuration, so the previous one was restored: ${failed}`,
  };
}

function older({ id, host }: NodeConfig): string {
  return (
    `the sidecar runs an older version of Quorate that can only be reloaded locally. Hint: on ${host}, run sudo ` +
    `quorate reload --node ${id}`
  );
}
