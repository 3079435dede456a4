import { CommandFailed, EXIT } from "../errors.js";
import { withHint } from "../refusal.js";
import type { StatusResponse } from "../sidecars/status_query.js";

/**
 * For each command that can cause an election during a pause. One report suffices, because a node that was down during
 * `quorate uninstall` was not notified.
 */
export function refuseIfUninstalled(responses: readonly StatusResponse[]): void {
  const blocked = responses.map(({ status }) => status?.blocked).find((each) => each?.code === "uninstalled");
  if (blocked != null)
    throw new CommandFailed(
      EXIT.refused,
      "uninstalled",
      withHint({ reason: blocked.reason, nextStep: blocked.next_step }),
    );
}
