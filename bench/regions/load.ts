import { CREATE_WRITTEN_TABLE, WriteLoad } from "../rto/clients.js";
import { quantile, rounded } from "../statistics.js";
import type { SiteCluster, SiteNode } from "./cluster.js";

const WARM_UP_COMMITS = 20;
const MEASURED_COMMITS = 500;

export interface Latency {
  readonly median_ms: number;
  readonly p99_ms: number;
}

/** Times single-row transactions of one client next to the primary. */
export function measureLatency(cluster: SiteCluster, leader: SiteNode): Promise<Latency> {
  return cluster.withSession(leader, async (client) => {
    await client.query("create table timed (n int)");
    const times: number[] = [];
    for (let n = -WARM_UP_COMMITS; n < MEASURED_COMMITS; n++) {
      const startMs = performance.now();
      await client.query("insert into timed values ($1)", [n]);
      if (n >= 0) times.push(performance.now() - startMs);
    }
    return { median_ms: rounded(quantile(times, 0.5) ?? 0, 1), p99_ms: rounded(quantile(times, 0.99) ?? 0, 1) };
  });
}

/** Runs `work` while clients write. Like an application in the home region, each tries the east first. */
export async function underLoad<T>(
  cluster: SiteCluster,
  leader: SiteNode,
  work: (load: WriteLoad) => Promise<T>,
): Promise<T> {
  await cluster.withSession(leader, (client) => client.query(CREATE_WRITTEN_TABLE));
  const load = new WriteLoad(cluster);
  load.start(() => cluster.nodes.filter(({ witness }) => !witness));
  return work(load).finally(() => load.stop());
}
