import type { Command } from "commander";
import { requireNodeByName } from "../admin_client/configuration/lookup.js";
import { EXIT } from "../admin_client/errors.js";
import { setPause } from "../admin_client/leadership/pause.js";
import { addCommonOptions, type CommonOptions, requireConfig } from "../cli/arguments/options.js";
import type { CliContext } from "../cli/context.js";
import { printText } from "../cli/operation.js";
import { writeJson } from "../cli/output/render.js";
import type { PauseJson } from "../json_output/operation_schemas.js";

const PAUSE_EXAMPLES = `
Examples:
  quorate pause -c quorate.yaml              disable automatic failover, for example before network maintenance
  quorate failover -c quorate.yaml           run one election while paused
  quorate resume -c quorate.yaml

While paused, a failed leader is not replaced: writes are down until it returns, or you run failover or resume. A leader
that you stop does not return by itself. Manual switchover and failover still work. The pause survives restarts, and an
unreachable node receives it when it reconnects. While paused, quorate status exits with 1.

Exit codes: 0 success, 1 a reachable node did not apply the request, 3 no sidecar responded.`;

const RESUME_EXAMPLES = `
Examples:
  quorate resume -c quorate.yaml             enable automatic failover; without a leader, an election starts immediately

Exit codes: 0 success, 1 a reachable node did not apply the request, 3 no sidecar responded, 4 refused because the
leader was uninstalled.`;

type PauseOptions = CommonOptions & { readonly force?: boolean };

export function registerPause(program: Command, context: CliContext): void {
  register(program, context, true, "pause automatic failover", PAUSE_EXAMPLES);
}

export function registerResume(program: Command, context: CliContext): void {
  register(program, context, false, "resume automatic failover", RESUME_EXAMPLES);
}

function register(program: Command, context: CliContext, paused: boolean, description: string, examples: string): void {
  const command = program
    .command(paused ? "pause" : "resume")
    .description(description)
    .addHelpText("after", examples);
  if (!paused)
    command.option("--force", "resume after quorate uninstall on the leader, whose server must be permanently stopped");
  addCommonOptions(command, "node to contact first; any node works").action(async (options: PauseOptions) => {
    const config = await requireConfig(context, { config: options.config, secrets: "skip" });
    if (options.node !== undefined) requireNodeByName(config, options.node);
    const json = await setPause(context, config, paused, options);
    context.exitWith(json.ok ? EXIT.done : EXIT.failed);
    if (options.output === "json") writeJson(context.stdout, json);
    printText(context, options, formatResult(json));
  });
}

function formatResult({ ok, paused, kept_by, missing }: PauseJson): string {
  const state = paused ? "automatic failover is paused" : "automatic failover is resumed";
  const summary = `${state} on ${kept_by.join(", ") || "no node"}`;
  if (missing.length === 0) return summary;
  const missingNote = ok ? "unreachable, will be updated on reconnection" : "did not apply the request";
  return `${summary}; ${missing.join(", ")}: ${missingNote}`;
}
