import type { Command } from "commander";
import { type ClientOptions, clientUri, requireClusterUri } from "../../admin/connection/client_uri.js";
import { writeLines } from "../../admin/context.js";
import { addClientOptions, addCommonOptions, type CommonOptions, requireConfig } from "../arguments/options.js";
import type { CliContext } from "../context.js";
import { writeJson } from "../output/render.js";

const EXAMPLES = `
Examples:
  quorate uri                                    list all members, among which libpq finds the primary
  quorate uri -U shop_app -d shop
  pg_dump "$(quorate uri -d shop)"               with PGPASSWORD or ~/.pgpass

The URI contains no password; quorate password prints the superuser password.
Exit codes: 0 success, 1 the cluster is not bootstrapped yet, 3 no sidecar responded.`;

export function registerUri(program: Command, context: CliContext): void {
  const command = program
    .command("uri")
    .description("print the multi-host connection string (DSN) for the primary")
    .addHelpText("after", EXAMPLES);
  addCommonOptions(addClientOptions(command), "node whose certificate to use; all nodes are queried").action(
    async (_: unknown, self: Command) => {
      const options = self.opts<CommonOptions & ClientOptions>();
      const config = await requireConfig(context, { config: options.config, secrets: "skip" });
      const uri = clientUri(await requireClusterUri(context, config, options.node), options);
      if (options.output === "json")
        writeJson(context.stdout, { schema: "quorate.uri/1", cluster: config.cluster, uri });
      else writeLines(context.stdout, uri);
    },
  );
}
