/** Reports a primary that is running out of transaction or multixact IDs. No failover would give it more. */
import type { Problem } from "../../core/messages/postgres_facts.js";
import type { ProblemCode } from "../../core/messages/status_codes.js";
import { identifier } from "../../core/sql_hint.js";
import type { Readings } from "../../core/status/readings.js";
import { adviseOnWraparound, type IdSupply, readIdSupply, type WraparoundAdvice } from "../server/wraparound.js";
import { oneRow, type SqlRunner } from "../session/runner.js";
import { traitsOf } from "../versions.js";

/** Hours at ten thousand transactions per second. PostgreSQL itself warns only from 37 million. */
const CRITICAL_IDS = 200_000_000;
const WARNING_AGE = 1_000_000_000;
/** Autovacuum normally finishes long before this many further IDs are used. */
const VACUUM_IDS = 200_000_000;

/** Autovacuum becomes aggressive when about two billion members are left. */
const WARNING_MEMBERS = 1_000_000_000;
/** Listing a full directory is slow, so it is repeated only after 20 s. */
const RECOUNT_MS_PER_FILE = 0.25;
/** A younger transaction is not blamed for a lack of members. */
const HOLDER_AGE_MIN = 2_000_000;

/** No function reports the members in use. A file has 32 pages, with four members in each 20 bytes. */
const MEMBER_FILES = `
  select count(*)::int as files, current_setting('block_size')::int / 20 * 4 * 32 as "perFile"
    from pg_ls_dir('pg_multixact/members')`;

const HORIZONS = `
  select 'session' as holder, coalesce(max(greatest(age(backend_xid), age(backend_xmin))), 0) as age
    from pg_stat_activity where backend_type <> 'autovacuum worker'
  union all select 'prepared', coalesce(max(age(transaction)), 0) from pg_prepared_xacts
  union all select 'slot', coalesce(max(greatest(age(xmin), age(catalog_xmin))), 0) from pg_replication_slots`;

function wraparoundCode({ kind, left, age, freezeAge }: IdSupply): ProblemCode | null {
  if (left < CRITICAL_IDS) return "wraparound_imminent";
  const isNear =
    kind === "multixact_member" ? left < WARNING_MEMBERS : age > Math.max(WARNING_AGE, freezeAge + VACUUM_IDS);
  return isNear ? "wraparound_approaching" : null;
}

export class WraparoundMonitor {
  private members = { left: 0, dueMs: 0 };

  /** @param local the node, if it may be rejecting clients. */
  async check(
    session: SqlRunner,
    major: number,
    local: string | undefined,
  ): Promise<{ problems: Problem[]; readings: Readings }> {
    const ids = [...(await readIdSupply(session))];
    const multixacts = ids.find(({ kind }) => kind === "multixact");
    if (multixacts !== undefined && traitsOf(major).membersWrapAround) {
      const age = Math.max(HOLDER_AGE_MIN, multixacts.age);
      ids.push({ ...multixacts, kind: "multixact_member", age, left: await this.membersLeft(session) });
    }
    const problems: Problem[] = [];
    for (const supply of ids) {
      const code = wraparoundCode(supply);
      if (code !== null) problems.push(describe(code, supply, await adviseOnWraparound(session, supply, local)));
    }
    return { problems, readings: { ids, horizons: await session.query<{ holder: string; age: number }>(HORIZONS) } };
  }

  private async membersLeft(session: SqlRunner): Promise<number> {
    if (performance.now() >= this.members.dueMs) {
      const { files, perFile } = await oneRow<{ files: number; perFile: number }>(session, MEMBER_FILES);
      // PostgreSQL stops one file before the oldest member.
      const left = Math.max(0, 2 ** 32 - (files + 1) * perFile);
      this.members = { left, dueMs: performance.now() + files * RECOUNT_MS_PER_FILE };
    }
    return this.members.left;
  }
}

function describe(code: ProblemCode, { kind, left, database }: IdSupply, { holder, hint }: WraparoundAdvice): Problem {
  // Rounded, because each change of the text is sent to all nodes.
  const supply =
    left === 0
      ? `no ${kind.replace("_", " ")} IDs are left, so PostgreSQL refuses writes`
      : `about ${Number(left.toPrecision(2)).toLocaleString("en-US")} ${kind.replace("_", " ")} IDs are left until PostgreSQL refuses writes`;
  const cause = holder === null ? "needs VACUUM" : `needs VACUUM, which ${holder} holds back`;
  return { code, text: `${supply} to prevent a wraparound: database ${identifier(database).sql} ${cause}`, next: hint };
}
