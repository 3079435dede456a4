import { expect, test } from "vitest";
import {
  type ClusterView,
  nodeForLocalSession,
  sessionNotices,
} from "../../../../src/admin_client/connection/local_notices.js";

const view = (leader: string | null, established = false): ClusterView => ({ leader, established, nodes: [] });
const STANDBY = "standby uncommitted_reads stale_reads session_ends";
const PRIMARY = "unconfirmed_primary uncommitted_reads stale_reads commit_waits session_ends";

test.each([
  [false, view("n1", true), "leader uncommitted_reads commit_waits session_ends"],
  [false, view("n1"), PRIMARY],
  [false, view("n2", true), `${PRIMARY} write_on_leader`],
  [false, null, `${PRIMARY} leader_unknown`],
  [true, view("n2", true), `${STANDBY} write_on_leader`],
  [true, view("n2"), `${STANDBY} write_on_candidate`],
  [true, view("n1"), `${STANDBY} promotion_pending`],
  [true, view(null), `${STANDBY} no_leader`],
])("notices on n1 (standby: %s) with the status %j", (isStandby, status, codes) => {
  const session = { role: "postgres", database: "shop", isStandby, disablesEventTriggers: false, usesWalsender: false };
  expect(sessionNotices("n1", session, status).map(({ code }) => code)).toEqual(codes.split(" "));
});

test("the hint names the leader, or else a node with a running server", () => {
  const nodes = [
    { id: "witness", postgres: "running", postmaster_pid: null },
    { id: "n1", postgres: "stopped", postmaster_pid: null },
    { id: "n2", postgres: "running", postmaster_pid: 7 },
  ] as const;
  expect(nodeForLocalSession({ ...view("n3"), nodes })).toBe("n3");
  expect(nodeForLocalSession({ ...view(null), nodes })).toBe("n2");
  expect(nodeForLocalSession(null)).toBeUndefined();
});
