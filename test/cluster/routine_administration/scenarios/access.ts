import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../../src/local_cluster/client.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { ADMINISTRATOR } from "../cluster.js";
import type { Scenario } from "../scenario.js";

/** A statement, and the statement that undoes it. */
type Change = readonly [statement: string, undo: string];

const ACCESS_RESTRICTIONS: readonly Change[] = [
  ["alter role postgres nologin", "alter role postgres login"],
  ["revoke connect on database postgres from public", "grant connect on database postgres to public"],
  ["alter database postgres allow_connections false", "alter database postgres allow_connections true"],
  ["alter role postgres connection limit 0", "alter role postgres connection limit -1"],
];

const PARAMETER_CHANGES: readonly Change[] = [
  ["alter role postgres set role = 'shop'", "alter role postgres reset role"],
  ["alter role postgres set search_path = 'nowhere'", "alter role postgres reset search_path"],
  ["alter role postgres set statement_timeout = '50ms'", "alter role postgres reset statement_timeout"],
  ["alter database postgres set default_transaction_read_only = on", "alter database postgres reset all"],
  ["alter database postgres set session_preload_libraries = 'pgaudit'", "alter database postgres reset all"],
  ["alter role all set idle_session_timeout = '1s'", "alter role all reset idle_session_timeout"],
];

/** A scenario that changes a role or database which the sidecars depend on, but administrators consider their own. */
function sqlScenario(name: string, does: string, changes: readonly Change[]): Scenario {
  return {
    name,
    kind: 2,
    description: does,
    async run({ cluster, rng, defer }) {
      const [statement, undo] = rng.pick(changes);
      process.stdout.write(`          ${statement}\n`);
      defer(() => cluster.queryLeader(undo));
      await cluster.queryLeader(statement);
      return { expectedProblem: /postgres|role|database/, mayBeHealthy: true };
    },
  };
}

export const ACCESS: readonly Scenario[] = [
  sqlScenario(
    "access-revoked",
    "restricts access to the database postgres, which no application uses",
    ACCESS_RESTRICTIONS,
  ),
  sqlScenario("role-settings", "sets parameters on a role or on the database postgres", PARAMETER_CHANGES),
  {
    name: "sessions-terminated",
    kind: 2,
    description: "terminates all other sessions on the leader",
    async run({ cluster }) {
      await cluster.queryLeader(
        "select count(pg_terminate_backend(pid)) from pg_stat_activity where pid <> pg_backend_pid()",
      );
      return {};
    },
  },
  {
    name: "connections-exhausted",
    kind: 2,
    description: "lets a superuser application use up all connections, and restarts the sidecars",
    async run({ cluster, defer }) {
      const leader = await cluster.waitUntilSettled("a leader whose connections to use up");
      const address = { ...ADMINISTRATOR, host: HOST, port: cluster.tested.node(leader).pgPort };
      const taken: Awaited<ReturnType<typeof connect>>[] = [];
      const release = async () => taken.splice(0).forEach(disconnect);
      defer(release);
      for (;;) {
        const client = await connect(address, LONG_CONNECT_TIMEOUT_MS).catch((error: { code?: string }) => {
          if (error.code === TOO_MANY_CONNECTIONS) return null;
          throw error;
        });
        if (client === null) break;
        taken.push(client);
      }
      await cluster.restartSidecars();
      await release();
      return {};
    },
  },
];

const TOO_MANY_CONNECTIONS = "53300";
