import type { Command } from "commander";
import { type ClientOptions, requireClusterUri, uriFor } from "../../admin/connection/client_uri.js";
import { writeLines } from "../../admin/context.js";
import { addClientOptions, addCommonOptions, type CommonOptions, requireConfig } from "../arguments/options.js";
import type { CliContext } from "../context.js";
import { writeJson } from "../output/render.js";

const EXAMPLES = `
Examples:
  quorate uri                                    all members; libpq finds the leader among them
  quorate uri -U shop_app -d shop
  pg_dump "$(quorate uri -d shop)"               with PGPASSWORD, or a ~/.pgpass

It holds no password: quorate password prints that of the superuser.
Exit codes: 0 printed, 1 there is no cluster yet, 3 no sidecar answered.`;

export function registerUri(program: Command, context: CliContext): void {
  const command = program
    .command("uri")
    .description("print the address for clients, which finds the leader")
    .addHelpText("after", EXAMPLES);
  addCommonOptions(addClientOptions(command), "the node whose certificate to use; all nodes are asked").action(
    async (_: unknown, self: Command) => {
      const options = self.opts<CommonOptions & ClientOptions>();
      const config = await requireConfig(context, { config: options.config, secrets: "skip" });
      const uri = uriFor(await requireClusterUri(context, config, options.node), options);
      if (options.output === "json")
        writeJson(context.stdout, { schema: "quorate.uri/1", cluster: config.cluster, uri });
      else writeLines(context.stdout, uri);
    },
  );
}
