/** A cluster whose configured superuser can be disabled, because the harness logs in as another role. */
import { expect } from "vitest";
import type { NodePlan } from "../../../src/local_cluster/plan.js";
import type { TestCluster } from "./cluster.js";
import { quorate } from "./command.js";

/** The configured superuser, which initdb creates. */
export const INSTALL_USER = "installer";

/** The role `postgres` of the harness is an ordinary one. */
export const CREATE_CLIENT_ROLE = `
  create role postgres login in role pg_read_all_stats; grant all on schema public to postgres;
  grant connect on database postgres to postgres`;

export function withInstallUser(node: NodePlan, postgres: Readonly<Record<string, unknown>> = {}): NodePlan {
  return { ...node, keys: { postgres: { port: node.pgPort, superuser: { user: INSTALL_USER }, ...postgres } } };
}

/** Each of these ends an unprotected session, or fails its statements. */
export const STRICT_SETTINGS = {
  idle_session_timeout: "1ms",
  idle_in_transaction_session_timeout: "1ms",
  statement_timeout: "1ms",
  lock_timeout: "1ms",
  default_transaction_read_only: "on",
  default_transaction_isolation: "serializable",
  row_security: "off",
  search_path: "nowhere",
} as const;

/** Runs statements as a superuser on the leader, whatever the settings. */
export async function runAsAdministrator(cluster: TestCluster, ...statements: readonly string[]): Promise<void> {
  const target = ["--local", "--node", await cluster.untilLeader(), "-c", cluster.home.config];
  const commands = ["set default_transaction_read_only = off", ...statements].flatMap((each) => ["-c", each]);
  const { code, stderr } = await quorate(["psql", ...target, "--", "-Xq", "-v", "ON_ERROR_STOP=1", ...commands]);
  expect(code, stderr).toBe(0);
}

/** Applies what the CIS benchmark and the STIG ask for, with extreme values. Only the harness's role is exempt. */
export function harden(cluster: TestCluster, major: number): Promise<void> {
  const settings = Object.entries({ ...STRICT_SETTINGS, ...(major >= 17 && { transaction_timeout: "1ms" }) });
  const exempt = (name: string) => (name.endsWith("timeout") ? "0" : (EXEMPTIONS[name] ?? "on"));
  const scopes = ["role all", `role ${INSTALL_USER}`, "database postgres", "database template1"];
  const statements = [
    CREATE_CLIENT_ROLE,
    ...settings.flatMap(([name, value]) => [
      ...scopes.map((scope) => `alter ${scope} set ${name} = '${value}'`),
      `alter role postgres set ${name} = '${exempt(name)}'`,
    ]),
    "revoke all on database postgres, template1 from public",
    "revoke all on schema public from public",
    "alter database postgres connection limit 30",
    `alter role ${INSTALL_USER} nologin connection limit 0`,
  ];
  return runAsAdministrator(cluster, statements.join("; "));
}

const EXEMPTIONS: Readonly<Record<string, string>> = {
  default_transaction_read_only: "off",
  default_transaction_isolation: "read committed",
  search_path: "public",
};
