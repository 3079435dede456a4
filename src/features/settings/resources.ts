/** Reports a data node's resources, and the parameters that depend on them. */

import { statfs } from "node:fs/promises";
import { availableParallelism, cpus, hostname, totalmem } from "node:os";
import { ifExists, readIfExists } from "../../platform/exists.js";
import { MEMORY_DIR } from "../../platform/memory_file.js";
import { cgroupLimits } from "../../platform/scheduling/cgroup.js";
import { bootId } from "../../postgres/server/postmaster_record.js";
import { WAL_BUDGET_FILE } from "../../postgres/server/wal_budget.js";
import type { LocalNode } from "../../sidecar/node/local_node.js";
import { handleRpc, type NodeContext, type Service } from "../../sidecar/node/service.js";
import { DEFAULTS } from "./decide/tune.js";
import { RESOURCES_RPC, type Resources } from "./schema.js";

const NAMES = [
  ...Object.keys(DEFAULTS),
  "max_connections",
  "autovacuum_max_workers",
  "dynamic_shared_memory_type",
  "huge_pages",
  "wal_segment_size",
];

/** From the files, because a running value may await a restart, or be overridden by this session or the WAL budget. */
const SETTINGS = `
  select s.name, f.sourcefile like '%/postgresql.auto.conf' is true as is_altered,
         case when source in ('command line', 'override') or context = 'internal' then s.setting
              else coalesce(f.setting, boot_val) end as value
    from pg_settings s
    left join (select distinct on (1) lower(name) as name, setting, sourcefile from pg_file_settings
                where sourcefile not like '%/${WAL_BUDGET_FILE}' order by 1, seqno desc) f using (name)
   where s.name = any($1)`;

async function readHugePoolBytes(): Promise<number> {
  const text = (await readIfExists("/proc/meminfo")) ?? "";
  const field = (name: string) => Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(text)?.[1] ?? 0);
  return field("HugePages_Total") * field("Hugepagesize") * 1024;
}

/** The resources of this node's host and control groups. */
export async function readHostResources(id: string): Promise<Omit<Resources, "wal" | "settings">> {
  const shm = await ifExists(statfs(MEMORY_DIR));
  const affinity = { id: `node ${id}`, amount: availableParallelism() };
  return {
    kernel: (await ifExists(bootId())) ?? hostname(),
    memory: [{ id: "host", amount: totalmem() }, ...cgroupLimits("memory")],
    cpus: [{ id: "host", amount: cpus().length || affinity.amount }, affinity, ...cgroupLimits("cpu")],
    // A tmpfs without a limit reports no blocks.
    shmBytes: shm?.blocks ? shm.blocks * shm.bsize : null,
    hugePoolBytes: await readHugePoolBytes(),
  };
}

export function resourcesService({ node }: NodeContext, local: LocalNode): Service {
  const readSettings = async (): Promise<Resources["settings"]> => {
    const session = local.instance()?.background;
    if (session === undefined) throw new Error("PostgreSQL is not running");
    const rows = await session.query<{ name: string; value: string; is_altered: boolean }>(SETTINGS, [NAMES]);
    const isOwn = (name: string) => node.postgres.node_keys.includes(`settings.${name}`);
    return Object.fromEntries(
      rows.map(({ name, value, is_altered }) => [name, { value, isOwn: is_altered || isOwn(name) }]),
    );
  };
  const respond = async ({ hostOnly }: { readonly hostOnly?: boolean | undefined }): Promise<Resources> => {
    const settings = hostOnly === true ? {} : await readSettings();
    const disk = local.walDisk?.();
    const segmentBytes = Number(settings.wal_segment_size?.value ?? 0);
    const spaceBytes = disk?.kind === "measured" ? disk.freeBytes + disk.segments * segmentBytes : 0;
    return {
      ...(await readHostResources(node.id)),
      wal: { spaceBytes, segmentBytes, keepBytes: node.rejoin.keep_wal_kb * 1024 },
      settings,
    };
  };
  return { rpcs: [handleRpc(RESOURCES_RPC, respond)] };
}
