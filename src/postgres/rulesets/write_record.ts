import type { PostgresAction } from "../../core/messages/postgres.js";
import { PASSWORD_NOT_KNOWN } from "../../core/messages/unmanaged.js";
import type { BootstrapCredentials } from "../../core/ports.js";
import type { Lsn } from "../../core/wal/lsn.js";
import type { SqlRunner } from "../session/runner.js";
import { type BootstrapOptions, bootstrapCluster, writeRuleset } from "./ruleset_table.js";

interface Roles {
  readonly superuser: string;
  readonly replicationUser: string;
}

/** Writes a ruleset record. The first one of a new cluster also creates the roles and the schema. */
export function writeRecord(
  session: SqlRunner,
  action: Extract<PostgresAction, { kind: "write_record" }>,
  roles: Roles,
  credentials: BootstrapCredentials | null,
): Promise<Lsn> {
  const { record, effectiveRecords, cause, term } = action;
  if (!action.bootstrapping || credentials === null || record.ruleset === null) {
    return writeRuleset(session, { ...record, cause }, effectiveRecords);
  }
  const { ruleset, writtenBy } = record;
  return bootstrapCluster(session, { ...bootstrapRoles(roles, credentials), ruleset, term, writtenBy, cause });
}

export function bootstrapRoles(
  roles: Roles,
  { superuserPassword, replicationPassword, replicationGenerated }: BootstrapCredentials,
): Pick<BootstrapOptions, "superuser" | "replication"> {
  return {
    superuser: superuserPassword === PASSWORD_NOT_KNOWN ? null : { name: roles.superuser, password: superuserPassword },
    replication: { name: roles.replicationUser, password: replicationPassword, random: replicationGenerated },
  };
}
