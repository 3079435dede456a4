/** What `quorate status` shows of `automatic.reload`. */

import type { PendingSetting, Problem } from "../../../core/messages/postgres_facts.js";
import { DISTRIBUTION_MS, type Wait } from "../decide.js";

const NO_ACTION = "no action is required";

/** Other sidecars read these two, and the codes of `pendingReload`, to take turns. */
export const QUEUED: Problem = {
  code: "change_queued",
  text: "the node is waiting for its turn to reload, restart or switch over",
  next: NO_ACTION,
};
export const RUNNING: Problem = {
  code: "change_running",
  text: "the node is restarting PostgreSQL or switching over to apply its configuration",
  next: NO_ACTION,
};
export const RELOAD_PENDING_CODES: readonly string[] = ["reload_pending", "reload_delayed"];

export function pendingReload(ageMs: number, wait: Wait | null): Problem {
  const detail = wait === null ? "" : `; waiting: ${wait.reason}`;
  if (ageMs < DISTRIBUTION_MS)
    return {
      code: "reload_pending",
      text: `the configuration file has changed and will be reloaded automatically${detail}`,
      next: NO_ACTION,
    };
  return {
    code: "reload_delayed",
    text: `the configuration file changed over ${DISTRIBUTION_MS / 60_000} minutes ago and is not applied yet${detail}`,
    next: hintFor(wait, "the reload"),
  };
}

export function pendingRestart(wait: Wait | null): Problem {
  return {
    code: "restart_scheduled",
    text: `PostgreSQL will be restarted automatically${wait === null ? "" : `; waiting: ${wait.reason}`}`,
    next: hintFor(wait, "the restart"),
  };
}

function hintFor(wait: Wait | null, what: string): string {
  if (wait?.code === "no_successor" || wait?.code === "refused")
    return "if this persists, restart the node when an interruption of writes is acceptable";
  if (wait?.code === "slots_lost")
    return "undo the change, or accept the loss of the slot with quorate switchover --yes";
  if (wait?.code === "detect_order") return "set the same timings.detect in the file of every node";
  if (wait?.code === "conflict") return "make the two changes one after the other";
  return `${what} starts as soon as this condition ends`;
}

export function refusedFile(reason: string, hint: string): Problem {
  return {
    code: "reload_refused",
    text: `could not apply the changed configuration file, so the previous configuration stays in effect: ${reason}`,
    next: hint,
  };
}

export const DISABLED: Problem = {
  code: "reload_skipped",
  text: "the changed configuration file is not applied, because it does not set automatic.reload",
  next: "if that is intended, apply it with quorate reload --all",
};

export const UNLISTED: Problem = {
  code: "reload_skipped",
  text: "the changed configuration file is not applied, because it does not list this node",
  next: "stop this node once it is no longer a member, or add it to the file",
};

export function ineffectiveRestart(unapplied: readonly PendingSetting[]): Problem {
  const settings = unapplied.map(({ name, to }) => `${name} = ${to}`).join(", ");
  return {
    code: "restart_ineffective",
    text: `the automatic restart of PostgreSQL did not apply ${settings}, and is not repeated`,
    next: "check the server log, and correct the value in the configuration file",
  };
}
