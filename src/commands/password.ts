import { requireNode } from "../admin_client/configuration/lookup.js";
import {
  readSuperuserPassword,
  restoreSuperuserPassword,
  type SuperuserLogin,
  warnIfPasswordRejected,
} from "../admin_client/connection/passwords.js";
import { addCommonOptions, type CommonOptions, requireConfig } from "../cli/arguments/options.js";
import type { CliContext, RegisterCommand } from "../cli/context.js";
import { printResult } from "../cli/output/render.js";
import type { ClusterConfig, NodeConfig } from "../config/cluster_config.js";
import { isOnThisHost } from "../config/hosts.js";

const EXAMPLES = `
Examples:
  export PGPASSWORD=$(sudo quorate password)     for psql "$(quorate uri)"; sudo quorate psql needs neither
  sudo quorate password --restore                on the leader's host, after SQL or a dump has changed the password

Reads a local file that only root and the sidecar's user can access, and contacts no other host.
Exit codes: 0 success, 1 password file missing or unreadable, 4 --restore on a follower's host.`;

interface PasswordOptions extends CommonOptions {
  readonly restore: boolean;
}

export function registerPassword(login: SuperuserLogin): RegisterCommand {
  return (program, context) => {
    const command = program
      .command("password")
      .description("print the superuser password; run on a cluster host")
      .option("--restore", "first reset the superuser's password to the stored one, if it was changed with SQL", false)
      .addHelpText("after", EXAMPLES);
    addCommonOptions(command).action(async (options: PasswordOptions) => {
      const config = await requireConfig(context, { config: options.config, secrets: "skip" });
      const node = nodeFor(context, config, options);
      const password = await readSuperuserPassword(context, node);
      if (options.restore) await restoreSuperuserPassword(login, node, password);
      else await warnIfPasswordRejected(context, login, node, password);
      const user = node.postgres.superuser.user;
      printResult(context, options, { schema: "quorate.password/1", user, password }, () => password);
    });
  };
}

/**
 * All nodes store the same password, so any local node will do, except for --restore, which modifies a specific server.
 */
function nodeFor(context: CliContext, config: ClusterConfig, { node, restore }: PasswordOptions): NodeConfig {
  const localNodes = config.nodes.filter(({ host }) => isOnThisHost(host, context.hosts));
  const [first, another] = localNodes;
  const isNamed = node !== undefined || (context.env.QUORATE_NODE ?? "") !== "";
  return isNamed || restore || first === undefined || another === undefined
    ? requireNode(context, config, node)
    : first;
}
