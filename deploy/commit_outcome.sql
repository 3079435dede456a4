-- The outcome of an interrupted COMMIT, for PostgreSQL 15 to 19: docs/connecting/connection-strings.md#outcome-of-an-interrupted-commit
-- Why the answers are final: design/commits.md#commit-outcome
--
-- Install once per database, on the primary, as a superuser:
--   psql -v ON_ERROR_STOP=1 -f commit_outcome.sql DATABASE
-- Callers need no privileges:
--   in the transaction, before COMMIT:   SELECT quorate_commits.token();
--   after an error, on the primary:      SELECT quorate_commits.outcome('TOKEN');
-- Remove with: DROP SCHEMA quorate_commits CASCADE;

BEGIN;
SET LOCAL search_path = pg_catalog, pg_temp;

DO $$
BEGIN
  IF current_setting('is_superuser') <> 'on' THEN
    RAISE insufficient_privilege USING MESSAGE = 'could not install quorate_commits: permission denied',
      HINT = 'Install it as a superuser.';
  END IF;
END $$;

-- Fails if the schema exists, because another role might own it.
CREATE SCHEMA quorate_commits;

-- Returns SYSTEM_IDENTIFIER.DATABASE_OID:TIMELINE:SERVER_START, which cannot change during a session on a primary.
-- IMMUTABLE makes the cached plan of token() hold the result, so that a transaction does not read pg_control.
-- The OID exposes a database that was migrated into a restored copy of its own cluster.
CREATE FUNCTION quorate_commits.origin() RETURNS text
LANGUAGE plpgsql IMMUTABLE SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF pg_is_in_recovery() THEN
    RAISE read_only_sql_transaction USING MESSAGE = 'could not use quorate_commits: this server is a standby',
      HINT = 'Connect to the primary.';
  END IF;
  -- Otherwise the first error would come during an incident. A restore with --no-owner changes the owner.
  IF NOT EXISTS (
      SELECT FROM pg_proc
       WHERE oid = to_regprocedure('quorate_commits.outcome(text, interval)') AND prosecdef
         AND pg_has_role(proowner, 'pg_read_all_stats', 'USAGE')
         AND has_function_privilege(proowner, 'pg_read_binary_file(text)', 'EXECUTE')
         AND has_function_privilege(proowner, 'pg_read_binary_file(text, bigint, bigint, boolean)', 'EXECUTE')) THEN
    RAISE object_not_in_prerequisite_state
      USING MESSAGE = 'could not use quorate_commits: outcome() is missing, or its owner is not a superuser',
        HINT = 'As a superuser, run DROP SCHEMA quorate_commits CASCADE and install commit_outcome.sql again.';
  END IF;
  RETURN concat_ws(':',
    (SELECT concat(system_identifier, '.', oid) FROM pg_control_system(), pg_database WHERE datname = current_database()),
    ('x' || left(pg_walfile_name(pg_current_wal_flush_lsn()), 8))::bit(32)::bigint,
    encode(timestamptz_send(pg_postmaster_start_time()), 'hex'));
END $$;

-- Writes the marker ORIGIN:TRANSACTION_ID:TRANSACTION_START to the WAL. Returns END_LSN:MARKER.
-- A SET clause would slow every transaction, so the body uses only qualified names and no operators.
CREATE FUNCTION quorate_commits.token() RETURNS text
LANGUAGE plpgsql AS $$
DECLARE
  marker pg_catalog.text := pg_catalog.concat_ws(':', quorate_commits.origin(), pg_catalog.pg_current_xact_id(),
    pg_catalog.encode(pg_catalog.timestamptz_send(pg_catalog.now()), 'hex'));
BEGIN
  RETURN pg_catalog.concat_ws(':', pg_catalog.pg_logical_emit_message(true, 'quorate_commits', marker), marker);
END $$;

-- The next four functions serve outcome(), and run with its privileges and search_path.

CREATE FUNCTION quorate_commits.refuse(reason text) RETURNS void
LANGUAGE plpgsql AS $$
BEGIN
  RAISE SQLSTATE 'QR002' USING MESSAGE = 'could not determine the outcome: ' || reason,
    HINT = 'The transaction may have committed. Check its rows before you repeat it.';
