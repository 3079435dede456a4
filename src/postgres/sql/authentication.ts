/**
 * Queries for checking whether a server's clients can authenticate under different pg_hba.conf rules. Adoption and
 * migration both replace the rules while applications are running.
 */

/** Returns the single text value of a query. */
export type QueryValue = (sql: string, values?: readonly unknown[]) => Promise<string | null>;

/** A row of `pg_hba_file_rules`. */
export interface HbaRule {
  readonly type: string;
  readonly databases: readonly string[];
  readonly users: readonly string[];
  /** In CIDR notation, `all`, or a host name. Null for `local`. */
  readonly address: string | null;
  readonly method: string;
  /** The server's rules are not readable, so the addresses of its clients are unknown. */
  readonly assumed?: true;
}

/** `unknown`: the server's passwords are not readable. */
export type PasswordKind = "scram" | "md5" | "none" | "unknown";

/** The rules that apply if `postgres.hba` is empty. */
export const DEFAULT_RULES: readonly HbaRule[] = [
  { type: "host", databases: ["all"], users: ["all"], address: "all", method: "scram-sha-256" },
];

/** The method `md5` accepts both kinds of password. */
const PASSWORD_RULES: readonly HbaRule[] = DEFAULT_RULES.map((rule) => ({ ...rule, method: "md5", assumed: true }));

const RULES = `
  select coalesce(json_agg(json_build_object(
           'type', type, 'databases', database, 'users', user_name, 'method', auth_method,
           'address', case when netmask is null then address
                           else (select inet_merge(address::inet & netmask::inet, address::inet | ~ netmask::inet))::text end)
           order by position), '[]')::text
    from (select *, row_number() over () as position from pg_catalog.pg_hba_file_rules) as rules where error is null`;

const PASSWORDS = `
  select coalesce(json_agg(json_build_array(rolname,
           case when rolpassword is null or rolvaliduntil < now() then 'none' when rolpassword like 'md5%' then 'md5' else 'scram' end)), '[]')::text
    from pg_catalog.pg_authid`;

/** For each login role and database, the rules whose user and database fields match. */
const MATCHES = `
  with recursive member(role, of) as (
    select oid, oid from pg_catalog.pg_roles where rolcanlogin
    union select role, roleid from member join pg_catalog.pg_auth_members m on m.member = member.of),
  logins as (
    select r.oid, r.rolname::text as name, array_agg(g.rolname::text) as groups
      from member join pg_catalog.pg_roles r on r.oid = role join pg_catalog.pg_roles g on g.oid = of group by 1, 2),
  rules as (
    select position - 1 as index, array(select json_array_elements_text(rule -> 'users')) as users,
           array(select json_array_elements_text(rule -> 'databases')) as databases
      from json_array_elements($1::json) with ordinality as each(rule, position))
  select coalesce(json_agg(json_build_object('role', l.name, 'database', d.datname, 'rules', array(
           select index from rules
            where exists (select from unnest(users) as u where case left(u, 1)
                    when '+' then substr(u, 2) = any(groups) when '/' then l.name ~ substr(u, 2) else u in ('all', l.name) end)
              and exists (select from unnest(databases) as b where case
                    when b = 'replication' then false when b = 'sameuser' then d.datname = l.name
                    when b in ('samerole', 'samegroup') then d.datname = any(groups)
                    when left(b, 1) = '/' then d.datname ~ substr(b, 2) else b in ('all', d.datname::text) end)
            order by index)) order by l.name, d.datname), '[]')::text
    from logins l, pg_catalog.pg_database d
   where d.datname = any($2::text[]) and pg_catalog.has_database_privilege(l.oid, d.oid, 'connect')`;

const INSUFFICIENT_PRIVILEGE = "42501";

/** Returns null if the role lacks the privilege. */
async function readIfAllowed<T>(query: QueryValue, sql: string): Promise<T | null> {
  try {
    return JSON.parse((await query(sql)) ?? "null") as T;
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === INSUFFICIENT_PRIVILEGE) return null;
    throw error;
  }
}

export async function readRules(query: QueryValue): Promise<readonly HbaRule[]> {
  return (await readIfAllowed<HbaRule[]>(query, RULES)) ?? PASSWORD_RULES;
}

export async function readPasswords(query: QueryValue): Promise<(role: string) => PasswordKind> {
  const rows = await readIfAllowed<[string, PasswordKind][]>(query, PASSWORDS);
  const kinds = new Map(rows);
  return (role) => (rows === null ? "unknown" : (kinds.get(role) ?? "none"));
}

/** A role that may connect to a database, with the rules that apply to it, in order. */
export interface RoleLogin {
  readonly role: string;
  readonly database: string;
  readonly password: PasswordKind;
  readonly before: readonly HbaRule[];
  readonly after: readonly HbaRule[];
}

/** @param query runs on the server that clients currently use. @param after the new rules. */
export async function readLogins(
  query: QueryValue,
  databases: readonly string[],
  after: readonly HbaRule[],
): Promise<readonly RoleLogin[]> {
  const [before, passwordOf] = [await readRules(query), await readPasswords(query)];
  const matches: { role: string; database: string; rules: number[] }[] = JSON.parse(
    (await query(MATCHES, [JSON.stringify([...before, ...after]), databases])) ?? "[]",
  );
  return matches.map(({ role, database, rules }) => ({
    role,
    database,
    password: passwordOf(role),
    before: before.filter((_, index) => rules.includes(index)),
    after: after.filter((_, index) => rules.includes(before.length + index)),
  }));
}
