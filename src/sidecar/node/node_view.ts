/** What backups need from the core's state. They only read it, and nothing in the core waits for them. */

import { lookUp } from "../../core/lookup.js";
import { type BackupExpiry, backupExpiryOf } from "../../core/retention/facts.js";
import type { NodeIdentity } from "../../core/ruleset/ruleset.js";
import type { State } from "../../core/state/state.js";
import type { History } from "../../core/wal/history.js";
import type { Lsn } from "../../core/wal/lsn.js";
import { TERM_NONE, type Term } from "../../core/wal/position.js";
import type { BaseBackup, RepositoryContents } from "../../postgres/backup_repository/repository.js";

/** The cluster as of the established leader that this node is or follows. */
export interface NodeView {
  readonly history: History;
  readonly systemIdentifier: string;
  readonly restoreTerm: Term;
  /** The leader's flush LSN. */
  readonly flushLsn: Lsn | null;
  /** Null unless this node is the leader. */
  readonly quorumLsn: Lsn | null;
  /** Leader only. */
  readonly expiry?: BackupExpiry;
  /** Leader only. */
  readonly members?: readonly NodeIdentity[];
}

/** The term in which this node is the established leader, or null. */
export function ledTermOf({ volatile: { leading, stopping } }: State): Term | null {
  return leading?.stage === "established" && !stopping ? leading.term : null;
}

/** Null without an established leader. */
export function nodeViewOf(state: State): NodeView | null {
  const { leading, following, peers } = state.volatile;
  const restoreTerm = state.durable.restoreTerm ?? TERM_NONE;
  if (leading !== null) {
    const { history, systemIdentifier, flushLsn, quorumLsn } = leading;
    if (ledTermOf(state) === null || history === null || systemIdentifier === null) return null;
    return {
      history,
      systemIdentifier,
      restoreTerm,
      flushLsn,
      quorumLsn,
      expiry: backupExpiryOf(state, leading),
      members: leading.ruleset.members,
    };
  }
  if (following?.ready == null) return null;
  const leader = lookUp(peers, following.leader);
  const status = leader?.status;
  if (status?.established !== true || status.term !== following.term) return null;
  return { ...following.ready, restoreTerm, flushLsn: leader?.connected ? status.flushLsn : null, quorumLsn: null };
}

export function isOtherSystem(contents: RepositoryContents | null, view: Pick<NodeView, "systemIdentifier">): boolean {
  return contents?.systemIdentifier != null && contents.systemIdentifier !== view.systemIdentifier;
}

/** Timelines and LSNs of another system are not comparable, so its backups never count. */
export function ownBackups(contents: RepositoryContents | null, view: NodeView): readonly BaseBackup[] {
  return contents === null || isOtherSystem(contents, view) ? [] : contents.backups;
}
