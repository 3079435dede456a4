import type { Command } from "commander";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import { LOGIN_VARIABLES, restoreClientSettings, warnAboutPassword } from "../../cli/arguments/client_login.js";
import { addCommonOptions } from "../../cli/arguments/options.js";
import { collect } from "../../cli/arguments/values.js";
import type { CliContext } from "../../cli/context.js";
import { errorCodeOf } from "../../core/failure.js";
import { runCheck, runCutover, runFinish, runSourceLost, runStart, runStatus } from "./command/actions.js";
import { type Action, type MigrationCommandOptions, reportingWaits } from "./command/invocation.js";
import { runVerify } from "./command/verify.js";
import { MigrationRefused } from "./service/error.js";
import { sourceAddress } from "./service/source_address.js";

const EXAMPLES = `
Examples:
  export QUORATE_CONFIG=/etc/quorate/new.yaml    the target cluster, which is empty
  quorate migrate check postgresql://postgres@10.0.0.1,10.0.0.2/     preflight checks; changes nothing
  quorate migrate start postgresql://postgres@10.0.0.1,10.0.0.2/     copies everything while applications write
  quorate migrate status --wait                     waits until the copy is complete and replication lag is low
  quorate migrate verify                            compares all tables by checksum while applications write
  quorate migrate switch                            cutover: writes pause briefly, then the target serves
  quorate migrate back                              rollback, with everything written since the cutover
  quorate migrate end                               ends the migration and reverse replication

The source is any PostgreSQL 15 or later: a Quorate cluster, a single server or a managed service. Its password comes from
PGPASSWORD or ~/.pgpass. docs/operations/online-migration.md describes a major version upgrade.

Exit codes: 0 done, 1 failed (verify: not passed), 3 no sidecar answered, 4 refused, with nothing left half done.`;

export function registerMigration(program: Command, context: CliContext): void {
  const migrationCommand = program
    .command("migrate")
    .description("migrate all databases online to another cluster (major version upgrade)")
    .addHelpText("after", EXAMPLES);
  const add = (name: string, text: string, action: Action): Command => {
    const command = migrationCommand.command(name).description(text);
    command.argument("[source]", "connection string of the source (default: the one given to migrate start)");
    return addCommonOptions(command, "node whose certificate to use").action(
      async (source: string | undefined, options: MigrationCommandOptions) => {
        restoreClientSettings(context, LOGIN_VARIABLES);
        if (source !== undefined)
          warnAboutPassword(
            context,
            "the source connection string",
            source,
            "set PGPASSWORD, or use ~/.pgpass (mode 600)",
          );
        try {
          const address = source === undefined ? undefined : sourceAddress(source, context.originalEnv);
          await reportingWaits(`quorate migrate ${name}`, { context, options, address }, action);
        } catch (error) {
          fail(error);
        }
      },
    );
  };
  add("check", "run preflight checks: report blockers and objects that would not be migrated", runCheck);
  add("start", "copy roles, schemas and rows, and start logical replication", runStart)
    .option("--resync", "drop the copy on the target and copy everything again")
    .option("--convert", "convert the databases to the encoding and locale of the target");
  add("status", "show copy progress, replication lag and errors", runStatus).option(
    "--wait",
    "wait until the copy is complete and replication lag is low",
  );
  add("verify", "compare all tables by checksum at one consistent point", runVerify);
  const cutovers = [
    add("switch", "cut over to the target", (invocation) =>
      (invocation.options.sourceLost === true ? runSourceLost : runCutover("switch"))(invocation),
    )
      .option(
        "--source-lost",
        "cut over although the source is permanently lost; with --force, even if the copy is incomplete",
      )
      .option("-y, --yes", "confirm --source-lost without a prompt"),
    add("back", "roll back to the source, with everything written since the cutover", runCutover("back")).option(
      "--discard-schema-changes",
      "roll back despite schema changes on the target, which are not applied to the source",
    ),
  ];
  for (const cutover of cutovers) addCutoverOptions(cutover);
  for (const command of migrationCommand.commands.filter((each) => ["check", "start", "switch"].includes(each.name())))
    command.option(
      "--accept <finding>",
      "proceed despite an overridable finding, given as CODE or CODE:OBJECT; repeatable",
      collect,
    );
  add("end", "end the migration after the cutover; no rollback is possible afterwards", runFinish("end"));
  add("cancel", "cancel the migration and restore the settings of the source", runFinish("cancel"));
}

function addCutoverOptions(command: Command): void {
  command
    .option("--deadline <duration>", "cancel the cutover if writes are blocked for longer than this", "5s")
    .option("--no-verify", "do not compare the rows first (default: compare up to 1 GB of tables)")
    .option("--force", "terminate long transactions behind quorate pooler, instead of refusing");
}

function fail(error: unknown): never {
  if (error instanceof MigrationRefused)
    throw new CommandFailed(EXIT.refused, errorCodeOf(error, "refused"), `refused: ${error.message}`);
  // A TypeError is a bug. Other errors come from PostgreSQL, its client programs or the network.
  if (!(error instanceof Error) || error instanceof TypeError || error instanceof CommandFailed) throw error;
  throw new CommandFailed(EXIT.failed, errorCodeOf(error, "migration_failed"), `failed: ${error.message}`, {
    hint: "fix the cause and repeat the command",
    layout: "open",
  });
}
