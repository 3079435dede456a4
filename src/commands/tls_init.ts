import { isIP } from "node:net";
import { dirname, join, relative, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { Command } from "commander";
import { CONFIG_OPTION_HELP } from "../admin_client/configuration/lookup.js";
import { CommandFailed, EXIT } from "../admin_client/errors.js";
import { addOutputOption, type OutputFormat, requireConfig } from "../cli/arguments/options.js";
import { parseCertificateDays } from "../cli/arguments/values.js";
import type { CliContext } from "../cli/context.js";
import { printResult, renderTable } from "../cli/output/render.js";
import type { ClusterConfig } from "../config/cluster_config.js";
import { errorCodeOf } from "../core/failure.js";
import { isNodeName, NODE_NAME_HINT } from "../core/ruleset/node_names.js";
import { CERTIFICATE_DAYS, certificateNames, TLS_DIR } from "../features/installation/layout.js";
import { errorMessage } from "../platform/errors.js";
import type { CertificateDirResult, IssuedCertificate } from "../platform/tls/certificate_dir.js";
import type { Identity } from "../platform/tls/identity.js";

const EXAMPLES = `
Examples:
  quorate tls init -c quorate.yaml                  create a CA, and certificates for all nodes and one administrator
  quorate tls init -c quorate.yaml --node n4        create a certificate for a new node
  quorate tls init -c quorate.yaml --pooler         create a certificate for quorate pooler on application hosts
  quorate tls init -c quorate.yaml --renew          replace all certificates in DIR, with the same CA
  quorate tls init -c quorate.yaml --renew --node n1 --days 90
  quorate tls init -c quorate.yaml --renew --san db.example.com 10.0.0.100

Writes DIR/ca.crt, DIR/ca.key, DIR/nodes/ID and DIR/admin. Copy DIR/nodes/n1 to n1, into the directory that \`tls\` in
quorate.yaml refers to (\`tls: { ca: tls/ca.crt, cert: tls/tls.crt, key: tls/tls.key }\` is relative to the file). Copy
DIR/admin to the hosts where administrators run quorate. Do not store DIR itself on a node: anyone with ca.key can
impersonate any node.

A data node's certificate is valid for its host, for localhost, 127.0.0.1 and ::1, and for the names of --san. Without
--san, a renewal keeps the previous names.

Nodes and poolers renew their certificates automatically, until the CA expires. An existing CA is never overwritten. An
existing certificate is replaced with --renew, if it is about to expire, or if its node has a new host. Sidecars reload
their files within 10 s, without a restart.`;

interface InitOptions {
  readonly config: string;
  readonly dir?: string;
  readonly node?: readonly string[];
  readonly san?: readonly string[];
  readonly pooler?: true;
  readonly renew?: true;
  readonly days: number;
  readonly output: OutputFormat;
}

export function registerTlsInit(program: Command, context: CliContext): void {
  const tls = program.command("tls").description("manage the TLS certificates for connections between sidecars");
  const init = tls
    .command("init")
    .description("create a certificate authority (CA) and TLS certificates")
    .option("-c, --config <file>", CONFIG_OPTION_HELP)
    .option("--dir <dir>", `output directory (default: ${TLS_DIR} next to the configuration file)`)
    .option("--node <id...>", "create certificates only for these nodes")
    .option("--pooler", "create only a certificate for quorate pooler, without administrative privileges")
    .option("--san <name...>", "add these host names or IP addresses of a proxy, for sslmode=verify-full")
    .option("--renew", "replace existing certificates")
    .option("--days <n>", "certificate validity in days", parseCertificateDays, CERTIFICATE_DAYS);
  addOutputOption(init)
    .addHelpText("after", EXAMPLES)
    .action((options: InitOptions) => tlsInit(context, options));
}

async function tlsInit(context: CliContext, options: InitOptions): Promise<void> {
  const config = await requireConfig(context, { config: options.config, secrets: "skip" });
  const dir = resolve(options.dir ?? join(dirname(options.config), TLS_DIR));
  const pooler = options.pooler === true ? [{ identity: { kind: "pooler" as const }, hosts: options.san ?? [] }] : [];
  const nodes = options.node ?? (options.pooler === true ? [] : undefined);
  const members = [...certificateSubjects(context, config, nodes, requireProxyNames(options)), ...pooler];
  // Imported lazily, because the module is large and no other command needs it.
  const { identitiesIn, writeCertificateDir } = await import("../platform/tls/certificate_dir.js");
  const { cluster } = config;
  const { renew = false, days } = options;
  const keepsNames = options.san === undefined;
  const write = async () => {
    const existing = renew && nodes === undefined ? await identitiesIn(dir) : [];
    const isNew = (identity: Identity) => !members.some((member) => isDeepStrictEqual(member.identity, identity));
    // These keep their names: whether a node that is not configured stands behind a proxy is unknown.
    const others = existing.filter(isNew).map((identity) => ({ identity, hosts: [] }));
    const all = [...members, ...others];
    const request = { dir, cluster, members: all, nodes: config.nodes, renew, keepsNames, days, nowMs: Date.now() };
    return writeCertificateDir(request);
  };
  const result = await write().catch((error: unknown) => {
    throw new CommandFailed(
      EXIT.failed,
      errorCodeOf(error, "tls_init_failed"),
      `could not create certificates: ${errorMessage(error)}`,
    );
  });
  printResult(context, options, resultJson(config, dir, result), () => render(config, dir, result));
}

function requireProxyNames({ san = [], renew }: InitOptions): readonly string[] {
  const invalid = san.find(
    (name) => (isIP(name) === 0 || name.includes("%")) && !/^(\*\.)?[\w-]+(\.[\w-]+)*$/.test(name),
  );
  if (invalid !== undefined)
    throw new CommandFailed(EXIT.usage, "invalid_argument", `invalid name ${JSON.stringify(invalid)} in --san`, {
      hint: "specify a host name or IP address, without a port",
    });
  // An existing certificate would be kept without the names.
  if (san.length > 0 && renew !== true)
    throw new CommandFailed(EXIT.usage, "invalid_argument", "--san requires --renew");
  return san;
}

/** Returns all nodes and an administrator, or only the nodes given with --node, which need not be configured yet. */
function certificateSubjects(
  context: CliContext,
  config: ClusterConfig,
  nodeNames: readonly string[] | undefined,
  proxies: readonly string[],
) {
  const ids = nodeNames ?? config.nodes.map(({ id }) => id);
  const nodes = ids.map((id) => {
    if (!isNodeName(id))
      throw new CommandFailed(
        EXIT.usage,
        "invalid_node_id",
        `invalid node name ${JSON.stringify(id)} in --node; ${NODE_NAME_HINT}`,
      );
    const node = config.nodes.find((each) => each.id === id);
    if (node === undefined)
      context.stderr.write(`${id} is not in ${config.file} yet, so its certificate contains no host name\n`);
    return {
      identity: { kind: "node" as const, node: id },
      hosts: node === undefined ? proxies : certificateNames(node, proxies),
    };
  });
  return nodeNames === undefined ? [...nodes, { identity: { kind: "admin" as const }, hosts: [] }] : nodes;
}

const nameOf = ({ identity }: IssuedCertificate): string => (identity.kind === "node" ? identity.node : identity.kind);
const formatDate = (ms: number): string => new Date(ms).toISOString().slice(0, 10);

function resultJson({ cluster }: ClusterConfig, dir: string, { authority, members }: CertificateDirResult): object {
  return {
    schema: "quorate.tls/1",
    cluster,
    dir,
    ca: {
      cert: authority.cert,
      key: authority.key,
      written: authority.written,
      until: formatDate(authority.notAfterMs),
    },
    certificates: members.map((member) => ({
      node: member.identity.kind === "node" ? member.identity.node : null,
      folder: member.directory,
      written: member.written,
      until: formatDate(member.notAfterMs),
    })),
  };
}

function render(config: ClusterConfig, dir: string, { authority, members }: CertificateDirResult): string {
  const rows = members.map((member) => [
    nameOf(member),
    relative(process.cwd(), member.directory) || ".",
    formatDate(member.notAfterMs),
    member.written ? "written" : "kept (use --renew to replace)",
  ]);
  const tlsConfigured = config.nodes.every(({ tls }) => tls !== null);
  const [whatToCopy, reader] = members.every(({ identity }) => identity.kind === "pooler")
    ? ["the directory to each PgBouncer host", "PgBouncer's user"]
    : ["each directory to its host", "the user of the sidecar or agent"];
  return [
    `CA of cluster ${config.cluster}: ${authority.cert}, valid until ` +
      `${formatDate(authority.notAfterMs)}${authority.written ? "" : " (kept)"}`,
    "",
    renderTable(["identity", "directory", "valid until", ""], rows),
    "",
    `next: copy ${whatToCopy}, at the path that \`tls\` in the configuration refers to, readable only by ${reader}`,
    ...(tlsConfigured
      ? []
      : ["      and add to the configuration: tls: { ca: tls/ca.crt, cert: tls/tls.crt, key: tls/tls.key }"]),
    `      do not store ${join(dir, "ca.key")} on a node: anyone with this key can impersonate any node`,
  ].join("\n");
}
