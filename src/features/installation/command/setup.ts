/** `quorate setup`: installs a bundle on this host and starts the sidecar. Every step can be repeated. */

import { realpath } from "node:fs/promises";
import { dirname, join } from "node:path";
import { type AdminContext, writeLines } from "../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import { fetchNodeStatus, type StatusResponse } from "../../../admin_client/sidecars/status_query.js";
import { isLoopback } from "../../../config/hosts.js";
import { loadConfig } from "../../../config/load.js";
import { withHint } from "../../../core/failure.js";
import { exists, readIfExists } from "../../../platform/exists.js";
import { deadlineAfter, poll, pollUntil } from "../../../platform/polling.js";
import { bootstrapRecordPaths } from "../../../sidecar/state_files/bootstrap_record.js";
import { CONFIG_FILE, NODE_TLS_DIR, nodeOfEnvironmentFile, TLS_FILES, tlsPathsIn } from "../layout.js";
import { NewFiles, replaceFile, requireTrustedPath } from "../new_files.js";
import type { SetupJson } from "../schema.js";
import { type Bundle, readBundle } from "./bundle.js";
import { withFounded } from "./config_template.js";
import { type SetupHost, unitProperty } from "./host.js";
import {
  checkAddress,
  checkCommitGuard,
  checkPorts,
  checkStoppedPostgres,
  isPortInUse,
  portInUse,
  requirePostgres,
} from "./host_checks.js";

export interface SetupRequest {
  readonly bundle: string;
  readonly disablePostgres: boolean;
  readonly start: boolean;
  /** How long to wait for the bootstrap, or null to check only once. */
  readonly waitMs: number | null;
}

interface HostFile {
  readonly path: string;
  readonly text: string;
  readonly mode: number;
  readonly gid?: number;
}

const UNIT = "quorate.service";
const START_TIMEOUT_MS = 30_000;
const POLL_MS = 1000;
const RECORD_TIMEOUT_MS = 30_000;
const RECORD_POLL_MS = 100;

export async function setUpHost(context: AdminContext, host: SetupHost, request: SetupRequest): Promise<SetupJson> {
  await requireUnit(host);
  const bundle = await readBundle(context, request.bundle, host.configDir);
  const { config, node } = bundle;
  const missing = await findMissingFiles(host, bundle);
  for (const path of [config.file, host.environmentFile, ...missing.map((file) => file.path)])
    requireTrustedPath(context, path);
  const isRunning = (await unitProperty(host, UNIT, "ActiveState")) === "active";
  const warnings = [await checkAddress(config, node, context.hosts), await checkStoppedPostgres(host, node)];
  const postgres = node.witness ? null : await requirePostgres(host, node);
  const service = isRunning ? null : await checkPorts(host, node, postgres?.binDir ?? null, request.disablePostgres);
  if (postgres !== null) warnings.push(await checkCommitGuard(host, node, postgres.binDir));
  for (const warning of warnings) if (warning !== null) writeLines(context.stderr, `warning: ${warning}`);

  const created = await installFiles(context, host, bundle, missing);
  if (service !== null) {
    await systemctl(host, "mask", "--now", service);
    writeLines(
      context.stderr,
      `stopped and masked ${service}; its files are kept. To undo: systemctl unmask ${service}`,
    );
    if (await isPortInUse(node, node.postgres.port)) throw portInUse(node.postgres.port, "postgres.port");
  }
  if (request.start) await startSidecar(host, bundle);
  const bootstrapped = request.start && (await waitForBootstrap(context, bundle, request.waitMs));
  return {
    schema: "quorate.setup/1",
    cluster: config.cluster,
    node: node.id,
    config: config.file,
    created: [...created],
    postgres: postgres?.version ?? null,
    disabled_service: service,
    started: request.start,
    bootstrapped,
    founded: await isProtected(context, bundle, bootstrapped),
    warnings: warnings.filter((warning) => warning !== null),
  };
}

async function requireUnit(host: SetupHost): Promise<void> {
  if (!host.isRoot)
    throw new CommandFailed(EXIT.refused, "not_root", "quorate setup must be run as root", { hint: "use sudo" });
  const state = await unitProperty(host, UNIT, "LoadState");
  if (state === "loaded") return;
  throw new CommandFailed(
    EXIT.refused,
    "unit_unavailable",
    state === null
      ? withHint("could not run systemctl", "on a host without systemd, start the sidecar with quorate run")
      : withHint(
          `could not load ${UNIT}: its state is ${state}`,
          "install the .deb or .rpm package, or copy deploy/quorate.service to /etc/systemd/system",
        ),
  );
}

/** Returns the files that are not installed yet. @throws if the host has other ones, which are never replaced. */
async function findMissingFiles(host: SetupHost, bundle: Bundle): Promise<readonly HostFile[]> {
  const { configText, node, tlsTexts } = bundle;
  const conflict = (detail: string) =>
    new CommandFailed(EXIT.refused, "already_configured", `this host is already configured: ${detail}`, {
      hint: "quorate setup replaces no file. Edit the installed file, or move it aside if it is obsolete",
    });
  const configured = nodeOfEnvironmentFile((await readIfExists(host.environmentFile)) ?? "");
  if (configured !== null && configured !== node.id) throw conflict(`${host.environmentFile} names node ${configured}`);
  const otherExtension = join(host.configDir, "quorate.yml");
  if (await exists(otherExtension)) throw conflict(`${otherExtension} exists`);
  const paths = tlsPathsIn(join(host.configDir, NODE_TLS_DIR));
  const configFile = join(host.configDir, CONFIG_FILE);
  const missing: HostFile[] = [];
  for (const file of [
    ...TLS_FILES.map((name) => ({ path: paths[name], text: tlsTexts[name], mode: name === "key" ? 0o600 : 0o644 })),
    { path: configFile, text: configText, ...(await configAccess(host, bundle)) },
  ]) {
    const installed = await readIfExists(file.path);
    if (installed === null) missing.push(file);
    else if (installed !== file.text && !(file.path === configFile && installed === withFounded(file.text)))
      throw conflict(`${file.path} differs from the bundle`);
  }
  return missing;
}

