import type { Command } from "commander";
import { requireNode } from "../../admin/configuration/lookup.js";
import { passwordOf, restore, type SuperuserLogin, warnIfRefused } from "../../admin/connection/passwords.js";
import { writeLines } from "../../admin/context.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { isOnThisHost } from "../../config/hosts.js";
import { addCommonOptions, type CommonOptions, requireConfig } from "../arguments/options.js";
import type { CliContext, RegisterCommand } from "../context.js";
import { writeJson } from "../output/render.js";

const EXAMPLES = `
Examples:
  export PGPASSWORD=$(sudo quorate password)     for psql "$(quorate uri)"; sudo quorate psql needs neither

  sudo quorate password --restore                on the leader's host, after SQL or a dump has changed the password

It reads a file of this host that only root and the sidecar's user may read, and asks no other machine.
Exit codes: 0 printed, 1 there is none here, or you may not read it; 4 --restore on the host of a follower.`;

interface PasswordOptions extends CommonOptions {
  readonly restore: boolean;
}

export function registerPassword(login: SuperuserLogin): RegisterCommand {
  return (program, context) => {
    const command = program
      .command("password")
      .description("print the password of the superuser, on a host of the cluster")
      .option("--restore", "first make it the superuser's again, if it was changed by SQL", false)
      .addHelpText("after", EXAMPLES);
    addCommonOptions(command).action(async (_: unknown, self: Command) => {
      const options = self.opts<PasswordOptions>();
      const config = await requireConfig(context, { config: options.config, secrets: "skip" });
      const node = nodeFor(context, config, options);
      const password = await passwordOf(context, node);
      if (options.restore) await restore(login, node, password);
      else await warnIfRefused(context, login, node, password);
      const user = node.postgres.superuser.user;
      if (options.output === "json") writeJson(context.stdout, { schema: "quorate.password/1", user, password });
      else writeLines(context.stdout, password);
    });
  };
}

/** All nodes keep the same password. So without a name any one of this host does, unless Postgres is to be changed. */
function nodeFor(context: CliContext, config: ClusterConfig, { node, restore }: PasswordOptions): NodeConfig {
  const here = config.nodes.filter(({ host }) => isOnThisHost(host, context.hosts));
  const [first, another] = here;
  const isNamed = node !== undefined || (context.env.QUORATE_NODE ?? "") !== "";
  return isNamed || restore || first === undefined || another === undefined
    ? requireNode(context, config, node)
    : first;
}
