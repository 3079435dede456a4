import * as z from "zod";
import { isNodeName } from "../core/ruleset/node_names.js";

/*
 * The JSON that scripts and dashboards may rely on. Objects are loose: fields may be added, none is renamed or removed.
 * Null means: unknown, or not there yet. Fields marked optional are missing in the answers of older sidecars.
 */

const id = z.string().refine(isNodeName);
const lsn = z.string().regex(/^[0-9A-F]{1,8}\/[0-9A-F]{1,8}$/);
const count = z.number().int().nonnegative();
const ms = z.number().nonnegative();
const port = z.number().int().min(1).max(65535);
const pid = z.number().int().positive();

/** Building blocks for the schemas in other files. */
export const parts = { id, lsn, count, ms };

export const pendingSetting = z.looseObject({ name: z.string(), from: z.string(), to: z.string() });

/** A policy in the form of the configuration file. */
export const policy = z.union([z.string(), z.looseObject({})]);

/** What the rules say of a member. */
export const member = z.looseObject({
  id,
  labels: z.record(z.string(), z.string()),
  lead: z.boolean(),
  priority: count,
});

export const versionShape = z.looseObject({
  schema: z.literal("quorate.version/1"),
  version: z.string(),
  node: z.string(),
});

const problem = z.looseObject({ file: z.string(), line: count, column: count, path: z.string(), message: z.string() });

export const configShape = z.discriminatedUnion("ok", [
  z.looseObject({ schema: z.literal("quorate.config/1"), ok: z.literal(false), problems: z.array(problem).min(1) }),
  z.looseObject({
    schema: z.literal("quorate.config/1"),
    ok: z.literal(true),
    file: z.string(),
    cluster: z.string(),
    policy,
    tolerance: z.looseObject({ copies: count, commits_survive: count, failover_survives: count }),
    /**
     * Single nodes, places of several nodes, and pairs. If they are lost: do commits go on under each leader that is left,
     * and can the others elect one?
     */
    losses: z
      .array(
        z.looseObject({
          lost: z.array(id),
          label: z.looseObject({ key: z.string(), value: z.string() }).optional(),
          commits: z.boolean(),
          elections: z.boolean(),
        }),
      )
      .optional(),
    insecure: z.boolean(),
    /** True: the cluster exists, and no node founds another one. */
    founded: z.boolean().optional(),
    timings: z.looseObject({
      detect_ms: ms,
      heartbeat_ms: ms,
      rpc_deadline_ms: ms,
      persist_deadline_ms: ms,
      recruit_deadline_ms: ms,
      /** 0: `detect` is too short for leases. */
      lease_ms: ms,
      lease_renew_ms: ms,
      lease_fence_ms: ms,
    }),
    /** Times that follow from `detect`; some are null without leases. */
    bounds: z.looseObject({
      suspected_ms: ms,
      last_coordinator_ms: ms,
      stalled_leader_yields_ms: ms,
      isolated_leader_fenced_ms: ms.nullable(),
      old_lease_over_ms: ms.nullable(),
      clock_ratio_max: z.number().nullable(),
      stale_reads_ms: ms.nullable(),
      stale_reads_after_thaw_ms: ms.nullable(),
      stale_reads_after_suspension_ms: ms.nullable(),
    }),
    nodes: z.array(z.looseObject({ id, host: z.string(), port, data_dir: z.string() })),
    warnings: z.array(problem),
  }),
]);

