import { dirname, join, resolve } from "node:path";
import type { SettingsDocument } from "../core/messages/cluster_settings.js";
import type { Policy } from "../core/ruleset/policy.js";
import type { RegionSettings } from "../core/ruleset/ruleset.js";
import type { TlsPaths } from "../platform/tls/material.js";
import type { BackupConfig, RepositoryConfig } from "../postgres/backup_repository/settings.js";
import type { Timings } from "./derive.js";
import type { LogLevel } from "./value_types.js";

/** A PostgreSQL role. The password is not enumerable, so that logging, JSON and spreads never copy it. */
export interface Credentials {
  readonly user: string;
  /** Null if not configured. The bootstrap node then generates one and distributes it with `Follow`. */
  readonly password: string | null;
  /** The file that the password was read from. Not enumerable either, because not every command reads it. */
  readonly file?: string;
}

export interface PostgresConfig {
  readonly port: number;
  /** If null, PATH, the distribution's directories and npm packages are searched. */
  readonly bin_dir: string | null;
  readonly upgrade_bin_dir?: string | undefined;
  /** Absolute path of the PostgreSQL data directory. Null means `pgdata/` in the node's `data_dir`. */
  readonly data_dir: string | null;
  /** Used only at bootstrap; it cannot change later. */
  readonly wal_segment_kb: number;
  /** Used only at bootstrap. Null selects the default. */
  readonly locale: string | null;
  /** Passed to PostgreSQL unchanged. Validation has already rejected parameters that the sidecar manages. */
  readonly settings: Readonly<Record<string, string>>;
  /** Lines of pg_hba.conf, appended to the generated ones. */
  readonly hba: readonly string[];
  /** Lines of pg_ident.conf. If there are none, the file that `ident_file` names applies. */
  readonly ident: readonly string[];
  /** Absolute paths of directories with a Unix socket for local clients. */
  readonly socket_dirs: readonly string[];
  /** As in the file, or null if the key is not set. See `hasCommitGuard`. */
  readonly commit_guard: boolean | "auto" | null;
  /** The file-only parameters that cluster-wide settings may set nevertheless. */
  readonly allow_cluster_wide: readonly string[];
  readonly analyze_after_promotion: boolean;
  /** Null if prewarming is disabled. */
  readonly prewarm_rate_kb_per_s: number | null;
  /** What the node's own block sets, such as `hba` and `settings.work_mem`. It overrides cluster-wide settings. */
  readonly node_keys: readonly string[];
  readonly superuser: Credentials;
  readonly replication: Credentials;
}

/** Limits for rejoining nodes and clones. */
export interface RejoinConfig {
  /** Maximum rate of one clone in kB per second, or null for no limit. */
  readonly max_rate_kb_per_s: number | null;
  /** Maximum number of concurrent clones from one source. */
  readonly at_once: number;
  /** Maximum WAL that a node retains for a node that is down or being cloned. */
  readonly keep_wal_kb: number;
  /** Whether a former primary may rejoin by truncating its WAL. */
  readonly truncate: boolean;
}

export interface HttpConfig {
  /** The listen address. Null means loopback if the node's host is loopback, otherwise all addresses. */
  readonly host: string | null;
  /** Null if no port is configured and the default would conflict with another node at the same address. */
  readonly port: number | null;
  readonly https: "disabled" | "optional" | "required";
  /** Null if HTTPS is disabled, or uses the node's certificate. */
  readonly cert: string | null;
  readonly key: string | null;
}

export interface MaskingFile {
  readonly database: string;
  readonly role: string | null;
  readonly file: string;
}

