/** Evaluates authentication rules that are not in effect yet against the clients of a running server. */
import { networkInterfaces } from "node:os";
import type { LockedOutClients } from "../../core/messages/cluster_settings.js";
import { hbaContent } from "../server/client_access.js";
import type { Instance } from "../server/instance.js";
import type { SafeStartOptions } from "../server/start_options.js";
import type { SqlRunner } from "../session/runner.js";
import {
  type ClientRow,
  CONNECTED_CLIENTS,
  HBA_RULES,
  type HbaRuleRow,
  PATTERN_MATCHES,
  type PatternMatchRow,
} from "../sql/connected_clients.js";
import { traitsOf } from "../versions.js";
import { queryWithTrialLines } from "./accepted_hba.js";
import { findLockedOut, type RuleChange } from "./lockout.js";

export type ParsedRules = Pick<RuleChange, "before" | "after">;

/** Has PostgreSQL parse the rules in effect and the candidate's. No operation may write pg_hba.conf meanwhile. */
export async function parseRules(instance: Instance, candidate: SafeStartOptions): Promise<ParsedRules> {
  const hasPublicSocket = instance.running.publicSockets.dirs.length > 0;
  const lines = hbaContent({ ...candidate.hba, hasPublicSocket, clientAccess: "open" }).split("\n");
  const { rows, present, offset } = await queryWithTrialLines<HbaRuleRow>(instance, lines, HBA_RULES);
  const within = (texts: readonly string[], first: number) =>
    rows.flatMap(({ line, ...rule }) => {
      const text = texts[line - first];
      return text === undefined ? [] : [{ ...rule, text }];
    });
  return { before: within(present.trimEnd().split("\n"), 1), after: within(lines, offset) };
}

export async function readLockedOut(
  session: SqlRunner,
  major: number,
  change: Omit<RuleChange, "matchesPattern" | "interfaces">,
): Promise<readonly LockedOutClients[]> {
  const clients = await session.query<ClientRow>(CONNECTED_CLIENTS);
  const fields = [...change.before, ...change.after].flatMap(({ users, databases }) => [...users, ...databases]);
  // Before PostgreSQL 16, a slash is part of the name.
  const patterns = traitsOf(major).extendedHba ? [...new Set(fields.filter((field) => field.startsWith("/")))] : [];
  const names = [...new Set(clients.flatMap(({ user, database }) => (database === null ? [user] : [user, database])))];
  const rows = await session.query<PatternMatchRow>(PATTERN_MATCHES, [patterns, names]);
  const matched = new Set(rows.map(({ pattern, name }) => `${pattern}\0${name}`));
  return findLockedOut(clients, {
    ...change,
    matchesPattern: (field, name) => matched.has(`${field}\0${name}`),
    interfaces: Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []),
  });
}
