import { mkdir, readdir, readFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { ClusterConfig, NodeConfig } from "../config/cluster_config.js";
import type { Durable } from "../core/state/durable.js";
import type { OtherName } from "../core/state/state.js";
import { tellSignalBy } from "../no_debugger.js";
import { chooseOsUser, type OsUser } from "../platform/os_user.js";
import { type Fitting, findFitting, majorOfData, Programs } from "../postgres/programs/fitting.js";
import { hasLocale, USUAL_LOCALE } from "../postgres/server/letters.js";
import type { Credentials } from "../runtime/ports.js";
import type { TroubleBoard } from "../runtime/trouble_board.js";
import { CredentialFile } from "../store/credential_file.js";
import { durableCodec } from "../store/durable_codec.js";
import { isLocked, lockData, lockDirectory } from "../store/lock.js";
import { STATE_FILE_NAME } from "../store/state_file.js";
import { parseState } from "../store/state_format.js";
import type { Log } from "../telemetry/log.js";
import { stateReserve } from "./reserves.js";
import { findDataDir, newIdentity, openState, StartRefused } from "./state.js";

/**
 * What a sidecar needs before anything else: directories, lock, state file, passwords, and the programs of Postgres.
 */
export type Ground = Awaited<ReturnType<typeof takeGround>>;

/** Of a node with a Postgres. */
export interface DataGround extends Ground {
  readonly programs: Programs;
}

export async function takeGround(
  config: ClusterConfig,
  node: NodeConfig,
  found: Fitting | null,
  troubles: TroubleBoard["tell"],
) {
  const stateDir = join(node.data_dir, "state");
  const dataDir = await findDataDir(node);
  await mkdir(stateDir, { recursive: true, mode: 0o711 });
  const reserve = stateReserve(stateDir);
  const locked = await reserve.whileFull(() => lockDirectory(stateDir));
  if (locked.kind === "refused") throw new StartRefused(locked.message);
  const outside = dataDir === join(node.data_dir, "pgdata") ? null : await lockData(dataDir);
  if (outside?.kind === "refused") throw new StartRefused(outside.message);
  const lock = {
    release: async () => {
      await outside?.lock.release();
      await locked.lock.release();
    },
  };
  const user = await chooseOsUser({ dataDir });
  const options = { configured: node.postgres.bin_dir, user, dataDir };
  // A witness has no Postgres.
  const programs = node.witness
    ? null
    : new Programs(options, found ?? (await findFitting(options, majorOfData(dataDir))), troubles);
  const { durable, persist, place } = await openState(config, node, stateDir, reserve);
  // An interrupted bootstrap leaves a data directory, and is repeated.
  const mayBootstrap = majorOfData(dataDir) === null || durable.founding > 0n || !durable.hadData;
  const locale = programs !== null && mayBootstrap ? await localeHere(node, user, programs) : {};
  const credentials = await reserve.whileFull(() => CredentialFile.open(stateDir, configuredPasswords(node)));
  const otherName = await otherNameOf(config, node, durable);
  const known = { durable, persist, credentials, otherName, place, locale, sidecarStart: newIdentity() };
  return { reserve, stateDir, dataDir, lock, user, programs, ...known };
}

/** The locale that a new cluster would have, if this host has it. */
async function localeHere({ postgres }: NodeConfig, user: OsUser, { binaries }: Programs) {
  const locale = postgres.locale ?? USUAL_LOCALE;
  return (await hasLocale(binaries, user, locale)) ? { locale } : {};
}

function configuredPasswords(node: NodeConfig): Partial<Credentials> {
  const { superuser, replication } = node.postgres;
  return {
    ...(superuser.password === null ? {} : { superuserPassword: superuser.password }),
    ...(replication.password === null ? {} : { replicationPassword: replication.password }),
  };
}

export function logStart(node: NodeConfig, { programs, user }: Ground, log: Log): void {
  if (programs === null) {
    log.logger.info({ mark: "started", os_user: user.name, pid: process.pid }, `sidecar of ${node.id}, a witness`);
    tellSignalBy((text) => log.logger.info({ mark: "signal_ignored" }, text));
    return;
  }
  const { binaries } = programs;
  log.logger.info(
    { mark: "started", postgres: binaries.version, source: binaries.source, os_user: user.name, pid: process.pid },
    `sidecar of ${node.id} with Postgres ${binaries.version} (${binaries.source})`,
  );
  tellSignalBy((text) => log.logger.info({ mark: "signal_ignored" }, text));
  if (binaries.source === "npm" && process.env.QUORATE_DEMO_HOME === undefined)
    log.logger.warn(
      { mark: "postgres_from_npm" },
      "Postgres comes from npm: a build for trying things out, without security updates; for data that matters install your distribution's, or set postgres.bin_dir",
    );
}

/**
 * The names under which this node has its data, if it has none under the present ones. The folder of a node has the names of the
 * cluster and of the node, so if one of them is changed in the file, the node begins in an empty folder, and a cluster would be
 * founded anew beside its data. Null if a sidecar of those names runs here, or if the file says that this cluster is new.
 */
export async function otherNameOf(
  {
    cluster,
    declaredNew,
    nodes,
  }: Pick<ClusterConfig, "cluster" | "declaredNew"> & { nodes: readonly { id: string }[] },
  { id, data_dir }: Pick<NodeConfig, "id" | "data_dir">,
  { hadData }: Pick<Durable, "hadData">,
): Promise<OtherName | null> {
  const folder = dirname(data_dir);
  if (hadData || declaredNew || basename(data_dir) !== id || basename(folder) !== cluster) return null;
  const root = dirname(folder);
  for (const name of await namesIn(root))
    if (name !== cluster && (await holdsData(join(root, name, id), id))) return { cluster: name, node: id };
  const ids: string[] = [];
  for (const name of await namesIn(folder))
    if (!nodes.some((node) => node.id === name) && (await holdsData(join(folder, name), name))) ids.push(name);
  // Several nodes had their data on this host: only a person knows which of them this one is.
  return ids.length === 0 ? null : { cluster, node: ids.join(" or ") };
}

/** Whether this folder is that of a node with data, whose sidecar does not run. */
async function holdsData(folder: string, node: string): Promise<boolean> {
  const stateDir = join(folder, "state");
  const bytes = await readFile(join(stateDir, STATE_FILE_NAME)).catch(() => null);
  const parsed = bytes === null ? null : parseState(stateDir, bytes, durableCodec);
  return parsed?.kind === "ok" && parsed.identity.node === node && parsed.value.hadData && !(await isLocked(stateDir));
}

async function namesIn(folder: string): Promise<readonly string[]> {
  return (await readdir(folder).catch(() => [])).sort();
}
