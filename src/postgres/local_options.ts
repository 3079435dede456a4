import type { FoundPostgres, KeeperReport, PostgresAction, PostgresReport } from "../core/messages/postgres.js";
import type { BootData, MoveNotes, Trouble } from "../core/messages/postgres_facts.js";
import type { ProbeReport } from "../core/messages/probes.js";
import type { Incarnation, NodeId } from "../core/ruleset/ruleset.js";
import type { KeptSlot } from "../core/status/kept_slots.js";
import type { TermEvidence } from "../core/status/term_evidence.js";
import type { MadeCredentials } from "../runtime/ports.js";
import type { CloneLimits } from "./clone/clone_job.js";
import type { Passwords } from "./roles/roles_keeper.js";
import type { LocaleWanted } from "./server/letters.js";
import type { SafeStartOptions } from "./server/start_options.js";
import type { Place } from "./session/place.js";

export interface LocalPostgresOptions {
  readonly self: NodeId;
  readonly incarnation: Incarnation;
  readonly start: SafeStartOptions;
  readonly walSegmentSizeMb?: number;
  /** Asked when this node founds a cluster. */
  readonly localeWanted?: () => LocaleWanted;
  /** Data of this size may be rewound, so the sidecar does not count further: REWIND_FROM_BYTES by default. */
  readonly rewindFromBytes?: number;
  /** How much of its source a clone may take; by default any rate, two clones at a time. */
  readonly clones?: CloneLimits;
  /** Changes `start.binaries` to those of this major version of Postgres. @throws if they are not installed. */
  readonly fitPrograms?: (major: number | null) => Promise<void>;
  /** How much of Postgres' log is kept, older parts included; 64 MB by default. */
  readonly logKeepBytes?: number;
  /** How long each operation, and each part of a promotion, took, in ms. */
  readonly timed: (what: string, ms: number) => void;
  /** Tells of all troubles that `source` knows now; an empty list ends those that it told before. */
  readonly troubles: (source: string, troubles: readonly Trouble[]) => void;
  /** Room that is held for the time when the disk is full; absent: none is. */
  readonly reserve?: {
    /** Called again and again while there is ample room. */
    hold(): void;
    /** @param all for a promotion; else a little, for the files of a start. */
    free(all: boolean): Promise<unknown>;
  };
  readonly report: (report: PostgresReport) => void;
  /** A background step failed without harm; the core has no event for it. */
  readonly warn: (text: string, cause: unknown) => void;
  /** A line that pg_rewind printed. */
  readonly said: (text: string) => void;
  readonly credentials: Passwords & {
    /** @param adopted the superuser exists, and keeps its password unless the configuration names one. */
    ensure(adopted?: boolean): Promise<MadeCredentials>;
    /** Calls `told` whenever other passwords are in force than before. */
    onChange(told: () => void): void;
  };
  /** The address of a node's Postgres, and the node at an address. */
  readonly placeOf: (node: string) => Place | null;
  /** The other members whose sidecars say that their Postgres runs: whether this one could follow them is looked at. */
  readonly running?: () => readonly NodeId[];
  /** Absent: the server gets no health probes. */
  readonly health?: {
    /** The role in which the server is probed now; null: it is not. */
    readonly probedAs: () => "primary" | "standby" | null;
    readonly report: (report: ProbeReport) => void;
  };
  /** The major version that a node runs; null: not known. */
  readonly versionOf?: (node: string) => number | null;
  readonly idAt: (place: Place) => string | null;
  /** The nodes for which a follower keeps WAL; null: not known. */
  readonly slots: () => readonly KeptSlot[] | null;
  /** Told again and again while a move of databases concerns this cluster. @returns what the command is to hear of the clients. */
  readonly moving?: (notes: MoveNotes | null) => string | null;
  /** Told at once when Postgres seems to die, which ends the sessions of the sidecar first, and when one of them is back. */
  readonly heard?: (isHeard: boolean) => void;
  /** How this node came to lead its term, to be kept for people. */
  readonly evidence: () => TermEvidence | null;
}

export type ActionOf<Kind extends PostgresAction["kind"]> = Extract<PostgresAction, { readonly kind: Kind }>;

export type RevokedFacts = Omit<Extract<KeeperReport, { readonly kind: "revoked" | "caught_up" }>, "kind" | "op">;

export interface FoundOnDisk extends BootData {
  /** The running Postgres, if the core may adopt it. */
  readonly running: FoundPostgres | null;
}
