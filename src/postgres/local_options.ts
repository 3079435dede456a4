import type { LogEvent } from "../core/messages/effects.js";
import type { OpId, PostgresAction, PostgresReport, RunningPostgres, ServerReport } from "../core/messages/postgres.js";
import type { MigrationStatus, ReportProblems, RuleDigests, StartupData } from "../core/messages/postgres_facts.js";
import type { ProbeReport, StarvationReport } from "../core/messages/probes.js";
import type { KeepPrevious } from "../core/messages/restore.js";
import type { BootstrapCredentials } from "../core/ports.js";
import type { Incarnation, NodeId } from "../core/ruleset/ruleset.js";
import type { KeptSlot } from "../core/status/kept_slots.js";
import type { TermEvidence } from "../core/status/term_evidence.js";
import type { PeerDamage } from "../core/view/takeover.js";
import type { History } from "../core/wal/history.js";
import type { Duties } from "../platform/duties.js";
import type { CloneLimits } from "./clone/clone_job.js";
import type { LocalCopy } from "./clone/local_copy.js";
import type { PromotionRecord } from "./data_directory/foreign_promotion.js";
import type { Passwords } from "./roles/role_manager.js";
import type { Instance } from "./server/instance.js";
import type { LocaleRequirements } from "./server/locale.js";
import type { LogRotatorOptions } from "./server/log_files.js";
import type { SafeStartOptions } from "./server/start_options.js";
import type { TlsRequirement } from "./session/replication_tls.js";
import type { ServerAddress } from "./session/server_address.js";
import type { ServedWal } from "./wal_stream/stream.js";

export interface LocalPostgresOptions {
  readonly self: NodeId;
  readonly incarnation: Incarnation;
  /** `SlotOwner.relocation` of the slot that this node uses on its leader. */
  readonly slotRelocation?: () => string | undefined;
  /** Its parameters and rules change with each settings version, so they are read when needed and never stored. */
  readonly start: SafeStartOptions;
  /** Identifies the current authentication rules in the status. */
  readonly ruleDigests?: () => RuleDigests;
  /** `timings.detect`, from which the limits for operations without progress are derived. */
  readonly detectMs?: number;
  readonly analyzeAfterPromotion?: boolean;
  /** Whether PostgreSQL is to load the commit guard. */
  readonly commitGuard?: boolean;
  readonly walSegmentSizeMb?: number;
  /** Called when this node bootstraps a cluster. */
  readonly localeRequirement?: () => LocaleRequirements;
  /** The data size from which a rewind is considered, and at which measuring stops. Defaults to REWIND_FROM_BYTES. */
  readonly rewindFromBytes?: number;
  /** Defaults to an unlimited rate and two concurrent clones. */
  readonly clones?: CloneLimits;
  /** Returns the directories that may become this node's data under a leader with this history, best first. */
  readonly localCopies?: (history: History) => Promise<readonly LocalCopy[]>;
  /** Whether the leader needs this node for a quorum. `perhaps` if the statuses of the other nodes do not show it. */
  readonly isAwaited?: () => "yes" | "no" | "perhaps";
  /** Switches `start.binaries` to this major version. @throws if it is not installed. */
  readonly selectBinaries?: (major: number | null) => Promise<void>;
  /** How much of the server log to keep, including rotated files. Defaults to 64 MB. */
  readonly logKeepBytes?: number;
  readonly aroundLogRotation?: LogRotatorOptions["aroundLogRotation"];
  /** Receives the duration of each operation and each promotion phase, in milliseconds. */
  readonly timed: (what: string, ms: number) => void;
  /** Replaces all problems reported by `source`. An empty list clears them. */
  readonly reportProblems: ReportProblems;
  readonly duties: Duties;
  /** Disk space reserved for when the disk is full. Absent if none is reserved. */
  readonly reserve?: {
    /** Called repeatedly while there is ample free space. */
    hold(): void;
    /** @param all true to release everything for a promotion, false to release only enough for a start. */
    free(all: boolean): Promise<unknown>;
  };
  readonly report: (report: PostgresReport) => void;
  /** Logs a harmless failure of a background step for which the core has no event. */
  readonly warn: (text: string, cause: unknown) => void;
  readonly logEvent?: (event: Omit<LogEvent, "kind">) => void;
  /** Logs a line about a rejoin, such as each line of pg_rewind's output. */
  readonly logLine: (text: string) => void;
  readonly credentials: Passwords & {
    /** @param adopted true if the superuser already exists. It keeps its password unless one is configured. */
    ensure(adopted?: boolean): Promise<BootstrapCredentials>;
    /** Calls `listener` whenever the passwords in effect change. */
    onChange(listener: () => void): void;
  };
  /** Returns the address of a node's server. `idAt` is the inverse. */
  readonly addressOf: (node: string) => ServerAddress | null;
  /** The other members whose sidecars report a running server. This node checks whether it could follow them. */
  readonly running?: () => readonly NodeId[];
  readonly peerDamage?: () => readonly PeerDamage[];
  /** If absent, no health probes run. */
  readonly health?: {
    /** The role in which the server is currently probed, or null if it is not probed. */
    readonly probedAs: () => "primary" | "standby" | null;
    readonly report: (report: ProbeReport) => void;
    readonly reportStarvation?: (report: StarvationReport) => void;
  };
  /** Returns a node's PostgreSQL major version, or null if it is unknown. */
  readonly versionOf?: (node: string) => number | null;
  readonly idAt: (address: ServerAddress) => string | null;
  /** The nodes for which a follower retains WAL, or null if they are unknown. */
  readonly slots: () => readonly KeptSlot[] | null;
  /** On the leader: the nodes that stream from a relay. */
  readonly relayedSlots?: () => readonly KeptSlot[];
  /** The leader, if this node streams from a relay. */
  readonly leaderBehindRelay?: () => string | null;
  /**
   * Called repeatedly while this cluster takes part in a migration. @returns the client status to report to the
   * migration command.
   */
  readonly onMigration?: (notes: MigrationStatus | null) => string | null;
  /**
   * Called with false as soon as the sidecar's sessions end, the first sign that PostgreSQL has died, and with true
   * when one reconnects.
   */
  readonly onReachable?: (isReachable: boolean) => void;
  /** Serves this WAL to a candidate on the port of PostgreSQL, which is stopped. */
  readonly serveWal?: (wal: ServedWal) => Promise<{ close(): Promise<void> }>;
  /** Called after PostgreSQL was reloaded because its TLS files have changed. */
  readonly onTlsReloaded?: () => void;
  /** Undefined if the cluster has no `tls`. */
  readonly tls?: LocalTls | undefined;
  /** What the state file records about promotions. Null on a single node, whose data is the only history. */
  readonly promotionRecord?: () => PromotionRecord | null;
  /** How this node became leader of its term, recorded for operators. */
  readonly evidence: () => TermEvidence | null;
}

