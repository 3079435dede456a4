import * as z from "zod";
import { phases } from "../src/json_output/schemas.js";

/** Schemas of the output of `npm run bench:… -- -o json`. */

const count = z.number().int().nonnegative();
const ms = z.number().nonnegative();
/** `quorate demo` has no switchover. */
const benchFault = z.enum(["postmaster", "node", "switchover"]);

const bench = {
  schema: z.literal("quorate.bench/1"),
  machine: z.looseObject({ cpus: count, node: z.string(), postgres: z.string() }),
  settings: z.looseObject({}),
};

const outages = z.partialRecord(
  benchFault,
  z.looseObject({
    n: count,
    min_ms: ms.nullable().optional(),
    median_ms: ms.nullable(),
    /** Null for a kill, whose downtime starts with the fault. */
    unserved_median_ms: ms.nullable().optional(),
    p90_ms: ms.nullable(),
    max_ms: ms.nullable(),
    lost: count,
    stuck: count,
  }),
);

export const benchFailoverShape = z.looseObject({
  ...bench,
  bench: z.literal("failover"),
  trials: z.array(
    z.looseObject({
      peer: z.string().optional(),
      fault: benchFault,
      /** From the fault or request to the first acknowledged write. Null for a stuck trial. */
      outage_ms: ms.nullable(),
      /** For a switchover: the downtime from the old leader's last acknowledgement, which follows the request. */
      unserved_ms: ms.nullable().optional(),
      phases: phases.nullable(),
      acked: count,
      lost: count,
      term: count.nullable(),
      /** True for a trial of the other version. */
      beside: z.boolean().optional(),
    }),
  ),
  summary: outages,
  /** The summary of the other version. */
  beside: outages.optional(),
  /** `patroni` uses Patroni's defaults, and `patroni_quick` the shortest timeouts that it allows. */
  peers: z.record(z.string(), outages).optional(),
  patroni_version: z.string().optional(),
});

export const benchMigrationShape = z.looseObject({
  ...bench,
  bench: z.literal("move"),
  settings: z.looseObject({ gb: count, clients: count, large_objects: count }),
  copy_s: count,
  verify_s: z.number(),
  pause_while_verifying_ms: ms,
  while_verifying: z.looseObject({
    target_wal_mb: count,
    longest_flush_ms: ms,
    wait_events: z.record(z.string(), count),
  }),
  /** The longest time without an acknowledged write during the initial copy. */
  pause_while_copying_ms: ms,
  /** The same during the cutover. */
  pause_ms: ms,
  /** The same at a second cutover, after the large objects were created. */
  pause_with_large_objects_ms: ms.nullable(),
  acked: count,
  /** Acknowledged rows that are missing on the target. */
  lost: count,
});

export const benchCommitShape = z.looseObject({
  ...bench,
  bench: z.literal("commit"),
  pairs: z.array(z.looseObject({ clients: count, baseline_tps: z.number(), tps: z.number() })),
  summary: z.record(
    z.string().regex(/^\d+$/),
    z.looseObject({ ratio: z.number(), ci95: z.tuple([z.number(), z.number()]) }),
  ),
});

/** The highest values among the sidecars. Null if they were not measured. */
const idleCost = z
  .looseObject({
    /** Measured in the first minute after the cluster became healthy. */
    first_minute_cpu_percent: z.number().nonnegative(),
    postgres_cpu_percent: z.number().optional(),
    /** The peak of anonymous memory. */
    own_mb: z.number().optional(),
    /** With `--monitored on`. */
    health_check: z.object({ median_ms: ms, p99_ms: ms, worst_ms: ms }).optional(),
    failsafe: z.object({ cpu_percent: z.number(), pss_mb: z.number(), rss_mb: z.number() }).optional(),
    cpu_percent: z.number().nonnegative(),
    pss_mb: z.number().nonnegative(),
  })
  .nullable();

/** From the start of a follower's sidecar until the cluster is healthy. `cpu_ms` is a median. */
const sidecarStart = z.object({ median_ms: ms, worst_ms: ms, cpu_ms: ms }).optional();

export const benchIdleShape = z.looseObject({
  ...bench,
  bench: z.literal("idle"),
  summary: idleCost,
  /** The other version, with `--beside`. */
  beside: idleCost,
  start: sidecarStart,
  beside_start: sidecarStart,
  /** Medians. */
  commands: z.array(z.looseObject({ command: z.string(), cpu_ms: ms, beside_cpu_ms: ms.optional() })),
});

export const benchFeedShape = z.looseObject({
  ...bench,
  bench: z.literal("feed"),
  pairs: z.array(z.looseObject({ recvlogical_rows_per_s: count, feed_rows_per_s: count })),
  /** Median throughput of `quorate feed` relative to `pg_recvlogical`. */
  summary: z.looseObject({ ratio: z.number().nonnegative() }),
});

export const benchScaleShape = z.looseObject({
  ...bench,
  bench: z.literal("scale"),
  /** The baseline size comes first. Downtime is measured after killing the leader's postmaster. */
  sizes: z.array(
    z.looseObject({
      size: z.enum(["usual", "files", "connections", "databases", "nodes", "wal"]),
      what: z.string(),
      trials: z.array(z.looseObject({ outage_ms: ms, rejoin_ms: ms })),
      /** Medians: the time to the first write, and from then until the old leader follows the new one. */
      outage_ms: ms,
      rejoin_ms: ms,
      /** The highest value among the idle sidecars. */
      cpu_percent: z.number().nonnegative(),
      pss_mb: z.number().nonnegative(),
      /** The wall-clock time of `quorate status`. */
      status_ms: ms,
      /** The time until PostgreSQL without Quorate accepts writes, after a promotion request and after a crash. */
      plain: z.looseObject({ promote_ms: ms, restart_ms: ms }),
    }),
  ),
});