/** The resolved configuration of one node, from node-level keys, top-level keys and defaults. */
export interface NodeConfig {
  readonly id: string;
  readonly host: string;
  /** The gRPC port. */
  readonly port: number;
  /**
   * Absolute path. Holds the sidecar state in `state/`, and the data in `pgdata/` unless `postgres.data_dir` is set.
   */
  readonly data_dir: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The node streams WAL but does not count toward the quorum. */
  readonly observer: boolean;
  /** If false, the node counts toward the quorum but never becomes leader. */
  readonly lead: boolean;
  /** The node stores only recent WAL and does not run PostgreSQL. */
  readonly witness: boolean;
  /** Among nodes with the same WAL, the one with the highest priority is elected. */
  readonly priority: number;
  readonly postgres: PostgresConfig;
  readonly http: HttpConfig;
  /** Absolute paths, or null without TLS. Set for all nodes or for none. */
  readonly tls: TlsPaths | null;
  readonly rejoin: RejoinConfig;
  /** Top-level sections, so they are the same on all data nodes. Undefined if absent, and on a witness. */
  readonly backup?: BackupConfig | undefined;
  readonly restore_from?: RepositoryConfig | undefined;
  /** The SQL files to run on a copy, in order. Without a role, the superuser runs them. */
  readonly masking?: readonly MaskingFile[] | undefined;
  readonly timings: Timings;
  /** Shell commands, or null if not configured. */
  readonly callbacks: Readonly<Record<"on_role_change" | "on_start" | "on_stop", string | null>>;
  readonly log: {
    readonly level: LogLevel;
    /** Disk space for the PostgreSQL server log. */
    readonly postgres_kb: number;
  };
}

/** Changes that the sidecars apply without a command. */
export interface AutomaticConfig {
  readonly reload: boolean;
  readonly membership: boolean;
  readonly zone: boolean;
  readonly shrink_to_single_node?: boolean | undefined;
}

/** Names of objects in the pod's namespace. Each node's name is the name of its pod. */
export interface KubernetesConfig {
  /** Empty if the sidecars maintain no EndpointSlice. */
  readonly service: string;
  readonly config_map: string;
  readonly bootstrap_config_map: string;
}

/** A complete quorate.yaml, validated and with defaults applied. */
export interface ClusterConfig {
  readonly cluster: string;
  /** Sorted by id. These are the seed nodes and the initial members. */
  readonly nodes: readonly NodeConfig[];
  /** The top-level parameters and rules, which `nodes` includes unless a node overrides them. */
  readonly shared: SettingsDocument;
  readonly policy: Policy;
  /** Undefined without a home region. */
  readonly regions?: RegionSettings | undefined;
  readonly insecure: boolean;
  /** The cluster has been bootstrapped: these nodes never bootstrap another one, even if all are wiped. */
  readonly founded: boolean;
  /** The file sets `founded: false` explicitly: this is a new cluster, regardless of other data on the hosts. */
  readonly declaredNew: boolean;
  /** Empty nodes wait for `quorate adopt --from`. */
  readonly adopt?: boolean;
  /** Undefined if nothing is automatic. */
  readonly automatic?: AutomaticConfig | undefined;
  /** Undefined outside Kubernetes. */
  readonly kubernetes?: KubernetesConfig | undefined;
  readonly timings: Timings;
  /** The path as given on the command line. */
  readonly file: string;
}

/** The keys that determine a node's directories. */
export interface NodeDirectories extends Pick<NodeConfig, "data_dir"> {
  readonly postgres: Pick<PostgresConfig, "data_dir">;
}

/** The PostgreSQL data directory of a node. */
export function postgresDirOf({ data_dir, postgres }: NodeDirectories): string {
  return postgres.data_dir ?? join(data_dir, "pgdata");
}

/** All directories in which a node stores data. A witness has no PostgreSQL data directory. */
export function nodeDirectories(node: NodeDirectories & Pick<NodeConfig, "witness">): readonly string[] {
  return node.witness ? [node.data_dir] : [node.data_dir, postgresDirOf(node)];
}

/** The nodes that bootstrap the cluster and count toward the quorum. */
export function membersOf(nodes: readonly NodeConfig[]): readonly NodeConfig[] {
  return nodes.filter(({ observer }) => !observer);
}

export function credentials(user: string, password: string | null, file?: string): Credentials {
  const role = { user };
  Object.defineProperties(role, { password: { value: password }, file: { value: file } });
  return Object.freeze(role) as Credentials;
}

export function hasCommitGuard({ witness, postgres }: NodeConfig): boolean {
  return !witness && postgres.commit_guard !== false;
}

/** Belongs to the sidecar's user, and holds what must outlast the loss of `data_dir`. */
export function bootstrapRecordDir({ file }: { readonly file: string }): string {
  return join(dirname(resolve(file)), "bootstrapped");
}
