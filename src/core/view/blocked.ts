/**
 * Why nothing goes on, in words that fit the nodes as they are now. The maths of elections sees only that an answer is
 * missing. A node that is heard needs no start: its Postgres may be starting, cloning or failing, or it hears the leader
 * that this node misses.
 */

import { TERM_NONE } from "../log/position.js";
import { lookUp } from "../look_up.js";
import type { Blocked } from "../messages/nodes.js";
import { lacksRoom } from "../messages/postgres_facts.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import { unadoptedNodes } from "./adoption.js";
import { isFresh } from "./peers.js";
import { postgresState } from "./postgres.js";

/** What `decide` says if no node that answers has data. */
const WITHOUT_DATA: ReadonlySet<string> = new Set([
  ...["founding_incomplete", "founded_already", "different_configuration", "nobody"],
]);

/** What is said while nodes are missing. */
const WAITS_FOR_NODES: ReadonlySet<string> = new Set(["not_enough", "no_quorum", "founding_incomplete"]);

/** @returns `before` if it says the same: then nothing is told anew. */
export function fitted(state: State, blocked: Blocked, before: Blocked | null = null): Blocked {
  const now = reworded(state, blocked);
  const same =
    now.code === before?.code &&
    now.reason === before.reason &&
    now.nextStep === before.nextStep &&
    now.missing.join() === before.missing.join();
  return same && before !== null ? before : now;
}

function reworded(state: State, blocked: Blocked): Blocked {
  const { adopting } = state.durable;
  const untouched = adopting == null && WITHOUT_DATA.has(blocked.code) ? unadoptedNodes(state) : [];
  if (untouched.length > 0) return notAdopted(untouched);
  const holders = adopting == null && WITHOUT_DATA.has(blocked.code) ? holdersOfData(state) : [];
  if (holders.length > 0) return dataNotReady(state, holders);
  if (!WAITS_FOR_NODES.has(blocked.code)) return blocked;
  const heard = blocked.missing.filter((id) => isHeard(state, id));
  if (heard.length === 0) return blocked;
  const silent = blocked.missing.filter((id) => !heard.includes(id));
  const full = heard.filter((id) => hasFullDisk(state, id));
  const back = silent.length === 0 ? "" : `; or bring ${silent.join(" or ")} back`;
  if (full.length > 0) return { ...blocked, nextStep: `${makeRoom(full)}${back}` };
  return { ...blocked, nextStep: `${heard.map((id) => `${id} runs, but ${doing(state, id)}`).join("; ")}${back}` };
}

function notAdopted(holders: readonly NodeId[]): Blocked {
  const who = `${holders.join(" and ")} ${holders.length > 1 ? "hold" : "holds"}`;
  return {
    code: "not_adopted",
    reason: `${who} a Postgres that Quorate did not make, and has not touched`,
    missing: [],
    nextStep:
      "quorate adopt makes it the beginning of this cluster; to found an empty one instead, move that data aside and start the sidecar again",
  };
}

/** The cluster exists, and nodes with its data run: nobody founds anything, and no data may be removed. */
function dataNotReady(state: State, holders: readonly NodeId[]): Blocked {
  const each = holders.map((id) => `${id}: ${doing(state, id)}`).join("; ");
  const up = holders.every(
    (id) => (lookUp(state.volatile.peers, id)?.status?.postgres ?? postgresState(state)) === "running",
  );
  const full = holders.filter((id) => hasFullDisk(state, id));
  const wait = up
    ? "quorate explain shows what each of them says itself"
    : "wait while Postgres starts; if that lasts, the log of the sidecar there says why it does not";
  return {
    code: "data_not_ready",
    reason: `${holders.join(" and ")} ${holders.length > 1 ? "have" : "has"} the data, and cannot take part in an election yet (${each})`,
    missing: [],
    nextStep: full.length === 0 ? wait : makeRoom(full),
  };
}

function holdersOfData(state: State): NodeId[] {
  const { config, durable, volatile } = state;
  const peers = Object.entries(volatile.peers).flatMap(([id, peer]) =>
    isFresh(state, peer) && peer.status.systemIdentifier !== null && peer.status.voter ? [id] : [],
  );
  const own = durable.systemIdentifier !== null && volatile.postgres.data === "present" ? [config.self] : [];
  return [...own, ...peers].sort();
}

export function hasFullDisk({ config, volatile }: State, id: NodeId): boolean {
  return lacksRoom(id === config.self ? volatile.postgres : lookUp(volatile.peers, id)?.status);
}

/** Promotions fail for want of room, and there is none yet. */
export function noRoomToLead(id: NodeId): Blocked {
  return {
    code: "disk_full",
    reason: `${id} has the newest log and could lead, but its disk is full, and promotions have failed`,
    missing: [],
    nextStep: makeRoom([id]),
  };
}

/** It was elected again and again, and would be once more. */
export function notFollowed(id: NodeId): Blocked {
  return {
    code: "no_quorum",
    reason: `${id} could lead, and too few nodes follow it: another election would change nothing`,
    missing: [],
    nextStep: "mend what keeps the other nodes from cloning or streaming: a leader is established by itself then",
  };
}

function makeRoom(ids: readonly NodeId[]): string {
  return `make room on the full disk of ${ids.join(" and of ")}, or make it larger: a leader comes by itself then`;
}

function isHeard(state: State, id: NodeId): boolean {
  return id === state.config.self || isFresh(state, lookUp(state.volatile.peers, id));
}

/** What keeps a node that is heard from taking part. */
function doing(state: State, id: NodeId): string {
  const { config, durable, volatile } = state;
  if (id === config.self) {
    const { data, fault } = volatile.postgres;
    const foreign = data === "present" && !durable.hadData;
    const does = postgresState(state);
    const now = does === "running" ? "it does not take part yet" : `its Postgres is ${does}`;
    return fault ?? (foreign ? "it has a data directory that it did not create" : now);
  }
  const status = lookUp(volatile.peers, id)?.status ?? null;
  if (status === null) return "it has not told its state yet";
  if (status.whyNot !== null) return status.whyNot;
  if (status.postgres !== "running") return `its Postgres is ${status.postgres}`;
  if (volatile.leading !== null) return "its Postgres does not stream yet";
  if (status.leader !== null && status.leader !== config.self && status.suspects === TERM_NONE)
    return `it hears ${status.leader}, which ${config.self} does not: repair that connection`;
  return "it does not take part yet";
}
