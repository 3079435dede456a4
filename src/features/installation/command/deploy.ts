/** `quorate deploy`: installs the package and runs `quorate setup` on each host, over SSH. */

import { stat } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { requireNodeByName, SYSTEM_CONFIG_DIR } from "../../../admin_client/configuration/lookup.js";
import { type AdminContext, writeLines } from "../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import { requireClientTls } from "../../../admin_client/sidecars/certificates.js";
import { fetchAllStatuses, mostCurrentStatus } from "../../../admin_client/sidecars/status_query.js";
import type { ClusterConfig, NodeConfig } from "../../../config/cluster_config.js";
import type { FailureOptions } from "../../../core/failure.js";
import { clusterState } from "../../../core/status/cluster_state.js";
import { deadlineAfter, pollUntil } from "../../../platform/polling.js";
import { runProgram } from "../../../platform/process/run_program.js";
import { shellQuote } from "../../../platform/shell_quote.js";
import { BUNDLES_DIR, CONFIG_FILE } from "../layout.js";
import type { DeployJson } from "../schema.js";
import { initWorkingDirectory } from "./init.js";

export interface DeployRequest {
  readonly dir: string;
  readonly packageFile: string;
  /** Empty for all nodes. */
  readonly nodes: readonly string[];
  /** Further packages for the data nodes. */
  readonly packages: readonly string[];
  readonly disablePostgres: boolean;
  /** How long to wait for a healthy cluster, or null not to wait. */
  readonly waitMs: number | null;
}

const POLL_MS = 2000;
const PACKAGE_NAME = /^[A-Za-z0-9][\w+.:=~-]*$/;
/** One connection carries the files and the script, whose trap deletes the private key again. */
const SEND = 'tar -ch -C "$1" "./$2" -C "$3" "./$4" | ssh -l root -- "$5" "$6"';

export async function deploy(context: AdminContext, request: DeployRequest): Promise<DeployJson> {
  await requirePackages(request);
  const existing = { dir: request.dir, cluster: null, dataRoot: null, hosts: [], witnesses: [], zones: [] };
  const { dir, config } = await initWorkingDirectory(context, existing);
  const nodes = request.nodes.length === 0 ? config.nodes : request.nodes.map((id) => requireNodeByName(config, id));
  const file = resolve(request.packageFile);
  const first = request.nodes.length === 0 && !config.founded ? nodes.find(({ witness }) => !witness) : undefined;
  for (const node of nodes) {
    writeLines(context.stderr, `setting up ${node.id} on ${node.host}`);
    const script = hostScript(node, request, node === first);
    const args = [dirname(file), basename(file), join(dir, BUNDLES_DIR), node.id, node.host, script];
    // With `-o json`, standard output has only the result.
    const { failure } = await runProgram("sh", ["-c", SEND, "sh", ...args], { stdio: ["ignore", 2, 2] });
    if (failure !== null)
      throw new CommandFailed(
        EXIT.failed,
        "deploy_failed",
        `could not set up ${node.id} as root@${node.host}: ${failure}`,
        { hint: "fix the error above, and repeat the command" },
      );
  }
  if (request.waitMs !== null) await waitUntilHealthy(context, config, request.waitMs);
  const ids = nodes.map(({ id }) => id);
  return {
    schema: "quorate.deploy/1",
    cluster: config.cluster,
    nodes: ids,
    healthy: request.waitMs === null ? null : true,
  };
}

async function requirePackages({ packageFile, packages, nodes }: DeployRequest): Promise<void> {
  const usage = (message: string, options?: FailureOptions) =>
    new CommandFailed(EXIT.usage, "invalid_argument", message, options);
  const isPackage = (name: string) => /\.(deb|rpm)$/.test(name);
  if (nodes.some(isPackage))
    throw usage("more than one package was specified", { hint: "name the file of one version" });
  if (!isPackage(packageFile) || (await stat(packageFile).catch(() => null))?.isFile() !== true)
    throw usage(`could not find a .deb or .rpm file at ${packageFile}`);
  const invalid = packages.find((name) => !PACKAGE_NAME.test(name));
  if (invalid !== undefined) throw usage(`invalid package name ${JSON.stringify(invalid)} in --with`);
}

/** @param createsRepository whether this host of a new cluster creates the directory for the backups. */
function hostScript(node: NodeConfig, request: DeployRequest, createsRepository: boolean): string {
  const words = (...all: readonly string[]) => all.map(shellQuote).join(" ");
  const packages = words(`./${basename(request.packageFile)}`, ...(node.witness ? [] : request.packages));
  const location = createsRepository ? node.backup?.repository : undefined;
  const repository = location?.kind === "path" ? location.path : undefined;
  return [
    "set -eu",
    "umask 022",
    'dir=$(mktemp -d "$HOME/quorate.XXXXXX")',
    `trap 'rm -rf "$dir"' EXIT`,
    "trap 'exit 1' HUP INT PIPE TERM",
    'cd "$dir"',
    "tar -xm --no-same-owner --no-same-permissions",
    ...(request.packageFile.endsWith(".deb")
      ? ["export DEBIAN_FRONTEND=noninteractive", "apt-get update -q", `apt-get install -qy ${packages}`]
      : [`dnf install -y ${packages}`]),
    // mkdir fails without the parent, which is usually a mount point.
    ...(repository === undefined
      ? []
      : [
          `if [ ! -e ${join(SYSTEM_CONFIG_DIR, CONFIG_FILE)} ] && [ ! -e ${words(repository)} ]; then`,
          `mkdir -m 750 ${words(repository)}; chown -h postgres: ${words(repository)}; fi`,
        ]),
    words("quorate", "setup", `./${node.id}`, ...(request.disablePostgres ? ["--disable-postgresql"] : [])),
  ].join("\n");
}

async function waitUntilHealthy(context: AdminContext, config: ClusterConfig, waitMs: number): Promise<void> {
  writeLines(context.stderr, "waiting for the cluster to become healthy");
  const tls = await requireClientTls(context, config, undefined);
  const isHealthy = async () => {
    const status = mostCurrentStatus(await fetchAllStatuses(config, tls));
    return status !== null && clusterState(status) === "healthy";
  };
  if (await pollUntil(deadlineAfter(waitMs), POLL_MS, isHealthy)) return;
  throw new CommandFailed(
    EXIT.failed,
    "not_healthy",
    `timed out waiting for cluster ${config.cluster} to become healthy. The hosts are set up`,
    { hint: "quorate status shows what is missing" },
  );
}
