import type { Lsn } from "../../core/log/lsn.js";
import type { PostgresAction } from "../../core/messages/postgres.js";
import { PASSWORD_NOT_KNOWN } from "../../core/messages/unadopted.js";
import type { MadeCredentials } from "../../runtime/ports.js";
import type { SqlRunner } from "../session/runner.js";
import { type FoundingOptions, foundCluster, writeRuleset } from "./ruleset_table.js";

interface Roles {
  readonly superuser: string;
  readonly replicationUser: string;
}

/** Writes a ruleset record. The first one of a new cluster also creates the roles and the schema. */
export function writeRecord(
  session: SqlRunner,
  action: Extract<PostgresAction, { kind: "write_record" }>,
  roles: Roles,
  credentials: MadeCredentials | null,
): Promise<Lsn> {
  const { record, recordsInForce, cause, term } = action;
  if (!action.founding || credentials === null || record.ruleset === null) {
    return writeRuleset(session, { ...record, cause }, recordsInForce);
  }
  const { ruleset, writtenBy } = record;
  return foundCluster(session, { ...rolesToMake(roles, credentials), ruleset, term, writtenBy, cause });
}

export function rolesToMake(
  roles: Roles,
  { superuserPassword, replicationPassword, replicationMade }: MadeCredentials,
): Pick<FoundingOptions, "superuser" | "replication"> {
  return {
    superuser: superuserPassword === PASSWORD_NOT_KNOWN ? null : { name: roles.superuser, password: superuserPassword },
    replication: { name: roles.replicationUser, password: replicationPassword, random: replicationMade },
  };
}