/** The sidecar rereads the file after it has dropped root privileges. Unrelated services share the group of `nobody`. */
async function configAccess(host: SetupHost, bundle: Bundle): Promise<Pick<HostFile, "mode" | "gid">> {
  if (!bundle.isConfigPrivate) return { mode: 0o644 };
  const { name, gid } = await host.findUser(bundle.node);
  return name === "nobody" ? { mode: 0o600 } : { mode: 0o640, gid };
}

/** Validates the files in place, where relative paths resolve as for the sidecar. Removes the new ones on failure. */
function installFiles(
  { stderr }: AdminContext,
  host: SetupHost,
  { config, node }: Bundle,
  missing: readonly HostFile[],
): Promise<readonly string[]> {
  return NewFiles.allOrNone(async (files) => {
    await files.directory(host.configDir, 0o755);
    // Local clients verify the server with the CA's certificate in it.
    await files.directory(join(host.configDir, NODE_TLS_DIR), 0o755);
    for (const { path, text, mode, gid } of missing) await files.file(path, text, mode, gid);
    const check = await host.checkConfig(config.file, node.id);
    if (!check.ok) throw new CommandFailed(EXIT.configuration, "invalid_config", check.stderr);
    // A witness has no PostgreSQL to validate with, which the check reports.
    if (check.stderr !== "" && !node.witness) writeLines(stderr, check.stderr);
    const line = `QUORATE_NODE=${node.id}\n`;
    const environment = await readIfExists(host.environmentFile);
    await files.directory(dirname(host.environmentFile), 0o755);
    if (environment === null) await files.file(host.environmentFile, line, 0o600);
    else if (nodeOfEnvironmentFile(environment) === null)
      await replaceFile(await realpath(host.environmentFile), `${environment.replace(/[^\n]$/, "$&\n")}${line}`);
  });
}

async function systemctl(host: SetupHost, ...args: readonly string[]): Promise<void> {
  const { ok, stderr } = await host.run("systemctl", args);
  if (!ok) throw serviceFailed(`could not run systemctl ${args.join(" ")}: ${stderr}`, args.at(-1) ?? UNIT);
}

function serviceFailed(problem: string, unit: string): CommandFailed {
  return new CommandFailed(EXIT.failed, "service_failed", `${problem}\nThe files are installed`, {
    hint: `see journalctl -u ${unit}, and repeat the command`,
  });
}

/** Queries over loopback, because the host may be unable to reach its own public address. */
function fetchLocalStatus({ config, node, tls }: Bundle): Promise<StatusResponse> {
  return fetchNodeStatus(config, isLoopback(node.host) ? node : { ...node, host: "127.0.0.1" }, tls);
}

async function startSidecar(host: SetupHost, bundle: Bundle): Promise<void> {
  await systemctl(host, "enable", "--now", UNIT);
  const deadline = deadlineAfter(START_TIMEOUT_MS);
  const response = await poll(deadline, POLL_MS, async () => {
    const attempt = await fetchLocalStatus(bundle);
    return attempt.status !== null || attempt.refused === true || deadline.hasPassed() ? attempt : undefined;
  });
  if (response?.status == null)
    throw serviceFailed(`could not query the sidecar of ${bundle.node.id}: ${response?.reason ?? "timeout"}`, UNIT);
}

async function waitForBootstrap({ stderr }: AdminContext, bundle: Bundle, waitMs: number | null): Promise<boolean> {
  const isBootstrapped = async () => {
    const { status } = await fetchLocalStatus(bundle);
    return status?.established === true && status.ruleset?.decided === true;
  };
  if (await isBootstrapped()) return true;
  if (waitMs === null) return false;
  const { config, node } = bundle;
  const others = config.nodes.flatMap(({ id }) => (id === node.id ? [] : [id])).join(", ");
  writeLines(stderr, `${node.id} is running; waiting for the bootstrap, which needs quorate setup on ${others}`);
  if (await pollUntil(deadlineAfter(waitMs), POLL_MS, isBootstrapped)) return true;
  throw new CommandFailed(
    EXIT.failed,
    "not_bootstrapped",
    `timed out waiting for the bootstrap of cluster ${config.cluster}. The sidecar of ${node.id} keeps running`,
    { hint: "quorate status shows what is missing" },
  );
}

/** Whether this host takes part in no second bootstrap. Its sidecar writes the record once it leads or streams. */
async function isProtected({ env }: AdminContext, { config, node }: Bundle, bootstrapped: boolean): Promise<boolean> {
  const installed = await loadConfig({ file: config.file, env, secrets: "skip" });
  if (installed.kind === "loaded" && installed.config.founded) return true;
  const [record] = bootstrapRecordPaths(config, node.id);
  return pollUntil(deadlineAfter(bootstrapped ? RECORD_TIMEOUT_MS : 0), RECORD_POLL_MS, () => exists(record));
}
