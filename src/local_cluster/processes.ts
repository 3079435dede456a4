import { resolve } from "node:path";
import type { DemoHome } from "./home.js";
import { hasVariable, listProc, type ProcEntry } from "./proc_files.js";

export type DemoProcessKind = "sidecar" | "postgres" | "helper";

export interface DemoProcess extends ProcEntry {
  readonly kind: DemoProcessKind;
}

/** Set for every sidecar of a local cluster and inherited by its children. */
export const HOME_VARIABLE = "QUORATE_DEMO_HOME";

const POSTGRES_PROGRAMS = new Set(["postgres", "initdb", "pg_rewind"]);

/**
 * Lists all processes of a local cluster, including manually started ones. A sidecar is identified by its configuration
 * file, PostgreSQL by its working directory, and any other process by `HOME_VARIABLE` or its parent.
 */
export function listDemoProcesses(home: DemoHome): readonly DemoProcess[] {
  const all = listProc().filter(({ pid }) => pid !== process.pid && pid !== process.ppid);
  const found = new Map<number, DemoProcess>();
  for (const entry of all) {
    const kind = kindOf(entry, home);
    if (kind !== null) found.set(entry.pid, { ...entry, kind });
  }
  // Two passes find the sidecars' children and grandchildren.
  for (let depth = 0; depth < 2; depth++) {
    for (const entry of all) {
      if (!found.has(entry.pid) && found.has(entry.parent)) found.set(entry.pid, { ...entry, kind: "helper" });
    }
  }
  return [...found.values()];
}

/** All PostgreSQL processes of one node. */
export function listPostgres(dataDir: string): readonly ProcEntry[] {
  return listProc().filter(({ program, cwd }) => program === "postgres" && isUnder(cwd, dataDir));
}

/** Whether the process is `quorate run` with this cluster's configuration. */
export function isSidecar(entry: ProcEntry, home: DemoHome): boolean {
  if (!entry.args.includes("run")) return false;
  const named = entry.args.some((arg) => resolve(entry.cwd, arg.replace(/^(--config=|-c)/, "")) === home.config);
  // Without -c, a sidecar reads quorate.yaml from its working directory.
  return named || (entry.cwd === home.dir && entry.args.some((arg) => /quorate|main\.js$/.test(arg)));
}

function kindOf(entry: ProcEntry, home: DemoHome): DemoProcessKind | null {
  if (POSTGRES_PROGRAMS.has(entry.program)) {
    const works = isUnder(entry.cwd, home.dir) || entry.args.some((arg) => isUnder(arg, home.dir));
    return works ? "postgres" : null;
  }
  if (isSidecar(entry, home)) return "sidecar";
  return hasVariable(entry, HOME_VARIABLE, home.dir) ? "helper" : null;
}

function isUnder(path: string, dir: string): boolean {
  return path === dir || path.startsWith(`${dir}/`);
}
