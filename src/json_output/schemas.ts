import * as z from "zod";
import { backupStatusShape } from "./backup.js";
import { regionsShape } from "./home_json.js";
import { hostShape } from "./host.js";
import { parts } from "./parts.js";
import { restoredCopyShape } from "./restore.js";
import { standbyCacheShape } from "./standby_cache.js";

/**
 * The JSON output that scripts and dashboards can rely on. Fields may be added, but are never renamed or removed. Null
 * means unknown or not yet available. Optional fields may be absent, as in the status when no sidecar responds.
 */

const { id, lsn, count, ms } = parts;
const port = z.number().int().min(1).max(65535);
const pid = z.number().int().positive();

export const pendingSetting = z.looseObject({ name: z.string(), from: z.string(), to: z.string() });

/** A policy in the form of the configuration file. */
export const policy = z.union([z.string(), z.looseObject({})]);

/** A member's entry in the ruleset. */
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
  /** The full hash of the commit that was built, or null if unknown. */
  commit: z.string().nullable().optional(),
  /** Whether the sources differed from that commit, or null if the build could not check. */
  modified: z.boolean().nullable().optional(),
});

const problem = z.looseObject({
  file: z.string(),
  line: count,
  column: count,
  path: z.string(),
  message: z.string(),
  code: z.string().optional(),
});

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
     * Failure scenarios: single nodes, groups that share a label, and pairs. For each, whether commits continue under
     * every remaining leader, and whether the remaining nodes can elect one.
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
    /** The checks that still need `--node` on the hosts of these nodes. */
    not_checked: z.array(z.looseObject({ code: z.string(), text: z.string(), nodes: z.array(id) })).optional(),
    insecure: z.boolean(),
    /** True if the cluster has been bootstrapped and no node may bootstrap another. */
    founded: z.boolean().optional(),
    timings: z.looseObject({
      detect_ms: ms,
      heartbeat_ms: ms,
      rpc_deadline_ms: ms,
      persist_deadline_ms: ms,
      recruit_deadline_ms: ms,
      /** 0 if `detect` is too short for leases. */
      lease_ms: ms,
      lease_renew_ms: ms,
      lease_fence_ms: ms,
      suspend_limit_ms: ms.optional(),
    }),
    /** Time bounds derived from `detect`. Some are null without leases. */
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
  /** Null until a status has been received from the node. */
  postgres: z.enum(["running", "starting", "stopped", "cloning", "rewinding", "failed"]).nullable(),
  version: z.string().nullable(),
  /**
   * The version of Quorate that the node last reported, or null if unknown. `version` is the PostgreSQL
   * version.
   */
  quorate_version: z.string().nullable().optional(),
  /**
   * How other nodes verify this node's server: `ca_and_channel_binding`, `ca`, `channel_binding`, `unverified`, `off`
   * (no TLS) or `unknown`. Null without `tls`, and if the node is unreachable.
   */
  replication_tls: z.string().nullable().optional(),
  /** Whether TLS is required between the leader and this node; for the leader, whether it offers TLS. Null if unknown. */
  replication_encrypted: z.boolean().nullable().optional(),
  host: z.string(),
  port,
  labels: z.record(z.string(), z.string()),
  term: count.nullable(),
  timeline: count.nullable(),
  promise: count.nullable(),
  flush_lsn: lsn.nullable(),
  replay_lsn: lsn.nullable(),
  lag_bytes: count.nullable(),
  /** For a standby, the WAL that is flushed but not yet replayed, and the estimated time to replay it. */
  replay_lag_bytes: count.nullable().optional(),
  replay_lag_ms: ms.nullable().optional(),
  /** Null until the node has replayed a backlog. Until then, estimates assume a default rate. */
  replay_bytes_per_s: count.nullable().optional(),
  /** The `recovery_min_apply_delay` of a delayed observer, which reports no replay lag. */
  apply_delay_ms: ms.optional(),
  /**
   * Whether the node's server is known to run with a tested commit guard. Absent if the guard is neither loaded nor
   * enabled.
   */
  commit_guard: z.boolean().optional(),
  /** The leader or relay from which the node is streaming. Null if it is not streaming. */
  upstream: z.string().nullable().optional(),
  /** Whether this is a standby whose reads no failover can undo, as `/replica?durable` reports. */
  durable_reads: z.boolean().optional(),
  /** The long step that the node is performing, such as `promotion` or `crash_recovery`. */
  work: z.looseObject({ step: z.string(), age_ms: ms, stalled: z.boolean() }).optional(),
  ack_age_ms: ms.nullable(),
  seen_age_ms: ms.nullable(),
  voter: z.boolean(),
  eligible: z.boolean(),
  /** Whether the ruleset includes this incarnation of the node. Null if its status or the ruleset is unknown. */
  member: z.boolean().nullable().optional(),
  why_not: z.string().nullable(),
  sidecar_pid: pid.nullable(),
  postmaster_pid: pid.nullable(),
  data_dir: z.string(),
  /** Parameters that take effect at the next PostgreSQL restart. Null if unknown. */
  pending_restart: z.array(pendingSetting).nullable().optional(),
  /** Parameters whose configured value even a restart would not apply, with the reason. */
  held_settings: z
    .array(z.looseObject({ name: z.string(), wanted: z.string(), runs: z.string(), why: z.string() }))
    .nullable()
    .optional(),
  /** Problems that would affect the next failover, restart or backup. Null if the node is unreachable. */
  troubles: z
    .array(z.looseObject({ code: z.string(), text: z.string(), next: z.string() }))
    .nullable()
    .optional(),
  /** Whether the node reports corrupt pages, a missing disk or a failing start. Null if unknown. */
  data_suspect: z.boolean().nullable().optional(),
  /** Whether this follower streams from the leader and counts toward its quorum, also during crash recovery. */
  acknowledges_commits: z.boolean().optional(),
  /** Whether this follower is an eligible voter that streams and has no long replay to finish. */
  promotable: z.boolean().optional(),
  /**
   * Whether the node could take over: `ready`, `behind`, `unfit` or `unchecked`. The effect of a risk is `corruption`,
   * `errors`, `loss`, `delay` or `none`. Null for a witness, and if unknown.
   */
  takeover: z
    .looseObject({
      state: z.string(),
      risks: z.array(z.looseObject({ code: z.string(), subject: z.string(), effect: z.string() })),
      /** The node sorts an index differently from the leader, and no election chooses it by itself. Since 0.9.0. */
      needs_consent: z.literal(true).optional(),
    })
    .nullable()
    .optional(),
  /**
   * For a leader, the number of non-empty unlogged tables, which a leader change empties. Null if the node is
   * unreachable.
   */
  unlogged_tables: z.number().int().nullable().optional(),
  /**
   * Free space on the node's disk with the least, rounded down. Null if the node is unreachable or has not checked yet.
   */
  free_bytes: count.nullable().optional(),
  /** True if PostgreSQL may run out of disk space at any moment. Such a node does not count as a spare. */
  lacks_room: z.boolean().nullable().optional(),
  /**
   * The version of the cluster-wide settings that the node last reported as applied, or 0 for none. Absent for a
   * witness, before the node's first status, and if its sidecar does not support them.
   */
  settings_version: count.optional(),
  /** For a witness, the start of its retained WAL. */
  wal_from: lsn.nullable().optional(),
  /**
   * The nodes that this one would bootstrap a cluster with if all were empty. Null if it never bootstraps, or if
   * unknown.
   */
  founds: z.array(id).nullable().optional(),
});

