import { HEAL_MS } from "../../../harness/cluster.js";
import { waitForValue } from "../../../harness/waiting.js";
import type { RegionCluster } from "./regions.js";

/** The nodes that stream from this server through a slot. */
async function downstreamOf({ cluster }: RegionCluster, id: string): Promise<readonly string[]> {
  const sql = `
    select string_agg(split_part(application_name, '@', 1), ' ' order by application_name)
      from pg_stat_replication r join pg_replication_slots s on s.active_pid = r.pid
     where state = 'streaming'`;
  return (await cluster.queryValue(id, sql).catch(() => null))?.split(" ") ?? [];
}

/** Waits until the leader has one walsender to these nodes, whose node serves all others. Returns that relay. */
export function untilOneStream(regions: RegionCluster, leader: string, remote: readonly string[]): Promise<string> {
  return waitForValue(`one stream from ${leader} to ${remote.join(" ")}`, HEAL_MS, async () => {
    const [relay, ...others] = (await downstreamOf(regions, leader)).filter((id) => remote.includes(id));
    if (relay === undefined || others.length > 0) return null;
    const relayed = await downstreamOf(regions, relay);
    return remote.every((id) => id === relay || relayed.includes(id)) ? relay : null;
  });
}
