/**
 * Chooses the node and the directory for `quorate restore --commit` or `--undo`, lists what is discarded, and
 * determines the outcome.
 */

import { newRefusal } from "../../admin_client/refusal.js";
import type { RestoreSource } from "../../core/messages/restore.js";
import { parseLsn } from "../../core/wal/lsn.js";
import { comparePositions, POSITION_EMPTY, type Position } from "../../core/wal/position.js";
import type { Refusal } from "../../json_output/operation_schemas.js";
import type { DiscardedJson, RestoreCommitJson, RestoreStateJson } from "./schema.js";

export type CommitAction = "commit" | "undo";

export interface CommitPlan {
  readonly action: CommitAction;
  /** The nodes that have the directory, best first. Only the nodes themselves can tell whether they may lead. */
  readonly candidates: readonly RestoreStateJson[];
  readonly source: RestoreSource;
  readonly target: string;
  /** Null if all nodes are empty. */
  readonly discarded: DiscardedJson | null;
  /** The data nodes without such a directory, which are cloned afterwards. */
  readonly cloned: readonly string[];
  readonly notes: RestoreCommitJson["notes"];
}

export type Planned = { readonly plan: CommitPlan } | { readonly refusal: Refusal };

const refuse = (...args: Parameters<typeof newRefusal>): Planned => ({ refusal: newRefusal(...args) });

/** @param only restricts the candidates to these nodes, and to those with this copy. `masks`: the file has `masking`. */
export function planCommit(
  action: CommitAction,
  responses: readonly StateResponse[],
  only: {
    readonly nodes?: readonly string[] | undefined;
    readonly copyId?: string | undefined;
    readonly masks?: boolean;
  },
  now: Date,
): Planned {
  const states = statesOf(responses);
  const current = leaderOf(states) ?? [...states].sort((a, b) => comparePositions(positionOf(b), positionOf(a)))[0];
  // The leader comes first, because it has the newest WAL when it is fenced.
  const ordered = [...states].sort((a, b) => Number(b === current) - Number(a === current));
  const offered = ordered.filter(
    ({ node, copy }) => only.nodes?.includes(node) !== false && (only.copyId ?? copy?.id) === copy?.id,
  );
  const silent = responses.filter(({ state }) => state === null).map(({ id }) => id);
  const facts = { states, offered, current: current?.database ?? null, silent, until: now.toISOString() };
  return action === "commit" ? planRestore(facts, only.masks === true) : planUndo(facts);
}

interface Facts {
  readonly states: readonly RestoreStateJson[];
  readonly offered: readonly RestoreStateJson[];
  /** The database of the leader, or else of the node with the newest WAL. */
  readonly current: RestoreStateJson["database"];
  readonly silent: readonly string[];
  readonly until: string;
}

function planRestore(facts: Facts, masks: boolean): Planned {
  const { states, offered, silent } = facts;
  const copy = offered.find((state) => state.copy !== null)?.copy;
  if (copy == null)
    return refuse(
      "no_restored_copy",
      `no restored copy is ready${silent.length === 0 ? "" : `, and ${silent.join(" and ")} did not respond`}`,
      "prepare one with quorate restore --to, or check quorate restore --status",
      silent,
    );
  const hasCopy = (state: RestoreStateJson) =>
    state.copy?.id === copy.id && state.copy.position.lsn === copy.position.lsn;
  const others = offered.filter((state) => state.copy !== null && !hasCopy(state)).map(({ node }) => node);
  if (others.length > 0)
    return refuse(
      "copies_differ",
      `the restored copy on ${others.join(" and ")} differs from the one on the other nodes`,
      "check quorate restore --status, then choose a copy with --on",
      others,
    );
  const isEmpty = states.every(({ is_empty }) => is_empty);
  // An empty node of a cluster that has data reviews a bootstrap, which is not going to happen.
  const reviews = offered.flatMap((state) => (state.is_empty === isEmpty ? (state.copy ?? []) : []));
  const refusal = reviews.find((each) => each.refusal != null)?.refusal;
  if (refusal) return { refusal };
  const having = (code: string) => states.filter(({ copy }) => copy?.notes?.some((note) => note.code === code));
  const masked = having("masking");
  const unmasked = having("copy_of_other_cluster").flatMap((state) => (masked.includes(state) ? [] : [state.node]));
  if (unmasked.length > 0 && (masks || masked.length > 0))
    return refuse(
      "masking_not_loaded",
      `${unmasked.join(" and ")} would open the copy without masking it`,
      "set masking on every node, and run quorate reload --all",
      unmasked,
    );
  return {
    plan: {
      action: "commit",
      candidates: offered.filter(hasCopy),
      source: { kind: "restored", id: copy.id },
      target: copy.target,
      notes: reviews[0]?.notes ?? [],
      discarded: isEmpty ? null : discardedAfter(facts, copy.last_commit_at, copy.shared_lsn),
      cloned: states.filter((state) => !hasCopy(state)).map(({ node }) => node),
    },
  };
}

