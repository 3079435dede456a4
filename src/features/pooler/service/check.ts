/** `quorate pooler --check`: reports PgBouncer settings that would cause client errors during a leader change. */

import { access, constants } from "node:fs/promises";
import { userInfo } from "node:os";
import type { ClusterConfig } from "../../../config/cluster_config.js";
import { inKubernetes } from "../../../platform/deployment.js";
import { shellQuote } from "../../../platform/shell_quote.js";
import type { HostPort } from "../decide/node_view.js";
import { Console, type ConsoleAddress, socketOf } from "./console.js";
import { DatabasesFile } from "./databases_file.js";
import { errorFinding, type Finding } from "./finding.js";
import { type Inspection, inspect } from "./inspect.js";
import { listenerOn } from "./listener.js";
import { NodeAddresses, nodesOfClusters } from "./node_addresses.js";
import { checkServerCertificates, checkServerVerification } from "./server_tls.js";

export interface CheckOptions {
  readonly console: ConsoleAddress;
  readonly file: string;
  readonly holdMs: number;
  readonly databases?: string | undefined;
  readonly pinned?: readonly string[] | undefined;
  /** Empty: no configuration was found. */
  readonly clusters: readonly ClusterConfig[];
  /** The standalone source of a migration. */
  readonly from?: HostPort | undefined;
}

export type PgBouncerCheckResult = Pick<Inspection, "version" | "findings" | "fixed">;

/** @throws if the console cannot be reached. */
export async function checkPgBouncer(options: CheckOptions): Promise<PgBouncerCheckResult> {
  const { file, holdMs, databases, pinned = [], clusters, from } = options;
  const console = await Console.open(options.console);
  try {
    const pid = (await listenerOn(socketOf(options.console)))?.pid ?? null;
    const nodes = clusters.length === 0 ? null : nodesOfClusters(clusters, from);
    const addresses = new NodeAddresses();
    const detectMs = nodes === null ? undefined : Math.max(...clusters.map(({ timings }) => timings.detect_ms));
    const inspection = await inspect({ console, pid, file, holdMs, detectMs, nodes, pinned, addresses });
    const { version, findings, fixed, config } = inspection;
    const invalid = databases === undefined ? null : new DatabasesFile(databases).problem;
    return {
      version,
      fixed,
      findings: [
        ...findings,
        ...checkServerVerification(config, clusters, from),
        ...(await checkServerCertificates(inspection, nodes ?? [])),
        ...(invalid === null ? [] : [invalid]),
        ...(await checkFileWritable(file)),
      ],
    };
  } finally {
    await console.close();
  }
}

/**
 * On Debian the directory belongs to root, so the agent cannot create the file, and PgBouncer does not start without
 * it.
 */
async function checkFileWritable(file: string): Promise<readonly Finding[]> {
  const writable = await access(file, constants.W_OK).then(
    () => true,
    () => false,
  );
  if (writable) return [];
  const next = inKubernetes()
    ? "specify the --file of the agent's container, which kubectl describe pod shows"
    : `as root: install -o ${userInfo().username} -m 640 /dev/null ${shellQuote(file)}`;
  return [errorFinding("file_not_writable", `${file} does not exist or is not writable by this user`, next)];
}
