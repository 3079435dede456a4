import * as z from "zod";
import { phases } from "../src/api/schemas.js";

/** What `npm run bench:…` prints with `-o json`. */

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
    median_ms: ms.nullable(),
    /** Null for a kill: its outage begins with the fault. */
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
      fault: benchFault,
      /** From the fault or the order to the first acknowledged write; null for a trial that got stuck. */
      outage_ms: ms.nullable(),
      /** For a switchover: the same from the old leader's last acknowledgement, which comes after the order. */
      unserved_ms: ms.nullable().optional(),
      phases: phases.nullable(),
      acked: count,
      lost: count,
      term: count.nullable(),
      /** Of the version beside this one, in a cluster of its own. */
      beside: z.boolean().optional(),
    }),
  ),
  summary: outages,
  /** Of the version beside this one. */
  beside: outages.optional(),
});

export const benchClientsShape = z.looseObject({
  ...bench,
  bench: z.literal("clients"),
  /** For each fault, and for each way in which clients find the leader. */
  summary: z.array(
    z.looseObject({
      fault: z.enum(["switchover", "postmaster"]),
      way: z.string(),
      /** Clients times trials. */
      clients: count,
      errors: count,
      /** Had a transaction under way that failed. */
      cut: count,
      /** Saw errors, and none in a transaction. */
      idle_with_errors: count,
      wait_median_ms: ms,
      wait_max_ms: ms,
      /** Before the fault. */
      transaction_median_ms: ms,
    }),
  ),
});

export const benchMoveShape = z.looseObject({
  ...bench,
  bench: z.literal("move"),
  settings: z.looseObject({ gb: count, clients: count, large_objects: count }),
  copy_s: count,
  verify_s: z.number(),
  pause_while_verifying_ms: ms,
  /** The longest time in which no write was acknowledged. */
  pause_while_copying_ms: ms,
  /** The same at the switch. */
  pause_ms: ms,
  /** The same at a second cutover, after the large objects were created. */
  pause_with_large_objects_ms: ms.nullable(),
  acked: count,
  /** Acknowledged, and not in the new cluster. */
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

export const benchIdleShape = z.looseObject({
  ...bench,
  bench: z.literal("idle"),
  summary: z.looseObject({
    /** Of the first minute in which the cluster was healthy. */
    first_minute_cpu_percent: z.number().nonnegative(),
    cpu_percent: z.number().nonnegative(),
    pss_mb: z.number().nonnegative(),
    /** Of the most expensive process that only exchanges such messages. */
    bare_first_minute_cpu_percent: z.number().nonnegative().optional(),
    bare_cpu_percent: z.number().nonnegative().optional(),
  }),
});

/** With `--beside`: the leader, by that of the other version in the same windows of time. */
export const benchIdlePairsShape = z.looseObject({
  ...bench,
  bench: z.literal("idle_pairs"),
  pairs: z.array(
    z.looseObject({ cpu_percent: z.number().nonnegative(), beside_cpu_percent: z.number().nonnegative() }),
  ),
  summary: z.looseObject({ ratio: z.number(), ci95: z.tuple([z.number(), z.number()]) }),
});

export const benchCommandsShape = z.looseObject({
  ...bench,
  bench: z.literal("commands"),
  /** Medians. `beside_cpu_ms` is of another version, with `--beside`. */
  summary: z.array(z.looseObject({ command: z.string(), cpu_ms: ms, beside_cpu_ms: ms.optional() })),
});

const httpLoad = z.looseObject({
  max_delay_ms: z.number().nonnegative(),
  max_held_ms: z.number().nonnegative(),
  answers_per_s: count,
});

export const benchHttpShape = z.looseObject({
  ...bench,
  bench: z.literal("http"),
  settings: z.looseObject({ clients: count, seconds: count, paths: z.array(z.string()) }),
  /** The largest delay of the event loop without clients, of a plain node:http server, and of Quorate's. */
  summary: z.looseObject({ idle: httpLoad, plain: httpLoad, quorate: httpLoad }),
});

export const benchFeedShape = z.looseObject({
  ...bench,
  bench: z.literal("feed"),
  pairs: z.array(z.looseObject({ recvlogical_rows_per_s: count, feed_rows_per_s: count })),
  /** The rows of `quorate feed` by those of `pg_recvlogical`: the median of the pairs. */
  summary: z.looseObject({ ratio: z.number().nonnegative() }),
});

/** `patroni` has its defaults, `patroni_quick` the shortest times that it allows. */
const peer = z.enum(["quorate", "patroni", "patroni_quick"]);
const kill = z.enum(["postmaster", "node"]);

export const benchPeersShape = z.looseObject({
  ...bench,
  bench: z.literal("peers"),
  /** `outage_ms` is from the fault to the first acknowledged write; null for a trial that got stuck. */
  trials: z.array(z.looseObject({ peer, fault: kill, outage_ms: ms.nullable(), acked: count, lost: count })),
  summary: z.array(
    z.looseObject({
      peer,
      fault: kill,
      n: count,
      min_ms: ms.nullable(),
      median_ms: ms.nullable(),
      max_ms: ms.nullable(),
      lost: count,
      stuck: count,
    }),
  ),
});

export const benchScaleShape = z.looseObject({
  ...bench,
  bench: z.literal("scale"),
  /** The usual size first. The outages follow the death of the leader's postmaster. */
  sizes: z.array(
    z.looseObject({
      size: z.enum(["usual", "files", "connections", "databases", "nodes", "wal"]),
      what: z.string(),
      trials: z.array(z.looseObject({ outage_ms: ms, rejoin_ms: ms })),
      /** Medians: until the first write, and from then until the old leader follows the new one. */
      outage_ms: ms,
      rejoin_ms: ms,
      /** Of the most expensive idle sidecar. */
      cpu_percent: z.number().nonnegative(),
      pss_mb: z.number().nonnegative(),
      /** Of the whole command `quorate status`. */
      status_ms: ms,
      /** What Postgres needs without Quorate, until it takes writes: after an order to promote, and after a crash. */
      plain: z.looseObject({ promote_ms: ms, restart_ms: ms }),
    }),
  ),
});
