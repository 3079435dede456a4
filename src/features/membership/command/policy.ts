import { existsSync } from "node:fs";
import { parse } from "yaml";
import { writeLines } from "../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import { requireClientTlsForNode } from "../../../admin_client/sidecars/certificates.js";
import { DEFAULT_REASON } from "../../../admin_client/sidecars/requests.js";
import { type CommonOptions, requireConfig } from "../../../cli/arguments/options.js";
import { requireDuration } from "../../../cli/arguments/values.js";
import type { CliContext } from "../../../cli/context.js";
import { reportOutcome } from "../../../cli/operation.js";
import type { ClusterConfig } from "../../../config/cluster_config.js";
import type { RulesetChangePlan } from "../../../core/messages/admin_requests.js";
import type { Policy } from "../../../core/ruleset/policy.js";
import { readPolicy } from "../../../core/ruleset/read_policy.js";
import { formatPolicyYaml } from "../../../core/status/config_drift.js";
import type { PolicyJson } from "../../../json_output/membership.js";
import { inKubernetes } from "../../../platform/deployment.js";
import { formatPolicyChange } from "../text/changes.js";
import { planJson, planText } from "../text.js";
import { setPolicy } from "./policy_change.js";

export interface PolicyOptions extends CommonOptions {
  readonly wait?: string;
  readonly reason?: string;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly join?: readonly string[];
  readonly remove?: readonly string[];
}

interface PolicyRequest {
  readonly given: PolicyArgument;
  readonly argument: string;
  readonly options: PolicyOptions;
  readonly dryRun: boolean;
}

export async function changePolicy(context: CliContext, request: PolicyRequest): Promise<void> {
  const { given, argument, options, dryRun } = request;
  const { wait = "0s", join = [], remove = [] } = options;
  const waitMs = requireDuration("--wait", wait, "30s, 5m or 0s");
  const config = await requireConfig(context, { config: options.config, secrets: "skip" });
  const file = given.kind === "file" ? await loadPolicyFile(context, given.file, config) : null;
  const tls = await requireClientTlsForNode(context, config, options.node);
  const policy = file?.policy ?? (given.kind === "policy" ? given.policy : null);
  const reason = options.reason ?? DEFAULT_REASON;
  const change = { policy, file, argument, join, remove, waitMs, reason, dryRun, yes: options.yes };
  const result = await setPolicy(context, { config, tls }, change);
  if (result === null) return context.exitWith(EXIT.interrupted);
  const { outcome, plan } = result;
  const json: PolicyJson = {
    schema: "quorate.policy/1",
    ...outcome,
    dry_run: dryRun,
    plan: plan === null ? null : planJson(plan),
    next_step: outcome.ok && !dryRun && plan !== null ? configUpdateHint(given, plan) : null,
  };
  if (plan !== null && options.output !== "json") writeLines(context.stdout, planText(plan));
  reportOutcome(context, options, json, formatPolicyChange);
}

/** Loads the file to apply, unless it is the configuration that is already loaded. */
async function loadPolicyFile(context: CliContext, file: string, config: ClusterConfig): Promise<ClusterConfig> {
  return config.file === file ? config : requireConfig(context, { config: file, secrets: "skip" });
}

function configUpdateHint(given: PolicyArgument, { after }: RulesetChangePlan): string {
  if (inKubernetes())
    return `set \`policy: ${formatPolicyYaml(after.policy)}\` in the chart's values, and run helm upgrade`;
  return given.kind === "file"
    ? `update the configuration file on every host to match ${given.file}; sidecars read it at startup`
    : `set \`policy: ${formatPolicyYaml(after.policy)}\` in the configuration file on every host; sidecars read it at ` +
        "startup";
}

/** The argument of `quorate policy`: a policy, in short form or as JSON, or a configuration file. */
export type PolicyArgument =
  { readonly kind: "policy"; readonly policy: Policy } | { readonly kind: "file"; readonly file: string };

export function readPolicyArgument(text: string): PolicyArgument {
  const read = readPolicy(/^\s*[{["]/.test(text) ? parseYaml(text) : text);
  if (read.ok) return { kind: "policy", policy: read.policy };
  if (existsSync(text)) return { kind: "file", file: text };
  if (/\.ya?ml$|\//.test(text)) throw new CommandFailed(EXIT.usage, "file_not_found", `file ${text} does not exist`);
  const where = read.path.length === 0 ? "" : `${read.path.join(".")}: `;
  throw new CommandFailed(
    EXIT.usage,
    "invalid_policy",
    `argument is neither a valid policy nor a file: ${where}${read.message}`,
  );
}

/** Parses as YAML, which accepts both JSON and text copied from a configuration file. */
function parseYaml(text: string): unknown {
  try {
    return parse(text) as unknown;
  } catch (error) {
    const reason = error instanceof Error ? error.message.split("\n")[0] : String(error);
    throw new CommandFailed(EXIT.usage, "policy_syntax_error", `could not parse policy: ${reason}`, {
      hint: "quote the argument, as in '{ zones: 2 }'",
    });
  }
}
