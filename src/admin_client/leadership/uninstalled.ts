import { CommandFailed, EXIT } from "../errors.js";
import { refusalText } from "../refusal.js";
import { noSidecarAnswered, type StatusResponse } from "../sidecars/status_query.js";

/**
 * For each command that can cause an election during a pause. One report suffices, because a node that was down during
 * `quorate uninstall` was not notified. Without any status, an election is not known to be safe.
 */
export function refuseIfUninstalled(responses: readonly StatusResponse[]): void {
  if (responses.every(({ status }) => status === null)) throw noSidecarAnswered(responses);
  const blocked = responses.map(({ status }) => status?.blocked).find((each) => each?.code === "uninstalled");
  if (blocked != null)
    throw new CommandFailed(
      EXIT.refused,
      "uninstalled",
      refusalText({ reason: blocked.reason, nextStep: blocked.next_step }),
    );
}
