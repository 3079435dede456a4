-- Read-your-writes on standbys, for PostgreSQL 15 to 19.
--
-- Install once per database, on the primary, as a superuser or a member of pg_read_all_stats:
--   psql -v ON_ERROR_STOP=1 -f read_your_writes.sql DATABASE
-- Callers need no privileges:
--   on the primary, after COMMIT:   SELECT quorate_reads.token();
--   on any node, before the read:   CALL quorate_reads.wait('TOKEN', '1 s');
-- Remove with: DROP SCHEMA quorate_reads CASCADE;

BEGIN;

DO $$
BEGIN
  IF NOT pg_catalog.pg_has_role('pg_read_all_stats', 'USAGE') THEN
    RAISE insufficient_privilege USING MESSAGE = 'could not install quorate_reads: permission denied',
      HINT = 'Install it as a superuser or a member of pg_read_all_stats.';
  END IF;
END $$;

-- Fails if the schema exists, because another role might own it.
CREATE SCHEMA quorate_reads;

-- The timeline that a primary writes, or one that a standby's replay has reached. PostgreSQL requests a timeline from
-- the primary only after replaying its ancestors. Without a walreceiver only pg_control is left, which can lag by a
-- restartpoint. SECURITY DEFINER, because pg_stat_wal_receiver is hidden from other roles.
CREATE FUNCTION quorate_reads.timeline() RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF NOT pg_is_in_recovery() THEN
    RETURN ('x' || left(pg_walfile_name(pg_current_wal_flush_lsn()), 8))::bit(32)::bigint;
  END IF;
  RETURN greatest(
    (SELECT receive_start_tli FROM pg_stat_wal_receiver WHERE status = 'streaming'),
    (SELECT timeline_id FROM pg_control_checkpoint()),
    (SELECT min_recovery_end_timeline FROM pg_control_recovery()));
END $$;

-- Returns SYSTEM_IDENTIFIER:TIMELINE:LSN, which covers every commit acknowledged so far.
CREATE FUNCTION quorate_reads.token() RETURNS text
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  lsn pg_lsn;
BEGIN
  IF pg_is_in_recovery() THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'could not read a token: this server is a standby',
      HINT = 'Read the token on the primary.';
  ELSIF pg_current_xact_id_if_assigned() IS NOT NULL THEN
    RAISE active_sql_transaction USING MESSAGE = 'could not read a token: this transaction has uncommitted writes',
      HINT = 'Read the token after COMMIT.';
  ELSIF current_setting('synchronous_commit') IN ('off', 'local') THEN
    RAISE object_not_in_prerequisite_state USING
      MESSAGE = 'could not read a token: commits of this session do not wait for a quorum',
      HINT = 'Set synchronous_commit to on.';
  END IF;
  lsn := pg_current_wal_flush_lsn();
  -- A flush that ends with a page can split a record, which no standby replays until the rest follows. A commit record
  -- makes the WAL writer flush it.
  IF (lsn - '0/0') % current_setting('wal_block_size')::int = 0 THEN
    PERFORM pg_current_xact_id();
  END IF;
  RETURN format('%s:%s:%s', (SELECT system_identifier FROM pg_control_system()), quorate_reads.timeline(), lsn);
END $$;

-- Whether a snapshot taken from now on includes the token's commits. Raises an error after the timeout.
CREATE FUNCTION quorate_reads.poll(token text, started timestamptz, timeout interval) RETURNS boolean
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  part text[] := regexp_match(token, '^(-?[0-9]{1,19}):([0-9]{1,10}):([0-9A-F]{1,8}/[0-9A-F]{1,8})$');
  timeline bigint := quorate_reads.timeline();
  -- Read after the timeline, so it is a position on that timeline or a later one.
  lsn pg_lsn := CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END;
BEGIN
  IF part IS NULL THEN
    RAISE invalid_parameter_value USING MESSAGE = format('invalid token: %L', token),
      HINT = 'Pass the result of quorate_reads.token().';
  ELSIF timeout IS NULL OR timeout < '0' THEN
    RAISE invalid_parameter_value USING MESSAGE = 'invalid timeout: it must be zero or positive';
  ELSIF part[1] <> (SELECT system_identifier::text FROM pg_control_system()) THEN
    RAISE invalid_parameter_value USING MESSAGE = 'invalid token: it belongs to another cluster';
  END IF;
  -- A later timeline has every acknowledged commit, even if it begins below the token's LSN. An earlier one may have
  -- diverged, so its LSN proves nothing.
  IF (timeline, lsn) >= (part[2]::bigint, part[3]::pg_lsn) THEN
    RETURN true;
  ELSIF clock_timestamp() - started >= timeout THEN
    RAISE SQLSTATE 'QR001' USING MESSAGE = 'timed out waiting for this server to reach the token',
      DETAIL = format('The token is at %s on timeline %s, and this server at %s on timeline %s.',
        part[3], part[2], lsn, timeline),
      HINT = 'Read from the primary or another standby.';
  END IF;
  PERFORM pg_sleep(least(0.01, 0.001 + extract(epoch FROM clock_timestamp() - started) / 10));
  RETURN false;
END $$;

CREATE FUNCTION quorate_reads.require_read_committed() RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF current_setting('transaction_isolation') NOT IN ('read committed', 'read uncommitted') THEN
    RAISE invalid_transaction_state USING MESSAGE = 'could not wait: this transaction has already taken its snapshot',
      HINT = 'Call quorate_reads.wait() before BEGIN, or use READ COMMITTED.';
  END IF;
END $$;

-- A procedure, so that it cannot be part of the query that it must precede. It commits between polls, because its own
-- snapshot could block replay; inside a transaction block that fails with SQLSTATE 2D000. Behind a pooler in
-- transaction mode, call it after BEGIN with in_transaction => true.
--
-- COMMIT excludes a SET clause, so the body uses only qualified names and no operators.
CREATE PROCEDURE quorate_reads.wait(token pg_catalog.text, timeout interval DEFAULT '1 s', in_transaction boolean DEFAULT false)
LANGUAGE plpgsql AS $$
DECLARE
  started pg_catalog.timestamptz := pg_catalog.clock_timestamp();
BEGIN
  LOOP
    IF in_transaction THEN
      PERFORM quorate_reads.require_read_committed();
    ELSE
      COMMIT;
    END IF;
    EXIT WHEN quorate_reads.poll(token, started, timeout);
  END LOOP;
END $$;

GRANT USAGE ON SCHEMA quorate_reads TO PUBLIC;
GRANT EXECUTE ON ALL ROUTINES IN SCHEMA quorate_reads TO PUBLIC;

COMMIT;
