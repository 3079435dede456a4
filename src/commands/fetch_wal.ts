import type { Command } from "commander";
import { CommandFailed, EXIT } from "../admin_client/errors.js";
import type { CliContext } from "../cli/context.js";
import { errorMessage } from "../platform/errors.js";

const HELP = `
Examples:
  quorate fetch-wal %f -- cp /archive/%f %p
  quorate fetch-wal %f -- pgbackrest --stanza=shop archive-get %f %p

Use this as restore_command when you restore a backup manually. The archive can hold WAL that a former leader wrote
after its successor's timeline had branched off. This command refuses that WAL, which PostgreSQL would otherwise replay
if a segment of the newer timeline is missing. quorate restore does the same by itself.

Exit codes: 0 fetched, 1 not in the archive or refused, 255 failure, which makes recovery fail instead of ending early.`;

type Fetch = (request: {
  readonly dataDir: string;
  readonly file: string;
  readonly command: readonly [string, ...string[]];
  readonly notFoundCode: number;
}) => Promise<boolean>;

export function registerFetchWal(fetch: Fetch) {
  return (program: Command, context: CliContext): void => {
    program
      .command("fetch-wal")
      .description("restore_command for a manual recovery: fetch a file, unless it is beyond a timeline's branch point")
      .argument("<file>", "name of the requested file: %f")
      .argument("<program>", "program that fetches the file, after --")
      .argument("[arguments...]", "arguments of the program")
      .option("--not-found-code <code>", "exit code of the program for a file that is not in the archive", "1")
      .addHelpText("after", HELP)
      .action(async (file: string, name: string, args: string[], options: { notFoundCode: string }) => {
        const failed = (detail: string) =>
          new CommandFailed(EXIT.recoveryMustFail, "fetch_failed", `could not fetch ${file}: ${detail}`);
        if (!/^[1-9]\d{0,2}$/.test(options.notFoundCode)) throw failed("--not-found-code is not an exit code");
        const request = { dataDir: ".", file, notFoundCode: Number(options.notFoundCode) };
        const isFetched = await fetch({ ...request, command: [name, ...args] }).catch((error: unknown) => {
          throw failed(errorMessage(error));
        });
        if (!isFetched) context.exitWith(EXIT.failed);
      });
  };
}
