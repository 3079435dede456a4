import { resolve } from "node:path";
import { CommandFailed, EXIT } from "../admin_client/errors.js";
import { addOutputOption, type OutputFormat } from "../cli/arguments/options.js";
import type { RegisterCommand } from "../cli/context.js";
import { printResult } from "../cli/output/render.js";
import { errorCodeOf } from "../core/failure.js";
import type { CommitGuardJson } from "../features/installation/schema.js";
import { errorMessage } from "../platform/errors.js";

const EXAMPLES = `
Examples:
  sudo quorate commit-guard install
  sudo quorate commit-guard install --bin-dir /usr/lib/postgresql/18/bin

Needs a C compiler, make and PostgreSQL's server headers. The module is tested on a temporary server first. Running
servers are not affected: PostgreSQL loads the module at its next start, unless \`postgres.commit_guard\` is false.
The packages include modules, so this command is needed only if none of them fits, or after an installation by npm.`;

const TEST_EXAMPLES = `
Examples:
  quorate commit-guard test
  quorate commit-guard test /tmp/quorate_commit_guard.so --bin-dir /usr/lib/postgresql/18/bin`;

const NEXT =
  "next: repeat this on every data node. If the cluster is running, then run quorate restart --all --pending";
const SCHEMA = "quorate.commit_guard/1";

type Result = Pick<CommitGuardJson, "path" | "postgres" | "changed">;

interface CommitGuardActions {
  readonly install: (binDir: string | null) => Promise<Result>;
  readonly test: (binDir: string | null, file: string | null) => Promise<Result>;
}

interface Options {
  readonly binDir?: string;
  readonly output: OutputFormat;
}

const absolute = (path: string | undefined) => (path === undefined ? null : resolve(path));

const failWith = (code: string, what: string) => (error: unknown) => {
  throw new CommandFailed(EXIT.failed, errorCodeOf(error, code), `${what}: ${errorMessage(error)}`);
};

export function registerCommitGuard({ install, test }: CommitGuardActions): RegisterCommand {
  return (program, context) => {
    const parent = program.command("commit-guard").description("manage the module that protects cancelled commits");
    const subcommand = (name: string) =>
      addOutputOption(
        parent
          .command(name)
          .option(
            "--bin-dir <dir>",
            "directory of the PostgreSQL binaries (default: from PATH, or the newest version)",
          ),
      );
    subcommand("install")
      .description("build, test and install the commit guard on this host")
      .addHelpText("after", EXAMPLES)
      .action(async ({ binDir, output }: Options) => {
        const result = await install(absolute(binDir)).catch(
          failWith("install_failed", "could not install the commit guard"),
        );
        const state = result.changed ? "installed" : "is up to date";
        const text = `${result.path} ${state}, tested with PostgreSQL ${result.postgres}\n${NEXT}`;
        printResult(context, { output }, { schema: SCHEMA, ...result }, () => text);
      });
    subcommand("test")
      .description("test the commit guard on a temporary server")
      .argument("[file]", "file of the module (default: the installed one, then the package's)")
      .addHelpText("after", TEST_EXAMPLES)
      .action(async (file: string | undefined, { binDir, output }: Options) => {
        const result = await test(absolute(binDir), absolute(file)).catch(
          failWith("commit_guard_failed", "the test of the commit guard failed"),
        );
        const text = `${result.path} works with PostgreSQL ${result.postgres}`;
        printResult(context, { output }, { schema: SCHEMA, ...result }, () => text);
      });
  };
}
