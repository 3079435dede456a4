/** Prints the configuration of the programs around a cluster, so that no value is copied from quorate.yaml by hand. */
import { type Command, InvalidArgumentError, Option } from "commander";
import { stringify } from "yaml";
import { CONFIG_OPTION_HELP } from "../admin_client/configuration/lookup.js";
import type { Address } from "../admin_client/connection/driver_settings.js";
import {
  clusterCaFile,
  serverVerification,
  type VerificationOptions,
} from "../admin_client/connection/server_verification.js";
import { CommandFailed, EXIT } from "../admin_client/errors.js";
import { addVerificationOptions, caFileOption, parseListenAddress } from "../cli/arguments/addresses.js";
import { addOutputOption, type CommonOptions, requireConfig } from "../cli/arguments/options.js";
import type { CliContext } from "../cli/context.js";
import { printResult } from "../cli/output/render.js";
import type { ClusterConfig, NodeConfig } from "../config/cluster_config.js";
import { haproxySection } from "../config/haproxy_section.js";
import { isLoopback } from "../config/hosts.js";
import { pgbouncerFile } from "../config/pgbouncer_file.js";
import { regionOf } from "../core/ruleset/regions.js";
import { formatHostPort } from "../platform/host_port.js";

const HAPROXY_EXAMPLES = `
Examples:
  quorate config haproxy >>/etc/haproxy/haproxy.cfg       forward 127.0.0.1:5000 to the primary
  quorate config haproxy --listen '*:5000' --reads '*:5001'

The timers follow timings.detect, and the checks use HTTPS if http.https is set. Print the sections again after a change
of these keys or of the nodes.`;

const PGBOUNCER_EXAMPLES = `
Examples:
  quorate config pgbouncer >/etc/pgbouncer/pgbouncer.ini    replace the file of a newly installed PgBouncer
  quorate config pgbouncer --listen '*:6432'                accept clients of other hosts

Run it on PgBouncer's host. The timeouts follow timings.detect. With tls, PgBouncer verifies PostgreSQL's certificate.
Unless it listens on loopback, it also requires TLS from its clients, and presents the certificate of
quorate tls init --pooler --renew --san ADDRESS, which the running agent provides.`;

const PROMETHEUS_EXAMPLES = `
Examples:
  quorate config prometheus >/etc/prometheus/prometheus.yml    replace the file of a newly installed Prometheus

The file scrapes all nodes, loads the package's alerting rules, and sends alerts to an Alertmanager on the same host.`;

interface PrintOptions extends CommonOptions, VerificationOptions {
  readonly listen: Address;
  readonly reads?: Address;
  readonly readCheck?: string;
}

type Render = (config: ClusterConfig, options: PrintOptions) => Promise<string>;

export function addConfigPrinters(parent: Command, context: CliContext): void {
  const add = (name: string, description: string, examples: string, render: Render) => {
    const command = parent.command(name).description(description).option("-c, --config <file>", CONFIG_OPTION_HELP);
    return addOutputOption(command)
      .addHelpText("after", examples)
      .action(async (options: PrintOptions) => {
        const config = await requireConfig(context, { config: options.config, secrets: "skip" });
        const text = await render(config, options);
        const json = { schema: "quorate.config_print/1", cluster: config.cluster, program: name, text };
        printResult(context, options, json, () => text.trimEnd());
      });
  };
  add("haproxy", "print the HAProxy sections for this cluster", HAPROXY_EXAMPLES, haproxy)
    .addOption(listenOption("127.0.0.1:5000"))
    .option("--reads <host:port>", "also forward this address to the standbys", parseListenAddress)
    .option("--read-check <path>", "health check that selects the standbys (default: /replica)", parseCheck)
    .addOption(caFileOption("HAProxy's"));
  addVerificationOptions(
    add("pgbouncer", "print a pgbouncer.ini for this cluster", PGBOUNCER_EXAMPLES, pgbouncer),
    "PgBouncer's",
  ).addOption(listenOption("localhost:6432"));
  add("prometheus", "print a prometheus.yml for this cluster", PROMETHEUS_EXAMPLES, prometheus).addOption(
    caFileOption("Prometheus's"),
  );
}

