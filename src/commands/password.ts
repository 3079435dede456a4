import { Option } from "commander";
import { requireNode } from "../admin_client/configuration/lookup.js";
import {
  readSuperuserPassword,
  restoreSuperuserPassword,
  type SuperuserLogin,
  warnIfPasswordRejected,
} from "../admin_client/connection/passwords.js";
import { CommandFailed, EXIT } from "../admin_client/errors.js";
import { requireClientTlsForNode } from "../admin_client/sidecars/certificates.js";
import { addCommonOptions, type CommonOptions, requireConfig } from "../cli/arguments/options.js";
import type { CliContext, RegisterCommand } from "../cli/context.js";
import { printResult } from "../cli/output/render.js";
import { readSecret } from "../cli/secret_input.js";
import type { ClusterConfig, NodeConfig } from "../config/cluster_config.js";
import { isOnThisHost } from "../config/hosts.js";
import { type PasswordChange, ROLES, type Role } from "../features/passwords/schema.js";
import { errorMessage } from "../platform/errors.js";

const EXAMPLES = `
Examples:
  export PGPASSWORD=$(sudo quorate password)     for psql "$(quorate uri)"; sudo quorate psql needs neither
  quorate password --rotate                      replace the generated passwords on all nodes
  quorate password --accept                      after ALTER ROLE: enter the superuser's new password, to store it
  sudo quorate password --restore                on the leader's host, after SQL or a dump has changed the password

Without an option and with --restore, it reads a local file that only root and the sidecar's user can access, and contacts
no other host. The other options send a request to the leader, and print no password. Open connections stay open.
Exit codes: 0 success, 1 password file missing or unreadable or change not confirmed, 3 no sidecar responded,
4 refused with no changes.`;

interface PasswordOptions extends CommonOptions {
  readonly restore?: true;
  readonly rotate?: Role | true;
  readonly accept?: true;
  readonly forget?: true;
  readonly force?: true;
}

const ACTIONS = ["restore", "rotate", "accept", "forget"];

export function registerPassword(login: SuperuserLogin, readInput = readSecret): RegisterCommand {
  return (program, context) => {
    const command = program
      .command("password")
      .description("print the superuser password on a cluster host, or rotate the passwords");
    for (const option of [
      new Option("--rotate [role]", "generate and distribute new passwords, or only that of this role").choices(ROLES),
      new Option("--accept", "store the superuser's current password, read from the terminal or standard input"),
      new Option("--forget", "store no superuser password, because another tool manages it"),
      new Option("--restore", "first reset the superuser's password to the stored one, if it was changed with SQL"),
    ])
      command.addOption(option.conflicts(ACTIONS.filter((name) => name !== option.name())));
    command.option("--force", "change the stored passwords even if a member is down").addHelpText("after", EXAMPLES);
    addCommonOptions(command).action(async (options: PasswordOptions) => {
      const config = await requireConfig(context, { config: options.config, secrets: "skip" });
      if (options.rotate ?? options.accept ?? options.forget) return change(context, config, options, readInput);
      if (options.force)
        throw new CommandFailed(EXIT.usage, "invalid_argument", "--force requires --rotate, --accept or --forget");
      const node = nodeFor(context, config, options);
      const password = await readSuperuserPassword(context, node);
      if (options.restore) await restoreSuperuserPassword(login, node, password);
      else await warnIfPasswordRejected(context, login, node, password);
      const user = node.postgres.superuser.user;
      printResult(context, options, { schema: "quorate.password/1", user, password }, () => password);
    });
  };
}

async function requirePassword(readInput: typeof readSecret): Promise<string> {
  const password = await readInput("Current password of the superuser: ").catch((error: unknown) => {
    throw new CommandFailed(EXIT.usage, "invalid_argument", `could not read the password: ${errorMessage(error)}`);
  });
  if (password !== "") return password;
  throw new CommandFailed(EXIT.usage, "missing_argument", "no password was entered", {
    hint: "to store none, use --forget",
  });
}

async function change(
  context: CliContext,
  config: ClusterConfig,
  options: PasswordOptions,
  readInput: typeof readSecret,
): Promise<void> {
  const { rotate, accept, force = false } = options;
  const tls = await requireClientTlsForNode(context, config, options.node);
  const request: PasswordChange =
    rotate === undefined
      ? { kind: "accept", password: accept ? await requirePassword(readInput) : null, force }
      : { kind: "rotate", role: rotate === true ? null : rotate, force };
  // Imported lazily, because printing the password needs no gRPC.
  const { changePasswords } = await import("../features/passwords/client.js");
  const { roles, skipped, pending } = await changePasswords({ config, tls }, request);
  const ok = pending.length === 0 || force;
  const done = rotate === undefined ? (accept ? "stored" : "no longer stored") : "rotated";
  const lines = [
    ...roles.map((role) => `${role} password: ${done}${pending.length === 0 ? " on all members" : ""}`),
    ...skipped.map(({ role, reason }) => `${role} password: unchanged, because ${reason}`),
    ...pending.map((id) => `warning: ${id} has not confirmed the change, and receives it when it follows the leader`),
  ];
  const json = { schema: "quorate.password_change/1", cluster: config.cluster, ok, changed: roles, skipped, pending };
  printResult(context, options, json, () => lines.join("\n"));
  context.exitWith(ok ? EXIT.done : EXIT.failed);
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
