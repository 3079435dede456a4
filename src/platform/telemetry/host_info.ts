/** Host statistics that help to diagnose whether a problem is caused by the host. */
import { statfs } from "node:fs/promises";
import { availableParallelism, cpus, freemem, loadavg, release, totalmem, type, uptime } from "node:os";

export interface HostInfo {
  readonly system: string;
  /** The CPUs. */
  readonly processors: { readonly count: number; readonly model: string | null };
  /** Load averages over 1, 5 and 15 minutes. */
  readonly load: readonly number[];
  readonly memory: { readonly total_bytes: number; readonly available_bytes: number };
  readonly up_s: number;
  readonly disks: readonly Disk[];
  /** The host's current time in ISO 8601. */
  readonly clock: string;
}

interface Disk {
  /** The directory whose file system was inspected. */
  readonly folder: string;
  /** Null if the file system could not be inspected. */
  readonly total_bytes: number | null;
  readonly free_bytes: number | null;
}

export async function inspectHost(dirs: readonly string[]): Promise<HostInfo> {
  return {
    system: `${type()} ${release()} ${process.arch}`,
    processors: { count: availableParallelism(), model: cpus()[0]?.model.trim() || null },
    load: loadavg().map((load) => Math.round(load * 100) / 100),
    memory: { total_bytes: totalmem(), available_bytes: freemem() },
    up_s: Math.round(uptime()),
    disks: await Promise.all([...new Set(dirs)].map(inspectDisk)),
    clock: new Date().toISOString(),
  };
}

async function inspectDisk(directory: string): Promise<Disk> {
  try {
    const { bavail, bsize, blocks } = await statfs(directory);
    return { folder: directory, total_bytes: blocks * bsize, free_bytes: bavail * bsize };
  } catch {
    return { folder: directory, total_bytes: null, free_bytes: null };
  }
}
