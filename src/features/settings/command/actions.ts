/** The actions of the commands in command.ts. */

import { requireTerminal } from "../../../admin_client/confirmation.js";
import { stderrLines, writeLines } from "../../../admin_client/context.js";
import { CommandFailed, EXIT, type ExitCode } from "../../../admin_client/errors.js";
import { requestOrigin } from "../../../admin_client/sidecars/requests.js";
import { withInterrupt } from "../../../admin_client/waiting.js";
import type { CommonOptions } from "../../../cli/arguments/options.js";
import type { CliContext } from "../../../cli/context.js";
import { printText } from "../../../cli/operation.js";
import { printResult, writeJson } from "../../../cli/output/render.js";
import { openCluster } from "../../../cli/query.js";
import { formatAllResults, rollingRestart } from "../../../cli/restarts.js";
import type { SettingsChangeJson, SettingsHistoryJson, SettingsShowJson } from "../../../json_output/settings.js";
import { shellQuote } from "../../../platform/shell_quote.js";
import { redactText } from "../../../platform/telemetry/redact.js";
import { TUNE_REASON } from "../decide/tune.js";
import { formatTuning } from "../text/tune.js";
import * as text from "../text.js";
import { parseAssignments } from "./assignments.js";
import { type Base, changeSettings, type Proposer } from "./change.js";
import { confirmSettings } from "./confirm.js";
import { parseDocumentFile, readDocumentText } from "./document_file.js";
import { SettingsEditor } from "./editor.js";
import { settingsHistory, showSettings } from "./inspection.js";
import { emptyOutcome, runToOutcome } from "./outcome.js";
import { replaceDocument, restoreVersion, setParameters } from "./proposers.js";
import { connectSidecars, type Session, SettingsRefused } from "./session.js";
import { tuneParameters } from "./tune.js";

interface WaitOptions extends CommonOptions {
  readonly restart?: boolean;
  readonly deadline: number;
}

interface ChangeFlags extends WaitOptions {
  readonly yes?: boolean;
  readonly dryRun?: boolean;
  readonly confirmWithin?: number;
  readonly ifVersion?: number;
  readonly reason?: string;
}

interface Invocation {
  readonly context: CliContext;
  readonly session: Session;
  readonly outcome: SettingsChangeJson;
  readonly interrupted: AbortController;
}

async function begin(context: CliContext, options: CommonOptions & Partial<ChangeFlags>): Promise<Invocation> {
  if (options.restart === true && options.confirmWithin !== undefined)
    throw new CommandFailed(
      EXIT.usage,
      "conflicting_arguments",
      "--restart cannot be used together with --confirm-within, because the automatic rollback restarts no node",
      { hint: "add --restart to quorate config confirm" },
    );
  const { config, tls } = await openCluster(context, options);
  const outcome = emptyOutcome(options.dryRun === true);
  const interrupted = new AbortController();
  const session: Session = {
    config,
    sidecars: connectSidecars({ config, tls }, interrupted.signal),
    deadlineMs: options.deadline ?? 0,
    signal: interrupted.signal,
    report: stderrLines(context),
    warn: (warning) => {
      if (!outcome.warnings.includes(warning)) outcome.warnings.push(warning);
      writeLines(context.stderr, `warning: ${warning}`);
    },
  };
  return { context, session, outcome, interrupted };
}

export async function show(context: CliContext, version: number | null, options: CommonOptions): Promise<void> {
  const { session, outcome } = await begin(context, options);
  const shown = await showSettings(session, version);
  const json: SettingsShowJson = { schema: "quorate.config_show/1", ...shown, warnings: outcome.warnings };
  printResult(context, options, json, text.formatShown);
}

export async function history(context: CliContext, options: CommonOptions & { readonly limit: number }): Promise<void> {
  const { session, outcome } = await begin(context, options);
  const versions = await settingsHistory(session, options.limit);
  const json: SettingsHistoryJson = { schema: "quorate.config_history/1", versions, warnings: outcome.warnings };
  printResult(context, options, json, text.formatHistory);
}

export async function set(
  context: CliContext,
  assignments: readonly string[],
  options: ChangeFlags & { readonly unset?: readonly string[] },
): Promise<void> {
  const values = parseAssignments(assignments, options.unset ?? []);
  const invocation = await begin(context, options);
  await change(invocation, options, setParameters(invocation.session, values));
}

export async function apply(context: CliContext, file: string, options: ChangeFlags): Promise<void> {
  const invocation = await begin(context, options);
  const [name, stream] = file === "-" ? ["(standard input)", process.stdin] : [file, undefined];
  const content = await readDocumentText(name, stream);
  const { document, leftOut } = await parseDocumentFile(context, invocation.session.config, name, content);
  if (leftOut.length > 0)
    invocation.session.report(`not cluster-wide, so each node uses its own file's value: ${leftOut.join(", ")}`);
  await change(invocation, options, replaceDocument(invocation.session, document));
}

