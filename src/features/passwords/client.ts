/** Sends a password change to the leader. */
import type { Cluster } from "../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import { findLeader } from "../../admin_client/leadership/ruleset_change.js";
import { NO_RESPONSE, sendJsonRequest } from "../../admin_client/sidecars/json_request.js";
import { PASSWORDS_RPC, type PasswordChange, type PasswordsChanged, stageTimeoutMs } from "./schema.js";

/** The leader's stages, its first and last comparison, and its queries. */
const STAGES = 6;

export async function changePasswords(cluster: Cluster, request: PasswordChange): Promise<PasswordsChanged> {
  const { leader } = await findLeader(cluster, "change a password");
  const limits = { deadlineMs: STAGES * stageTimeoutMs(cluster.config.timings.detect_ms) };
  const response = await sendJsonRequest(cluster, leader, PASSWORDS_RPC, request, {
    ...limits,
    expected: ["changed", "unconfirmed"],
  }).catch((error: unknown) => {
    if (!(error instanceof CommandFailed) || error.code !== NO_RESPONSE) throw error;
    return { kind: "unconfirmed", message: error.message } as const;
  });
  if (response.kind === "changed") return response;
  throw new CommandFailed(
    EXIT.failed,
    "outcome_unknown",
    `could not confirm the password change: ${response.message}`,
    { hint: "repeat the command once quorate status shows a leader" },
  );
}
