-- Gives :role the password in the environment variable :variable. An unchanged password is not set again: it would get
-- a new salt, and PgBouncer could no longer log in for the clients that are connected.
select coalesce(rolpassword, '') as verifier from pg_authid where rolname = :'role' \gset
\setenv VERIFIER :verifier
\set matches `node /run/quorate/setup/password_matches.mjs :'variable'`
\getenv password :variable
select format('alter role %I password %L', :'role', :'password') where not :'matches'::boolean \gexec