export async function edit(context: CliContext, options: ChangeFlags): Promise<void> {
  const invocation = await begin(context, options);
  const { session, outcome } = invocation;
  const editor = new SettingsEditor(context, session);
  try {
    await change(invocation, options, editor);
  } finally {
    const kept = await editor.finish(outcome.changed === true && !outcome.dry_run);
    if (kept !== null)
      session.report(
        `the edited file is kept: ${kept}\nnext: quorate config apply ${shellQuote(kept)} --dry-run compares it with ` +
          "the current settings",
      );
  }
}

export async function tune(context: CliContext, options: ChangeFlags): Promise<void> {
  const invocation = await begin(context, options);
  const proposer = tuneParameters(invocation.session, (tuning) => {
    invocation.outcome.tuning = tuning;
    const asks = options.yes !== true && options.dryRun !== true && tuning.managed_by === null;
    writeLines(asks || options.output === "json" ? context.stderr : context.stdout, `${formatTuning(tuning)}\n\n`);
  });
  const reason = options.reason === undefined ? TUNE_REASON : `${TUNE_REASON}: ${options.reason}`;
  await change(invocation, { ...options, reason }, proposer);
}

export async function rollback(context: CliContext, version: number | null, options: ChangeFlags): Promise<void> {
  const invocation = await begin(context, options);
  await change(invocation, options, restoreVersion(invocation.session, version));
}

export async function confirm(context: CliContext, version: number | null, options: WaitOptions): Promise<void> {
  const invocation = await begin(context, options);
  const { session, outcome } = invocation;
  await run(invocation, options, "confirmed", () => confirmSettings(session, version, requestOrigin(context), outcome));
}

function change(invocation: Invocation, flags: ChangeFlags, proposer: Proposer): Promise<void> {
  const { context, session, outcome } = invocation;
  const options = {
    author: requestOrigin(context),
    // The reason is stored in the WAL.
    reason: flags.reason === undefined ? null : redactText(flags.reason),
    confirmWithinMs: flags.confirmWithin ?? null,
    ifVersion: flags.ifVersion ?? null,
    dryRun: outcome.dry_run,
    approve: (base: Base) => approve(invocation, flags, base),
  };
  return run(invocation, flags, "stored", () => changeSettings(session, proposer, options, outcome));
}

async function approve({ context, session, outcome }: Invocation, flags: ChangeFlags, base: Base): Promise<void> {
  const asks = flags.yes !== true && !outcome.dry_run;
  // A prompt must follow the plan even if standard output is redirected.
  writeLines(asks || flags.output === "json" ? context.stderr : context.stdout, text.formatPlan(outcome, base));
  for (const warning of text.planWarnings(outcome, base, flags.confirmWithin !== undefined)) session.warn(warning);
  if (!asks) return;
  requireTerminal(context);
  const restart = flags.restart === true ? ", and restart the nodes that require it" : "";
  if (await context.prompter.confirm(`apply this change to cluster ${session.config.cluster}${restart}?`)) return;
  throw new SettingsRefused("not_confirmed", "the change was not confirmed", "run the command again to apply it");
}

async function run(
  invocation: Invocation,
  options: WaitOptions,
  verb: "stored" | "confirmed",
  command: () => Promise<void>,
): Promise<void> {
  const { context, session, outcome, interrupted } = invocation;
  let code = await withInterrupt(context, () => runToOutcome(session, outcome, command), interrupted);
  if (outcome.ok) {
    const restarts = await shouldRestart(invocation, options);
    printText(
      context,
      options,
      text.formatSuccess(outcome, verb, restarts || session.config.automatic?.reload === true),
    );
    if (restarts) code = await restartPending(invocation, options);
    if (outcome.restart?.ok === true) printText(context, options, formatAllResults(outcome.restart));
  }
  if (!outcome.ok) writeLines(context.stderr, text.formatFailure(outcome));
  if (options.output === "json") writeJson(context.stdout, outcome);
  context.exitWith(code);
}

/** Without a change there was no prompt, and the operator may have left the editor in order to cancel. */
async function shouldRestart(
  { context: { prompter }, outcome }: Invocation,
  { restart, yes }: ChangeFlags,
): Promise<boolean> {
  const { changed, confirm_by, pending_restart } = outcome;
  if (restart !== true || pending_restart.length === 0 || confirm_by !== null) return false;
  if (changed === true || yes === true || !prompter.isTty) return true;
  return prompter.confirm(`the settings are unchanged; restart ${pending_restart.join(", ")} for earlier changes?`);
}

/** A refused restart is a failure rather than a refusal, because the settings have changed. */
async function restartPending(
  { context, session, outcome }: Invocation,
  { deadline, yes }: ChangeFlags,
): Promise<ExitCode> {
  const options = { pending: true, yes, reason: `settings version ${outcome.version}` };
  const restart = await rollingRestart({ context, config: session.config, options, deadlineMs: deadline });
  outcome.restart = restart;
  if (restart.ok) return EXIT.done;
  outcome.ok = false;
  outcome.reason = `${formatAllResults(restart)}\nnext: quorate restart --all --pending`;
  return restart.interrupted ? EXIT.interrupted : EXIT.failed;
}
