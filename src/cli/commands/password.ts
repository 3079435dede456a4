import type { Command } from "commander";
import { passwordOf } from "../../admin/connection/passwords.js";
import { writeLines } from "../../admin/context.js";
import { CommandFailed, EXIT } from "../../admin/errors.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { isOnThisHost } from "../../config/hosts.js";
import { socketFolder } from "../arguments/client_uri.js";
import { addCommonOptions, type CommonOptions, requireConfig, requireNode } from "../arguments/options.js";
import type { CliContext, RegisterCommand } from "../context.js";
import { writeJson } from "../output/render.js";

const EXAMPLES = `
Examples:
  export PGPASSWORD=$(sudo quorate password)     for psql "$(quorate uri)"; sudo quorate psql needs neither

  sudo quorate password --restore                on the leader's host, after SQL or a dump has changed the password

It reads a file of this host that only root and the sidecar's user may read, and asks no other machine.
Exit codes: 0 printed, 1 there is none here, or you may not read it; 4 --restore on the host of a follower.`;

/** Where Postgres of this host lets the superuser in without a password. */
interface SuperuserPlace {
  readonly socketDir: string;
  readonly port: number;
  readonly superuser: string;
}

/** What the command needs of Postgres on this host. */
export interface SuperuserLogin {
  /** False only if Postgres surely refuses the password. @throws if it cannot be asked. */
  letsIn(place: SuperuserPlace, password: string): Promise<boolean>;
  /** False: this Postgres follows. */
  putInForce(place: SuperuserPlace, password: string): Promise<boolean>;
}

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

function placeOf(node: NodeConfig): SuperuserPlace {
  return { socketDir: socketFolder(node), port: node.postgres.port, superuser: node.postgres.superuser.user };
}

async function restore(login: SuperuserLogin, node: NodeConfig, password: string): Promise<void> {
  const isDone = await login.putInForce(placeOf(node), password).catch((error: Error) => {
    throw new CommandFailed(
      EXIT.failed,
      "password_not_restored",
      `the password could not be restored: ${error.message}`,
    );
  });
  if (isDone) return;
  throw new CommandFailed(
    EXIT.refused,
    "not_leader",
    `${node.id} follows, and only the leader can change a password: run this command on its host, which quorate status names`,
  );
}

async function warnIfRefused(
  { stderr }: CliContext,
  login: SuperuserLogin,
  node: NodeConfig,
  password: string,
): Promise<void> {
  // If this Postgres does not run, it says nothing for or against the password.
  if (await login.letsIn(placeOf(node), password).catch(() => true)) return;
  writeLines(
    stderr,
    "warning: Postgres refuses this password: the superuser's login was changed by SQL, as a dump of another Postgres does; next: use the new one, or put this one in force again on the leader's host: sudo quorate password --restore",
  );
}