/** `quorate status -o json` */
export const statusShape = z.looseObject({
  schema: z.literal("quorate.status/1"),
  cluster: z.string(),
  /** A string, because 64 bits do not fit in a JSON number. */
  system_identifier: z.string().regex(/^\d+$/).nullable(),
  term: count.nullable(),
  leader: id.nullable(),
  established: z.boolean(),
  /** Present in the status of an established leader while its client access is closed. */
  rejects_clients: z.boolean().optional(),
  /** Present while a primary serves although its sidecar does not respond. */
  unsupervised: z
    .object({
      node: id,
      /** Null if no follower reports the primary. */
      for_ms: z.number().nullable(),
      /** Null if the other nodes cannot elect a leader, or elections are paused. */
      failover_in_ms: z.number().nullable(),
    })
    .optional(),
  paused: z.boolean(),
  quorum_lsn: lsn.nullable(),
  ruleset: z
    .looseObject({
      number: z.tuple([count, count]),
      decided: z.boolean(),
      policy,
      /** The members. */
      cohort: z.array(id),
      members: z.array(member).optional(),
      regions: regionsShape.optional(),
      /** Whether the policy gives durable reads on all standbys, only on some or under some leaders, or on none. */
      durable_standby_reads: z.enum(["all", "some", "none"]).optional(),
      /** During a change, the earlier rulesets that are also in effect. */
      also: z.array(z.looseObject({ policy, cohort: z.array(id), members: z.array(member) })).optional(),
    })
    .nullable(),
  /** The latest forced promotion, if any. `nodes` has all nodes that were ever force-removed. */
  forced_removal: z
    .looseObject({ term: count, nodes: z.array(id), branch_timeline: count.nullable(), branch_lsn: lsn.nullable() })
    .optional(),
  /** The term of the last attempt to restore, or 0. Null unless a leader reports it. */
  restore_term: count.nullable().optional(),
  enforced_by: z.enum(["native", "relay"]).nullable(),
  /** Sets of nodes. The cluster recovers automatically from the loss of any one set. */
  survives: z.array(z.array(id)),
  /** The expected failover time, or the replay that an election is waiting for. Null if neither applies. */
  failover_estimate: z
    .looseObject({
      candidate: id,
      /** `replay_ms`, plus failure detection, election and promotion while a leader is established. */
      total_ms: ms,
      replay_ms: ms,
      replay_bytes: count,
      rate_measured: z.boolean(),
      /** Null while a leader is established. */
      replay_percent: count.nullable(),
    })
    .nullable()
    .optional(),
  /**
   * The `synchronous_standby_names` in effect. During a ruleset change it may be stricter than required, and `exact` is
   * false.
   */
  enforced: z.looseObject({ names: z.string(), exact: z.boolean() }).nullable().optional(),
  /** The ruleset change in progress. */
  change: z
    .looseObject({
      stage: z.string(),
      number: z.tuple([count, count]).nullable(),
      cause: z.string(),
      /** The members. */
      cohort: z.array(id),
      waits_for: z.string().nullable(),
    })
    .nullable()
    .optional(),
  /** Administrative requests in progress, each with the node that received it. A sidecar reports only its own. */
  orders: z
    .array(
      z.looseObject({
        node: id,
        /** The request, its reason and the user who sent it. */
        order: z.string(),
        waits_for: z.string().nullable(),
        /** The remaining wait time, or null if the request is executing. */
        left_ms: ms.nullable(),
        /** Whether `quorate cancel` can still cancel it. */
        cancellable: z.boolean(),
        /** The id of a job, such as a backup, for `quorate cancel --job`. `waits_for` is its progress. */
        job: z.string().optional(),
      }),
    )
    .optional(),
  /** The pooler agents connected to the responding node. They pause their clients during a leader change. */
  poolers: z
    .array(
      z.looseObject({
        name: z.string(),
        problems: z.array(z.looseObject({ code: z.string(), text: z.string(), next: z.string() })).optional(),
      }),
    )
    .optional(),
  /** Sets of followers whose loss would not block commits. */
  spare: z.array(z.array(id)).optional(),
  nodes: z.array(statusNode),
  /**
   * The leader's lease. Null in responses from other nodes, and without leases. `left_ms` is how long the leader may
   * serve without another grant, or null if it needs none. `lacks` lists the followers with no recent grant.
   */
  lease: z
    .looseObject({ left_ms: ms.nullable(), lacks: z.array(id) })
    .nullable()
    .optional(),
  /** The timeline to specify for point-in-time recovery. Null without an established leader. */
  timeline: z
    .looseObject({
      id: count,
      parent: count.nullable(),
      switch_lsn: lsn.nullable(),
      /** The earlier timelines, oldest first and at most the last 100. */
      ancestors: z.array(z.looseObject({ id: count, end_lsn: lsn })).optional(),
    })
    .nullable()
    .optional(),
  /** Absent without the configuration section `backup`. */
  backup: backupStatusShape.optional(),
  /** Absent if there is none. A sidecar reports its own, and `quorate status` those of all nodes. */
  restored_copies: z.array(restoredCopyShape).optional(),
  /** The standbys that prewarm their cache. A sidecar reports its own, and `quorate status` those of all nodes. */
  standby_caches: z.array(standbyCacheShape).optional(),
  hosts: z.array(hostShape).optional(),
  blocked: z
    .looseObject({
      code: z.string(),
      reason: z.string(),
      missing: z.array(id),
      next_step: z.string(),
      /** Sets of missing nodes. The cluster recovers when any one set returns. */
      enough: z.array(z.array(id)).optional(),
      /** The witnesses with newer WAL than any available data node has or can fetch. Absent if none. */
      stranded: z.array(id).optional(),
    })
    .nullable(),
  uri: z.string().startsWith("postgresql://").nullable(),
  /** Conditions that need attention but cause no failure yet, such as certificates that expire soon. */
  warnings: z.array(z.string()).optional(),
});