END $$;

CREATE FUNCTION quorate_commits.ancestors(of_timeline bigint) RETURNS TABLE (ancestor bigint, end_lsn pg_lsn)
LANGUAGE sql AS $$
  SELECT field[1]::bigint, field[2]::pg_lsn
    FROM regexp_matches(
      encode(pg_read_binary_file('pg_wal/' || lpad(upper(to_hex(of_timeline)), 8, '0') || '.history'), 'escape'),
      '^([0-9]+)[[:blank:]]+([0-9A-F]+/[0-9A-F]+)', 'gn') AS field
$$;

-- Whether a flushed record ends with the marker at this LSN. NULL if that WAL has been removed.
CREATE FUNCTION quorate_commits.wal_has(marker text, lsn pg_lsn, timeline bigint) RETURNS boolean
LANGUAGE plpgsql AS $$
DECLARE
  page_size bigint := current_setting('wal_block_size');
  segment_size bigint := pg_size_bytes(current_setting('wal_segment_size'));
  stop bigint := lsn - '0/0';
  start bigint;
  header int;
  file text;
  bytes bytea := '';
BEGIN
  -- Up to 7 bytes of padding follow the marker, and it can span two pages.
  WHILE length(bytes) < length(marker) + 7 AND stop > 0 LOOP
    start := (stop - 1) / page_size * page_size;
    header := CASE WHEN start % segment_size = 0 THEN 40 ELSE 24 END;
    -- A segment is named after the timeline on which it ends.
    SELECT 'pg_wal/' || lpad(upper(to_hex(coalesce(min(ancestor), timeline))), 8, '0')
           || right(pg_walfile_name('0/1'::pg_lsn + start), 16)
      INTO file
      FROM quorate_commits.ancestors(timeline)
     WHERE (end_lsn - '0/0')::bigint / segment_size > start / segment_size;
    bytes := substr(pg_read_binary_file(file, start % segment_size, stop - start, true), header + 1) || bytes;
    stop := start;
  END LOOP;
  RETURN position(convert_to(marker, 'UTF8') IN substr(bytes, length(bytes) - length(marker) - 6)) > 0;
END $$;

-- Whether a quorum of this term flushes all WAL written so far, within the timeout. A commit would not prove that,
-- because the caller can cancel it, roll it back or lower synchronous_commit.
CREATE FUNCTION quorate_commits.await_quorum(timeline bigint, timeout interval) RETURNS boolean
LANGUAGE plpgsql AS $$
DECLARE
  started timestamptz := clock_timestamp();
  target pg_lsn := pg_current_wal_insert_lsn();
  names text := current_setting('synchronous_standby_names');
  needed int := substring(names FROM '^ANY ([0-9]+) ');
  is_padded boolean := false;
BEGIN
  -- A session reloads only between statements, so its value may precede a change of the policy.
  IF position(convert_to(quote_literal(names), 'UTF8') IN pg_read_binary_file('postgresql.auto.conf')) = 0
     OR strpos(names, format('@%s"', timeline)) = 0 THEN
    RETURN false;
  END IF;
  LOOP
    PERFORM pg_stat_clear_snapshot();
    IF (SELECT count(DISTINCT application_name) FROM pg_stat_replication
         WHERE state = 'streaming' AND sync_priority > 0 AND flush_lsn >= target
           AND strpos(names, format('"%s"', application_name)) > 0
           -- Any standby can use a member's name. Only a single member acknowledges without a slot.
           AND (application_name LIKE '%/own@%'
                OR pid IN (SELECT active_pid FROM pg_replication_slots WHERE starts_with(slot_name, 'quorate_')))
       ) >= needed THEN
      RETURN true;
    END IF;
    PERFORM pg_sleep(least(0.1, 0.005 + extract(epoch FROM clock_timestamp() - started) / 2));
    -- Without a commit, the WAL writer flushes only full pages.
    IF NOT is_padded AND pg_current_wal_flush_lsn() < target THEN
      PERFORM pg_logical_emit_message(false, 'quorate_commits', repeat(' ', current_setting('wal_block_size')::int));
      is_padded := true;
    END IF;
    EXIT WHEN clock_timestamp() - started >= timeout;
  END LOOP;
  RETURN false;
