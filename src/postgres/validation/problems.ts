/** Problem messages for rejected parts of the configuration. */

import type { Problem } from "../../core/messages/postgres_facts.js";
import { DELETE_AUTO_CONF_LINE, type HintedServer, removeAlteredHint } from "../server/alter_system_hint.js";
import type { IdentErrorRow } from "../sql/configuration.js";
import type { Refused } from "./find_rejected.js";
import type { Part } from "./parts.js";

const SOURCE_NAMES: Readonly<Record<Part["from"], string>> = {
  settings: "postgres.settings",
  own: "postgresql.conf",
  altered: "ALTER SYSTEM",
};

/** @param accepted the parts in effect; omitted if nothing has been applied yet. */
export function rejectedSettingProblem(
  { parts, serverError: output }: Refused,
  server: HintedServer,
  accepted?: readonly Part[],
): Problem {
  const names = parts.map(({ name }) => name).join(", ");
  const first = parts[0];
  const source = first === undefined ? "the configuration" : SOURCE_NAMES[first.from];
  const retained = (accepted ?? []).filter(({ name }) => parts.some((part) => part.name === name));
  const fallback =
    accepted === undefined
      ? ""
      : retained.length === 0
        ? "; the setting is ignored"
        : "; the last working value remains in effect: " +
          `${retained.map(({ name, text, from }) => (from === "settings" ? `${name} = ${text}` : text)).join(", ")}`;
  return {
    code: "setting_refused",
    text: `PostgreSQL rejects ${names} from ${source}: ${output}${fallback}`,
    next: hintFor(first, names, output, server),
  };
}

/** PostgreSQL's errors for a name that ALTER SYSTEM would reject too. `lc_messages` is always C. */
const INVALID_NAME = /(unrecognized|invalid) configuration parameter|syntax error/;

function hintFor(first: Part | undefined, names: string, output: string, server: HintedServer): string {
  switch (first?.from) {
    case "own":
      return `correct ${first.at}, then reload PostgreSQL`;
    case "altered":
      return `fix the reported error, or ${INVALID_NAME.test(output) ? DELETE_AUTO_CONF_LINE : removeAlteredHint(first.name, server)}`;
    default:
      return (
        `correct ${names} in the configuration, validate it with quorate config check --node, and restart the ` +
        "sidecar"
      );
  }
}

export function wouldNotStartProblem(output: string): Problem {
  return {
    code: "would_not_start",
    text: `PostgreSQL on this node would fail to restart, even without any custom settings: ${output}`,
    next: "fix the reported error before PostgreSQL is restarted",
  };
}

export function identProblem({ line, error }: IdentErrorRow): Problem {
  return {
    code: "ident_refused",
    text: `PostgreSQL rejects line ${line} of pg_ident.conf: ${error}; no user name map will work after the next restart`,
    next: "correct the line in pg_ident.conf, then reload PostgreSQL",
  };
}
