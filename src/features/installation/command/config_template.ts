/** The text of a new quorate.yaml. */
import { join } from "node:path";
import { parse } from "yaml";
import type { NewNode } from "../node_list.js";

export interface NewCluster {
  readonly cluster: string;
  readonly nodes: readonly NewNode[];
  /** The parent of each node's `data_dir`, or null for the default. */
  readonly dataRoot: string | null;
  readonly detectMs?: number | undefined;
  /** The path of the backup repository. */
  readonly backupDir?: string | undefined;
}

const FOUNDED = "founded: true";
const SINGLE_NODE = "single_node: true  # no failure is tolerated; remove this line when you add a node\n";

export function configText({ cluster, nodes, dataRoot, detectMs, backupDir }: NewCluster): string {
  return `# Quorate configuration, the same on every host. All keys: docs/reference/configuration.md
# Validate changes with \`quorate config check\`, and apply them with \`quorate reload --all\`.
cluster: ${scalar(cluster)}

# After bootstrap, change the members with \`quorate join\` and \`quorate remove\`.
nodes:
${nodes.map((node) => nodeLine(node, dataRoot)).join("\n")}
${nodes.length === 1 ? SINGLE_NODE : ""}
# The nodes that must have flushed a commit before it is acknowledged: majority, { at_least: 2 } or { zones: 2 }.
# After bootstrap, change it with \`quorate policy set\`.
policy: majority

# Mutual TLS between the sidecars. The paths are relative to this file.
tls: { ca: tls/ca.crt, cert: tls/tls.crt, key: tls/tls.key }
${detectMs === undefined ? "" : timingsSection(detectMs)}${backupDir === undefined ? "" : backupSection(backupDir)}
# port: 7432                  # sidecar
# http: { port: 8008 }        # health checks and metrics
postgres:
  socket_dirs: [/var/run/postgresql]  # for local clients, such as sudo -u postgres psql
  # port: 5432
  # settings:                 # as in postgresql.conf
  #   shared_buffers: 1GB
  # hba:                      # replaces the default, which requires a password from every client
  #   - host all all 10.0.0.0/8 scram-sha-256
`;
}

const timingsSection = (detectMs: number) => `
# How long the leader may be unresponsive before it is replaced.
timings: { detect: ${detectMs % 1000 === 0 ? `${detectMs / 1000}s` : `${detectMs}ms`} }
`;

const backupSection = (path: string) => `
backup:
  tool: pgbackrest
  repository: { path: ${scalar(path)} }
`;

function nodeLine({ id, host, witness, zone }: NewNode, dataRoot: string | null): string {
  const keys = [
    `host: ${scalar(host)}`,
    ...(witness ? ["witness: true"] : []),
    ...(zone === null ? [] : [`labels: { zone: ${scalar(zone)} }`]),
    ...(dataRoot === null ? [] : [`data_dir: ${scalar(join(dataRoot, id))}`]),
  ];
  return `  ${scalar(id)}: { ${keys.join(", ")} }`;
}

/** Quotes text that YAML would not read back as the same string, such as `1`, `null` or an IPv6 address. */
function scalar(text: string): string {
  return /^[\w/][\w./-]*$/.test(text) && parse(text) === text ? text : JSON.stringify(text);
}

/** The file as `quorate setup` up to 0.8.0 has left it after the bootstrap. */
export function withFounded(text: string): string {
  const commented = new RegExp(`^# ${FOUNDED}$`, "m");
  if (commented.test(text)) return text.replace(commented, FOUNDED);
  return `${text}${text.endsWith("\n") ? "" : "\n"}${FOUNDED}\n`;
}