END $$;

-- Returns 'committed' or 'aborted', which are final, or 'in progress'. The timeout limits the wait for a quorum.
-- SECURITY DEFINER, because it reads files and pg_stat_replication. No text of the caller becomes a path or SQL.
CREATE FUNCTION quorate_commits.outcome(token text, timeout interval DEFAULT '10 s') RETURNS text
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  part text[] := regexp_match(token COLLATE "C",
    '^([0-9A-F]{1,8}/[0-9A-F]{1,8}):((([-0-9.]{1,31}):([1-9][0-9]{0,9}):[0-9a-f]{16}):([1-9][0-9]{0,18}):[0-9a-f]{16})$');
  lsn pg_lsn := part[1];
  marker text := part[2];
  written_by text := part[3];
  system text := part[4];
  written_on bigint := part[5];
  xact xid8 := part[6];
  origin text := quorate_commits.origin();
  timeline bigint := split_part(origin, ':', 2);
  other_history CONSTANT text := 'the token is from another history of this cluster, such as that of a force-removed node';
  is_in_wal boolean;
  status text;
BEGIN
  IF part IS NULL THEN
    RAISE invalid_parameter_value USING MESSAGE = format('invalid token: %L', left(token, 128)),
      HINT = 'Pass the result of quorate_commits.token().';
  ELSIF timeout IS NULL OR timeout < '0' THEN
    RAISE invalid_parameter_value USING MESSAGE = 'invalid timeout: it must be zero or positive';
  ELSIF system <> split_part(origin, ':', 1) THEN
    PERFORM quorate_commits.refuse('the token belongs to another cluster or database');
  ELSIF current_setting('synchronous_standby_names') !~ '^ANY [0-9]+ [(]"(quorate_nobody|gate |[^"]+@[0-9]+")' THEN
    PERFORM quorate_commits.refuse('Quorate does not manage this server');
  END IF;

  IF (written_on, lsn) > (timeline, pg_current_wal_insert_lsn()) THEN
    -- If this is only a former primary, no quorum flushes a new record.
    PERFORM pg_logical_emit_message(false, 'quorate_commits', '');
    IF quorate_commits.await_quorum(timeline, timeout) THEN
      PERFORM quorate_commits.refuse(other_history);
    END IF;
    RETURN 'in progress';
  END IF;

  IF written_on < timeline AND NOT EXISTS (
      SELECT FROM quorate_commits.ancestors(timeline) WHERE ancestor = written_on AND end_lsn >= lsn) THEN
    IF NOT EXISTS (SELECT FROM quorate_commits.ancestors(timeline) WHERE ancestor <= written_on) THEN
      PERFORM quorate_commits.refuse('the token is older than the timeline history');
    END IF;
    -- The marker is lost, and with it any later commit record. Another transaction may have the ID now.
    RETURN CASE WHEN quorate_commits.await_quorum(timeline, timeout) THEN 'aborted' ELSE 'in progress' END;
  END IF;

  BEGIN
    status := pg_xact_status(xact);
  EXCEPTION WHEN invalid_parameter_value THEN
    -- This history has not assigned the ID.
    PERFORM quorate_commits.refuse(other_history);
  END;
  IF status IS NULL THEN
    PERFORM quorate_commits.refuse('the token is too old, and VACUUM has removed the transaction status');
  ELSIF status = 'in progress' THEN
    RETURN status;
  ELSIF NOT quorate_commits.await_quorum(timeline, timeout) THEN
    RETURN 'in progress';
  END IF;

  is_in_wal := quorate_commits.wal_has(marker, lsn, timeline);
  IF NOT is_in_wal THEN
    PERFORM quorate_commits.refuse(other_history);
  ELSIF is_in_wal IS NULL AND status = 'committed' AND written_by <> origin THEN
    PERFORM quorate_commits.refuse('the token is too old, and this server no longer has its WAL');
  END IF;
  RETURN status;
END $$;

GRANT USAGE ON SCHEMA quorate_commits TO PUBLIC;
REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA quorate_commits FROM PUBLIC;
GRANT EXECUTE ON FUNCTION quorate_commits.origin, quorate_commits.token, quorate_commits.outcome TO PUBLIC;

COMMIT;
