/** Cluster-wide PostgreSQL settings, which are stored in the WAL. */

/** What operators edit. It contains no secrets. */
export interface SettingsDocument {
  /** Parameters by lower-case name. */
  readonly settings: Readonly<Record<string, string>>;
  /** Lines of pg_hba.conf. Null if each node uses those of its configuration file. */
  readonly hba: readonly string[] | null;
  /** Lines of pg_ident.conf. Null if each node uses those of its configuration file. */
  readonly ident: readonly string[] | null;
}

export interface SettingsVersion {
  /** Starts at 1. */
  readonly version: number;
  /** The term of the leader that stored it. */
  readonly term: number;
  readonly document: SettingsDocument;
  readonly author: string;
  readonly reason: string;
  /** ISO 8601. */
  readonly createdAt: string;
  /** When the leader rolls this version back, in ISO 8601. Null if it needs no confirmation, or has been confirmed. */
  readonly confirmBy: string | null;
  /** The document that the rollback restores. Present exactly if `confirmBy` is set. */
  readonly previous?: SettingsDocument;
}

/** Identifies a version and whether it has been confirmed. Stamps are ordered by their fields, unconfirmed first. */
export interface SettingsStamp {
  readonly term: number;
  readonly version: number;
  readonly unconfirmed: boolean;
}

/** Part of the status of a data node. */
export interface SettingsStatus {
  /** The newest decided version that the node has. */
  readonly decided: SettingsStamp | null;
  /** The version that the node has applied, or 0. */
  readonly applied: number;
}

export interface SettingRefusal {
  /** A parameter, or a line such as `hba[2]` (zero-based). Empty if the cause is elsewhere. */
  readonly setting: string;
  readonly code: string;
  /** Includes PostgreSQL's own message, if PostgreSQL refused the setting. */
  readonly message: string;
}

/** Connected clients that could not connect again. */
export interface LockedOutClients {
  readonly user: string;
  readonly database: string;
  /** An IP address, or `local`. */
  readonly address: string;
  readonly sessions: number;
}

/** The result of validating a document on one node. */
export interface SettingsValidation {
  readonly node: string;
  readonly refusals: readonly SettingRefusal[];
  /** Changed parameters that take effect only after a restart. */
  readonly needsRestart: readonly string[];
  /** Changed parameters that have no effect on this node, because its own configuration takes precedence. */
  readonly overridden: readonly string[];
  readonly lockedOut: readonly LockedOutClients[];
}

export interface ReadSettingsRequest {
  /** Maximum number of versions. A node other than the leader may have only the current one. */
  readonly limit: number;
  /** Omits later versions. Null starts at the current one. */
  readonly upTo: number | null;
}

export interface ReadSettingsResult {
  /** Decided versions, newest first, as many as fit into a message. Empty if there are no cluster-wide settings. */
  readonly versions: readonly SettingsVersion[];
}

export type ChangeSettingsRequest =
  | {
      readonly kind: "change";
      /** The version on which the document is based, or 0 if there is none. The change is refused if it is outdated. */
      readonly baseVersion: number;
      readonly document: SettingsDocument;
      readonly author: string;
      readonly reason: string;
      readonly confirmWithinMs: number | null;
      readonly dryRun: boolean;
    }
  | { readonly kind: "confirm"; readonly version: number; readonly author: string };

export type SettingsRefusalCode =
  | "not_leader"
  | "settings_invalid"
  | "settings_conflict"
  | "settings_unconfirmed"
  | "settings_not_stored"
  | "older_sidecars";

export type ChangeSettingsResult =
  | {
      readonly kind: "validated" | "decided";
      /** The new version, or the current one after a dry run. */
      readonly version: number;
      readonly validations: readonly SettingsValidation[];
      /** Data nodes that could not validate the document. */
      readonly unreachable: readonly string[];
    }
  | {
      readonly kind: "refused";
      readonly code: SettingsRefusalCode;
      readonly reason: string;
      readonly nextStep: string;
      /** The nodes that caused the refusal. */
      readonly nodes: readonly string[];
      readonly validations: readonly SettingsValidation[];
    }
  /** The leader stepped down or had no quorum after writing. The version may or may not be decided later. */
  | { readonly kind: "unknown"; readonly version: number };

/** What a sidecar serves. A rejection reaches the client as an error with its message. */
export interface SettingsService {
  readonly read: (request: ReadSettingsRequest) => Promise<ReadSettingsResult>;
  readonly validate: (document: SettingsDocument) => Promise<SettingsValidation>;
  readonly change: (request: ChangeSettingsRequest) => Promise<ChangeSettingsResult>;
}
