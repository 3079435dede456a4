/** What `quorate policy` is given: a policy in a few words or as JSON, or a configuration file. */

import { existsSync } from "node:fs";
import { parse } from "yaml";
import type { Policy } from "../core/ruleset/policy.js";
import { readPolicy } from "../core/ruleset/read_policy.js";
import { CommandFailed } from "./context.js";
import { EXIT } from "./exit_codes.js";

export type PolicyArgument =
  | { readonly kind: "policy"; readonly policy: Policy }
  | { readonly kind: "file"; readonly file: string };

export function readPolicyArgument(text: string): PolicyArgument {
  const read = readPolicy(/^\s*[{["]/.test(text) ? parsed(text) : text);
  if (read.ok) return { kind: "policy", policy: read.policy };
  if (existsSync(text)) return { kind: "file", file: text };
  if (/\.ya?ml$|\//.test(text)) throw new CommandFailed(EXIT.usage, "file_not_found", `there is no file ${text}`);
  const where = read.path.length === 0 ? "" : `${read.path.join(".")}: `;
  throw new CommandFailed(EXIT.usage, "invalid_policy", `neither a policy nor a file: ${where}${read.message}`);
}

/** YAML reads JSON, and what people copy out of a configuration file. */
function parsed(text: string): unknown {
  try {
    return parse(text) as unknown;
  } catch (error) {
    const reason = error instanceof Error ? error.message.split("\n")[0] : String(error);
    throw new CommandFailed(
      EXIT.usage,
      "policy_syntax_error",
      `this is no policy: ${reason}; put it in quotes, as in '{ zones: 2 }'`,
    );
  }
}