export interface LocalTls {
  /** Whether the server must reject unencrypted connections of the replication role. */
  readonly isRequired: boolean;
  on(event: "required", listener: () => void): unknown;
  /** @param node null for a server whose node is unknown. */
  requirementFor(node: NodeId | null): TlsRequirement | undefined;
  /** Checks what the running server offers. @param version changes when it may have loaded other TLS settings. */
  check(version: string): Promise<void>;
}

export type ActionOf<Kind extends PostgresAction["kind"]> = Extract<PostgresAction, { readonly kind: Kind }>;

export type RevokedFacts = Omit<Extract<ServerReport, { readonly kind: "revoked" | "caught_up" }>, "kind" | "op">;

export interface StartupInspection extends StartupData {
  /** The running server, if the core may reattach to it. */
  readonly running: RunningPostgres | null;
}

/** Executes the core's actions for a restore. features/restore implements it. */
export interface Restores {
  promote(op: OpId, action: ActionOf<"promote_copy">): void;
  cancel(): Promise<void>;
  swap(op: OpId, action: ActionOf<"swap_copy">): Promise<PostgresReport>;
  close(): Promise<void>;
  readonly sources: Required<Pick<LocalPostgresOptions, "localCopies">>;
  /** The data that earlier restores have replaced. */
  readonly previous: { check(): Promise<void>; stopArchiving(): Promise<void> };
}

/** What a restore needs of the adapter. */
export interface RestoreHost {
  readonly instance: () => Instance | null;
  readonly closing: AbortSignal;
  /** Stops PostgreSQL and replaces its data directory. */
  readonly swapIn: (dir: string, keepPrevious: KeepPrevious | null) => Promise<void>;
}