/** A running copy with `backup` would restore its own newest data, and a nightly script would take that for a refresh. */
export function checkIsNoRefresh(states: readonly RestoreStateJson[]): Refusal | null {
  if (leaderOf(states) === undefined) return null;
  return newRefusal(
    "refresh_not_possible",
    "cannot replace this cluster's data from restore_from, because it has a section backup of its own",
    "to restore the cluster's own backups, add --repo 1. For newer data, make a new copy: see docs/operations/staging.md",
  );
}

function planUndo(facts: Facts): Planned {
  const { states, offered, current, silent } = facts;
  if (current === null)
    return refuse("no_cluster", "no reachable node has a running PostgreSQL server", "check quorate status", silent);
  const record = current.last_restore;
  if (record?.previous == null) {
    const reason =
      record === null ? "the cluster has not been restored" : "all nodes were empty before the last restore";
    return refuse("nothing_to_undo", reason, "check quorate history");
  }
  const candidates = offered.filter(({ previous }) =>
    previous.some(({ term, undoes }) => undoes && term === record.term),
  );
  if (candidates.length === 0)
    return refuse(
      "no_previous_data",
      `no reachable node has all data from before the restore of term ${record.term}`,
      "wait until quorate status shows all nodes as streaming. If the previous data was removed, restore it from " +
        `the archive: quorate restore --to latest --timeline ${record.previous.timeline}`,
      silent,
    );
  return {
    plan: {
      action: "undo",
      candidates,
      source: { kind: "previous", term: BigInt(record.term) },
      target: `before term ${record.term}`,
      notes: [],
      discarded: discardedAfter(facts, record.at, record.position.lsn),
      cloned: states
        .filter(({ previous }) => !previous.some(({ term }) => term === record.term))
        .map(({ node }) => node),
    },
  };
}

function positionOf({ database }: RestoreStateJson): Position {
  if (database === null) return POSITION_EMPTY;
  return { timeline: BigInt(database.position.timeline), lsn: parseLsn(database.position.lsn) };
}

/** Users may also have created slots on followers. */
function discardedAfter({ states, current, until }: Facts, after: string | null, from: string | null): DiscardedJson {
  const onAnyNode = (key: "physical_slots" | "logical_slots") =>
    [...new Set(states.flatMap(({ database }) => database?.[key] ?? []))].sort();
  const bytes = current === null || from === null ? null : Number(parseLsn(current.position.lsn) - parseLsn(from));
  return {
    after,
    until,
    wal_bytes: bytes === null ? null : Math.max(0, bytes),
    physical_slots: onAnyNode("physical_slots"),
    logical_slots: onAnyNode("logical_slots"),
    subscriptions: current?.subscriptions ?? [],
  };
}

export type StateResponse =
  | { readonly id: string; readonly state: RestoreStateJson }
  | { readonly id: string; readonly state: null; readonly reason: string };

export function statesOf(responses: readonly StateResponse[]): RestoreStateJson[] {
  return responses.flatMap(({ state }) => state ?? []);
}

/** The established leader of the highest term, if it has responded. */
export function leaderOf(states: readonly RestoreStateJson[]): RestoreStateJson | undefined {
  const leaders = states.filter(({ leads_term }) => leads_term !== null);
  return leaders.sort((a, b) => (b.leads_term ?? 0) - (a.leads_term ?? 0))[0];
}

export type Outcome = Pick<RestoreCommitJson, "ok" | "changed" | "restore" | "leader" | "term" | "refusal" | "reason">;

export const UNCHANGED: Outcome = {
  ok: false,
  changed: false,
  restore: null,
  leader: null,
  term: null,
  refusal: null,
  reason: null,
};

export interface Sent {
  readonly asked: string;
  readonly action: CommitAction;
  /** The term of the last attempt before this one. */
  readonly before: number;
  readonly deadlineMs: number;
}

/**
 * Returns null until a leader is established in a term after the restore's. Its data then decides for good. For example,
 * the restore was promised in term 5. The leader of term 4 proves nothing, because it can still be replaced. If the
 * leader of term 6 has the record of term 5, the restore took effect, and otherwise it never will.
 */
export function outcomeOf(states: readonly RestoreStateJson[], { asked, action, before }: Sent): Outcome | null {
  const leader = leaderOf(states);
  if (leader?.leads_term == null) return null;
  const elected = { ...UNCHANGED, leader: leader.node, term: leader.leads_term };
  const restore = leader.database?.last_restore ?? null;
  if (restore !== null && restore.term > before) {
    if (restore.node === asked && (restore.kind === "undo") === (action === "undo"))
      return { ...elected, ok: true, changed: true, restore };
    return { ...elected, changed: null, reason: `another restore took effect in term ${restore.term}` };
  }
  const attempted = Math.max(...states.map(({ restore_term }) => restore_term));
  if (attempted <= before || leader.leads_term <= attempted) return null;
  return { ...elected, reason: `${leader.node} was elected with the data from before this request` };
}
