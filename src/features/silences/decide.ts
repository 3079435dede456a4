/** Combines the records of all sidecars, and derives the failure detection timeout that tolerates their silences. */

import type { NodeConfig } from "../../config/cluster_config.js";
import type { SilencesJson } from "../../json_output/silences.js";
import { DAY_MS, type DayRecord, DETECT_FACTOR, KEPT_DAYS, type SidecarRecords, type Silence } from "./schema.js";

/** A leader's last heartbeat can be a fifth of the timeout old when its pause begins. */
const TOLERATED_FRACTION = 0.8;
/** Around midnight, hosts whose clocks differ record one silence on different days. */
const CLOCK_SKEW_MS = 600_000;

export interface NodeRecords extends Pick<NodeConfig, "id" | "lead" | "observer" | "witness"> {
  readonly records: SidecarRecords | undefined;
}

/** Undefined if no sidecar has sent records. */
export function summarizeSilences(all: readonly NodeRecords[], unixMs: number): SilencesJson | undefined {
  const timeouts = all.flatMap(({ records }) => records?.detectMs ?? []);
  if (timeouts.length === 0) return undefined;
  const expiredDay = Math.floor(unixMs / DAY_MS) - KEPT_DAYS;
  const nodes = all.map(({ id, lead, observer, witness }) => {
    const bySidecar = all.map(
      ({ records }) => records?.days.filter(({ node, day }) => node === id && day > expiredDay) ?? [],
    );
    const observed = bySidecar.map((days) => days.reduce((sum, { observedMs }) => sum + observedMs, 0));
    return {
      id,
      may_lead: lead && !observer && !witness,
      observed_ms: Math.round(Math.max(...observed)),
      silences: longestPerDay(bySidecar.flat().map(({ silence }) => silence && confirmed(silence, bySidecar))),
      disk_stalls: longestPerDay(bySidecar.flat().map(({ diskStall }) => diskStall)),
    };
  });
  const relevant = nodes.flatMap((node) => (node.may_lead ? [...node.silences, ...node.disk_stalls] : []));
  const longestMs = Math.max(0, ...relevant.map(({ duration_ms }) => duration_ms));
  const detect_ms = Math.min(...timeouts);
  const neededMs = Math.ceil((longestMs * DETECT_FACTOR) / 1000) * 1000;
  return {
    detect_ms,
    recommended_detect_ms: longestMs < detect_ms * TOLERATED_FRACTION ? null : neededMs,
    nodes,
    unavailable: all.filter(({ records }) => records === undefined).map(({ id }) => id),
  };
}

/** Shortens a silence to what each peer that observed the node throughout it has recorded. */
function confirmed({ fromUnixMs, ms }: Silence, bySidecar: readonly (readonly DayRecord[])[]): Silence {
  const covers = ({ covered }: DayRecord) => covered.some(([from, to]) => from <= fromUnixMs && fromUnixMs + ms <= to);
  const isNear = ({ silence }: DayRecord) =>
    silence !== null && Math.abs(silence.fromUnixMs - fromUnixMs) < CLOCK_SKEW_MS;
  const limits = bySidecar
    .filter((days) => days.some(covers))
    .map((days) => Math.max(...days.filter((day) => covers(day) || isNear(day)).map((day) => day.silence?.ms ?? 0)));
  return { fromUnixMs, ms: Math.min(ms, ...limits) };
}

function longestPerDay(silences: readonly (Silence | null)[]) {
  const longest = new Map<number, Silence>();
  for (const silence of silences.filter((each) => each !== null)) {
    const day = Math.floor(silence.fromUnixMs / DAY_MS);
    if (silence.ms > (longest.get(day)?.ms ?? 0)) longest.set(day, silence);
  }
  return [...longest.values()]
    .sort((a, b) => a.fromUnixMs - b.fromUnixMs)
    .map(({ fromUnixMs, ms }) => ({ at: new Date(fromUnixMs).toISOString(), duration_ms: ms }));
}
