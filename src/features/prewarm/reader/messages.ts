/** What a sidecar and its reader process exchange. */

/** Comes from the standby's own server, never from a peer. */
export interface Layout {
  readonly dataDir: string;
  /** The subdirectory of each tablespace, such as `PG_17_202406281`. */
  readonly versionDir: string;
  readonly blockBytes: number;
}

export interface PassOptions extends Layout {
  readonly bytesPerS: number;
  readonly memoryBytes: number;
  /** The budget with which the previous list was read. */
  readonly previousMemoryBytes: number;
}

export type ReaderRequest =
  | { readonly kind: "current" | "previous"; readonly text: string }
  | { readonly kind: "start"; readonly options: PassOptions }
  | { readonly kind: "pause"; readonly isPaused: boolean };

export interface Progress {
  readonly hotBytes: number;
  /** The hot pages that fit into the memory budget. */
  readonly plannedBytes: number;
  /** Includes pages that this node does not have, such as those of unlogged or dropped tables. */
  readonly cachedBytes: number;
  readonly diskBytes: number;
  readonly cpuMs: number;
}
