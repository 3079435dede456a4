/** Evaluates the probes that take a client's path: design/detection.md#client-path-probes */

import type { NodeStatus } from "../messages/nodes.js";
import type { Problem } from "../messages/postgres_facts.js";
import type { ClientPaths, PathFault, PathTargets } from "../messages/probes.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import { isSuspended } from "./leadership.js";
import { membersWithStatus } from "./membership.js";
import { isFresh } from "./peers.js";
import { unsupervisedLeader } from "./unsupervised.js";
import { reportsNoSql } from "./without_sql.js";

type Reporter = { readonly node: NodeId; readonly clientPaths?: ClientPaths };

export interface PathFailure extends PathFault {
  readonly reporter: NodeId;
}

const NO_TCP_LISTENER = "no_tcp_listener";

const LISTENER_HINTS = {
  cut_off: "restore the connection to the other nodes",
  not_streaming: "wait until this node streams from the leader, or fix what prevents that",
  files_unusable: "restore the library or tablespace",
  login_fails:
    "fix the login error in the PostgreSQL log; the sidecar retries with a backoff, and after quorate restart",
};

export function listenerProblems({ volatile: { postgres } }: State): readonly Problem[] {
  if (postgres.listener === "on" || postgres.process !== "running" || postgres.withoutHotStandby) return [];
  const text = "PostgreSQL has no TCP listener, so that clients try another host while this node cannot serve them";
  return [{ code: NO_TCP_LISTENER, text, next: LISTENER_HINTS[postgres.listener] }];
}

/** False if the node itself reports why a connection would fail. */
export function shouldAcceptConnections(status: NodeStatus): boolean {
  const { postgres, cannotConnect, problems } = status;
  if (reportsNoSql(status) || status.suspended === true) return false;
  return postgres === "running" && cannotConnect !== true && !problems?.some(({ code }) => code === NO_TCP_LISTENER);
}

function failuresIn(reporters: readonly Reporter[]): readonly PathFailure[] {
  return reporters.flatMap(
    ({ node: reporter, clientPaths }) => clientPaths?.failed.map((failure) => ({ ...failure, reporter })) ?? [],
  );
}

/** The failures that this node and the reachable members report. */
export function pathFailures(state: State): readonly PathFailure[] {
  const reporters: Reporter[] = [{ node: state.config.self, clientPaths: state.volatile.postgres.clientPaths }];
  for (const [, peer] of membersWithStatus(state))
    if (peer.status.clientPaths !== undefined && isFresh(state, peer)) reporters.push(peer.status);
  return failuresIn(reporters);
}

/**
 * A node probes its own server, the primary, and each server that has failed. The leader also probes the standbys, as
 * all nodes do while the primary fails.
 */
export function pathTargets(state: State): PathTargets {
  const { config, volatile } = state;
  const { leading, following } = volatile;
  const leader = leading === null ? following?.leader : config.self;
  const failing = new Set(pathFailures(state).map(({ node }) => node));
  const compares = leader !== undefined && failing.has(leader);
  const others = membersWithStatus(state).flatMap(([id, peer]) => {
    if (volatile.notMember || !isFresh(state, peer)) return [];
    const { established, streaming, witness } = peer.status;
    const serves = witness === undefined && shouldAcceptConnections(peer.status);
    return serves && (established || failing.has(id) || (streaming && (compares || leading !== null))) ? [id] : [];
  });
  const own = config.witness === true || isSuspended(state) ? [] : [config.self];
  // Its own probes would otherwise detect that its logins hang.
  const unsupervised = volatile.notMember ? undefined : unsupervisedLeader(state)?.leader;
  const nodes = [...own, ...others, ...(unsupervised === undefined ? [] : [unsupervised])];
  return { nodes, failing: failing.size === 0 ? null : [...failing].sort().join(), everySecond: unsupervised };
}

/** A failure is shown at the server that clients cannot use, whichever node detected it. */
export function pathProblems(id: NodeId, reporters: readonly Reporter[]): readonly Problem[] {
  const failures = failuresIn(reporters).filter(({ node }) => node === id);
  const problems: Problem[] = [];
  const own = failures.find(({ reporter }) => reporter === id);
  if (own !== undefined)
    problems.push({
      code: "client_files_unusable",
      text: own.error,
      next: `check the mounts, permissions and installed packages on ${id}`,
    });
  const remote = failures.filter((failure) => failure !== own);
  if (remote[0] !== undefined)
    problems.push({
      code: "clients_cannot_connect",
      text:
        `could not open a new client connection to ${id} from ` +
        `${remote.map(({ reporter }) => reporter).join(" and ")}: ${remote[0].error}`,
      next: `check the firewall, the TLS certificate and the PostgreSQL log of ${id}`,
    });
  return problems;
}
