-- Creates the roles and the database that do not exist yet, and applies the passwords in the Secrets. It never connects
-- to the application's database. psql runs it as the superuser after each installation, upgrade and rollback.
\set ON_ERROR_STOP on
\getenv pooler_password POOLER_PASSWORD
\getenv app_password APP_PASSWORD

-- Also without a pooler, so that one can be enabled later.
select 'create role quorate_pooler' where to_regrole('quorate_pooler') is null \gexec
\if :{?pooler_password}
  alter role quorate_pooler login;
  \set role quorate_pooler
  \set variable POOLER_PASSWORD
  \ir password.sql
\endif
-- PgBouncer looks up passwords in postgres.
grant connect on database postgres to quorate_pooler;
\ir pooler.sql

\if :{?app_password}
  select format('create role %I login', :'username')
   where not exists (select from pg_roles where rolname = :'username') \gexec
  \set role :username
  \set variable APP_PASSWORD
  \ir password.sql
  select format('create database %I owner %I', :'database', :'username')
   where not exists (select from pg_database where datname = :'database') \gexec
\endif