const statusNode = z.looseObject({
  id,
  role: z.enum(["leader", "follower", "observer", "witness", "none"]),
  reachable: z.boolean(),
  /** Null until the node has been heard. */
  postgres: z.enum(["running", "starting", "stopped", "cloning", "rewinding", "failed"]).nullable(),
  version: z.string().nullable(),
  /** The version of Quorate that the node last reported; null if unknown. Since 0.2.0. `version` is that of PostgreSQL. */
  quorate_version: z.string().nullable().optional(),
  host: z.string(),
  port,
  labels: z.record(z.string(), z.string()),
  term: count.nullable(),
  timeline: count.nullable(),
  promise: count.nullable(),
  flush_lsn: lsn.nullable(),
  replay_lsn: lsn.nullable(),
  lag_bytes: count.nullable(),
  /** Of a standby: WAL that it has flushed and not replayed, and the estimated time to replay it. */
  replay_lag_bytes: count.nullable().optional(),
  replay_lag_ms: ms.nullable().optional(),
  /** Null until the node has been seen to replay a backlog: estimates then assume a default rate. */
  replay_bytes_per_s: count.nullable().optional(),
  ack_age_ms: ms.nullable(),
  seen_age_ms: ms.nullable(),
  voter: z.boolean(),
  eligible: z.boolean(),
  /** Whether the rules name this incarnation of it; null if it was not heard, or no rules are known. */
  member: z.boolean().nullable().optional(),
  why_not: z.string().nullable(),
  sidecar_pid: pid.nullable(),
  postmaster_pid: pid.nullable(),
  data_dir: z.string(),
  /** Settings that take effect with the next start of Postgres; null if unknown. */
  pending_restart: z.array(pendingSetting).nullable().optional(),
  /** Settings whose configured value a restart would not bring into force either, and why. */
  held_settings: z
    .array(z.looseObject({ name: z.string(), wanted: z.string(), runs: z.string(), why: z.string() }))
    .nullable()
    .optional(),
  /** What the next failover, start or backup will prove wrong; null if the node is not heard. */
  troubles: z
    .array(z.looseObject({ code: z.string(), text: z.string(), next: z.string() }))
    .nullable()
    .optional(),
  /** Of a leader: unlogged tables with rows, which its next start empties; null if the node is not heard. */
  unlogged_tables: z.number().int().nullable().optional(),
  /** Free on that disk of the node that has the least, rounded down; null if the node is not heard, or has not looked. */
  free_bytes: count.nullable().optional(),
  /** True: its Postgres may be unable to write at any moment. Such a node is no spare. */
  lacks_room: z.boolean().nullable().optional(),
  /** Of a witness: where the WAL begins that it keeps. */
  wal_from: lsn.nullable().optional(),
  /** The nodes with which this one would found a cluster if all were empty; null if it founds none, or if unknown. */
  founds: z.array(id).nullable().optional(),
});

/** `quorate status -o json` */
export const statusShape = z.looseObject({
  schema: z.literal("quorate.status/1"),
  cluster: z.string(),
  /** 64 bits: more than a JSON number can carry. */
  system_identifier: z.string().regex(/^\d+$/).nullable(),
  term: count.nullable(),
  leader: id.nullable(),
  established: z.boolean(),
  paused: z.boolean(),
  quorum_lsn: lsn.nullable(),
  ruleset: z
    .looseObject({
      number: z.tuple([count, count]),
      decided: z.boolean(),
      policy,
      cohort: z.array(id),
      /** Missing in the answers of earlier versions. */
      members: z.array(member).optional(),
      /** While the rules change: the earlier ones, which bind as well. */
      also: z.array(z.looseObject({ policy, cohort: z.array(id), members: z.array(member) })).optional(),
    })
    .nullable(),
  enforced_by: z.enum(["native", "relay"]).nullable(),
  /** Sets of nodes. If all nodes of any one set are lost, the cluster goes on by itself. */
  survives: z.array(z.array(id)),
  /** The expected failover time, or the replay that an election is waiting for. Null if neither applies. */
  failover_estimate: z
    .looseObject({
      candidate: id,
      /** `replay_ms`, plus the failure detection timeout while a leader is established. */
      total_ms: ms,
      replay_ms: ms,
      replay_bytes: count,
      rate_measured: z.boolean(),
      /** Null while a leader is established. */
      replay_percent: count.nullable(),
    })
    .nullable()
    .optional(),
  /** `synchronous_standby_names` in force. While the rules change they may be stricter than the rules: not `exact`. */
  enforced: z.looseObject({ names: z.string(), exact: z.boolean() }).nullable().optional(),
  /** A change of the rules under way. */
  change: z
    .looseObject({
      stage: z.string(),
      number: z.tuple([count, count]).nullable(),
      cause: z.string(),
      cohort: z.array(id),
      waits_for: z.string().nullable(),
    })
    .nullable()
    .optional(),
  /** Orders of operators under way, each at the node that it was given to. A node's own answer names its own alone. */
  orders: z
    .array(
      z.looseObject({
        node: id,
        /** What was ordered, why, and by whom. */
        order: z.string(),
        waits_for: z.string().nullable(),
        /** How long it may still wait; null if it is being carried out. */
        left_ms: ms.nullable(),
        /** Whether `quorate cancel` can take it back. */
        cancellable: z.boolean(),
      }),
    )
    .optional(),
  /** The agents of poolers that listen to the node that answers. They hold their clients while the leader changes. */
  poolers: z
    .array(
      z.looseObject({
        name: z.string(),
        problems: z.array(z.looseObject({ code: z.string(), text: z.string(), next: z.string() })).optional(),
      }),
    )
    .optional(),
  /** Sets of followers whose loss makes no commit wait. */
  spare: z.array(z.array(id)).optional(),
  nodes: z.array(statusNode),
  /**
   * The leader's lease, from the leader itself; null from other nodes and without leases. `left_ms`: how long it may serve
   * without another grant, null if it needs none. `lacks`: followers that have granted nothing lately.
   */
  lease: z
    .looseObject({ left_ms: ms.nullable(), lacks: z.array(id) })
    .nullable()
    .optional(),
  /** The timeline that a restore to a point in time must name; null without an established leader. */
  timeline: z.looseObject({ id: count, parent: count.nullable(), switch_lsn: lsn.nullable() }).nullable().optional(),
  blocked: z
    .looseObject({
      code: z.string(),
      reason: z.string(),
      missing: z.array(id),
      next_step: z.string(),
      /** Sets of missing nodes. If any one of them comes back, the cluster goes on. */
      enough: z.array(z.array(id)).optional(),
    })
    .nullable(),
  uri: z.string().startsWith("postgresql://").nullable(),
  /** Things that work today and need attention, such as certificates that expire soon. */
  warnings: z.array(z.string()).optional(),
});

