import { type Command, Option } from "commander";
import { writeLines } from "../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import { addOutputOption, type OutputFormat } from "../../cli/arguments/options.js";
import { parseCertificateDays, parseDurationOption, requireDuration } from "../../cli/arguments/values.js";
import type { CliContext } from "../../cli/context.js";
import { printResult } from "../../cli/output/render.js";
import { DETECT_DEFAULT_MS } from "../../config/derive.js";
import { errorCodeOf } from "../../core/failure.js";
import { errorMessage } from "../../platform/errors.js";
import { CERTIFICATE_DAYS } from "../installation/layout.js";
import { KubernetesApi } from "./api.js";
import type { CertificateSecret } from "./command/certificates.js";
import type { ConnectionSecret, PasswordSecret } from "./command/passwords.js";
import {
  parseCertificateSecret,
  parseClusterLabel,
  parseConnectionSecret,
  parsePasswordSecret,
  parseSecretName,
} from "./command/secret_options.js";
import type { SecretsJson } from "./schema.js";
import { formatSecrets } from "./text.js";

const TIMEOUT_MS = 120_000;

const EXAMPLES = `
Examples:
  quorate kubernetes secrets --cluster pg --certificate pg-tls=nodes,pg-rw.default.svc --password pg-superuser
  quorate kubernetes secrets --cluster pg --connection pg-app=postgresql://app@pg-pooler.default.svc/app

The Helm chart runs this command in a pod. It needs get, create and patch on the named Secrets, and no configuration
file. --certificate, --password and --connection can be repeated. They write these keys:

  --ca           ca.crt, ca.key
  --certificate  ca.crt, tls.crt, tls.key
  --password     password; with a user also username, and userlist.txt for PgBouncer
  --connection   username, password, dbname, host, port, uri, uri-libpq, uri-jdbc, uri-pgx

The last three add the timeouts of quorate uri --driver, for PgBouncer unless the URI has target_session_attrs. If
timings.detect is not the default, set the environment variable QUORATE_DETECT to it.

The CA and the passwords are never replaced. A certificate is replaced when its names differ or less than a third of its
validity remains. A Secret is changed only if it has the labels app.kubernetes.io/managed-by=quorate and
app.kubernetes.io/instance=CLUSTER. It is safe to run the command again, or twice at once.`;

interface SecretsOptions {
  readonly cluster: string;
  readonly ca?: string;
  readonly certificate?: readonly CertificateSecret[];
  readonly password?: readonly PasswordSecret[];
  readonly connection?: readonly ConnectionSecret[];
  readonly days: number;
  readonly renew?: true;
  readonly timeout: number;
  readonly output: OutputFormat;
}

function repeated<Value>(parse: (text: string) => Value) {
  return (text: string, earlier: readonly Value[] = []) => [...earlier, parse(text)];
}

export function registerKubernetesSecrets(program: Command, context: CliContext): void {
  const secrets = program
    .command("kubernetes")
    .description("manage the Kubernetes objects of a cluster")
    .command("secrets")
    .description("create and renew the Secrets with a cluster's certificates and passwords")
    .requiredOption("--cluster <name>", "cluster name", parseClusterLabel)
    .option("--ca <secret>", "Secret of the CA that signs the certificates (default: CLUSTER-ca)", parseSecretName)
    .option(
      "--certificate <secret=identity,names>",
      "issue a certificate for nodes, node/NAME, pooler or admin, with optional DNS names",
      repeated(parseCertificateSecret),
    )
    .option("--password <secret=user>", "generate a password; the user is optional", repeated(parsePasswordSecret))
    .option("--connection <secret=uri>", "generate a password for a connection URI", repeated(parseConnectionSecret))
    .option("--days <n>", "certificate validity in days", parseCertificateDays, CERTIFICATE_DAYS)
    .option("--renew", "replace the certificates even if they are not due")
    .addOption(
      new Option("--timeout <duration>", "retry failed API requests for this long")
        .argParser(parseDurationOption)
        .default(TIMEOUT_MS, "2m"),
    );
  addOutputOption(secrets)
    .addHelpText("after", EXAMPLES)
    .action((options: SecretsOptions) => kubernetesSecrets(context, options));
}

async function kubernetesSecrets(context: CliContext, options: SecretsOptions): Promise<void> {
  const { cluster, days, renew = false, timeout: timeoutMs } = options;
  const secrets = selectSecrets(options);
  // The chart cannot pass an option, because it also runs with the images of earlier versions.
  const detect = context.env.QUORATE_DETECT;
  const detectMs = detect ? requireDuration("QUORATE_DETECT", detect, "1500ms or 3s") : DETECT_DEFAULT_MS;
  const api = await KubernetesApi.inPod(context.env).catch((error: unknown) => {
    throw new CommandFailed(EXIT.failed, errorCodeOf(error, "not_in_pod"), errorMessage(error));
  });
  // Imported lazily, because the certificate library is large.
  const { ensureSecrets } = await import("./command/ensure_secrets.js");
  const warn = (problem: string) => writeLines(context.stderr, problem);
  const request = { ...secrets, cluster, days, renew, nowMs: Date.now(), detectMs, timeoutMs, warn };
  const outcome = await ensureSecrets(api, request).finally(() => api.close());
  const result: SecretsJson = {
    schema: "quorate.secrets/1",
    cluster,
    namespace: api.namespace,
    secrets: outcome.secrets.map(({ name, action, notAfterMs }) => ({
      name,
      action,
      until: notAfterMs === null ? null : new Date(notAfterMs).toISOString().slice(0, 10),
    })),
    errors: outcome.failures.map(({ code, message }) => ({ code, message })),
  };
  printResult(context, options, result, formatSecrets);
  const [first] = result.errors;
  if (first !== undefined)
    throw new CommandFailed(EXIT.failed, first.code, result.errors.map(({ message }) => message).join("\n"));
}

function selectSecrets(options: SecretsOptions) {
  const { certificate: certificates = [], password: passwords = [], connection: connections = [] } = options;
  const ca = options.ca ?? `${options.cluster.toLowerCase().replace(/[_.]/g, "-")}-ca`;
  const names = [...certificates, ...passwords, ...connections].map(({ name }) => name);
  if (names.length === 0)
    throw new CommandFailed(EXIT.usage, "no_secrets", "specify --certificate, --password or --connection");
  if (certificates.length > 0) names.push(ca);
  const duplicate = names.find((name, index) => names.indexOf(name) !== index);
  if (duplicate !== undefined)
    throw new CommandFailed(EXIT.usage, "duplicate_secret", `Secret "${duplicate}" is specified more than once`);
  return { ca, certificates, passwords, connections };
}
