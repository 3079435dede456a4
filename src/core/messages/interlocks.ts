/**
 * What a node's monitors have established, for decisions. Unlike the list of problems, these facts are never truncated,
 * and an absent one is unknown.
 */
export interface Interlocks {
  /** The node has data that a restore has replaced. */
  readonly keepsPreviousData?: boolean | undefined;
  /** The node has found corrupt pages, lacks a disk, or could not start PostgreSQL again. */
  readonly isDataSuspect?: boolean | undefined;
  /** Leader only: the cluster takes part in an online migration. */
  readonly isMigrating?: boolean | undefined;
}
