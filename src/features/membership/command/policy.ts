import { existsSync } from "node:fs";
import type { Command } from "commander";
import { parse } from "yaml";
import { writeLines } from "../../../admin/context.js";
import { CommandFailed, EXIT } from "../../../admin/errors.js";
import { describeChangeFailure } from "../../../admin/refusal.js";
import { requireClientTlsForNode } from "../../../admin/sidecars/certificates.js";
import { DEFAULT_REASON } from "../../../admin/sidecars/requests.js";
import {
  addCommonOptions,
  type CommonOptions,
  EXIT_CODES_HELP,
  requireConfig,
} from "../../../cli/arguments/options.js";
import { requireDuration, requireNodeName } from "../../../cli/arguments/values.js";
import type { CliContext } from "../../../cli/context.js";
import { reportOutcome } from "../../../cli/operation.js";
import type { ClusterConfig } from "../../../config/cluster_config.js";
import type { RulesetChangePlan } from "../../../core/messages/admin_requests.js";
import type { Policy } from "../../../core/ruleset/policy.js";
import { readPolicy } from "../../../core/ruleset/read_policy.js";
import { formatPolicyYaml } from "../../../core/status/config_drift.js";
import { inKubernetes } from "../../../platform/deployment.js";
import type { PolicyJson } from "../schema.js";
import { planJson, planText } from "../text.js";
import { setPolicy } from "./policy_change.js";

const SET = `
Examples:
  quorate policy set zones:2 -c quorate.yaml            require each commit to be flushed in two zones
  quorate policy set '{ at_least: 2 }' --dry-run        show the change, and whether it can start now
  quorate policy set quorate.yaml                       apply the policy in this file, and the labels, \`lead\` and
                                                        \`priority\` of its members
  quorate policy set at_least:3 --join n4 --remove n2   replace a node in the same step

A policy is majority, at_least:2, zones:2, other_zone, semi_sync, all, or a custom policy (docs/concepts/durability.md).
Writes continue during the change, and each commit satisfies both the old and the new policy. Ctrl-C or quorate cancel
rolls the change back until it is decided.${EXIT_CODES_HELP}`;

const CHECK = `
Examples:
  quorate policy check zones:2 -c quorate.yaml    show whether the policy can be applied, and the failures it tolerates
  quorate policy check quorate.yaml               the same for the policy and member settings in this file

Makes no changes. Same as quorate policy set --dry-run.

Exit codes: 0 the change can start now, 3 no sidecar responded, 4 the change cannot start (see the message).`;

interface PolicyOptions extends CommonOptions {
  readonly wait?: string;
  readonly reason?: string;
  readonly dryRun?: boolean;
  readonly join?: readonly string[];
  readonly remove?: readonly string[];
}

export function registerPolicy(program: Command, context: CliContext): void {
  const policy = program
    .command("policy")
    .description("change the durability policy (synchronous replication quorum) online");
  const set = policy
    .command("set")
    .description("apply a durability policy, or the policy and member settings of a configuration file")
    .option("--dry-run", "show the change and whether it can start now, without applying it")
    .option("--wait <duration>", "time to wait for the nodes that the change requires", "10s")
    .option("--reason <text>", "reason to record in the history", DEFAULT_REASON)
    .addHelpText("after", SET);
  const check = policy
    .command("check")
    .description("show whether a policy can be applied now, and which failures it tolerates")
    .addHelpText("after", CHECK);
  for (const command of [set, check]) {
    command
      .argument("<policy|file>", "durability policy or configuration file")
      .option("--join <id>", "add this node as a member in the same step; repeatable", collectNodeName)
      .option("--remove <id>", "remove this member in the same step; repeatable", collectNodeName);
    addCommonOptions(command, "node whose certificate to use; the request goes to the leader").action(
      async (argument: string, _: unknown, self: Command) => {
        const options = self.opts<PolicyOptions>();
        const given = readPolicyArgument(argument);
        // Without --config, the file to apply also provides the node addresses.
        const useFileAsConfig = given.kind === "file" && self.getOptionValueSource("config") !== "cli";
        const effectiveOptions = useFileAsConfig ? { ...options, config: given.file } : options;
        await changePolicy(context, {
          given,
          argument,
          options: effectiveOptions,
          dryRun: command === check || options.dryRun === true,
        });
      },
    );
  }
}

function collectNodeName(id: string, before: readonly string[] = []): readonly string[] {
  return [...before, requireNodeName(id)];
}

interface PolicyRequest {
  readonly given: PolicyArgument;
  readonly argument: string;
  readonly options: PolicyOptions;
  readonly dryRun: boolean;
}

async function changePolicy(context: CliContext, request: PolicyRequest): Promise<void> {
  const { given, argument, options, dryRun } = request;
  const { wait = "0s", join = [], remove = [] } = options;
  const waitMs = requireDuration("--wait", wait, "30s, 5m or 0s");
  const config = await requireConfig(context, { config: options.config, secrets: "skip" });
  const file = given.kind === "file" ? await loadPolicyFile(context, given.file, config) : null;
  const tls = await requireClientTlsForNode(context, config, options.node);
  const policy = file?.policy ?? (given.kind === "policy" ? given.policy : null);
  const reason = options.reason ?? DEFAULT_REASON;
  const change = { policy, file, argument, join, remove, waitMs, reason, dryRun };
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

function formatPolicyChange({ ok, dry_run, plan, refusal, reason, took_ms, next_step }: PolicyJson): string {
  if (ok && dry_run) return "the change can start now; nothing was changed";
  if (ok) return `policy applied (took ${took_ms} ms)\nnext: ${next_step}`;
  if (dry_run && plan !== null) return `the change cannot start now: ${refusal?.reason}. Hint: ${refusal?.next_step}`;
  return describeChangeFailure({ refusal, reason });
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
  | { readonly kind: "policy"; readonly policy: Policy }
  | { readonly kind: "file"; readonly file: string };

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
    throw new CommandFailed(
      EXIT.usage,
      "policy_syntax_error",
      `could not parse policy: ${reason}. Hint: quote the argument, as in '{ zones: 2 }'.`,
    );
  }
}
