/**
 * The frame of a command that changes the cluster: load the configuration, plan, stop at a dry run, confirm, execute,
 * render, set the exit code.
 */

import { type Confirmation, requireConfirmation } from "../admin_client/confirmation.js";
import { type Cluster, writeLines } from "../admin_client/context.js";
import { EXIT, type ExitCode } from "../admin_client/errors.js";
import { exitCodeOf } from "../admin_client/refusal.js";
import type { CommonOptions } from "./arguments/options.js";
import type { CliContext } from "./context.js";
import { writeJson } from "./output/render.js";
import { openCluster } from "./query.js";

export interface ApprovalOptions extends Pick<CommonOptions, "output"> {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

type OutcomeJson = Parameters<typeof exitCodeOf>[0];

interface Operation<Json> {
  /** Calls `approvePlan` before a destructive change. Returns null if interrupted by Ctrl-C. */
  readonly execute: (cluster: Cluster) => Promise<Json | null>;
  readonly render: (json: Json) => string;
  readonly exitCode?: (json: Json) => ExitCode;
}

export async function runOperation<Json extends OutcomeJson>(
  context: CliContext,
  options: Parameters<typeof openCluster>[1] & Pick<CommonOptions, "output">,
  { execute, render, exitCode }: Operation<Json>,
): Promise<void> {
  reportOutcome(context, options, await execute(await openCluster(context, options)), render, exitCode);
}

/**
 * Prints the plan, and returns whether to execute it, which is false for a dry run.
 * @throws unless the user confirms or has passed --yes.
 */
export async function approvePlan(
  context: CliContext,
  options: ApprovalOptions,
  plan: string,
  confirmation: Confirmation,
): Promise<boolean> {
  printText(context, options, plan);
  if (options.dryRun === true) return false;
  await requireConfirmation(context, options, confirmation);
  return true;
}

/** The last step of `runOperation`, for a command that loads the configuration in its own way. */
export function reportOutcome<Json extends OutcomeJson>(
  context: CliContext,
  options: Pick<CommonOptions, "output">,
  json: Json | null,
  render: (json: Json) => string,
  exitCode: (json: Json) => ExitCode = exitCodeOf,
): void {
  if (json === null) return context.exitWith(EXIT.interrupted);
  context.exitWith(exitCode(json));
  if (options.output === "json") writeJson(context.stdout, json);
  if (json.ok) printText(context, options, render(json));
  else writeLines(context.stderr, render(json));
}

/** With `-o json`, the text goes to stderr, because stdout carries only JSON. */
export function printText(context: CliContext, { output }: Pick<CommonOptions, "output">, text: string): void {
  writeLines(output === "json" ? context.stderr : context.stdout, text);
}
