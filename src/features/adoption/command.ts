import type { Command } from "commander";
import { type UserTerminal, writeLines } from "../../admin/context.js";
import { CommandFailed, EXIT, errorCodeOf } from "../../admin/errors.js";
import { requireClientTlsForNode } from "../../admin/sidecars/certificates.js";
import { DEFAULT_REASON, exitCodeOf, formatRefusal } from "../../admin/sidecars/requests.js";
import type { AdoptJson, Refusal } from "../../api/operation_schemas.js";
import { terminalPrompter } from "../../cli/arguments/confirmation.js";
import {
  addCommonOptions,
  type CommonOptions,
  PASSFILE_LINE,
  requireConfig,
  warnAboutPassword,
} from "../../cli/arguments/options.js";
import type { CliContext } from "../../cli/context.js";
import { writeJson } from "../../cli/output/render.js";
import { parseDuration } from "../../config/units.js";
import type { AdoptionPlan } from "../../core/messages/admin_requests.js";
import { inKubernetes } from "../../platform/deployment.js";
import { adopt } from "./command/adopt.js";

const EXAMPLES = `
Examples:
  sudo -u postgres quorate adopt --plan /var/lib/postgresql/15/main > quorate.yaml
                                            generate a configuration from the server's settings, ports and pg_hba.conf
  quorate adopt --plan 'host=10.0.0.1 user=postgres passfile=/root/plan.pgpass' > quorate.yaml
                                            the same from another host; the password file needs mode 600 and a line
                                            ${PASSFILE_LINE}
  quorate adopt --dry-run -c quorate.yaml   show the plan for each node and any blockers, without making changes
  quorate adopt -c quorate.yaml             prompt, then make the existing primary the first leader
  quorate adopt --yes -c quorate.yaml       skip the prompt, for scripts

If Patroni manages the server, --plan also translates its configuration, as quorate config import does. Given a data
directory, it finds the file of that node itself.

Start the sidecars on all nodes first, next to the running servers. The data is converted in place, not copied. Existing
standbys become followers, and empty nodes are cloned. Write downtime is a few seconds, or longer if PostgreSQL is slow
to shut down.

Before anything is stopped, and also with --dry-run, the command creates Quorate's roles, schema and tables on the
primary in a transaction that it rolls back. If an extension or event trigger rejects this, the command names it.

Exit codes: 0 success, 1 outcome unknown (see the message), 3 no sidecar responded, 4 refused with no changes,
130 interrupted (the message states whether the request continues).`;

const PASSFILE_HINT = `use passfile=FILE, where FILE is owned by you, has mode 600 and contains ${PASSFILE_LINE}`;

interface AdoptOptions extends CommonOptions {
  readonly plan?: string;
  readonly patroni?: readonly string[];
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly emptyUnlogged?: boolean;
  readonly waitForClones?: boolean;
  readonly deadline: string;
  readonly reason: string;
}

export function registerAdopt(
  program: Command,
  context: CliContext,
  person: UserTerminal = { interrupts: process, prompter: terminalPrompter() },
): void {
  const command = program
    .command("adopt")
    .description("convert an existing PostgreSQL cluster in place, with its primary as the first leader")
    .option("--plan <source>", "print a quorate.yaml for the server with this data directory or connection string")
    .option("--patroni <path...>", "with --plan: the Patroni configuration of each node, that server's first")
    .option("--dry-run", "show the plan without making changes")
    .option("-y, --yes", "skip the confirmation prompt; required without a terminal")
    .option(
      "--empty-unlogged",
      "allow unlogged tables to be emptied, which happens when PostgreSQL starts as a standby",
    )
    .option("--wait-for-clones", "allow writes to block until empty nodes are cloned; required without standbys")
    .option("--deadline <duration>", "time to wait for the leader; the adoption continues after the timeout", "5m")
    .option("--reason <text>", "reason to record in the logs and the history", DEFAULT_REASON)
    .addHelpText("after", EXAMPLES);
  addCommonOptions(command, "node whose certificate to use; the request goes to the primary's node").action(
    async (_: unknown, self: Command) => {
      const options = self.opts<AdoptOptions>();
      if (options.patroni !== undefined && options.plan === undefined)
        throw new CommandFailed(EXIT.usage, "missing_argument", "--patroni requires --plan. Hint: add --plan SOURCE.");
      return options.plan === undefined ? run(context, options, person) : plan(context, options.plan, options);
    },
  );
}

