# Generated: see README.md. Never edit this file.
reported:
  system_identifier: "7728395062397882652"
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
  hasSettings: false
  flush_lsn: 0/7000000
passwords: null
nextSegment: "000000040000000000000007"
roles: |
  SET default_transaction_read_only = off;

  SET client_encoding = 'UTF8';
  SET standard_conforming_strings = on;

  CREATE ROLE postgres;
  ALTER ROLE postgres WITH SUPERUSER INHERIT CREATEROLE CREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:Buyzk7MxKkmJxiiSklCGCA==$741V9/+UKqC2ZyvFVZPGRcF9tPHcl7kDLnFSjVnT2RY=:0XwZHkmFbGJ7I+TraKrS2b3wY9EK5JfTco/o1pX4X1U=';
  CREATE ROLE quorate_replication;
  ALTER ROLE quorate_replication WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$1:/TXDFJHGRNNUoSaWHHxL3w==$e/B+smjMyp0Gw54SDiDGy+aaaET+jdGEwJjQMjdVKqY=:kBTTfLk7pcHq0gvlGfoSLlnjb8ggOD9+fTFdWLz/JEQ=';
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

  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (2, 'n1', '{"cause": "all nodes are heard and none of them leads", "founding": true, "detect_ms": 0, "recruited": ["n1", "n2", "n3"], "promote_ms": 3957, "recruit_ms": 203, "coordinator": "n1", "establish_ms": 5166, "started_unix_ms": 1799407195726}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (3, 'n2', '{"cause": "n1, leader of term 2, has been silent for 5003 ms", "founding": false, "detect_ms": 38, "recruited": ["n2", "n3"], "promote_ms": 405, "recruit_ms": 363, "coordinator": "n2", "establish_ms": 318, "started_unix_ms": 1799407213080}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (4, 'n1', '{"cause": "switchover by an operator: no reason given", "founding": false, "detect_ms": 165, "recruited": ["n1", "n3"], "promote_ms": 392, "recruit_ms": 405, "coordinator": "n2", "establish_ms": 185, "started_unix_ms": 1799407224322}');


  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (1, 2, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "2b461622c3675843"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "8e918d02303489e0"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "eligible": true, "incarnation": "c9bf187196ba2c1b"}], "policy": {"kind": "majority"}}', 'n1', 'all nodes are heard and none of them leads', '2027-01-08 11:19:59.950984+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (2, 2, 0, 'decided', NULL, 'n1', 'all nodes are heard and none of them leads', '2027-01-08 11:20:05.17677+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (3, 3, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "2b461622c3675843"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "8e918d02303489e0"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "eligible": true, "incarnation": "c9bf187196ba2c1b"}], "policy": {"kind": "majority"}}', 'n2', 'n1, leader of term 2, has been silent for 5003 ms', '2027-01-08 11:20:13.924479+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (4, 3, 0, 'decided', NULL, 'n2', 'n1, leader of term 2, has been silent for 5003 ms', '2027-01-08 11:20:14.307886+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (5, 4, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "2b461622c3675843"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "8e918d02303489e0"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "eligible": true, "incarnation": "c9bf187196ba2c1b"}], "policy": {"kind": "majority"}}', 'n1', 'switchover by an operator: no reason given', '2027-01-08 11:20:25.270216+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (6, 4, 0, 'decided', NULL, 'n1', 'switchover by an operator: no reason given', '2027-01-08 11:20:25.569256+00');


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
        1	0/1752A08	no recovery target specified
      pgdata/pg_wal/00000003.history: |
        1	0/1752A08	no recovery target specified

        2	0/5034518	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A08	no recovery target specified

        2	0/5034518	no recovery target specified

        3	0/6000000	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        archive_command = ''
        primary_slot_name = 'quorate_n1_2b461622c36758'
        synchronous_standby_names = 'ANY 1 ("n2@4", "n3@4")'
        primary_conninfo = ''
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n1/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "wal_keep_size=1GB" "-c" "max_slot_wal_keep_size=4194304kB" "-c" "max_standby_streaming_delay=500ms" "-c" "max_standby_archive_delay=500ms" "-c" "wal_sender_timeout=5s" "-c" "wal_receiver_timeout=5s" "-c" "tcp_keepalives_idle=10" "-c" "tcp_keepalives_interval=3" "-c" "tcp_keepalives_count=3" "-c" "tcp_user_timeout=10s" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n1}}" "-c" "unix_socket_directories={{home}}/n1/state/socket" "-c" "hba_file={{home}}/n1/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n1/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_retrieve_retry_interval=100ms" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=off" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "log_line_prefix=%m [%p] %e %q%u@%d " "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/standby.signal: ""
      state/credentials.json: |
        {"superuserPassword":"kzT15PdVhIKcrmJoAurX_SpWWyPjGouL","replicationPassword":"ZCyd7QUCgbdzwIFiOGdYHVXjPdAKgJVD"}
      state/quorate.state: |-
        QUORATE-STATE 3 682 2dae333fac89d631a9b19b103f6f3736d615f652be747784ac88fff7b33625df
        {"cluster":"sample","node":"n1","incarnation":"2b461622c3675843","system_identifier":"7728395062397882652"}
        {"cluster":"sample","node":"n1","incarnation":"2b461622c3675843","systemIdentifier":"7728395062397882652","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"fe8243f87754bece-31"}},"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"236ce75ee42fc977"},{"term":{"$bigint":"3"},"boot":"d3b22b8d140d1854"},{"term":{"$bigint":"4"},"boot":"d3b22b8d140d1854"}],"nonVoter":false,"promotionStarted":{"$bigint":"4"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"held":true,"pause":{"paused":true,"number":1,"by":"n1"},"leaseMs":4674}
    segments: {}
  n2:
    witness: false
    files:
      pgdata/pg_wal/00000002.history: |
        1	0/1752A08	no recovery target specified
      pgdata/pg_wal/00000003.history: |
        1	0/1752A08	no recovery target specified

        2	0/5034518	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A08	no recovery target specified

        2	0/5034518	no recovery target specified

        3	0/6000000	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        synchronous_standby_names = 'ANY 1 ("quorate_nobody")'
        archive_command = ''
        primary_conninfo = 'host=''127.0.0.1'' port=''{{n1}}'' user=''quorate_replication'' password=''ZCyd7QUCgbdzwIFiOGdYHVXjPdAKgJVD'' application_name=''n2@4'' connect_timeout=''3'' keepalives_idle=''5'' keepalives_interval=''2'' keepalives_count=''3'' tcp_user_timeout=''10000'''
        primary_slot_name = 'quorate_n2_8e918d02303489'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n2/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "wal_keep_size=1GB" "-c" "max_slot_wal_keep_size=4194304kB" "-c" "max_standby_streaming_delay=500ms" "-c" "max_standby_archive_delay=500ms" "-c" "wal_sender_timeout=5s" "-c" "wal_receiver_timeout=5s" "-c" "tcp_keepalives_idle=10" "-c" "tcp_keepalives_interval=3" "-c" "tcp_keepalives_count=3" "-c" "tcp_user_timeout=10s" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n2}}" "-c" "unix_socket_directories={{home}}/n2/state/socket" "-c" "hba_file={{home}}/n2/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n2/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_retrieve_retry_interval=100ms" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=off" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "log_line_prefix=%m [%p] %e %q%u@%d " "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/standby.signal: ""
      state/credentials.json: |
        {"superuserPassword":"kzT15PdVhIKcrmJoAurX_SpWWyPjGouL","replicationPassword":"ZCyd7QUCgbdzwIFiOGdYHVXjPdAKgJVD"}
      state/quorate.state: |-
        QUORATE-STATE 3 700 8680fca56d98b54a4bdb5360709880d8925779c5e1ed461e166b089e4f4fe16d
        {"cluster":"sample","node":"n2","incarnation":"8e918d02303489e0","system_identifier":"7728395062397882652"}
        {"cluster":"sample","node":"n2","incarnation":"8e918d02303489e0","systemIdentifier":"7728395062397882652","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"fe8243f87754bece-31"}},"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"fe8243f87754bece"},{"term":{"$bigint":"3"},"boot":"fe8243f87754bece"},{"term":{"$bigint":"4"},"boot":"fe8243f87754bece"}],"nonVoter":false,"promotionStarted":{"$bigint":"3"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"held":true,"pause":{"paused":true,"number":1,"by":"n1"},"leaseMs":4674,"sawCluster":true}
    segments: {}
  n3:
    witness: false
    files:
      pgdata/pg_wal/00000002.history: |
        1	0/1752A08	no recovery target specified
      pgdata/pg_wal/00000003.history: |
        1	0/1752A08	no recovery target specified

        2	0/5034518	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A08	no recovery target specified

        2	0/5034518	no recovery target specified

        3	0/6000000	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        archive_command = ''
        synchronous_standby_names = 'ANY 1 ("n1@4", "n2@4")'
        primary_conninfo = 'host=''127.0.0.1'' port=''{{n1}}'' user=''quorate_replication'' password=''ZCyd7QUCgbdzwIFiOGdYHVXjPdAKgJVD'' application_name=''n3@4'' connect_timeout=''3'' keepalives_idle=''5'' keepalives_interval=''2'' keepalives_count=''3'' tcp_user_timeout=''10000'''
        primary_slot_name = 'quorate_n3_c9bf187196ba2c'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n3/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "wal_keep_size=1GB" "-c" "max_slot_wal_keep_size=4194304kB" "-c" "max_standby_streaming_delay=500ms" "-c" "max_standby_archive_delay=500ms" "-c" "wal_sender_timeout=5s" "-c" "wal_receiver_timeout=5s" "-c" "tcp_keepalives_idle=10" "-c" "tcp_keepalives_interval=3" "-c" "tcp_keepalives_count=3" "-c" "tcp_user_timeout=10s" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n3}}" "-c" "unix_socket_directories={{home}}/n3/state/socket" "-c" "hba_file={{home}}/n3/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n3/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_retrieve_retry_interval=100ms" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=off" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "log_line_prefix=%m [%p] %e %q%u@%d " "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/standby.signal: ""
      state/credentials.json: |
        {"superuserPassword":"kzT15PdVhIKcrmJoAurX_SpWWyPjGouL","replicationPassword":"ZCyd7QUCgbdzwIFiOGdYHVXjPdAKgJVD"}
      state/quorate.state: |-
        QUORATE-STATE 3 682 a9aa3069401ed984f9bd52df432eaf14421ceab603c8d1e98704e75ae283cf12
        {"cluster":"sample","node":"n3","incarnation":"c9bf187196ba2c1b","system_identifier":"7728395062397882652"}
        {"cluster":"sample","node":"n3","incarnation":"c9bf187196ba2c1b","systemIdentifier":"7728395062397882652","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"fe8243f87754bece-31"}},"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"a19a8e1eb8cfc78d"},{"term":{"$bigint":"3"},"boot":"a19a8e1eb8cfc78d"},{"term":{"$bigint":"4"},"boot":"a19a8e1eb8cfc78d"}],"nonVoter":false,"promotionStarted":{"$bigint":"0"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"held":true,"pause":{"paused":true,"number":1,"by":"n1"},"leaseMs":4674}
    segments: {}
