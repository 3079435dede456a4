/** Samples what could grow while a cluster runs. */
import { copyFile, lstat, mkdir, readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { hasCode } from "../../src/platform/errors.js";
import { ifExists } from "../../src/platform/exists.js";
import { chooseOsUser, chownToUser } from "../../src/platform/process/os_user.js";
import { listNamed } from "../../src/platform/process/proc_table.js";
import { READY_NAME } from "../../src/supervision/failsafe/names.js";
import type { Bench } from "../bench.js";
import { MB } from "../rto/bulk_load.js";
import type { Deployment } from "../transients/deployment.js";
import { repositoryOf } from "./installation.js";

export interface Sample {
  readonly owner: string;
  readonly resource:
    | "pid"
    | "memory_mb"
    | "own_mb"
    | "failsafe_own_mb"
    | "live_heap_mb"
    | "code_mb"
    | "native_mb"
    | "descriptors"
    | "processes"
    | "files"
    | "files_mb"
    | "wal_mb";
  readonly value: number;
}

const PROBE = "memory_probe.cjs";
const probeDir = ({ home }: Bench) => join(home.dir, "memory");

/** Applies to the processes that are started afterwards. */
export async function enableMemoryProbe(bench: Bench): Promise<void> {
  const dir = probeDir(bench);
  await mkdir(dir);
  await chownToUser(await chooseOsUser({}), dir);
  await copyFile(join(import.meta.dirname, PROBE), `${dir}.cjs`);
  process.env.NODE_OPTIONS = `--require="${dir}.cjs"`;
}

export async function sampleResources({ cluster, services }: Deployment): Promise<readonly Sample[]> {
  const samples: Sample[] = [];
  for (const node of cluster.nodes) {
    const [owner, pgdata] = [node.id, join(node.dataDir, "pgdata")];
    const own = await measureFiles(node.dataDir, pgdata);
    const pids = node.host.processes().map(({ pid }) => pid);
    const failsafes = listNamed([READY_NAME]).filter((pid) => pids.includes(pid));
    const failsafesMb = await Promise.all(failsafes.map((pid) => statusMb(pid, "RssAnon")));
    samples.push(
      ...(await sampleProcess(cluster.bench, owner, cluster.sidecarPid(node))),
      { owner, resource: "processes", value: pids.length },
      { owner, resource: "failsafe_own_mb", value: failsafesMb.reduce<number>((sum, mb) => sum + (mb ?? 0), 0) },
      { owner, resource: "files", value: own.files },
      { owner, resource: "files_mb", value: own.mb },
      { owner, resource: "wal_mb", value: (await measureFiles(join(pgdata, "pg_wal"))).mb },
    );
  }
  return [
    ...samples,
    ...(await sampleProcess(cluster.bench, "pooler", services.pidOf("pooler"))),
    { owner: "repository", resource: "files_mb", value: (await measureFiles(repositoryOf(cluster))).mb },
  ];
}

async function sampleProcess(bench: Bench, owner: string, pid: number | null): Promise<readonly Sample[]> {
  const [resident, own] = pid === null ? [] : [await statusMb(pid, "VmRSS"), await statusMb(pid, "RssAnon")];
  if (pid === null || resident === undefined || own === undefined) throw new Error(`${owner} is not running`);
  const probe = await ifExists(readFile(join(probeDir(bench), String(pid)), "utf8"));
  // A new process may not have run a full collection yet.
  const used = probe === null ? [] : [JSON.parse(probe) as { heap: number; code: number; native: number }];
  return [
    ...used.flatMap(({ heap, code, native }): Sample[] => [
      { owner, resource: "live_heap_mb", value: heap / MB },
      { owner, resource: "code_mb", value: code / MB },
      { owner, resource: "native_mb", value: native / MB },
    ]),
    { owner, resource: "pid", value: pid },
    { owner, resource: "memory_mb", value: resident },
    { owner, resource: "own_mb", value: own },
    { owner, resource: "descriptors", value: (await readdir(`/proc/${pid}/fd`)).length },
  ];
}

/** Undefined if the process has exited. */
async function statusMb(pid: number, field: "VmRSS" | "RssAnon"): Promise<number | undefined> {
  const status = await ifExists(readFile(`/proc/${pid}/status`, "latin1"));
  const kilobytes = new RegExp(`^${field}:\\s+(\\d+) kB`, "m").exec(status ?? "")?.[1];
  return kilobytes === undefined ? undefined : Number(kilobytes) / 1024;
}

async function measureFiles(path: string, except?: string): Promise<{ files: number; mb: number }> {
  const total = { files: 0, mb: 0 };
  if (path === except) return total;
  try {
    const entry = await lstat(path);
    if (!entry.isDirectory()) return { files: 1, mb: entry.size / MB };
    for (const name of await readdir(path)) {
      const { files, mb } = await measureFiles(join(path, name), except);
      total.files += files;
      total.mb += mb;
    }
  } catch (error) {
    // The file was removed meanwhile.
    if (!hasCode(error, "ENOENT")) throw error;
  }
  return total;
}
