/** Reinitializes the local node: removes its data so that it is cloned from the leader again. */

import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Refusal, ReinitJson } from "../../api/operation_schemas.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import type { TlsMaterial } from "../../tls/material.js";
import { rejoinShown } from "../analysis/rejoin_progress.js";
import type { AdminContext } from "../context.js";
import { type Answerer, ownCommand } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { ask, askNode } from "../sidecars/status_query.js";
import { isHere, type NodeDataPorts, removeData, whyNotWhole } from "./data_removal.js";
import { mayRemoveData, type Removable } from "./reinit_safety.js";
import type { SidecarUnit } from "./systemd_unit.js";

const BY_HAND = "reinitialize the node manually, as described in docs/operations/nodes.md#reinitialize-a-node";
const LOOK_EVERY_MS = 500;

interface Asked {
  readonly context: AdminContext;
  readonly options: { readonly dryRun?: boolean; readonly yes?: boolean; readonly wait: boolean };
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly tls: TlsMaterial | null;
  readonly ports: NodeDataPorts;
  readonly unit: SidecarUnit;
}

export type Outcome = Pick<ReinitJson, "ok" | "leader" | "removed" | "streams" | "refusal" | "next_step">;

const DONE: Outcome = { ok: true, leader: null, removed: [], streams: false, refusal: null, next_step: null };

function refused(refusal: Refusal): Outcome {
  return { ...DONE, ok: false, refusal };
}

export async function reinit(asked: Asked, answerer: Answerer): Promise<Outcome> {
  const { context, options, node, ports } = asked;
  if (!isHere(node))
    throw new CommandFailed(
      EXIT.usage,
      "data_dir_not_local",
      `data_dir ${node.data_dir} of ${node.id} is not on this host. Hint: run the command as root on ${node.host}.`,
    );
  const judged = await judge(asked);
  if (judged.refusal !== null) return refused(judged.refusal);
  const elsewhere = await whyNotWhole(node, ports);
  if (elsewhere !== null)
    return refused({ code: "data_elsewhere", reason: elsewhere, missing: [], next_step: BY_HAND });
  const unit = await unitToStop(asked);
  if (unit !== null && "reason" in unit) return refused(unit);
  if (options.dryRun === true) return { ...DONE, leader: judged.leader };
  if (options.yes !== true) await mustAgree(answerer, node, judged.leader);
  // Ignore Ctrl-C, which would leave the node stopped.
  const ignore = () => undefined;
  process.on("SIGINT", ignore);
  const outcome = await replace(asked, judged.leader, unit).finally(() => process.off("SIGINT", ignore));
  if (!outcome.ok || unit === null || !options.wait) return outcome;
  context.stderr.write(
    `${node.id} is cloning from ${judged.leader}; Ctrl-C stops waiting but does not cancel the clone\n`,
  );
  await untilStreams(asked);
  return { ...outcome, streams: true, next_step: null };
}

async function judge({ config, node, tls }: Asked): Promise<Removable> {
  const answers = await ask(config, tls);
  if (answers.every(({ id, status }) => id === node.id || status === null)) {
    const reasons = answers.map(({ id, reason }) => `${id}: ${reason ?? "reachable, but is the node to reinitialize"}`);
    throw new CommandFailed(
      EXIT.nobodyAnswered,
      "no_sidecar_answered",
      `could not reach the sidecar of any other node: ${reasons.join("; ")}`,
    );
  }
  return mayRemoveData(answers, node.id);
}

/**
 * Returns the unit that runs the node's sidecar, null if no sidecar is running, or a refusal if it runs outside that
 * unit.
 */
async function unitToStop({ node, ports, unit }: Asked): Promise<SidecarUnit | null | Refusal> {
  const held = await ports.lock(join(node.data_dir, "state"));
  if (held.kind === "locked") {
    await held.lock.release();
    return null;
  }
  if (held.ownerPid !== null && held.ownerPid === (await unit.pid())) return unit;
  const pid = held.ownerPid ?? "unknown";
  const how = node.witness ? `kill -TERM ${pid}` : `kill -HUP ${pid} also stops PostgreSQL`;
  return {
    code: "sidecar_runs",
    missing: [],
    reason: `the sidecar of ${node.id} is running (PID ${pid}), but not under the systemd unit ${unit.name}`,
    next_step: `specify its unit with --unit, or stop it manually (${how}), and run this command again`,
  };
}

async function mustAgree(answerer: Answerer, { id, data_dir }: NodeConfig, leader: string): Promise<void> {
  if (!answerer.isTty)
    throw new CommandFailed(
      EXIT.usage,
      "confirmation_required",
      "confirmation required, but there is no terminal; nothing was changed. Hint: add --yes.",
    );
  if (await answerer.yes(`delete the data of ${id} in ${data_dir} and clone it again from ${leader}?`)) return;
  throw new CommandFailed(EXIT.refused, "not_confirmed", "not confirmed; nothing was changed");
}

async function replace(asked: Asked, leader: string, unit: SidecarUnit | null): Promise<Outcome> {
  const { context, config, node, ports } = asked;
  if (unit !== null) {
    context.stderr.write(`stopping ${unit.name}${node.witness ? "" : ` and PostgreSQL on ${node.id}`}\n`);
    await unit.stop();
  }
  const answer = await removeData(node, ports, async () => (await judge(asked)).refusal);
  await unit?.start();
  if (answer.refusal !== null) return refused(answer.refusal);
  const start = `${ownCommand()} run -c ${config.file} --node ${node.id}`;
  const next_step =
    unit === null
      ? `start the sidecar the usual way, for example: ${start}`
      : "run quorate status to follow the progress of the clone";
  return { ...DONE, leader, removed: [...answer.removed], next_step };
}

/** Waits until the node is streaming, and prints the progress of the clone when it changes. */
async function untilStreams({ context, config, node, tls }: Asked): Promise<void> {
  for (let shown = ""; ; await sleep(LOOK_EVERY_MS)) {
    const { status } = await askNode(config, node, tls);
    const row = status?.nodes.find(({ id }) => id === node.id);
    if (row === undefined) continue;
    if (row.streaming === true && row.voter) return;
    const { line, percent } = rejoinShown(row.rejoin);
    const now = `${node.id}: ${line ?? row.why_not ?? `PostgreSQL ${row.postgres ?? "unknown"}`}`;
    // Print in steps of 10%, because the byte count and rate change on every poll.
    const step = `${Math.floor((percent ?? 0) / 10)} ${row.postgres}`;
    if (step !== shown) context.stderr.write(`${now}\n`);
    shown = step;
  }
}