const day = z.string().regex(/^\d{4}-\d{2}-\d{2}$/);

/** `quorate tls init -o json` */
export const tlsShape = z.looseObject({
  schema: z.literal("quorate.tls/1"),
  cluster: z.string(),
  dir: z.string(),
  ca: z.looseObject({ cert: z.string(), key: z.string(), written: z.boolean(), until: day }),
  /** `node` is null for the administrator's certificate. */
  certificates: z.array(z.looseObject({ node: id.nullable(), folder: z.string(), written: z.boolean(), until: day })),
});

export const phases = z.looseObject({ detect_ms: ms, recruit_ms: ms, promote_ms: ms, establish_ms: ms });
/** `zone` comes with `--policy zones:2` alone. */
const fault = z.enum(["postmaster", "node", "zone"]);

/** `quorate demo -o json`. Parts that a failed demo did not reach are null. */
export const demoShape = z
  .looseObject({
    schema: z.literal("quorate.demo/1"),
    ok: z.boolean(),
    dir: z.string(),
    config: z.string(),
    uri: z.string().nullable(),
    ledger: z.string(),
    postgres: z.looseObject({ version: z.string(), source: z.string() }).nullable(),
    nodes: z.array(
      z.looseObject({
        id,
        pg_port: port,
        port,
        http_port: port,
        sidecar_pid: pid.nullable(),
        postmaster_pid: pid.nullable(),
        data_dir: z.string(),
      }),
    ),
    writer: z.looseObject({ acked: count, refused: count, unknown: count }),
    failover: z
      .looseObject({ fault, old_leader: id, new_leader: id, term: count, timeline: count, outage_ms: ms, phases })
      .nullable(),
    rejoin: z.looseObject({ node: id, method: z.enum(["stream", "rewind", "clone"]), ms }).nullable(),
    verify: z
      .looseObject({
        lost: count,
        duplicated: count,
        phantom: count,
        nodes: z.array(z.looseObject({ id, rows: count })),
      })
      .nullable(),
    left_behind: z.array(z.string()),
  })
  .refine(({ ok, failover, rejoin, verify }) => !ok || (failover !== null && rejoin !== null && verify !== null), {
    message: "a demo that is ok has done everything",
  });

/** One line of the demo's ledger. */
export const ledgerLineShape = z.looseObject({ n: count, outcome: z.enum(["acked", "refused", "unknown"]), at_ms: ms });

export type StatusJson = z.infer<typeof statusShape>;
