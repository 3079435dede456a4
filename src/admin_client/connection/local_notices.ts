/** What a user must know about `quorate psql --local`: where to run it, and which guarantees its session lacks. */

import { psqlCommand } from "../../core/sql_hint.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { inKubernetes } from "../../platform/deployment.js";

export interface SessionFacts {
  readonly role: string;
  readonly database: string;
  readonly isStandby: boolean;
  readonly disablesEventTriggers: boolean;
  readonly usesWalsender: boolean;
}

export interface Notice {
  readonly code: string;
  readonly severity: "note" | "warning";
  readonly text: string;
}

export interface ClusterView extends Pick<StatusJson, "leader" | "established"> {
  readonly nodes: readonly Pick<StatusJson["nodes"][number], "id" | "postgres" | "postmaster_pid">[];
}

export function localCommand(node: string): string {
  const command = psqlCommand({ local: node });
  return inKubernetes() ? `run kubectl exec -it ${node} -- ${command}` : `on the host of ${node}, run sudo ${command}`;
}

/** The node on which `--local` is the most useful: the leader, or else one with a running server. */
export function nodeForLocalSession(status: ClusterView | null): string | undefined {
  const running = status?.nodes.find(
    ({ postgres, postmaster_pid }) => postgres === "running" && postmaster_pid !== null,
  );
  return status?.leader ?? running?.id;
}

const note = (code: string, text: string): Notice => ({ code, severity: "note", text });
const warning = (code: string, text: string): Notice => ({ code, severity: "warning", text });

/** @param status null if no sidecar responded. */
export function sessionNotices(node: string, session: SessionFacts, status: ClusterView | null): readonly Notice[] {
  const { role, database, isStandby, disablesEventTriggers, usesWalsender } = session;
  const isLeader = !isStandby && status?.leader === node;
  const isEstablished = isLeader && status?.established === true;
  const server = isStandby
    ? note("standby", "a read-only standby")
    : isEstablished
      ? note("leader", "the primary and established leader")
      : note(
          "unconfirmed_primary",
          `a primary that is ${isLeader ? "not yet established" : "not confirmed"} as leader`,
        );
  return [
    { ...server, text: `local session as ${role} in database ${database} on ${node}, ${server.text}` },
    warning(
      "uncommitted_reads",
      `${isEstablished ? `if ${node} stops being the leader, ` : ""}queries may return commits that no quorum has and ` +
        "that a failover discards",
    ),
    ...(isEstablished ? [] : [warning("stale_reads", "queries may return stale data")]),
    ...(isStandby
      ? []
      : [warning("commit_waits", "a commit waits for the quorum without limit; if it is interrupted, it may be lost")]),
    warning(
      "session_ends",
      `fencing or ${isStandby ? "a promotion" : "a switchover"} can end this session at any time`,
    ),
    ...(disablesEventTriggers
      ? [warning("no_event_triggers", "event triggers do not fire, because a login trigger could reject this session")]
      : []),
    ...(usesWalsender
      ? [note("walsender", "all connection slots are in use, so this is a replication connection that runs SQL")]
      : []),
    ...(isLeader ? [] : [whereToWrite(node, status)]),
  ];
}

function whereToWrite(node: string, status: ClusterView | null): Notice {
  if (status === null) return note("leader_unknown", "the leader is unknown, because no sidecar responded");
  const { leader, established } = status;
  if (leader === null) return note("no_leader", "the cluster has no leader; quorate status shows why");
  if (leader === node) return note("promotion_pending", `${node} has been elected; retry after its promotion to write`);
  if (established) return note("write_on_leader", `to write, omit --local and --node; the leader is ${leader}`);
  return note("write_on_candidate", `${leader} is elected but not established; to write, ${localCommand(leader)}`);
}