/** Generates a configuration, and therefore needs neither a configuration nor a sidecar. */
export async function plan(context: CliContext, source: string, { output, patroni = [] }: AdoptOptions): Promise<void> {
  const { planAdoption, stdout } = context;
  if (planAdoption === undefined)
    throw new CommandFailed(EXIT.failed, "not_implemented", "this build cannot inspect a PostgreSQL server");
  warnAboutPassword(context, "--plan", source, PASSFILE_HINT);
  const config = await planAdoption(source, patroni).catch((error: Error) => {
    throw new CommandFailed(EXIT.failed, errorCodeOf(error, "inspection_failed"), error.message);
  });
  if (output === "json") writeJson(stdout, { schema: "quorate.adopt_plan/1", config });
  else writeLines(stdout, config.trimEnd());
}

async function run(context: CliContext, options: AdoptOptions, person: UserTerminal): Promise<void> {
  const deadlineMs = parseDuration(options.deadline);
  if (deadlineMs === undefined)
    throw new CommandFailed(
      EXIT.usage,
      "invalid_argument",
      `invalid --deadline ${options.deadline}: expected a duration such as 30s, 5m or 1h`,
    );
  const config = await requireConfig(context, { config: options.config, secrets: "skip" });
  const tls = await requireClientTlsForNode(context, config, options.node);
  const showPlan = (adoptionPlan: AdoptionPlan) =>
    writeLines(options.output === "json" ? context.stderr : context.stdout, formatPlan(adoptionPlan));
  const json = await adopt(context, { config, tls }, { ...options, deadlineMs, showPlan }, person);
  if (json === null) return context.exitWith(EXIT.interrupted);
  report(context, options, json);
}

const NODE_ACTION_TEXT = {
  leads: "primary, becomes the leader and keeps its data",
  follows: "standby, becomes a follower and keeps its data",
  clones: "empty, will be cloned from the leader",
} as const;

function formatPlan({ systemIdentifier, term, nodes, toDo = [] }: AdoptionPlan): string {
  const lines = nodes.map(({ id, does }) => `  ${id}  ${NODE_ACTION_TEXT[does]}`);
  const steps = toDo.map(({ reason, nextStep }) => `  ${reason}\n    ${nextStep}`);
  return [
    `plan for PostgreSQL system identifier ${systemIdentifier}, starting with term ${term}:`,
    ...lines,
    ...(steps.length === 0 ? [] : [`${steps.length === 1 ? "1 problem" : `${steps.length} problems`} to fix first:`]),
    ...steps,
  ].join("\n");
}

function report(context: CliContext, { output }: AdoptOptions, json: AdoptJson): void {
  const { ok, leader, term, refusal, reason, took_ms, dry_run } = json;
  context.exitWith(exitCodeOf(json));
  if (output === "json") writeJson(context.stdout, json);
  const message = ok
    ? dry_run
      ? "dry run: nothing was changed"
      : `${leader} is the leader in term ${term} (took ${took_ms} ms)\n${formatNextSteps(leader)}`
    : refusal !== null
      ? refusalText(refusal, output !== "json" && (json.plan?.to_do?.length ?? 0) > 0)
      : (reason ?? "the outcome of the adoption is unknown. Hint: run quorate status");
  writeLines(output === "json" || !ok ? context.stderr : context.stdout, message);
}

function formatNextSteps(leader: string | null): string {
  return [
    "next: check the followers with quorate status, and see docs/installation/existing-cluster.md#what-changes",
    "  The standbys' old replication slots remain, and retain WAL until the cluster becomes degraded. On the " +
      `host of ${leader}, this command prints a statement to drop each inactive slot. Run them, except for slots ` +
      "used by backups:",
    `  ${inKubernetes() ? `kubectl exec ${leader} --` : "sudo"} quorate psql -- -Atc "${IDLE_SLOTS}"`,
  ].join("\n");
}

const IDLE_SLOTS =
  "select format('select pg_drop_replication_slot(%L);', slot_name) from pg_replication_slots " +
  "where slot_type = 'physical' and not active and not starts_with(slot_name, 'quorate_')";

/** @param listedInPlan the printed plan already lists all blockers. */
function refusalText(refusal: Refusal, listedInPlan: boolean): string {
  return listedInPlan
    ? "refused, nothing was changed: fix the problems listed in the plan, then repeat the command"
    : formatRefusal(refusal, "nothing was changed");
}
