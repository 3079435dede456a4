/** Queries for determining which connected clients other pg_hba.conf rules would admit. */
import type { PasswordKind } from "./authentication.js";

export type ClientRow = {
  user: string;
  /** Null for a physical replication connection. */
  database: string | null;
  /** Null for a Unix socket. */
  address: string | null;
  ssl: boolean;
  gss: boolean;
  password: Exclude<PasswordKind, "unknown">;
  /** The role itself, and all roles of which it is a direct or indirect member. */
  groups: string[];
  sessions: number;
};

/** A session that is still authenticating has no role yet. */
export const CONNECTED_CLIENTS = `
  with recursive clients as (
    select a.usesysid, a.datname::text as database, host(a.client_addr) as address,
           coalesce(s.ssl, false) as ssl, coalesce(g.encrypted, false) as gss, count(*)::int as sessions
      from pg_stat_activity a left join pg_stat_ssl s using (pid) left join pg_stat_gssapi g using (pid)
     where a.backend_type in ('client backend', 'walsender') group by 1, 2, 3, 4, 5),
  member(role, of) as (
    select usesysid, usesysid from clients
    union select role, roleid from member join pg_auth_members m on m.member = member.of)
  select r.rolname::text as "user", database, address, ssl, gss, sessions,
         case when rolpassword is null or rolvaliduntil < now() then 'none'
              when rolpassword like 'md5%' then 'md5' else 'scram' end as password,
         array(select pg_get_userbyid(of)::text from member where role = r.oid) as groups
    from clients join pg_authid r on r.oid = usesysid order by 1, 2, 3`;

export type HbaRuleRow = {
  line: number;
  type: string;
  databases: string[];
  users: string[];
  /** An IP address, a host name or a keyword. Null for `local`. */
  address: string | null;
  /** Null unless `address` is an IP address. */
  netmask: string | null;
  method: string;
  options: string[];
};

/** The rules in the current pg_hba.conf, which Quorate generates without include directives. */
export const HBA_RULES = `
  select line_number as line, type, database as databases, user_name as users, address, netmask,
         auth_method as method, coalesce(options, '{}') as options
    from pg_hba_file_rules where type is not null order by line_number`;

export type PatternMatchRow = { pattern: string; name: string };

/** Which names in $2 match which fields in $1. A field is a slash followed by a regular expression. */
export const PATTERN_MATCHES = `
  select pattern, name from unnest($1::text[]) as pattern, unnest($2::text[]) as name
   where name collate "C" ~ substr(pattern, 2)`;
