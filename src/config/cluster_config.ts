import { join } from "node:path";
import type { Policy } from "../core/ruleset/policy.js";
import type { TlsPaths } from "../tls/material.js";
import type { Timings } from "./derive.js";
import type { LogLevel } from "./value_types.js";

/** A role of Postgres. The password is not enumerable: no log, JSON or spread ever carries it along. */
export interface Credentials {
  readonly user: string;
  /** Null if none was given: the founder makes one, and it travels with `Follow`. */
  readonly password: string | null;
}

export interface PostgresConfig {
  readonly port: number;
  /** Null: look in PATH, the distribution's folders, npm. */
  readonly bin_dir: string | null;
  /** Absolute: where Postgres keeps its data. Null: in `pgdata/` of the node's `data_dir`. */
  readonly data_dir: string | null;
  /** Of a cluster that this node founds. It never changes later. */
  readonly wal_segment_kb: number;
  /** Of a cluster that is founded with this file; null: the usual one. */
  readonly locale: string | null;
  /** Passed on to Postgres as they are. Settings that the sidecar manages are refused before. */
  readonly settings: Readonly<Record<string, string>>;
  /** Lines of pg_hba.conf, appended to ours. */
  readonly hba: readonly string[];
  readonly superuser: Credentials;
  readonly replication: Credentials;
}

/** Limits for nodes that come back, and for clones. */
export interface RejoinConfig {
  /** Rate of one clone, in kB per second; null: no limit. */
  readonly max_rate_kb_per_s: number | null;
  /** Clones that one source serves at the same time. */
  readonly at_once: number;
  /** The most WAL that a node keeps for another node that is away or clones. */
  readonly keep_wal_kb: number;
}

export interface HttpConfig {
  /** The address that the port is bound to. Null: loopback if the node's host is loopback, else all addresses. */
  readonly host: string | null;
  /** Null: no port is configured, and nodes of the same address cannot share the default. */
  readonly port: number | null;
}

/** One node with all its values, written inside the node, at the top of the file, or defaults. */
export interface NodeConfig {
  readonly id: string;
  readonly host: string;
  /** gRPC between sidecars. */
  readonly port: number;
  /** Absolute: our state in `state/`, and Postgres in `pgdata/` unless `postgres.data_dir` says otherwise. */
  readonly data_dir: string;
  readonly labels: Readonly<Record<string, string>>;
  /** It streams, and its copy never counts. */
  readonly observer: boolean;
  /** False: its copy counts, and it never leads. */
  readonly lead: boolean;
  /** It keeps the end of the log, and has no Postgres. */
  readonly witness: boolean;
  /** Among nodes with the same log the one with the highest priority leads. */
  readonly priority: number;
  readonly postgres: PostgresConfig;
  readonly http: HttpConfig;
  /** Absolute paths; null: sidecars talk without TLS. Either all nodes have it, or none. */
  readonly tls: TlsPaths | null;
  readonly rejoin: RejoinConfig;
  readonly timings: Timings;
  /** Shell commands of the administrator; null: none. */
  readonly callbacks: Readonly<Record<"on_role_change" | "on_start" | "on_stop", string | null>>;
  readonly log: {
    readonly level: LogLevel;
    /** How much of Postgres' log is kept. */
    readonly postgres_kb: number;
  };
}

/** A whole quorate.yaml, checked and with defaults filled in. */
export interface ClusterConfig {
  readonly cluster: string;
  /** Sorted by id; the seeds and the first cohort. */
  readonly nodes: readonly NodeConfig[];
  readonly policy: Policy;
  readonly insecure: boolean;
  /** The cluster exists: no node of this file founds another one, even if all are wiped. */
  readonly founded: boolean;
  /** The file says `founded: false`: this cluster is new, whatever else lies on the hosts. */
  readonly declaredNew: boolean;
  readonly timings: Timings;
  /** As it was named on the command line. */
  readonly file: string;
}

/** What of a node says where its files are. */
export interface Folders extends Pick<NodeConfig, "data_dir"> {
  readonly postgres: Pick<PostgresConfig, "data_dir">;
}

/** Where the Postgres of a node keeps its data. */
export function postgresDirOf({ data_dir, postgres }: Folders): string {
  return postgres.data_dir ?? join(data_dir, "pgdata");
}

/** Where a node keeps all that it has. A witness has no data of a Postgres. */
export function foldersOf(node: Folders & Pick<NodeConfig, "witness">): readonly string[] {
  return node.witness ? [node.data_dir] : [node.data_dir, postgresDirOf(node)];
}

/** The nodes that found the cluster, and whose copies count. */
export function membersOf(nodes: readonly NodeConfig[]): readonly NodeConfig[] {
  return nodes.filter(({ observer }) => !observer);
}

export function credentials(user: string, password: string | null): Credentials {
  const role = { user };
  Object.defineProperty(role, "password", { value: password, enumerable: false });
  return Object.freeze(role) as Credentials;
}