const listenOption = (fallback: string) =>
  new Option("--listen <host:port>", "address for clients of the primary; * is every address")
    .argParser(parseListenAddress)
    .default(parseListenAddress(fallback), fallback);

function parseCheck(text: string): string {
  if (/^\/[!-~]*$/.test(text)) return text;
  throw new InvalidArgumentError("Expected a path such as /replica?lag=16MB.");
}

async function haproxy(config: ClusterConfig, options: PrintOptions): Promise<string> {
  const { listen, reads, readCheck } = options;
  if (reads === undefined && readCheck !== undefined)
    throw new CommandFailed(EXIT.usage, "missing_argument", "--read-check requires --reads.");
  const nodes = config.nodes.filter(({ witness }) => !witness);
  const servers = nodes.map((node) => ({ ...node, pgPort: node.postgres.port, httpPort: httpPort(node) }));
  const spansRegions = new Set(nodes.map(regionOf)).size > 1;
  const common = {
    detectMs: config.timings.detect_ms,
    spansRegions,
    caFile: await httpsCaFile(config, nodes, options),
  };
  const bind = ({ host, port }: Address) => `${host}:${port}`;
  return [
    haproxySection("write", bind(listen), servers, common),
    ...(reads === undefined ? [] : [haproxySection("read", bind(reads), servers, { ...common, path: readCheck })]),
  ].join("\n");
}

async function pgbouncer(config: ClusterConfig, options: PrintOptions): Promise<string> {
  const { listen } = options;
  return pgbouncerFile({
    listen,
    detectMs: config.timings.detect_ms,
    server: await serverVerification(config, options),
    servesTls: !isLoopback(listen.host) && config.nodes.some(({ tls }) => tls !== null),
  });
}

async function prometheus(config: ClusterConfig, options: PrintOptions): Promise<string> {
  const target = (node: NodeConfig) => formatHostPort(node.host, httpPort(node));
  const caFile = await httpsCaFile(config, config.nodes, options);
  const https = caFile !== undefined && { scheme: "https", tls_config: { ca_file: caFile } };
  return stringify({
    global: { scrape_interval: "15s", evaluation_interval: "15s" },
    rule_files: ["/usr/share/quorate/quorate.rules.yml"],
    alerting: { alertmanagers: [{ static_configs: [{ targets: ["localhost:9093"] }] }] },
    scrape_configs: [{ job_name: "quorate", ...https, static_configs: [{ targets: config.nodes.map(target) }] }],
  });
}

function httpPort({ id, http }: NodeConfig): number {
  if (http.port !== null) return http.port;
  throw new CommandFailed(EXIT.configuration, "no_http_port", `node ${id} has no port for health checks and metrics`, {
    hint: `set nodes.${id}.http.port`,
  });
}

/** Undefined if the nodes are to be reached over plain HTTP. */
async function httpsCaFile(config: ClusterConfig, nodes: readonly NodeConfig[], { caFile }: PrintOptions) {
  const plain = nodes.find(({ http }) => http.https === "disabled");
  if (plain !== undefined) {
    if (caFile === undefined && !nodes.some(({ http }) => http.https === "required")) return undefined;
    throw new CommandFailed(EXIT.configuration, "https_disabled", `node ${plain.id} does not serve HTTPS`, {
      hint: "set http.https for all nodes",
    });
  }
  const file = caFile ?? (nodes.every(({ http }) => http.cert === null) ? await clusterCaFile(config) : null);
  if (file !== null) return file;
  throw new CommandFailed(EXIT.usage, "ca_file_required", "could not determine the CA of http.cert", {
    hint: "specify its certificate with --ca-file",
  });
}
