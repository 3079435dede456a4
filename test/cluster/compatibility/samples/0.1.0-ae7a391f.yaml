# Generated: see README.md. Never edit this file.
reported:
  system_identifier: "7728395773631246934"
  term: 4
  leaders:
    "2": n1
    "3": n2
    "4": n1
  ruleset:
    number:
      - 4
      - 0
    decided: true
    policy: majority
    cohort:
      - n1
      - n2
      - n3
    members:
      - id: n1
        labels:
          zone: zone-n1
        lead: true
        priority: 1
      - id: n2
        labels:
          zone: zone-n2
        lead: true
        priority: 1
      - id: n3
        labels:
          zone: zone-n3
        lead: false
        priority: 1
  hasSettings: false
  flush_lsn: 0/5000000
passwords: null
nextSegment: "000000040000000000000005"
roles: |
  SET default_transaction_read_only = off;

  SET client_encoding = 'UTF8';
  SET standard_conforming_strings = on;

  CREATE ROLE postgres;
  ALTER ROLE postgres WITH SUPERUSER INHERIT CREATEROLE CREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:+6nLEVpP8kfDuI5l9IalyQ==$ylo0/z2dBryBkp9vXsbi/cY+IQurbDiKIcXInx0aYoU=:H6vC/GfjlqYECkkUe3BoqZV/3pqjzrtKfrEdb2j7NqM=';
  CREATE ROLE quorate_feed;
  ALTER ROLE quorate_feed WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$1:BX1vCaejq1YQi6hbDtjvHQ==$T45KcBzSqJ2gR25gEAUbuR2845LdbSydBtg/s85wcb0=:UAG0FQ4uCKxuVIx04GWSp7XVwFO+jRuaCD72eTx4/+s=';
  COMMENT ON ROLE quorate_feed IS 'quorate feed logs in by it; the leader sets its password';
  CREATE ROLE quorate_replication;
  ALTER ROLE quorate_replication WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$1:RSOMq4Kh1SpNFhJFsEA59A==$LIH20+gKFt6IS8qlLhcZtAtVM1Gzyhvwq0pqtXfeIAg=:AJc2jO2ZAxUl47xq41FG0laDCVS8by0KMQyXVSCkx/0=';
  CREATE ROLE quorate_sidecar;
  ALTER ROLE quorate_sidecar WITH SUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS;

  GRANT pg_read_all_data TO quorate_feed GRANTED BY postgres;
schema: |
  SET statement_timeout = 0;
  SET lock_timeout = 0;
  SET idle_in_transaction_session_timeout = 0;
  SET client_encoding = 'UTF8';
  SET standard_conforming_strings = on;
  SELECT pg_catalog.set_config('search_path', '', false);
  SET check_function_bodies = false;
  SET xmloption = content;
  SET client_min_messages = warning;
  SET row_security = off;

  CREATE SCHEMA quorate;


  ALTER SCHEMA quorate OWNER TO postgres;

  SET default_tablespace = '';

  SET default_table_access_method = heap;

  CREATE TABLE quorate.ruleset_history (
      seq bigint NOT NULL,
      term bigint NOT NULL,
      subterm integer NOT NULL,
      state text NOT NULL,
      ruleset jsonb,
      written_by text NOT NULL,
      cause text NOT NULL,
      written_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
      CONSTRAINT ruleset_history_check CHECK (((state = 'proposed'::text) = (ruleset IS NOT NULL))),
      CONSTRAINT ruleset_history_state_check CHECK ((state = ANY (ARRAY['proposed'::text, 'decided'::text, 'void'::text])))
  );


  ALTER TABLE quorate.ruleset_history OWNER TO postgres;

  CREATE VIEW quorate.current_ruleset AS
   SELECT p.term,
      p.subterm,
      p.ruleset,
      p.written_by,
      p.cause,
      p.written_at
     FROM quorate.ruleset_history p
    WHERE ((p.state = 'proposed'::text) AND ((p.seq = ( SELECT min(f.seq) AS min
             FROM quorate.ruleset_history f)) OR (EXISTS ( SELECT
             FROM quorate.ruleset_history d
            WHERE ((d.state = 'decided'::text) AND (d.term = p.term) AND (d.subterm = p.subterm))))))
    ORDER BY p.seq DESC
   LIMIT 1;


  ALTER TABLE quorate.current_ruleset OWNER TO postgres;

  CREATE TABLE quorate.leadership_history (
      term bigint NOT NULL,
      leader text NOT NULL,
      evidence jsonb NOT NULL
  );


  ALTER TABLE quorate.leadership_history OWNER TO postgres;

  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (2, 'n1', '{"cause": "all nodes are heard and none of them leads", "chosen": "all logs are empty, and it comes first by name", "founding": true, "detect_ms": 0, "recruited": ["n1", "n2", "n3"], "promote_ms": 6036, "recruit_ms": 454, "coordinator": "n1", "establish_ms": 3550, "started_unix_ms": 1799407360411}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (3, 'n2', '{"cause": "n1, leader of term 2, has been silent for 5012 ms", "chosen": "its log (2:0/302E368) is the newest, and no other node that may lead has all of it", "founding": false, "detect_ms": 210, "recruited": ["n2", "n3"], "promote_ms": 589, "recruit_ms": 863, "coordinator": "n2", "establish_ms": 223, "started_unix_ms": 1799407379246}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (4, 'n1', '{"cause": "switchover by an operator: no reason given", "chosen": "an operator named it", "founding": false, "detect_ms": 325, "recruited": ["n1", "n3"], "promote_ms": 660, "recruit_ms": 707, "coordinator": "n2", "establish_ms": 552, "started_unix_ms": 1799407397324}');


  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (1, 2, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "80fd46fd0b8be950"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "7949e7dff227d34d"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "5e4f1ab10c15a115"}], "policy": {"kind": "majority"}}', 'n1', 'all nodes are heard and none of them leads', '2027-01-08 11:22:47.212904+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (2, 2, 0, 'decided', NULL, 'n1', 'all nodes are heard and none of them leads', '2027-01-08 11:22:50.682794+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (3, 3, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "80fd46fd0b8be950"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "7949e7dff227d34d"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "5e4f1ab10c15a115"}], "policy": {"kind": "majority"}}', 'n2', 'n1, leader of term 2, has been silent for 5012 ms', '2027-01-08 11:23:00.872741+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (4, 3, 0, 'decided', NULL, 'n2', 'n1, leader of term 2, has been silent for 5012 ms', '2027-01-08 11:23:01.087908+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (5, 4, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "80fd46fd0b8be950"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "7949e7dff227d34d"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "5e4f1ab10c15a115"}], "policy": {"kind": "majority"}}', 'n1', 'switchover by an operator: no reason given', '2027-01-08 11:23:19.102131+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (6, 4, 0, 'decided', NULL, 'n1', 'switchover by an operator: no reason given', '2027-01-08 11:23:19.584326+00');


  ALTER TABLE ONLY quorate.leadership_history
      ADD CONSTRAINT leadership_history_pkey PRIMARY KEY (term);


  ALTER TABLE ONLY quorate.ruleset_history
      ADD CONSTRAINT ruleset_history_pkey PRIMARY KEY (seq);
