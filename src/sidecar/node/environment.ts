import { mkdir, readdir, readFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { checkLabelsOfNewNode } from "../../config/label_checks.js";
import { Failure, withHint } from "../../core/failure.js";
import type { Credentials } from "../../core/ports.js";
import type { Durable } from "../../core/state/durable.js";
import type { OtherName } from "../../core/state/state.js";
import { setSignalLogger } from "../../platform/process/no_debugger.js";
import { chooseOsUser, type OsUser } from "../../platform/process/os_user.js";
import type { Log } from "../../platform/telemetry/log.js";
import {
  type BinarySelection,
  BinarySelector,
  readDataMajorVersionSync,
  selectBinariesFor,
} from "../../postgres/binaries/selection.js";
import { DEFAULT_LOCALE, hasLocale } from "../../postgres/server/locale.js";
import type { ProblemRegistry } from "../event_loop/problem_registry.js";
import { bootstrapRecordPaths, findBootstrapRecord } from "../state_files/bootstrap_record.js";
import { CredentialFile } from "../state_files/credential_file.js";
import { durableCodec } from "../state_files/durable_codec.js";
import { isLocked, lockData, lockDirectory } from "../state_files/lock.js";
import { STATE_FILE_NAME } from "../state_files/state_file.js";
import { parseState } from "../state_files/state_format.js";
import { checkArchiveOfCopy } from "./data_dir_checks.js";
import { inactiveState, whyInactive } from "./inactive_node.js";
import { completeRenewal } from "./renewal.js";
import { stateReserve } from "./reserves.js";
import { findDataDir, newIdentity, openState } from "./state.js";

/** The resources that a sidecar needs first: directories, lock, state file, passwords and PostgreSQL binaries. */
export type NodeEnvironment = Awaited<ReturnType<typeof openEnvironment>>;

/** The environment of a node with PostgreSQL. */
export interface DataNodeEnvironment extends NodeEnvironment {
  readonly programs: BinarySelector;
}

export async function openEnvironment(
  config: ClusterConfig,
  node: NodeConfig,
  knownBinaries: BinarySelection | null,
  reportProblems: ProblemRegistry["report"],
) {
  const stateDir = join(node.data_dir, "state");
  const dataDir = await findDataDir(node);
  await checkArchiveOfCopy(node, dataDir);
  await mkdir(stateDir, { recursive: true, mode: 0o711 });
  const reserve = stateReserve(stateDir);
  const locked = await reserve.retryOnDiskFull(() => lockDirectory(stateDir));
  if (locked.kind === "refused") throw new Failure("start_refused", locked.message);
  const dataLock = dataDir === join(node.data_dir, "pgdata") ? null : await lockData(dataDir);
  if (dataLock?.kind === "refused") throw new Failure("start_refused", dataLock.message);
  const user = await chooseOsUser({ dataDir });
  const options = { configured: node.postgres.bin_dir, upgraded: node.postgres.upgrade_bin_dir, user, dataDir };
  // A witness has no PostgreSQL binaries.
  const programs = node.witness
    ? null
    : new BinarySelector(
        options,
        knownBinaries ?? (await selectBinariesFor(options, readDataMajorVersionSync(dataDir))),
        reportProblems,
      );
  const inactive = await whyInactive(node, stateDir, dataDir);
  const opened = inactive === null ? await openState(config, node, stateDir, reserve) : inactiveState(config, node);
  const { durable: stored, persist, location, close } = opened;
  const durable = await completeRenewal({ node, stateDir, dataDir, user, persist }, stored);
  const lock = {
    release: async () => {
      // After a reload, this process opens the state file again.
      close();
      await dataLock?.lock.release();
      await locked.lock.release();
    },
  };
  const misspelled = inactive === null ? checkLabelsOfNewNode(config, durable) : null;
  if (misspelled !== null) {
    // A reload falls back to the previous configuration in this process.
    await lock.release();
    throw misspelled;
  }
  // An interrupted bootstrap leaves a data directory, and is repeated.
  const mayBootstrap = readDataMajorVersionSync(dataDir) === null || durable.bootstrapping > 0n || !durable.hadData;
  const locale = programs !== null && mayBootstrap ? await availableLocale(node, user, programs) : {};
  const credentials = await reserve.retryOnDiskFull(() =>
    CredentialFile.open(stateDir, configuredPasswords(node), inactive !== null),
  );
  const otherName = await findDataUnderOtherName(config, node, durable);
  const needsRecord = !durable.hadData && config.kubernetes === undefined;
  const bootstrapRecord = needsRecord ? await findBootstrapRecord(bootstrapRecordPaths(config, node.id)) : null;
  const nodeState = { durable, persist, credentials, otherName, location, locale, sidecarStart: newIdentity() };
  return { reserve, stateDir, dataDir, lock, user, programs, inactive, bootstrapRecord, ...nodeState };
}

/** Returns the locale for a new cluster if it is available on this host. */
async function availableLocale({ postgres }: NodeConfig, user: OsUser, { binaries }: BinarySelector) {
  const locale = postgres.locale ?? DEFAULT_LOCALE;
  return (await hasLocale(binaries, user, locale)) ? { locale } : {};
}

function configuredPasswords(node: NodeConfig): Partial<Credentials> {
  const { superuser, replication } = node.postgres;
  return {
    ...(superuser.password === null ? {} : { superuserPassword: superuser.password }),
    ...(replication.password === null ? {} : { replicationPassword: replication.password }),
  };
}

export function logStart(node: NodeConfig, { programs, user }: NodeEnvironment, log: Log): void {
  if (programs === null) {
    log.logger.info(
      { mark: "started", os_user: user.name, pid: process.pid },
      `sidecar started for witness ${node.id}`,
    );
    setSignalLogger((text) => log.logger.info({ mark: "signal_ignored" }, text));
    return;
  }
  const { binaries } = programs;
  log.logger.info(
    { mark: "started", postgres: binaries.version, source: binaries.source, os_user: user.name, pid: process.pid },
    `sidecar started for node ${node.id} with PostgreSQL ${binaries.version} (binaries: ${binaries.source})`,
  );
  setSignalLogger((text) => log.logger.info({ mark: "signal_ignored" }, text));
  if (binaries.source === "npm" && process.env.QUORATE_DEMO_HOME === undefined)
    log.logger.warn(
      { mark: "postgres_from_npm" },
      withHint(
        "using PostgreSQL binaries from npm, which are meant for evaluation and receive no security updates",
        "for production, install your distribution's PostgreSQL packages or set postgres.bin_dir",
      ),
    );
}

/**
 * Finds this node's data under another cluster or node name, if it has none under the configured names. The default
 * data_dir contains both names, so after either is changed the node would start in an empty directory and bootstrap a
 * new cluster next to its data. Returns null if a sidecar is running under the other names, or if the configuration
 * declares the cluster as new.
 */
export async function findDataUnderOtherName(
  {
    cluster,
    declaredNew,
    nodes,
  }: Pick<ClusterConfig, "cluster" | "declaredNew"> & { nodes: readonly { id: string }[] },
  { id, data_dir }: Pick<NodeConfig, "id" | "data_dir">,
  { hadData }: Pick<Durable, "hadData">,
): Promise<OtherName | null> {
  const directory = dirname(data_dir);
  if (hadData || declaredNew || basename(data_dir) !== id || basename(directory) !== cluster) return null;
  const root = dirname(directory);
  for (const name of (await readdir(root).catch(() => [])).sort())
    if (name !== cluster && (await hasStoppedNodeData(join(root, name, id), id))) return { cluster: name, node: id };
  const ids: string[] = [];
  for (const name of (await readdir(directory).catch(() => [])).sort())
    if (!nodes.some((node) => node.id === name) && (await hasStoppedNodeData(join(directory, name), name)))
      ids.push(name);
  // If several nodes had data on this host, only the operator can determine which one this is.
  return ids.length === 0 ? null : { cluster, node: ids.join(" or ") };
}

/** Whether the directory belongs to a node that has data and no running sidecar. */
async function hasStoppedNodeData(directory: string, node: string): Promise<boolean> {
  const stateDir = join(directory, "state");
  const bytes = await readFile(join(stateDir, STATE_FILE_NAME)).catch(() => null);
  const parsed = bytes === null ? null : parseState(stateDir, bytes, durableCodec);
  return parsed?.kind === "ok" && parsed.identity.node === node && parsed.value.hadData && !(await isLocked(stateDir));
}