const day = z.string().regex(/^\d{4}-\d{2}-\d{2}$/);

/** `quorate tls init -o json` */
export const tlsShape = z.looseObject({
  schema: z.literal("quorate.tls/1"),
  cluster: z.string(),
  dir: z.string(),
  ca: z.looseObject({ cert: z.string(), key: z.string(), written: z.boolean(), until: day }),
  /** `node` is null for the administrator's certificate. `folder` is the certificate's directory. */
  certificates: z.array(z.looseObject({ node: id.nullable(), folder: z.string(), written: z.boolean(), until: day })),
});

export const phases = z.looseObject({ detect_ms: ms, recruit_ms: ms, promote_ms: ms, establish_ms: ms });
/** `zone` occurs only with `--policy zones:2`. */
const fault = z.enum(["postmaster", "node", "zone", "region"]);

/** `quorate demo -o json`. Stages that a failed demo did not reach are null. */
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
    /** Null without `--regions`. */
    switchback: z.looseObject({ new_leader: id, outage_ms: ms }).nullable().optional(),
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
    message: "a successful demo must include failover, rejoin and verify",
  });

/** One line of the demo's ledger. */
export const ledgerLineShape = z.looseObject({ n: count, outcome: z.enum(["acked", "refused", "unknown"]), at_ms: ms });

export type StatusJson = z.infer<typeof statusShape>;
