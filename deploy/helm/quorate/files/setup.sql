-- Creates the roles and the database that do not exist yet. It changes an application's password only after a
-- restore, and never connects to its database. psql runs it as the superuser after each installation and upgrade.
\set ON_ERROR_STOP on
\getenv pooler_password POOLER_PASSWORD
\getenv app_password APP_PASSWORD

-- Also without a pooler, so that one can be enabled later.
select 'create role quorate_pooler' where to_regrole('quorate_pooler') is null \gexec
\if :{?pooler_password}
  alter role quorate_pooler login password :'pooler_password';
\endif
-- PgBouncer looks up a password in the database that the client asks for. New databases are copies of template1.
\connect template1
\ir pooler.sql
\connect postgres
\ir pooler.sql

\if :{?app_password}
  select format('create role %I login password %L', :'username', :'app_password')
   where not exists (select from pg_roles where rolname = :'username') \gexec
  -- A restored role has the password of the release that took the backup.
  \if :{?restored}
    alter role :"username" password :'app_password';
  \endif
  select format('create database %I owner %I', :'database', :'username')
   where not exists (select from pg_database where datname = :'database') \gexec
\endif
