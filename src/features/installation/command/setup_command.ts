import { resolve } from "node:path";
import { type Command, Option } from "commander";
import { addOutputOption, type OutputFormat } from "../../../cli/arguments/options.js";
import { parseDurationOption } from "../../../cli/arguments/values.js";
import type { CliContext, RegisterCommand } from "../../../cli/context.js";
import { printResult, renderFields } from "../../../cli/output/render.js";
import type { SetupJson } from "../schema.js";
import { systemdHost } from "./host.js";
import { setUpHost } from "./setup.js";

const EXAMPLES = `
Examples:
  quorate setup n1 --disable-postgresql --wait 30m    set up a host of a new cluster from the bundle in ./n1
  quorate setup n4                                    set up a host without waiting for the others

Run it as root. It checks the bundle, the host's address, the PostgreSQL binaries and the ports. It then installs the
files in /etc/quorate, sets QUORATE_NODE in /etc/default/quorate, and enables and starts quorate.service. Once the
cluster is bootstrapped, it sets \`founded: true\` in the installed file. It replaces no other configuration,
certificate or key, and can be repeated.

Debian's package starts an empty PostgreSQL cluster on port 5432. --disable-postgresql stops and masks such a service
and keeps its files. It refuses a server that has databases, tables, roles or clients.

Exit codes: 0 success, 1 failure (see the message), 4 refused with no changes, 78 invalid bundle or configuration.`;

interface SetupOptions {
  readonly disablePostgresql?: true;
  readonly start: boolean;
  readonly wait?: number;
  readonly output: OutputFormat;
}

export function registerSetup(host = systemdHost()): RegisterCommand {
  return (program: Command, context: CliContext): void => {
    const command = program
      .command("setup")
      .description("install a bundle from quorate init on this host, and start the service")
      .argument("<bundle>", "directory with this host's copy of bundles/NODE")
      .option("--disable-postgresql", "stop and mask an empty PostgreSQL service that occupies the port")
      .option("--wait <duration>", "wait this long for the bootstrap, to set `founded: true`", parseDurationOption)
      .addOption(new Option("--no-start", "do not enable or start the service").conflicts("wait"));
    addOutputOption(command)
      .addHelpText("after", EXAMPLES)
      .action(async (bundle: string, options: SetupOptions) => {
        const result = await setUpHost(context, host, {
          bundle,
          disablePostgres: options.disablePostgresql === true,
          start: options.start,
          waitMs: options.wait ?? null,
        });
        printResult(context, options, result, () => render(result, resolve(bundle)));
      });
  };
}

function render(
  { cluster, node, config, postgres, started, bootstrapped, founded }: SetupJson,
  bundle: string,
): string {
  const missing = bootstrapped ? "not set: set it on every host" : "not set: repeat this command after the bootstrap";
  return [
    renderFields([
      ["node", `${node} of cluster ${cluster}`],
      ["configuration", config],
      ["PostgreSQL", postgres ?? "none (witness)"],
      ["quorate.service", started ? "enabled and running" : "not started (--no-start)"],
      ["founded: true", founded ? "set" : missing],
    ]),
    "",
    `next: check the cluster with \`quorate status\`${founded ? `, and delete the bundle directory ${bundle}, which contains a private key` : ""}`,
  ].join("\n");
}
