import { dirname, join, relative, resolve } from "node:path";
import { type Command, InvalidArgumentError } from "commander";
import { WHICH_CONFIG } from "../../admin/configuration/lookup.js";
import { writeLines } from "../../admin/context.js";
import { CommandFailed, codeOf, EXIT } from "../../admin/errors.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { isNodeName, NAME_RULE } from "../../core/ruleset/node_names.js";
import { explain } from "../../platform/errors.js";
import type { FolderResult, Written } from "../../tls/folder.js";
import { addOutputOption, type OutputFormat, requireConfig } from "../arguments/options.js";
import type { CliContext } from "../context.js";
import { renderTable, writeJson } from "../output/render.js";

const FOLDER = "quorate-tls";
const DAYS = 365;
const DAYS_MAX = 3650;

const EXAMPLES = `
Examples:
  quorate tls init -c quorate.yaml                  an authority, and certificates for all nodes and one administrator
  quorate tls init -c quorate.yaml --node n4        one for a node that is added later
  quorate tls init -c quorate.yaml --pooler         one for quorate pooler, on the hosts of applications
  quorate tls init -c quorate.yaml --renew          new ones for all, from the same authority
  quorate tls init -c quorate.yaml --renew --node n1 --days 90

It writes DIR/ca.crt and DIR/ca.key, DIR/nodes/ID and DIR/admin. Copy DIR/nodes/n1 to n1 as the folder that \`tls\` in
quorate.yaml names (\`tls: { ca: tls/ca.crt, cert: tls/tls.crt, key: tls/tls.key }\` is relative to the file), and DIR/admin to
where people run \`quorate status\`. Keep DIR itself away from the nodes: with ca.key anybody can pass for any node.
An existing authority is never overwritten, an existing certificate only with --renew. Sidecars read their files again
within ten seconds, without a restart.`;

interface InitOptions {
  readonly config: string;
  readonly dir?: string;
  readonly node?: readonly string[];
  readonly pooler?: true;
  readonly renew?: true;
  readonly days: number;
  readonly output: OutputFormat;
}

export function registerTlsInit(program: Command, context: CliContext): void {
  const tls = program.command("tls").description("certificates for the connections between sidecars");
  const init = tls
    .command("init")
    .description("make a certificate authority (CA) and certificates, if you have none")
    .option("-c, --config <file>", WHICH_CONFIG)
    .option("--dir <dir>", `where to write them (default: ${FOLDER} beside the configuration)`)
    .option("--node <id...>", "only for these nodes")
    .option("--pooler", "only one for the hosts where quorate pooler runs: it gives no order")
    .option("--renew", "replace existing certificates")
    .option("--days <n>", "how long certificates are valid", parseDays, DAYS);
  addOutputOption(init)
    .addHelpText("after", EXAMPLES)
    .action((options: InitOptions) => tlsInit(context, options));
}

function parseDays(text: string): number {
  const days = Number(text);
  if (!Number.isInteger(days) || days < 1 || days > DAYS_MAX)
    throw new InvalidArgumentError(`write a whole number from 1 to ${DAYS_MAX}`);
  return days;
}

async function tlsInit(context: CliContext, options: InitOptions): Promise<void> {
  const config = await requireConfig(context, { config: options.config, secrets: "skip" });
  const dir = resolve(options.dir ?? join(dirname(options.config), FOLDER));
  const pooler = options.pooler === true ? [{ identity: { kind: "pooler" as const }, hosts: [] }] : [];
  const nodes = options.node ?? (options.pooler === true ? [] : undefined);
  const members = [...membersOf(context, config, nodes), ...pooler];
  // Loaded here, because it is large and no other command needs it.
  const { writeFolder } = await import("../../tls/folder.js");
  const { cluster } = config;
  const { renew = false, days } = options;
  const result = await writeFolder({ dir, cluster, members, renew, days, nowMs: Date.now() }).catch(
    (error: unknown) => {
      throw new CommandFailed(EXIT.failed, codeOf(error, "tls_init_failed"), `tls init: ${explain(error)}`);
    },
  );
  if (options.output === "json") writeJson(context.stdout, describe(config, dir, result));
  else writeLines(context.stdout, render(config, dir, result));
}

/** All nodes and an administrator, or the nodes of --node. Those may be missing in the file: they may be added later. */
function membersOf(context: CliContext, config: ClusterConfig, named: readonly string[] | undefined) {
  const ids = named ?? config.nodes.map(({ id }) => id);
  const nodes = ids.map((id) => {
    if (!isNodeName(id))
      throw new CommandFailed(
        EXIT.usage,
        "invalid_node_id",
        `--node: ${JSON.stringify(id)} is not a node id; ${NAME_RULE}`,
      );
    const host = config.nodes.find((node) => node.id === id)?.host;
    if (host === undefined) context.stderr.write(`${id} is not in ${config.file} yet; its certificate names no host\n`);
    return { identity: { kind: "node" as const, node: id }, hosts: host === undefined ? [] : [host] };
  });
  return named === undefined ? [...nodes, { identity: { kind: "admin" as const }, hosts: [] }] : nodes;
}

const nameOf = ({ identity }: Written): string => (identity.kind === "node" ? identity.node : identity.kind);
const dayOf = (ms: number): string => new Date(ms).toISOString().slice(0, 10);

function describe({ cluster }: ClusterConfig, dir: string, { authority, members }: FolderResult): object {
  return {
    schema: "quorate.tls/1",
    cluster,
    dir,
    ca: { cert: authority.cert, key: authority.key, written: authority.written, until: dayOf(authority.notAfterMs) },
    certificates: members.map((member) => ({
      node: member.identity.kind === "node" ? member.identity.node : null,
      folder: member.folder,
      written: member.written,
      until: dayOf(member.notAfterMs),
    })),
  };
}

function render(config: ClusterConfig, dir: string, { authority, members }: FolderResult): string {
  const rows = members.map((member) => [
    nameOf(member),
    relative(process.cwd(), member.folder) || ".",
    dayOf(member.notAfterMs),
    member.written ? "written" : "kept (--renew makes a new one)",
  ]);
  const named = config.nodes.every(({ tls }) => tls !== null);
  const [whose, reader] = members.every(({ identity }) => identity.kind === "pooler")
    ? ["it to each host with a PgBouncer", "PgBouncer's user"]
    : ["each node's folder to its host", "the sidecar's user"];
  return [
    `the authority of cluster ${config.cluster}: ${authority.cert}, valid until ${dayOf(authority.notAfterMs)}${authority.written ? "" : " (kept)"}`,
    "",
    renderTable(["for", "folder", "valid until", ""], rows),
    "",
    `next: copy ${whose}, as the folder that \`tls\` of the configuration names, readable by ${reader} alone`,
    ...(named
      ? []
      : ["      and add to the configuration: tls: { ca: tls/ca.crt, cert: tls/tls.crt, key: tls/tls.key }"]),
    `      keep ${join(dir, "ca.key")} away from the nodes: with it anybody can pass for any node`,
  ].join("\n");
}
