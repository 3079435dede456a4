import { resolve } from "node:path";
import type { ClusterPaths } from "./cluster_dir.js";
import { hasVariable, listProc, type ProcEntry } from "./proc_files.js";

export type ClusterProcessKind = "sidecar" | "postgres" | "helper";

export interface ClusterProcess extends ProcEntry {
  readonly kind: ClusterProcessKind;
}

/** Set for every sidecar of a local cluster and inherited by its children. */
export const CLUSTER_DIR_VARIABLE = "QUORATE_DEMO_HOME";

const POSTGRES_BINARIES = new Set(["postgres", "initdb", "pg_rewind"]);

/**
 * Lists all processes of a local cluster, including manually started ones. A sidecar is identified by its configuration
 * file, PostgreSQL by its working directory, and any other process by `CLUSTER_DIR_VARIABLE` or its parent.
 */
export function listClusterProcesses(paths: ClusterPaths): readonly ClusterProcess[] {
  const all = listProc().filter(({ pid }) => pid !== process.pid && pid !== process.ppid);
  const byPid = new Map<number, ClusterProcess>();
  for (const entry of all) {
    const kind = kindOf(entry, paths);
    if (kind !== null) byPid.set(entry.pid, { ...entry, kind });
  }
  // Two passes find the sidecars' children and grandchildren.
  for (let depth = 0; depth < 2; depth++) {
    for (const entry of all) {
      if (!byPid.has(entry.pid) && byPid.has(entry.parent)) byPid.set(entry.pid, { ...entry, kind: "helper" });
    }
  }
  return [...byPid.values()];
}

/** All PostgreSQL processes of one node. */
export function listPostgres(dataDir: string): readonly ProcEntry[] {
  return listProc().filter(({ executable, cwd }) => executable === "postgres" && isUnder(cwd, dataDir));
}

/** Whether the process is `quorate run` with this cluster's configuration. */
export function isSidecar(entry: ProcEntry, paths: ClusterPaths): boolean {
  if (!entry.args.includes("run")) return false;
  const usesConfig = entry.args.some((arg) => resolve(entry.cwd, arg.replace(/^(--config=|-c)/, "")) === paths.config);
  // Without -c, a sidecar reads quorate.yaml from its working directory.
  return usesConfig || (entry.cwd === paths.dir && entry.args.some((arg) => /quorate|main\.js$/.test(arg)));
}

function kindOf(entry: ProcEntry, paths: ClusterPaths): ClusterProcessKind | null {
  if (POSTGRES_BINARIES.has(entry.executable)) {
    const belongs = isUnder(entry.cwd, paths.dir) || entry.args.some((arg) => isUnder(arg, paths.dir));
    return belongs ? "postgres" : null;
  }
  if (isSidecar(entry, paths)) return "sidecar";
  return hasVariable(entry, CLUSTER_DIR_VARIABLE, paths.dir) ? "helper" : null;
}

function isUnder(path: string, dir: string): boolean {
  return path === dir || path.startsWith(`${dir}/`);
}
