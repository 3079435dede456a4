-- The function behind PgBouncer's auth_query. Superusers and replication roles cannot log in through the pooler.
-- If another role owns a schema of this name, the script fails instead of using it.
begin;
select 'create schema quorate_pooler'
 where not exists (select from pg_namespace join pg_roles on pg_roles.oid = nspowner
                    where nspname = 'quorate_pooler' and rolsuper) \gexec
create or replace function quorate_pooler.credentials(name) returns table (username name, password text)
  language sql stable security definer set search_path = pg_catalog, pg_temp
  as $$
    select rolname, rolpassword from pg_authid
     where rolname = $1 and rolcanlogin and not rolsuper and not rolreplication
       and (rolvaliduntil is null or rolvaliduntil > now())
  $$;
revoke all on function quorate_pooler.credentials from public;
grant usage on schema quorate_pooler to quorate_pooler;
grant execute on function quorate_pooler.credentials to quorate_pooler;
commit;
