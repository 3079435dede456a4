import { type Command, Option } from "commander";
import { type ClientOptions, clientUri, requireClusterUri, splitUri } from "../admin_client/connection/client_uri.js";
import {
  type Address,
  type Destination,
  driverSettings,
  queryOf,
  tlsParameters,
} from "../admin_client/connection/driver_settings.js";
import { CLIENT_NAMES, type ClientName, clientSettings } from "../admin_client/connection/framework_settings.js";
import {
  serverVerification,
  type Verification,
  type VerificationOptions,
} from "../admin_client/connection/server_verification.js";
import { writeLines } from "../admin_client/context.js";
import { CommandFailed, EXIT } from "../admin_client/errors.js";
import { addVerificationOptions, parseAddress } from "../cli/arguments/addresses.js";
import { addClientOptions, addCommonOptions, type CommonOptions, requireConfig } from "../cli/arguments/options.js";
import type { CliContext } from "../cli/context.js";
import { printResult } from "../cli/output/render.js";
import { processTerminal } from "../cli/output/terminal.js";
import type { ClusterConfig } from "../config/cluster_config.js";
import { isLoopback } from "../config/hosts.js";
import { hintLine } from "../core/failure.js";

const EXAMPLES = `
Examples:
  quorate uri                                    list all members, among which libpq finds the primary
  quorate uri --driver psycopg -U shop -d shop   settings for an application, with timeouts and keepalives
  quorate uri --driver jdbc --pgbouncer 127.0.0.1:6432
  pg_dump "$(quorate uri -d shop)"               with PGPASSWORD or ~/.pgpass

The URI contains no password; quorate password prints the superuser password.
With tls, the client verifies the server's certificate, and needs the CA's at the path of --ca-file. A PgBouncer on
loopback is reached without TLS, and verifies the server itself.
The timeouts follow timings.detect. On Kubernetes, --proxy and --pgbouncer take the address of a Service.
Exit codes: 0 success, 1 the cluster is not bootstrapped yet, 3 no sidecar responded.`;

const DRIVER_HINT = hintLine(
  "this URI has no timeouts, so a client can hang after a host crash. For an application, add --driver with one " +
    `of: ${CLIENT_NAMES.join(", ")}.`,
);

interface UriOptions extends CommonOptions, ClientOptions, VerificationOptions {
  readonly driver?: ClientName;
  readonly proxy?: Address;
  readonly pgbouncer?: Address;
}

export function registerUri(program: Command, context: CliContext, isTty = processTerminal().isTty): void {
  const command = program
    .command("uri")
    .description("print the multi-host connection string (DSN) for the primary")
    .addOption(
      new Option(
        "--driver <name>",
        "print the settings for this driver or framework, with timeouts and keepalives",
      ).choices(CLIENT_NAMES),
    )
    .addOption(
      new Option("--proxy <host:port>", "connect through HAProxy at this address or virtual IP; requires --driver")
        .argParser(parseAddress)
        .conflicts("pgbouncer"),
    )
    .addOption(
      new Option(
        "--pgbouncer <host:port>",
        "connect through PgBouncer at this address or virtual IP; requires --driver",
      )
        .argParser(parseAddress)
        .conflicts("preferStandby"),
    )
    .addHelpText("after", EXAMPLES);
  addVerificationOptions(addClientOptions(command), "the client's");
  addCommonOptions(command, "node whose certificate to use; all nodes are queried").action((options: UriOptions) =>
    printUri(context, options, isTty),
  );
}

async function printUri(context: CliContext, options: UriOptions, isTty: boolean): Promise<void> {
  const { driver } = options;
  if (driver === undefined && (options.proxy ?? options.pgbouncer) !== undefined)
    throw new CommandFailed(EXIT.usage, "driver_required", "--proxy and --pgbouncer require --driver.");
  const config = await requireConfig(context, { config: options.config, secrets: "skip" });
  const print = (text: string, fields: object) =>
    printResult(context, options, { schema: "quorate.uri/1", cluster: config.cluster, ...fields }, () => text);
  const tls = await verification(config, options);
  if (driver === undefined) {
    const plain = clientUri(await requireClusterUri(context, config, options.node), options);
    const uri = [plain, ...queryOf(tlsParameters({ tls }))].join("&");
    print(uri, { uri });
  } else {
    const to = { ...(await destination(context, config, options)), tls };
    const settings = clientSettings(driver, to);
    print(settings, { uri: driverSettings("libpq", to), driver, settings });
  }
  if (options.output === "json") return;
  if (isTty && driver === undefined) writeLines(context.stderr, DRIVER_HINT);
  // No client runs in a database pod.
  if (tls !== null && options.caFile === undefined && (isTty || config.kubernetes !== undefined))
    writeLines(
      context.stderr,
      hintLine(`the client needs a copy of ${tls.caFile}. To print another path, add --ca-file.`),
    );
}

async function verification(config: ClusterConfig, options: UriOptions): Promise<Verification | null> {
  const { proxy, pgbouncer, sslmode } = options;
  const tls = await serverVerification(config, options, pgbouncer !== undefined && isLoopback(pgbouncer.host));
  // The certificate that all pods share names only the Services.
  const isPod = config.kubernetes !== undefined && (proxy ?? pgbouncer) === undefined;
  return tls !== null && isPod && sslmode === undefined ? { ...tls, mode: "verify-ca" } : tls;
}

/** Queries the sidecars only for what the options leave open. */
async function destination(context: CliContext, config: ClusterConfig, options: UriOptions): Promise<Destination> {
  const { user, database, preferStandby, proxy, pgbouncer } = options;
  const address = proxy ?? pgbouncer;
  const route = address === undefined ? "direct" : proxy === undefined ? "pgbouncer" : "proxy";
  const isService = config.kubernetes !== undefined && address !== undefined;
  const common = { route, database, preferStandby, isService, detectMs: config.timings.detect_ms } as const;
  if (address !== undefined && user !== undefined) return { ...common, addresses: [address], user };
  const { superuser, hosts } = splitUri(await requireClusterUri(context, config, options.node));
  const addresses = address === undefined ? hosts.split(",").map(parseAddress) : [address];
  return { ...common, addresses, user: user ?? decodeURIComponent(superuser) };
}