backups: null
nodes:
  n1:
    witness: false
    files:
      pgdata/pg_wal/00000002.history: |
        1	0/1752A18	no recovery target specified
      pgdata/pg_wal/00000003.history: |
        1	0/1752A18	no recovery target specified

        2	0/302E368	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A18	no recovery target specified

        2	0/302E368	no recovery target specified

        3	0/4000000	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        archive_command = ''
        primary_slot_name = 'quorate_n1_80fd46fd0b8be9'
        synchronous_standby_names = 'ANY 1 ("n2@4", "n3@4")'
        primary_conninfo = ''
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n1/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "wal_keep_size=1GB" "-c" "log_line_prefix=%m [%p] %e %q%u@%d " "-c" "max_slot_wal_keep_size=4194304kB" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n1}}" "-c" "unix_socket_directories={{home}}/n1/state/socket" "-c" "hba_file={{home}}/n1/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n1/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=off" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/standby.signal: ""
      state/credentials.json: |
        {"superuserPassword":"J85Q98LAdgmy2nrtJh5VcCgrnNz5RRG8","replicationPassword":"Voafz3L3Zt-OJ_zjKScukoOZA_xHiqtV"}
      state/founded: |
        7728395773631246934
      state/postgres/accepted.json: |
        {
         "format": 1,
         "digest": "461adffeea45eed0739a8e17d9837dec515919872d514e36ec198de057511354",
         "accepted": [
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 734"
          },
          {
           "from": "settings",
           "name": "shared_buffers",
           "text": "32MB",
           "at": ""
          },
          {
           "from": "settings",
           "name": "max_wal_size",
           "text": "256MB",
           "at": ""
          },
          {
           "from": "settings",
           "name": "jit",
           "text": "off",
           "at": ""
          },
          {
           "from": "settings",
           "name": "dynamic_shared_memory_type",
           "text": "mmap",
           "at": ""
          },
          {
           "from": "settings",
           "name": "autovacuum_naptime",
           "text": "1h",
           "at": ""
          }
         ],
         "refused": [],
         "worked": [
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "{{home}}/n1/pgdata/postgresql.conf line 734"
          },
          {
           "from": "settings",
           "name": "shared_buffers",
           "text": "32MB",
           "at": ""
          },
          {
           "from": "settings",
           "name": "max_wal_size",
           "text": "256MB",
           "at": ""
          },
          {
           "from": "settings",
           "name": "jit",
           "text": "off",
           "at": ""
          },
          {
           "from": "settings",
           "name": "dynamic_shared_memory_type",
           "text": "mmap",
           "at": ""
          },
          {
           "from": "settings",
           "name": "autovacuum_naptime",
           "text": "1h",
           "at": ""
          }
         ]
        }
      state/postgres/accepted_hba.json: |
        {
         "version": "15.20",
         "wanted": [
          "host template1 all 127.0.0.1/32 scram-sha-256",
          "host all all 127.0.0.1/32 trust"
         ],
         "lines": [
          "host template1 all 127.0.0.1/32 scram-sha-256",
          "host all all 127.0.0.1/32 trust"
         ],
         "refused": []
        }
      state/quorate.state: |-
        QUORATE-STATE 3 889 a2210a23c13626211e11e2d5b40a049926d67565dc7c00d204f60b8c803ca409
        {"cluster":"sample","node":"n1","incarnation":"80fd46fd0b8be950","system_identifier":"7728395773631246934"}
        {"cluster":"sample","node":"n1","incarnation":"80fd46fd0b8be950","systemIdentifier":"7728395773631246934","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"4c4a52dd2ea96a23-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"4"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"106945.1799407375072515325","moved":{"number":1,"place":"106945.1799407375072515325","term":{"$bigint":"2"},"sidecarStart":"e50870d77dbded4f-1"},"leaseMs":4674,"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"f9d18bf297f6328f"},{"term":{"$bigint":"2"},"boot":"e50870d77dbded4f-1"},{"term":{"$bigint":"3"},"boot":"e50870d77dbded4f"},{"term":{"$bigint":"4"},"boot":"e50870d77dbded4f"}]}
    segments: {}
  n2:
    witness: false
    files:
      pgdata/pg_wal/00000002.history: |
        1	0/1752A18	no recovery target specified
      pgdata/pg_wal/00000003.history: |
        1	0/1752A18	no recovery target specified

        2	0/302E368	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A18	no recovery target specified

        2	0/302E368	no recovery target specified

        3	0/4000000	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        archive_command = ''
        wal_receiver_timeout = '5s'
        wal_retrieve_retry_interval = '100ms'
        synchronous_standby_names = 'ANY 1 ("n1@4", "n3@4")'
        primary_conninfo = 'host=''127.0.0.1'' port=''{{n1}}'' user=''quorate_replication'' password=''Voafz3L3Zt-OJ_zjKScukoOZA_xHiqtV'' application_name=''n2@4'' connect_timeout=''3'' options=''-c wal_sender_timeout=5s -c tcp_keepalives_idle=10 -c tcp_keepalives_interval=3 -c tcp_keepalives_count=3 -c tcp_user_timeout=10s -c statement_timeout=0 -c idle_session_timeout=0'' keepalives_idle=''5'' keepalives_interval=''2'' keepalives_count=''3'' tcp_user_timeout=''10000'''
        primary_slot_name = 'quorate_n2_7949e7dff227d3'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n2/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "wal_keep_size=1GB" "-c" "log_line_prefix=%m [%p] %e %q%u@%d " "-c" "max_slot_wal_keep_size=4194304kB" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n2}}" "-c" "unix_socket_directories={{home}}/n2/state/socket" "-c" "hba_file={{home}}/n2/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n2/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=off" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/standby.signal: ""
      state/credentials.json: |
        {"superuserPassword":"J85Q98LAdgmy2nrtJh5VcCgrnNz5RRG8","replicationPassword":"Voafz3L3Zt-OJ_zjKScukoOZA_xHiqtV"}
      state/postgres/accepted.json: |
        {
         "format": 1,
         "digest": "5776b1061c2ea2d367e35a041a3e4b8c97bf8be69b18b50298c4abef3fb0afd6",
         "accepted": [
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 734"
          },
          {
           "from": "settings",
           "name": "shared_buffers",
           "text": "32MB",
           "at": ""
          },
          {
           "from": "settings",
           "name": "max_wal_size",
           "text": "256MB",
           "at": ""
          },
          {
           "from": "settings",
           "name": "jit",
           "text": "off",
           "at": ""
          },
          {
           "from": "settings",
           "name": "dynamic_shared_memory_type",
           "text": "mmap",
           "at": ""
          },
          {
           "from": "settings",
           "name": "autovacuum_naptime",
           "text": "1h",
           "at": ""
          }
         ],
         "refused": [],
         "worked": [
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "{{home}}/n2/pgdata/postgresql.conf line 734"
          },
          {
           "from": "settings",
           "name": "shared_buffers",
           "text": "32MB",
           "at": ""
          },
          {
           "from": "settings",
           "name": "max_wal_size",
           "text": "256MB",
           "at": ""
          },
          {
           "from": "settings",
           "name": "jit",
           "text": "off",
           "at": ""
          },
          {
           "from": "settings",
           "name": "dynamic_shared_memory_type",
           "text": "mmap",
           "at": ""
          },
          {
           "from": "settings",
           "name": "autovacuum_naptime",
           "text": "1h",
           "at": ""
          }
         ]
        }
      state/postgres/accepted_hba.json: |
        {
         "version": "15.20",
         "wanted": [
          "host template1 all 127.0.0.1/32 scram-sha-256",
          "host all all 127.0.0.1/32 trust"
         ],
         "lines": [
          "host template1 all 127.0.0.1/32 scram-sha-256",
          "host all all 127.0.0.1/32 trust"
         ],
         "refused": []
        }
      state/quorate.state: |-
        QUORATE-STATE 3 901 d31db93524fd4e1b868f912c12d1bd6b005c9da4699a33cd8ec1d785a81ddbba
        {"cluster":"sample","node":"n2","incarnation":"7949e7dff227d34d","system_identifier":"7728395773631246934"}
        {"cluster":"sample","node":"n2","incarnation":"7949e7dff227d34d","systemIdentifier":"7728395773631246934","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"4c4a52dd2ea96a23-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"3"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"104724.1799407358312514818","leaseMs":4674,"sawCluster":true,"moves":[{"node":"n1","incarnation":"80fd46fd0b8be950","number":1,"place":"106945.1799407375072515325","term":{"$bigint":"2"},"sidecarStart":"e50870d77dbded4f-1"}],"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"4c4a52dd2ea96a23"},{"term":{"$bigint":"3"},"boot":"4c4a52dd2ea96a23"},{"term":{"$bigint":"4"},"boot":"4c4a52dd2ea96a23"}]}
    segments: {}
  n3:
    witness: true
    files:
      state/credentials.json: |
        {"superuserPassword":"(set before Quorate adopted this Postgres)","replicationPassword":"Voafz3L3Zt-OJ_zjKScukoOZA_xHiqtV"}
      state/quorate.state: |-
        QUORATE-STATE 3 883 d239b2fde0344e0b1d1b8eeb86de78b3cf73570786f181f320fff6c540e90b4c
        {"cluster":"sample","node":"n3","incarnation":"5e4f1ab10c15a115","system_identifier":"7728395773631246934"}
        {"cluster":"sample","node":"n3","incarnation":"5e4f1ab10c15a115","systemIdentifier":"7728395773631246934","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"4c4a52dd2ea96a23-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"0"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"104726.1799407358608514827","leaseMs":4674,"moves":[{"node":"n1","incarnation":"80fd46fd0b8be950","number":1,"place":"106945.1799407375072515325","term":{"$bigint":"2"},"sidecarStart":"e50870d77dbded4f-1"}],"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"27aa1b73b63ddd5f"},{"term":{"$bigint":"3"},"boot":"27aa1b73b63ddd5f"},{"term":{"$bigint":"4"},"boot":"27aa1b73b63ddd5f"}]}
      wal/log.json: |
        {"format":1,"system_identifier":"7728395773631246934","segment_bytes":16777216,"server_version":"15.20 (Debian 15.20-0+deb12u1)","from":"16777216","timeline":"4","ancestors":[{"timeline":"1","end":"24455704"},{"timeline":"2","end":"50520936"},{"timeline":"3","end":"67108864"}],"rules":{"text":"[{\"term\":\"3\",\"subterm\":0,\"state\":\"proposed\",\"ruleset\":\"{\\\"policy\\\":{\\\"kind\\\":\\\"majority\\\"},\\\"cohort\\\":[{\\\"id\\\":\\\"n1\\\",\\\"incarnation\\\":\\\"80fd46fd0b8be950\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n1\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n2\\\",\\\"incarnation\\\":\\\"7949e7dff227d34d\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n2\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n3\\\",\\\"incarnation\\\":\\\"5e4f1ab10c15a115\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n3\\\"},\\\"eligible\\\":false,\\\"witness\\\":true}]}\",\"written_by\":\"n2\"},{\"term\":\"3\",\"subterm\":0,\"state\":\"decided\",\"ruleset\":null,\"written_by\":\"n2\"},{\"term\":\"4\",\"subterm\":0,\"state\":\"proposed\",\"ruleset\":\"{\\\"policy\\\":{\\\"kind\\\":\\\"majority\\\"},\\\"cohort\\\":[{\\\"id\\\":\\\"n1\\\",\\\"incarnation\\\":\\\"80fd46fd0b8be950\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n1\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n2\\\",\\\"incarnation\\\":\\\"7949e7dff227d34d\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n2\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n3\\\",\\\"incarnation\\\":\\\"5e4f1ab10c15a115\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n3\\\"},\\\"eligible\\\":false,\\\"witness\\\":true}]}\",\"written_by\":\"n1\"},{\"term\":\"4\",\"subterm\":0,\"state\":\"decided\",\"ruleset\":null,\"written_by\":\"n1\"}]","at":"67113864","begun":[]}}
    segments:
      wal/000000040000000000000004: |
        W58/Mdg26d0OYNRdb5OzAzVsHIAwU90ZiTDjpNcy/rrAHCJGB/H9RjSGpZRFc02B5YccXJoOXpreS3shFwBjfqSN+OHVjdThZAWul77TxWg6OtTtzD8NkeHE
        4Xh+OwPbRv4kJy8EPM3Zz3v7NtlsbGNkgUKWYBak/ZSz9Exz5ljFOc95Tkzhm3Ni3p4ZZhXOND9bwv65cePGffHcuHETL+K+SLyIm6gbG1H3RSLx4jWJuInn
        2rjP/39Enf2znVU6nLCamzHpvpmEMG9ldN4gNNAbS+fYilFxJCPJQNryPzfXpjfX4u/XaG/3xLMgPv0sM9cIiYaH4vpV1oRMC4Ti3pVQvHoJzmigwwe3RypF
        a5vlQyzmx3CKmA3Rn8c5/89N0jTVtFgp1mCjeETLxu+cqZSxB4UhnaQbhcnjd2LOg6emzPC5QP96piMa4oBHP6Una5pB86AZDW4y/oBj3v+pWrrU53LEuUda
        F7IuJTmlnvqAyA1Rq3VMRRPJ+cDgRAmUtNpLWu2FmCxyOAMKJLW2Lssx56ZxnXu/bSo/F51dAY6QU25dunR3TdOZ5+nvTc2ZyZu58IDSv60uaNLRSu1UOlCY
        N9g9ls36l77WfyU7N7xwQniptmwUQIKoHc3kBiz6hOa4vLMrjSY9AIZQkv+bK+0k96b39yBFlETC5KWQlp3d+bleZ/6k97I5TI5poYD+VEnXGSBStQSSQOjK
        uuoq2TpZewgiTqvUKQzIQ/z9r1fn+1yJ1saptLYkXqzYFyNjGdagwAICNsEJmoTiPIzcRLNpXw+iusjqHn6+8oWBhYWHg4WDhcdAIDCVDIcA0ql/bznAw5S1
        Y0AldogVYIVB0PL7sTa7UAD0OfiZ4Ij753vkg+21AAIH6gCAy1d2EsD1wMYz1H3/rTs23frNVW4NBWgAAOwMjEmoAQVADGYOvj+983UAcQRgkIapk05j67EC
        WdkCJIXYURxx1dw/M/80qjx2TsrAT0W40A3jEm4HBYAJ8Zsb1oMF+7vXg3b+NKADMg0A5Aswsk3VABoYsXFUAcBC76jz/QjNXSmVmwWG2x31KmX0e61jIA0b
        dHBfNVKYXz1AvwuQ4LiAnAs4UUCmEMj0siHGZaFNaYCrP8amdZDJAhkFOHLBr8AAvIAEiiADpCxgdV9xqIqd82xCLZOXig9P0wACHAXk3MBmJ5J3jWxbPa2y
        dXZWfkdNVXdX4x6JhVTtZd5pRtFErbZrTrWa4ecv3C7OAR1hxpSZ61kAmNTdPZMyHW20937idqk2W5cOVtJsTVoKpjnJUTDEnkBq3MlhPT2jhIgHYzsySP/O
        PLmX0dkZPtqhrwoAALx86XlFMKxDGUAcgnvi3wfycd+5636TYT1TS9MFTJUOsa8+nD9VVH8/i7iYSv2/pMRyPLNA0ImP/O3onxzA/gW8C+sB7ZdvigxIITtn
        n3AE9pePKZOp1lgl/Qu4CPYXEUaQY+OietdMi1NIOqw61PvU6FdfsV+YnSEmfv+GJQwrY+eG72/PGeDwIQVk9gEHS++rp42fvPTWlhYwUyKVHmf73oOJhcQZ
        IwMOmxKehSEYdIJwk5UyYbYViF9Uw0Lzi9mWMofFRUbUCDSRgt/DlNvb4P1cpWHN9z35vR/OHg6kYaErMT4kgP2XHb+tOwK4vf8uqj/Y+R+7vtymHXPPLvuo
        mWN/j/x6PgDAIpXiUZbHKH0P8S/d2uO/fKFvOcPa1LFnJ+t6vXpvsi3ZkDzFr3w2nOq4NMsP5ElJ+S45PIHllemz908ehxy+/1E5hBrKs1Iri0XJ+MQ21TlZ
        KV8bPvbxKOkep+l5+d7MQzJNU/cEg2Zx9ufO14mtkuAaEqdfHuDLc3HSWjqfuVLrTF1zoYUBZqzb65YgLaDt7k+hUrjHMzId5xwwkdwmeQR/BVSpJ3uTGzJ/
        0ctXR79r++kUrGHR39e1F5Gu9PQBQFnozsclZD2wP9fs9V21dkVyl19HaiLjf0t4NLHHJM4JcBp0dwaaYf908VSAOlIwe6S8855jl3IXftox9izHu8fQ8D8e
        Bkt5ODjVhcXQFhc9QkdlAlq8P9NvdniGfnyzy1absTusgontrw88BqS3Htf4+37qH6brVUJzv6pbRKSu+0ltYz9yxD0tu/pPf8ujWze/XQCgFQDoioACsAzg
        vW/+nVoCAEBJ3beTgUkJExIA4GQA4HKBawOP2S0nTe/9O5qvkiCA6phIU9dEeBOEJGC06rfAeUGg1vH8Zx8s6y8aT+zeEWWPbw5ZF9PnKhRiEqvpP5lbX5zr
        j/JBvpNQ5sQjxoIdiyfKKudOK2hc/v+XUKlNKhWCCZyOo4qnEtID59HD1aIaBDUIHr0nJxa6q8VQe3rWgqAWwUJzqnUgaEDAnR8KcoImBMYdb0S6ulA0giCF
        gJzAQtCGwI/g8tvWAADg1VtPhos1RJ5ls6wYs3DMEiHL+qzosrDLEjbLmiyvHxeb1JNiQT4pbDkkOsSjIsNfF/3sSZGj7wuAyy8dEwAA/7jkUTEPAAAANNJG
        aU6r35fPB5MAsMwE+lciVyCbcBjlXrgJ93GvkNsFztodPrcVIMTpF0EAhUA/IABFTAC77jGPrDtF6SB3igo3KUCAfHMSVopf5sPeZsVS2UsBEVq/EqoQavI6
        WkaQWAYAAA2c2M583I+zWmnyTkesWkXLzugamAq67sxhf4xgTdv7GzS+fdAohJvlG0fY7zbW+Od/MZDQV/TsTGZi0eFdCOBTC2tI/+n+IeQ8qTPZkcGcAGsL
        TpZ26SWEfdKP1S+GP5gZWBWDFjmS9LL64sK0Wny4C6vLDjKdvy0nkPU+gooF2nVQiEeSHmfYR4xYLSutMCPlFWDMKDxf0tOGRjMZXQjxYQ9WkwXrhcZMF3H8
        p6uPbqcgcomV7TKUpIfBAD7Aqpd7z3uCZ/oi4oQWuZY2zQeIuqp2QvMska/uIAMg4tfSHw30CQIAIRDtxmkpxI+lX+nxGiLbr9XqLFhlkQYe6NgchLh1Y1AA
        wLQoYyFcWEXBS4LASj7iKkQcVg6+f//gqJNYqYcUzaQPLLlYtMRKvSsJ+sDKQI19ohDvYA5TYuwLRPrAEotUtsxrLFYKUuxRCBdWgog/37QUW8SPeMXlaxmI
        mDGWWEk33MGZsT2MudJUDFjxZIkwTqetJRJdchc7Q98yU5KKBbOzQxqocqucI3IAcQO6jABQjZWlYsBCnLDqnFH4i3btEEe/ZNea52/JVLGMd6bmLwEuh6iY
        0Cnb18qSZzD67WeJNfmtRlyQ8mdq//3huC/0qE/gAMdYvDxzmS9/XKioICvMVC7DvdNTWYTjpBnh2ZIaQLc7fX52YnyLg+UpmnPFsY+uTt4KAsuUFUAA8GVD
        LKFD8xQQuJi7yk2eH3NKmLH1MywN7veeBdBYQ8QGoOBjUdk6Bx10QTYntO2S9aB2ZbcrHexZFKh/ijuCzjtFRQl23e0PkqRgwvQs8s1PhL14bEW3w1l1ESZZ
        slcD4ur7c9G4ack+73qKqGAl21UngyTVZcJE5kytVxdwBbUCp5Xc62uzWFKuNdHcc06u16UefmiQ+Yl3mJMf251vHNL7Dv3Ktw4AUCGPd2q4cv2TeFDX++6M
        dpFua12zyzWV+U5kNbtR3sWi6YMLJ/Jvjc12MY7E/T8AAACAIoqFN+1HvYtQ06eyPWPeSdQR1i2hfBArz4KYIXGriuOGHRBpRM4vCBn8PuSoL4DuFPh2GF2I
        cD9gOPIBnylssJUyLi/JAmolBhb4feGKbpU+Pz0vdjnRPUfjy0CC5cJk4J+1dlIw8oUfLck1SW5R3WER+eHNq1ez4Vk/72+YASmRdXGAEbZ73dOVERsGHOAZ
        v0wD/IOI1vIs3i5MmfOvHkdUVouC+aVwTqL8Yheb9mJYSHMGC1HLl9ruNWnRLaONyDKmhgf515N+Qhrp5vxyHQtWw3+arPQd+4hrrKKMVXxKjhYyyLTVJ6ya
        /SiWUeqS69JKHqN4p4IdqtXSag+eCiasCn5wq+ImUSgqBaj2LC0kb9Qmq2US3eJV18YqYfJWefUGmTErAkIWK0sMYs0hWXUZsIr0eOKzCbtxFreTxcrhE/Fd
        emtKLI4dPE6xLwwRCz/izyEl0uqzYEnk4zWORxjFUgQFsDL4SJwVi7UnugvJahCY48PiwUf/GRsxHxgaswbN1F6jLAUTlmAfxlhRao+ogZWOfqBFfve12wDR
        hN2oNMEhhdLqE1biv8/i3k3j4oZEc5yUwBaxtyMfCOxGWdRON1a86TM/w/9eG1tQkUnrHuCnjGa3NCWwotxls5TxZvEqAqT9zCYZpWQ1sMKmvzwUe2WRLCUw
        +8iPlWdiz0CWGli8+lGZZkpyfySyGPpDCnio6ons4cirD6zgz53QWboioEE7tjODOzOCe6z4dGaTXOdgBVU/UWsrFoMPI8/GJLYSw8KzuVoDExaCF2Sh/hkB
        uHHG6wqjmcA1A3RDFhQQi1KT89ceX8XN6LXIlFWfBQvy59V00MFYpODj8ozXrHRFLWg6mLBA83NKakLGJHisPgBKhqVLq0uYf+lnlTSGcWVpJ9Oqy4T54Jma
        QpSFEjnqtF1RmUwvXWrCvMjTMkfiiUy2Z6mBmdhjx9YI2sgRQQEi8FA7nLS6wDzYo3/5npuQaAyYEf6IZ2KsuZlkJ111gbl5jX7ignFi6zODaKHDSCgPUqqx
        slTAXIluDXTEMHBeddoqYLp/2OhFGCkxRPApqateMSaJChZM47Tu1pJYfv9nVxcwUjF5rDC4KVavLhMmdz+goLrx4prAiwlqoCJjevoVS2SMt11tAev13Vdq
        Dc7h95w5Qj4YrHd3JZfmy6KYM+8e96BL5GSkn4/DuLHjQYyGM3FgCTixZ4l/kl6GTtpu1B0kAu4eqZUb7eObFkgTGjPbvJGxvu/qoX3Aa8lVctV/ZiBNKJNW
        vhkK2OJAlTGPzz/XubDccgafDQVNjnyHJoJGGUOjZwgkg+eaxlvZnp14NxT6ZrTikJbOXrRdYd5kA29oVgpJ+t7oH7c9KnyjlNHmvUSrfoPkI73QoREfIlLg
        aGUSa7fsI5jhJlCcx5IJRyKJmGlhOL1HSeNUWLiuvbevBjBTkWCsNC3n/ufx5871a56PH7Pg3ByKyQhRRaXNdgXVkTkt/FpFE/dmm+2C3kOSbxG2WSSX27no
        cmlQP2U7Vlz2/EJDRAra871+VLG0hrDN2tLBxmEUocD5m9YE2UgIZch+fbJIOvWTUrcRVw3mxUN5SFFN63BiVQx8i6BN8xRRpxY0gXlPrfhVVAuE+xLKbgi1
        xRyy8lWqq+UNdg4N7sdPt7/RuSU06AB0r0jr2UShiqm2KBvy+AIaE2nEKegR3tVsF9wcCBe1ZQjT5xQpWXpfn2wp96a7ppwl2HIfWzPHlUURlFcdaMsFr7h6
        A/q0gTozazOvnQLkIGXOpk9XQIop2uUKzLhecg6SiYI7jJmEoiFXUIRnXVFHeEM0yjoFPDUDKLJE7c1PH2KDYzZccn1pE9H6bdLD3qDN1k5AqBRPrcDS+5La
        KWTaaFdyxlCPHcOJwl1Bv7XqK6gDt6D7Mk0GDOtXTJQ345b5ZoQVRMPCTysAGGwAXlFT+cVGTcv3a5HebwRA41v5BeV9iW9ah7s0Qda6Er8bufxG4BCo6gdM
        o85IwbAgGXTxzb0kQTdiPwFRPL7/PLq+GOJ6xhUSMMYvOg3cqEINM+S788soWvyZSFDTi3av7YktI8CCu4iXGo3XCHVinuciQnhotZnjg4TpuKHEw0IjIOCA
        iOZfKAjz0wPNsTW6nF4jzMew4cyXYV6BoREKPSeNHWeALq+dG0ExEBpEtl15FQHSVbd90f8iAFPBJfxIVhkH4CGp+GbbanjhnnelwK4CwR8Csg4jj2Mp69WT
        fQsKFdg9DvKtl71Sl1j4VnWS8RXxFOhaB7eC9iiKBTGKYizoacOO+URcQWHcqyiGQ2cg4gghMdIHuUhtR1jUnZv0UTRjYcAlVZfBkK17NKEYGbaAIIWwQirf
        U2sVDaKn1ajmGy7R2IcsOe4PkSlCnWOdGyqgZ8dCTHWVPE2PkNB6PKh6ItNjIc5SszVNCHfptkLSeAXOI/f6LH9mGUC5VdLxNcWCaTTokChvV1LpIBoVph9R
        nQE9dRMh4aDb4onTp6s6R3hDHPYm0usdWFLGVNGoHi6tgZUdQUS2dZX11E0CjaSDxgzEU1cBURdW2NG4GU/YKxEN5RgRHFoFRJymbOYCNLk96TK5PWlADkmf
        BqNOLVjanjtYwId/xO2l/Uu74MSTtRr9T0U5CCFNPSQcloyfMnfTKw2yzRCduQ5lHE9hErgE3Qa9qMeEY74QoDwQRENGunwkZBURTRUYwAGFhNhbUSeAbtX9
        WsWGhQUFGQyHO46tG8RvyikSGixMh7avDBeWYEP6JGgjYorHwXpjpM1oyE4mqttQWIMK5w4yrul8FgnI1r3ogKYZyIbV0j/tNbKlbxC2+NCEppmQTW+Jnjnh
        4cctk0FS+fMIKRWiGTd9f3AsVImm0AoEqCb0le5drmMhNp2MSW5cspOQZGjv1JhIzwVN0G4FeJ3GzYQ2uU2a6RlNIuZxa7I3i26T4rfV2No4UCVJR82b2eqk
        HpR63FCU4bCucyiycThh+Mk6JA4ggQ12Y7ClOjOZRxvf/Nm7Fzp3/2E97HH0r9/PWvvOuYvlYT6mYGp3awP0bvq1fHat/6iK/pGdn12h7VtBtvjHN3fvr/Lj
        bvfq9kk5lQIAAAh+/1+kYYMCANwb1mFGgQmOHsvM9ySZCV7wQRDqINoFd7zcsg7MGIA1KhecsAKoGUMnth81vfe5EerYWGJLoprg2OI+kdjWIW+8mHTGwwIe
        xXiTjuU7bmt7FdSEpBhnpomFmTNRq8L0x6Kz5n7S72EipCWQk8CGFtpuAORulg4AuRfkhg3AAcjVSAag5RI6E+Py7l0wEjvK12KKSVc/GDfgxyloYYcsUjNh
        tlWtbYRIYbjMMRa3dqaa21Kte7R3dtQ6j6O0keK7MHUaRKK4zKKNnJtrZn3FlNKMdt+IPHPsZd+lu5UdsNSJXWqY79WoLD0EAJ+MMNEsfWI1r9LTTdul3GAv
        MjNhptUpMZfIL+qnp/IWNElkA+L0IiuorhawX5gcaF5w/EVsjCMAn0nH931ZbFhf6kv/PY/IuxLQUJN3oHk9dNy+F3y/zz+8dB9gpwRke65v/WyMKxm7ClOY
        Zkd2a5CCqZxziti4b3bVr8VfALA3PiUayQXZs985AuRx63fnUdGFx7Xe/4kmFy7i7hkEPtrj6T/v8Col5IDmrdl5v0bZdeXK2aGGrsTgGR8P7DtDCZdD16YP
        JWQmt12FAo8NlTaE04AJALzG/zkgFuiayVuWdt+whOnh/isTh2se7l+ZMFxTN9SV+0IuLbqi5/hvyu3nvd2igND5jUkJ+KP0R0+/pkt9CvvaJ/t0qhV5P/A0
        DiX2bpDK5E7nvApOarUaNGOjZwgkQ81RGEioWLUi70uexqH4B4mFG7OuyION8pqc1y53vlRwTdlKa6MBrWNc6W0YiEIyhOoCVRhI8Cs27wEAaqXIe1e9owuH
        arQrN9oNibJms9LZOI+q4CRdW61BD0b1DqooqiiyyBmFgRrEsm2nCzEj73k8p3EokeUGI5XJdKVL51VwEtFq0IxYzxBIBsRRGEh4yKoVeX8H48LFfzhu4K/7
        PNyADKsQafDcrwDsuvhH9JQ0eYrzYKLLYj6vtEE66lNto9FLu2Gv6g0Arzmhpa2OyoqrKhUPrE0mXj7AS5kgfev04EUeB0cvo1UxfzwAdJXCR/h58cL9WA5X
        2yIJCIe+7dQ/x8xTiVsHo3/L01sOqBAA+0+ffStgtM8ZBAB7j8Azh3jWCS17Ku1Q7n63ePJc/Ay8K/vUjVRivxM8foAnMiF4R/aJaeXqtx+RHxOP3rffxr89
        ghPirdlHUQnYEtPZh1HxvNl9SMXxJvdBFcsb3XYVwxvcNuXk9Wg9rjNHEesem1YOXps9iqJ5jXtE2Xm1e1jZeBUOHTFzELHysVBWXpE9CHAgLF/DAexfHQG1
        7+0dAS3A68qPpNjPAFga/7/kvn2Fvu/OIm7hvWrPy7XrNC9z96hrvJR3q13qAi92d6kL3Mw71Q7VzxF3h+rnRt6utqlOXuhuU50c5q1qi+rgBe4W1cHzebMz
        DygzL6E24U9gCJ2jRxerP7mBN6oNo59jqau2UT9zLa9X69S3S02ljfqWq3mtWqM+X6oqbdTnXMmr1Sr14TK70kZ9yBW8Uq1Qby/llTbqbQ7wchVVry4zKm3U
        qzyd/69a1PPL1Eob9TxP4fvVMvXkMqnSRj3JE3mpWqIeXsZX2qiHeRwvduYBZcYmVDNagWH06aOLVSuP4iYVGR0IHulG1AEewY1qkdq1DKu2Ubt4KC9UYbWF
        B7thtYX9rKsFat1SWmmj1vGg7PyHG62AS9x5agX7eK4KqWWsuiG1jBVuUPUqwpJbryIscp2qVQuYd2vVAuZ4jqpR9Vzs1qh6LuJqFVRBLnCDKsj5XKUqR7Po
        c3ErUQ6At4zKt9dMRcLJUbMxFagb8OPqYxBS/wHYFFuyVQiArC+GFcAdzPBwZpafxiSgPmMxF6Mgo2umtwX0jCiMjpki2ZMtcjRBTuM85GR0zdS2gD5FeKNj
        JldOzuY6Gi8ncTYyMrqmuy2gTxSZ0TGTJbuyWY7GyQnMIDWja8a3BfRxIi06ZjxybNbjaKwcw8lIzOiazraA3iHc0TGTJNPZJEdjZDsnIDaja9raAnqriIuO
        mXjZko13NFo2sxP2jK5pagvoKUFHx4xDNmYdjkbJJFthyuiahraAnhDm6JixyHjW4qhMxpiCIaNroiufA8CV+NvE06Ah+Oy/7+H1r34Sf0aB7Rcv1Eu8+wDg
        7v/ljInSD5R2oHQDpRkovUBpBUonUBqB0geUNqB0AZcmoPQApQUoHUBpAEr9L+W/VP9S/Evtv5T+UvlL4S91v5T9UvXvF/3yi9Ybwx9t1IIboOxP8jW9FpkD
        d1G/n8Ccy+jIRWygUVAQqDkcJRCgQsC4Gq4SgWWCuMFbCMBViF0VM1CAo6Py/Ng5vaTb4L6TR2+EX2DD7IOeJrAfKZoJt8I1urNc0i13DW7AJdyZLu7OcDF3
        uoucaWF1YctUFYK1m/LgXxKs9+knwzZhvw9PmrUvhpknwhxFMxYw4Ry1NlFBmDD+YERFgArByOPYFFRgTtAdewvB0I9566zxUEV3tEu4o8LgBN0yl+CRknzU
        mRGoIIgYvoIpGpThFgW8HxZbsUI/FMYVgUdBxJAVLGu7+f6t9uh+/3p7RscZvOWG499y89b/VqMP11QtcJSec88C7GVQbQFe298fPrumt94AehlYda+rB/uS
        L+2Pr7bDt72CdHTX5xpczSUcNS65sEVRIQDkr0ftFqStkn7CW7NnUOIemBL2QD3Pt5cBZq7cCNw5evS2aAPq2U1w4QjxxP2ELC48gyi6PlzWiFvokm6Ba3Dz
        XcLNc3E318Ucb5x1YUuOCgEwoIxaR2yrsmcMDwcYZTFDABhlsgeuMvbAVPoeCEwMxznAzPlNeg/Z81viAaBLGUicPnA7VGohvs+acFNcwk12cTfJRYb7JAts
        SVQhAFxl1DpUW5UwY9wSMIpnD1LF7WFQsXsQiInh6APM9N+2d5Lt3wRHgXrHltwT//xI0gyXdg2u3cVdm4u5Vhc5luh0wTS3AcBURq1jtENRPxl4BmXcg1Dk
        Hrgy7IEpYg/U42AhTB1kpgG9JDu95ehOWWQnqAxlfWCy9ewwyNzCfZ8xXbp0z6uS1dMwnZnKHeDNdf0XBt/Xh2/fftJYsMh7pAqqDCmleb/GFaDNnYfD6Iid
        Uzjf3gOr2CF56qHgTcd9y8cGODc1jxUQLkvuCp5zYHVCrj+qAEEchOH8z+cTAETTwIn3oOuj+8+dMxj2RfXPT5RfKstANABQbhPS/UTbJGyX0OUBuj1Atz8T
        gL4sbEc+n7oMWABiAdq12M7aTYadpYuu+PUsfDMLPSW/dyWBvc98mB/83m1Iufch94wHcH0RAmoL80EgKFtN+YvF9DMN84Im5ctNJhJUbMW0lJnnARVYFpTI
        T4uhsT8yUp6Ml8IBdMNkH907NQiTtBK3ta2B77aUDJgB3wVpS3iWDGtIFxknbABzo9tlrT1Bo1gL2ADmwhZkFgJD/o9ibMfuxfTU3MIneo7ag0ax5rF7MQXz
        QVlq5H8uxhx2N6alpty7JHdqoaLh4KlY09jdmITpoLKgRv77Ykxhd2ICH5PbacAo1vjBwGS8+XZj3Xvhq9P+7g/G++h8WE7yfnOjQjv0BUAfQwbO1zWQ1g/5
        rsmwO92npS6NNfxGO56bSy6acVcfcHQHl9V4V9pmUv601u/fNFZpy8h8xpXhaZ6lVRA5WxKhKFZU1k3rQsP66EPeMK6f2g/CqDbbeF+O4wgARHMCiI2JpHeu
        2HUUC4d7DYc3bJaYLLTJ9ExoibRyU8sVJpHfOziwDG1MfhkKHUh7gbMP6mdm2d79ZcMX9igzNO5d+aZpTrQNmf3EeUB30R6BTZz86bgUG3q8KNFf++Lwyi/L
        QQ/3PmPcqxXkjjC8K+unFkt5Eo7tEc9I+wTfYpMb4d49xpRyXCLSlxzJSzi7xmyjcI4ZS6UR52HvT/E9gx25majTPhonRrxb9X//gixEjZZiqW9g0PC9Thn5
        tfIzOeQM1QzRQGneRKccr9SXvrsGnM/PIYL6bldNGqrK/NR+gqtyPDPLEFWGHTuG4/geROCAB65LmmS51bjl7Ikl2QFNvGBv8Tq6ybVtGd150nMpqCwPQ+gn
        cVWu+DK/RWKxZZC8l0AEZ2M5Mo8mZurVVoUoAD6IOaxIqkdTbouRoH7FGcTb/RdtGSjmd8+X3+q3xrYiOjNA4yiHb6ZjZ/DMZoFLvGNdP1d8ZEdO4SijTjc9
        wgC1fON8QVUbX7NStxMB7jxCplcRIP1B7ltLzicyG69tcQ1y6mIz0r8cTUhxTBRfJNI6oWljRRoX41Vfl2fFYTV6BJ5zahdHvXLXRp1uePY2qQnRiULuYU0x
        nUeJ1pU0hUFrBXjTmqif6erLsECMI8r0wbjRJYsDK/NS238LADToujBZXvamzsVLQCeIQr7YsnJx2WDp/26EXsX5bYS3K6uWskkUPhneo1QUe9SNfi0Ga9x7
        tCBEWyeYS6XIcXJADs0YEAN0b8ZOJ2FC+Dx0dyWOXKknbTv6sqqcRN+w8V0JTR3hoWVFYViJbv5KqsbIGqMK22H8pC4rsSmZiXsoKqNobn9ubj+ncY8bRVC8
        FnZhOpwNqt70HAY5kCx2S6tdPAUm/aFXo4ZhbmFbvct5tQQtCrh6MDs8Nllj1k+6yUXt4BhFnd+Q30EGye6j844NGv6bS7zUddNzUlfj3y9t8vlde9hqLQWf
        AQg13bNEm/TRYD+IYeyYPIKWc78YLgr94OluW9YNP1d9i4UO6hSJaEDgGCT4zgSx+/K9Mmo/SYOxlKksmvvQtaLOuLqsN4ZRWNhhzGpxVnwiItgqnGzUgmb2
        fqFOMgLTMYvVmTDmSm3kp93PxrTL9rn1MMJMR9NbZLvtvYJn3tA97nmA09inczM6sKuGxNZhntbzDhtcr7JX0lyNAFuLGRZzQpXUiZgLIY9S4eWsfSopd/zK
        aj7RxtZg7rZnHfZInzxiJ2gDW425LGY69XZwNXIfL8/NsMcHk6zCdGTa+I7tdbGPC/UlthJT6SkZC0y8Wy5ydQ1254ZmV9OVEWwFpqUnvfb2kNmtoLYEGfZ0
        7selG+mHJQ1nGrYck6ETDquH9ckj9r02sD5MpMfpsYZKO6Wgk9yNsr7LMetS9sGN8qDhKA1Wtz6AYObRA5kNnCHWejLxJoyy9AcabMkquxG8CT7scL70wFnO
        D8n7HmCCdxfQQgN3Qg0VlHAbFJBDBjdDhAAebgAHFgxcC7pLnZGlIyQexQQWl5w7wIB10WGOewIFtxiAK8SHhyD62AdnifcB18nVmErT+EEJ2WeAL5AcDYl/
        GhjJD3CNXSG/NyQLPQLv3vQOKQTE5FF8ZLZJU8pRzHfKtC9Z3LZk8RIAUrFqcO/ZPxi5OOsq5H1SrD6Hk6pHPEF1EBYdxEAkpC8wE+pSIq3hLmD+j4jgEQhy
        yJgxVZtngOnMmiGfDk9fIvzFUEd7NfcJYkMmqTCIkVg1ULStdisyewAALPdmfiDCqsqvuT5wIDKphb1lVVnMpZmUwt5uXfFG3ecJhcLesSwngSvsXcvkfUwS
        myWvS3JvFRF4mWz54oKMAQCnetaqC3XiOGmU0EQcMaJSOivOqwVM3tnCTWBKPe0Kp1a3EKV4VlFTRQwPK3ljFyM2aWd4ZpEUQwzHihcTFtiDDCpFX7w8b/Ol
        XC/n6e1oA4c58JRozJc2qUCsG+E1TR9OUFiJVaYywEL3KfoKDcmWwcqeUY5MZx1J/Secn2MuWSJgbVgczjq72clLpxseGH2i4eUCpI/Br+6oheoZXRApPmJJ
        UznZXoFWy9D+gFAVrVTQWExbuHloNKbMQyMxpQ97AAtD7+skwkfZGB1yfYlwhyGwrIaGotMSku2CWtGRbB0ajI5kK1aBU5prvugJMkMYEB5stPbL/d8DcOQF
        beg7kbPigKOVT65MRDxDMxyxo5i3vc5JUWxb8ksWOUXjI2pGJyZbseuhzNR7L4zHZGthYIbzbLSFh2TLMCC3/CyZlywRsMOYKyHHM5yoZDK9Aq8piojqMWUe
        qmLaks1DtZgyD5UxpQ87hInk/LMoep93AwfxvMqqB6cI7BM8bmYT5AT0/uf+K5KD2EHNlo3ntBXwPGXpCjkjN46QyWMNnPsKCm5LAK4KPuQgeJ8B5W0EzM8H
        nj3IOuezWGgZ9s7XxWTvPK47ZGHxmNx40IQWxIQaFkt0AR1oNCbU0EhMqKHhmFBDQzGhhloxoYYGY0INDcSEGuqPCTXMt5gjk8ZQrzgLNcVZqEechRriLNQt
        zppd+YUyymeHj1x+Z4HF+TpS7anU0l6dCq7L82DcJICeQuzLYvehKsKL6sF+EOx95gvV8mujkx+DuaKDGq1kKnRbM1sdvki4jhBsbBakGU8WGyhbyssFyCJy
        SwkmxSxkHyu9GQu/Mu7eXcdvKFjr8tIu3mky+thvZMXPo/t28bE44/KBBXC+a7gj6uPx9BPCAqLh6QaQ/P31oPho4Twgbq8FclM+V3vZlC/zYND8+P7C9WAW
        gzAGLk9fMA2c+C8RO+DQV/qh/cyWg5RpOx4W81fKodUArDRQ4AWCgk/9DziEgfTakPI6ax4Cq7B5MvBQJCcAAN6z/wITldBZpYNKOOycHxoqY5A7wHw42cLH
        dp4CuukAloOmAwd03lAznEpcIusDEtZLY2Ap42uEw1dry9gt1s0xFH7IhFPyjiN6FamhSlcPatjPsbHlPrVmJAxCN3ewHCgvV0wtA35ld0KHFVPTUiIkoVak
        qUQj8WVs+UajIKM4ErcHgz5SrRPqFANTl0Vcyxlf40XmmHJGfpmNDcTQECLrwQQiytFa6fNQrSVxZCwRgc4ms+LCcsPbUs73rZhcNljYfVnfYKwEul1iCqMl
        Hx27Kj8QsFOzdhE2wq4dm+kqNogYA0ujhq92JcdVPU/3JhGVBCd5l18K6m5JJiMkDkJDr3OU1VqgYty02IU1q7Cijcx1AykWx0rMETf0dYFk7uoJ5U08TKgd
        OwDHMT2MwfEzU4qC2dT4qGpxp5g1XGN24z055y9pwvnVW27OlJibbusA/ZChsKV0Tx3FUDLU7OE8EzGviWRJA4be4byo+VODgvSyn4XQV/CVDG/1JUvEkFt7
        NcT4jU9ujIQeh+cxNr0fKXhINL+z2jfdpqrE4dYsxWOJwy3evMThac85u/SGPWe1eLyJ/SvaGV+d36xbSqrovrZ8Td//W6tHS8Pj0aPL91bilu3dr07W4k4Y
        cn4ugcNtA5s3rd4nw4sf9RjiD18eGOxTnFAn4X1sYmnxNyjRQ7hv/NLY3UrAYm5bBus8eJTnyzBtcidWyBzou9fAZLYdi4bEmku886Uy6WipCDmVw7NDNbbl
        nIZYZYE6K5zgmXx+sNZ4fmIJHsP4Dzahphk3fFrcGotgaPvz1i5hfHMZoXAqx9hoWV4+rLRH8xec1dzVf8fm3igvW96WGqJ2Px43BKSNLDzeSzZVnqxs620Z
        zJfjI5cNzj89L2N6vjx51pWGtplwxpVodfrn/ex5aZLBWksdEH0SPKm5O81irEqfrkUeV1+yWDw2TtTpjIkLEJ1ebBa60n/AIoHPVUyF1xRdmSMYn5IOZ76X
        riscDoJx4siKO4OaY7Ggfa1Ph69uen7CoE+5efqUP++Z2DljPDViNv1lQLOqX3Jyvz5LBT9PFOhuoi3cXfbFte6vsnRvqTSivaF3ysOaAl8vfHaekqX7b/ri
        hu76C/T5wMbQcK3BcWrCMX1rnk+mzxBLwmfuX6+fKcxloHPjKOac2MpHLzFaZLTqHkesRy+++TVCnTue2yhXFF3TF6euUh3hT+vwlWqMUGcAq03WXzVneM5v
        mzti9NhDrxh72oHBkVgNvUwFXVIjsuRWqyPT01aRXx5OeMqvIzkb28Pkwwo+IbAseZgrS48uYvKfkpkjVC7FnhY75hE5VBzZGR+uxdc+wNzB+UOeakVYMxwu
        cMmXmEdGM/LYL0LW5JzK1rdG/qc6MTVkSJ27xD5p5Q63G+y5UGT/I5fHw4hIz3wGvcOFVW1gIFm1uLctiGby5sokk7HQLDhKjPQ9V6FGYTWXvumOE3WOEs9N
        KkzrUKVOdViuKYRqPopV1gYp4VdUy4mBzoio3Kcm15itVOQKQ52tOKvQLWSJVGNwkjfse2IhcyaXydxozF0bHUera6FBUqVwy37Kq+iwtsrG0X0jG2et8PpV
        csRKmgrmeQrnp4z7IHHTvMlujvrrQtf8o/DqlZkNujpC7D03rGLU8iJQ/ri5LVdQhgxrR3TPMKpHzgI2RZQSLrCjlDB2mzwGW62vowjaZp5kjXVRtpWmMK7Z
        2fLu49U8glr1Q9XjJNUlJwUIu+wcHOkxfFZ8V4QX/0sDQU8Swi9TmkY2d90kVUaaQF9ZtnNIbxP/iveB0K2Je8zLJOgoFaANQT5LNjA9Ao3AepCehLa+CKVZ
        TglS+o9QZuZCrf1kNUyguOjrwle0AfltgqbP1Lyqz7gnqkeme6jgZ4k83UU8nXF3DXf1roBm1T/ThNPM7dWHaVPTVtSuLNVFfi3Kuz9756VuD3cFk/SJQOdm
        fJ3RKj+kj+VJ9AlicfjE85V/9beBhW2lerdMdxJLwp1Pj72lzwW6qD7V821GoXuIp7vsb4++XZ8PhDomTHZ20P3E/7rd/XtP0icDPXRnab7CxDbN2PnQsH4y
        kMafKx3cIyZP2wINvyo49dIqvbf8QihcqLjOUs9/fgkEv9v37Nnn59vRZP2SVun903vf3P/smYk3O9vm6Eo82HXxaH06MF35Ntcmvk63ze6brfPUS8GZchme
        x1JbU8+ePVcu1WfLz4r/OGXJ6tDn89s2GaSiH75te5pcbdJPF+YysxcymqOwkloG1QtrVC7eXVP73M1156OrlPCURkZqjMOOcZhK1Vj+esPMRkVrrvzwO8fX
        cFB76sdihBeR2nx4/RPDVBMcVOoSWNuo9id/gvk0Qpe8Rh6d8s94RPhT+hsnaDHQbhEDyKRXFY5krw6unrj8vaaEzBG6afCK6O+Tpeb1lF4UkAIAjgS2WZBB
        G6Tb1UZWaSZxEqUUWKwDeJuDk8WwG6TbyaGeIZjt8qyAjxt5ppOZ29wusSfN1nQBKEnxNCeKW9227fGz3dwgoLiKu52M3OJ2xO6Y7aIBoCLG45xIbnY7YLdA
        6B/4LMlpJwM3ue2xk/D6cvgiwM1OBKfcVnYEpZXgDXKDE86NmzjfNPF2E0CbF3Z6ODhhnHT7Z/s1cFdAb6DoVpMT4ga3v7NfhFU2pBXwq05gEAbm9lf5Z/9r
        A+NbgJboovrb2CwaaxVL0kBmUReBkK1ZLI5NGam1KwG372Hehls49lzNXKlDvykEd0UyjslA5jGlZNR0o81UkkCmxWiuSpxkblT5ebHb9mIDJ1rWhkxm1nC8
        OemOIUJFRI3x89FKoZ/yowQNBBXApgnagDQQdA7ys+hjtDf2Z1L82+q45vsTr7SSu+xhZK+c7LYVyoeePcF+J4cKq373iUP11HsdiUPbHuq1HtSCm52ZSRyY
        A9PBaAzHMtDSYhbPcIKfSdvLnmd3qAVnvrcYlvtw+re4jsc3RES5vToiUpxbQ6pWTevFXj1zJvPFKwlx8x04jR+eELgMmr0Bph0ztcUXx/ZLtq3c16NbjdrG
        iL0slpwf29mzuJOmmgLL13HCBQxfmcss6/ks7/wP7zwvnNZG589UnUGThO62Q0oSoLTl7iID1jj2uIFha1c2WW9A92sKhPv5nvWzL3eleqWbPaFe3rxJU+g+
        Bh/ep2Uf0HxNr45XIwhUn6KQfe+1m33DW+kzDF4myBbjsqUXs5EzmkqeqV7s+j3/614vICXnLZWoPu52upPsxx8Mzk96dbCU/cwakP/VYVmWTX2CQPaVyua+
        utv17Qw+Sj9n3610VN/A4IhFhSwefUGH2x78ALMCJzh2VW8IOV1Mw2mV+uihzjdqmAjqu6HYbY2nJUNwZAM2H93P2JntYFgMy2ZoPPDXAa2M4mIijyWS7MY5
        sdavtcD2wexur4Hrlru3N+a91O1O1jiyWzV2r7uMbY8z2nD9TPbiDTh2+f/HdCztjWzn2fpLeuqunnqUvmBo+PLI+blhMxp89FcUFafu89MvR0sTQ9T5rBWb
        W3TNDb449RHV+vSGBW+oMWKsYamRlz4UdJPUybuo/2nznYTK7wjgYq8uNkv0qgt/PZEnpPLIOdiUVGb2wqJRkJsHF+/VeYnyjLUUp4amIAPi33YUbb3hhHsv
        PnMtSzsvwB/613IPAzewTby1aWjfpBw2F/yFGmPheGokoA+ZYikRk2N0TMIcgLQKUY6HJnkoyqMVSB8MhacAIoAognwIIK1AsoExA9FKJSQjrueMHgz1uDki
        5JiZbzEa+GQjbgsmUJs1ufEH9UnwAgXqt8DnF4auWzxS7APU1DyrJaLFLliuUYg3NVsSchtz1+Ttq/3jxvCe+ZMT81s8zfOn97hhjAnRRXuPHp9s/S5rHBJq
        1JyaWUyRmLLlp3S4v5M1v8VxLDnsBrwz8KhdCdhN6rJIPaGafap1wlkhq4A0Z6Xumca060YCRYymdJfUgrOUlDGmNga2FPnmQf1+Komb+Dm0JP4TR4mfkkOv
        ad2sBTd7IeP5YY6TmwEcvej5fZzPjmtuO7ny+RgfS15580g7ZEQdvr5QKu2uydDDmMs8Q4eN8gSeZXDCcL2yiWN9f7KnScGsDaCvE5P0YdtymN1iupalgqpN
        MrLbsgmapsJtbPykLoPyhfPgPJkXX6MMhKy0pkQnYo9p3buVb9qoIgO1fP7Xs5lfY5/+71Br5Ome4NORpR30s/EwT7Vm29IbsaA7h9tGK6b0jsPGZhSQrs8/
        avLCQ2qoSSnnuRbXlzzCedGJG4xgnxv/AZvjPfvaW6ie211psgf/a3Bm8hq91xNbgOgv7YeuKfw4mU9nb8MXOTRz4YOdLnqVqX7bhIVUi9Nvs9RCzPuUw4pf
        +Osq7WuMgfDV4ciFketYylE5WQ6dG1jbSQeD1T14Kj/MpJIpqKEGPA+A2H9e+R80FUqmKqdG0P28vOXU+wMH9WviiVezKDmlIHPyIPWYrIrIPu/2Pa9VQnKl
        wLIlNeytmBv6gW4I+82ZBkNXlmhnS2T8HjQ9aa/SFzviKaUv9JZPOvh5Ex1seGILd3bDxMeJbDG0Ps1q4Q2qYKFTYhqeZevD04DVyltMWTNrcH7a8h4sBO3r
        Zy57cUG4uLhHIh07obxLlP3WdMncg2YNtW2/hjrU7NpSOLARZwUa/VkbOTAhgPQhhJr8JniUJjRn8r85qkmoqyfviT4QyRn5fVSnUT55Nhr/oUe+0/p8+/1W
        YbbnhdlnI82eeHa6PGX3DMfPGOaDO03AgCz2THNnRnGv3yeAv9xA73JuAwjIYo83HxsCHsriVRF2Kg05p3PcTBA7snvL3xu5ZIFjiQ9yxpmvjxL3rhWf7NvD
        AAeocW0IMlBQS3z5AhqooYISSigghwwyiBDAgwcHFgwY0KBAggQBHBgwoEAAAwYED+FBKb1cgHTcTC43UfrQdfCzObbSEOfZCPedB2wxYTli/RdVfGobsHjB
        ZlseRhGE4ovjWU2T1iO8sHAqWA0s8krbP4rqNQQQzPFQqC8Ij1hROFm1qp4MidNmBpMXN/ZSTLY32Khyyp9Ex+OI4iMFItlmQCvldfLcqibRu0LHdBlvCagn
        WqkMtEJGw5JthAGXS2Yl2x2skl45m5pQ0ZkCmBQl2xWsykRpnapomMS1Ip2qONE3wuAHkWw9WDk0CaKPkQbNRrJVsEroH0eqL9lasFMqBZhKsmWwVSIFJ1ki
        YAuwRbBArNyciYYI5g+Ns9XqixL3eQN4ybKkqGIDLyZifxXqusmARrLdwapoRiF4qUeK16xAH1qoMymKS9SPqB2dmGwFjUdHsjVWBfRV9nFbcDHZMtiKrWnG
        kyUCNg+L/vZpmBW8ZIlTVRUaiSnz0HBMmYeGYso81Iop89BgTJmHBmLKPNQfU/qwEOaDGnE9ufkFqnBr7DckPheCIIrRyuvW3S7oDaHJNlmZXlnjxCqtozHn
        NZCYbE+w9PhiOLypcSAx2UawMsTOPiehRlBJst2poO7oQF3RgrqiI9k6VI+OZCvtq5ZAH6mgYrK1YF+TApFsGexLKRDJEoHVMgxESqR3gerYnIMnC5DWToPE
        BHoGo9vbedX5m+YTAMzIwDkOTUaWuLlsFxQr/ptEmnp3yTY=
