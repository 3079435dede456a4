/** The public types of `quorate/testing`. The package ships type declarations only for this file and index.ts. */

export interface ClusterOptions {
  /** Number of nodes, from 3 to 7. Default: 3. */
  readonly nodes?: number;
  /** The durability policy: `majority` (default), `at_least:N`, or `zones:2` to require two of three zones. */
  readonly policy?: string;
  /** PostgreSQL settings, as in `postgres.settings` of quorate.yaml. */
  readonly settings?: Readonly<Record<string, string | number | boolean>>;
  /**
   * The PostgreSQL installation to use: a major version such as `16`, `system`, `npm`, or the absolute path of a
   * directory with the binaries. Default: the first one found in PATH, in the distribution's directories, or among npm
   * packages.
   */
  readonly postgres?: number | string;
  /** The failure detection timeout, such as `500ms`, as in `timings.detect` of quorate.yaml. */
  readonly detect?: string;
  /**
   * Starts PgBouncer in front of the cluster, so that a switchover causes no client errors. Connect through
   * `poolerUri`. Requires the `pgbouncer` package.
   */
  readonly pooler?: boolean;
  /** Aborts the startup and cleans up. */
  readonly signal?: AbortSignal;
  /**
   * Receives progress messages, periodically, if the startup takes longer than two seconds. Default: write to stderr.
   */
  readonly tell?: (sentence: string) => void;
}

/** A node of the cluster, in any role. */
export interface ClusterNode {
  readonly id: string;
  readonly host: string;
  readonly port: number;
  /**
   * Connection URI of this specific node. A follower rejects writes, and a node may reject all connections until it is
   * a follower or the leader.
   */
  readonly uri: string;
}

/** The names of the old and the new leader. */
export interface Failover {
  readonly from: string;
  readonly to: string;
}

export interface TestCluster extends AsyncDisposable {
  /**
   * Connection URI that always routes to the primary, like a load balancer in production. It works with any driver and
   * includes the superuser's name and password.
   */
  readonly uri: string;
  /** Multi-host connection URI, for drivers that find the primary themselves: libpq, JDBC, pgx. */
  readonly nodesUri: string;
  /** Connection URI of PgBouncer, whose clients wait during a leader change. Throws unless `pooler: true` was set. */
  readonly poolerUri: string;
  readonly nodes: readonly ClusterNode[];
  /** Path of the cluster's quorate.yaml, for example for `quorate status -c`. */
  readonly config: string;
  /**
   * Kills all processes of the leader's node with SIGKILL, simulating a host crash. Resolves when another node has
   * acknowledged a write through `uri`. The killed node stays down until `heal` is called.
   */
  killLeader(): Promise<Failover>;
  /**
   * Suspends all processes of the leader's node with SIGSTOP, simulating a hung host. Its connections stay open but
   * unresponsive. Resolves like `killLeader`. The node stays frozen until `heal` is called.
   */
  freezeLeader(): Promise<Failover>;
  /**
   * Performs a switchover to the given node, or to the best candidate. Resolves when the new leader has acknowledged a
   * write through `uri`.
   */
  switchover(to?: string): Promise<Failover>;
  /**
   * Restarts killed nodes and resumes frozen ones. Resolves when all nodes accept clients. `killLeader`,
   * `freezeLeader` and `switchover` do this first.
   */
  heal(): Promise<void>;
  /** Stops all processes and removes all files. Rejects with a list of anything that could not be cleaned up. */
  stop(): Promise<void>;
}
