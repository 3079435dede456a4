# Generated: see README.md. Never edit this file.
reported:
  system_identifier: "7728395269858137981"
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
        lead: true
        priority: 1
  hasSettings: false
  flush_lsn: 0/7000000
passwords: null
nextSegment: "000000040000000000000007"
roles: |
  SET default_transaction_read_only = off;

  SET client_encoding = 'UTF8';
  SET standard_conforming_strings = on;

  CREATE ROLE postgres;
  ALTER ROLE postgres WITH SUPERUSER INHERIT CREATEROLE CREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:uDmJgRt1iWB1gMAp/gQZUA==$K76vQXgRfQgpE4F/mwkHthHNbPb15BG4cIi/mznAjiA=:8YNlLS0VfLegK9kISJnJNDb/UIn5icNRwL+4+wxd8u8=';
  CREATE ROLE quorate_replication;
  ALTER ROLE quorate_replication WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$1:/S8m72EeNaJszhChFt9WYQ==$bPmBZighxbQsMYRbSN2Y1HqWdRGtnLdivTZ3/ECwl28=:N/eBli/23O+Tzs6isICTuoHEW3AUpQLZXd/eclZm668=';
  CREATE ROLE quorate_sidecar;
  ALTER ROLE quorate_sidecar WITH SUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS;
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

  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (2, 'n1', '{"cause": "all nodes are heard and none of them leads", "chosen": "all logs are empty, and it comes first by name", "founding": true, "detect_ms": 0, "recruited": ["n1", "n2", "n3"], "promote_ms": 4596, "recruit_ms": 138, "coordinator": "n1", "establish_ms": 7659, "started_unix_ms": 1799407244221}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (3, 'n2', '{"cause": "n1, leader of term 2, has been silent for 5002 ms", "chosen": "its log (2:0/5034550) is the newest, as that of n3 is, and it comes first by name", "founding": false, "detect_ms": 50, "recruited": ["n2", "n3"], "promote_ms": 374, "recruit_ms": 458, "coordinator": "n2", "establish_ms": 75, "started_unix_ms": 1799407263560}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (4, 'n1', '{"cause": "switchover by an operator: no reason given", "chosen": "an operator named it", "founding": false, "detect_ms": 260, "recruited": ["n1", "n3"], "promote_ms": 347, "recruit_ms": 392, "coordinator": "n2", "establish_ms": 133, "started_unix_ms": 1799407278019}');


  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (1, 2, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "017f935fa5743228"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "25f4def5d8676c71"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "eligible": true, "incarnation": "08093fbab1e60f1e"}], "policy": {"kind": "majority"}}', 'n1', 'all nodes are heard and none of them leads', '2027-01-08 11:20:49.210178+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (2, 2, 0, 'decided', NULL, 'n1', 'all nodes are heard and none of them leads', '2027-01-08 11:20:56.857998+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (3, 3, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "017f935fa5743228"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "25f4def5d8676c71"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "eligible": true, "incarnation": "08093fbab1e60f1e"}], "policy": {"kind": "majority"}}', 'n2', 'n1, leader of term 2, has been silent for 5002 ms', '2027-01-08 11:21:04.461227+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (4, 3, 0, 'decided', NULL, 'n2', 'n1, leader of term 2, has been silent for 5002 ms', '2027-01-08 11:21:04.623358+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (5, 4, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "017f935fa5743228"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "25f4def5d8676c71"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "eligible": true, "incarnation": "08093fbab1e60f1e"}], "policy": {"kind": "majority"}}', 'n1', 'switchover by an operator: no reason given', '2027-01-08 11:21:18.90999+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (6, 4, 0, 'decided', NULL, 'n1', 'switchover by an operator: no reason given', '2027-01-08 11:21:19.054287+00');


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

        2	0/5034550	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A08	no recovery target specified

        2	0/5034550	no recovery target specified

        3	0/6000000	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        archive_command = ''
        primary_slot_name = 'quorate_n1_017f935fa57432'
        synchronous_standby_names = 'ANY 1 ("n2@4", "n3@4")'
        primary_conninfo = ''
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n1/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "wal_keep_size=1GB" "-c" "log_line_prefix=%m [%p] %e %q%u@%d " "-c" "max_slot_wal_keep_size=4194304kB" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n1}}" "-c" "unix_socket_directories={{home}}/n1/state/socket" "-c" "hba_file={{home}}/n1/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n1/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=off" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/standby.signal: ""
      state/credentials.json: |
        {"superuserPassword":"2h7b-tnc0tVa_SExsQH7JDWNmqVLlz2r","replicationPassword":"NDAHQmMjPD5STCG9LDWAG8yLUzeNjNFj"}
      state/founded: |
        7728395269858137981
      state/postgres/accepted.json: |
        {
         "format": 1,
         "digest": "63eb7a448007a3fdaffb0690b99eb5288bc2860dfc57be0e7d8709b2f2f804f1",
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
        QUORATE-STATE 3 682 af8f940ebece992e71f0905420c04125c1fcd311e2950089155871380dbabc35
        {"cluster":"sample","node":"n1","incarnation":"017f935fa5743228","system_identifier":"7728395269858137981"}
        {"cluster":"sample","node":"n1","incarnation":"017f935fa5743228","systemIdentifier":"7728395269858137981","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"2f381a00240c242f-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"4"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"leaseMs":4674,"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"10dca37bd14dde27"},{"term":{"$bigint":"3"},"boot":"43db74f0cb4b6b64"},{"term":{"$bigint":"4"},"boot":"43db74f0cb4b6b64"}]}
    segments: {}
  n2:
    witness: false
    files:
      pgdata/pg_wal/00000002.history: |
        1	0/1752A08	no recovery target specified
      pgdata/pg_wal/00000003.history: |
        1	0/1752A08	no recovery target specified

        2	0/5034550	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A08	no recovery target specified

        2	0/5034550	no recovery target specified

        3	0/6000000	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        archive_command = ''
        wal_receiver_timeout = '5s'
        wal_retrieve_retry_interval = '100ms'
        synchronous_standby_names = 'ANY 1 ("n1@4", "n3@4")'
        primary_conninfo = 'host=''127.0.0.1'' port=''{{n1}}'' user=''quorate_replication'' password=''NDAHQmMjPD5STCG9LDWAG8yLUzeNjNFj'' application_name=''n2@4'' connect_timeout=''3'' options=''-c wal_sender_timeout=5s -c tcp_keepalives_idle=10 -c tcp_keepalives_interval=3 -c tcp_keepalives_count=3 -c tcp_user_timeout=10s'' keepalives_idle=''5'' keepalives_interval=''2'' keepalives_count=''3'' tcp_user_timeout=''10000'''
        primary_slot_name = 'quorate_n2_25f4def5d8676c'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n2/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "wal_keep_size=1GB" "-c" "log_line_prefix=%m [%p] %e %q%u@%d " "-c" "max_slot_wal_keep_size=4194304kB" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n2}}" "-c" "unix_socket_directories={{home}}/n2/state/socket" "-c" "hba_file={{home}}/n2/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n2/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=off" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/standby.signal: ""
      state/credentials.json: |
        {"superuserPassword":"2h7b-tnc0tVa_SExsQH7JDWNmqVLlz2r","replicationPassword":"NDAHQmMjPD5STCG9LDWAG8yLUzeNjNFj"}
      state/postgres/accepted.json: |
        {
         "format": 1,
         "digest": "bb15889ecb3e0708a7ea3d0e8cad307b1a71e61565d44fd1cc9e9c3a00aa7903",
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
        QUORATE-STATE 3 682 d6eada70dda3b7d2d98204e4317f786256fcbab2d754041ca7f92cfdf8c92109
        {"cluster":"sample","node":"n2","incarnation":"25f4def5d8676c71","system_identifier":"7728395269858137981"}
        {"cluster":"sample","node":"n2","incarnation":"25f4def5d8676c71","systemIdentifier":"7728395269858137981","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"2f381a00240c242f-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"3"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"leaseMs":4674,"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"2f381a00240c242f"},{"term":{"$bigint":"3"},"boot":"2f381a00240c242f"},{"term":{"$bigint":"4"},"boot":"2f381a00240c242f"}]}
    segments: {}
  n3:
    witness: false
    files:
      pgdata/pg_wal/00000002.history: |
        1	0/1752A08	no recovery target specified
      pgdata/pg_wal/00000003.history: |
        1	0/1752A08	no recovery target specified

        2	0/5034550	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A08	no recovery target specified

        2	0/5034550	no recovery target specified

        3	0/6000000	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        archive_command = ''
        wal_receiver_timeout = '5s'
        wal_retrieve_retry_interval = '100ms'
        synchronous_standby_names = 'ANY 1 ("n1@4", "n2@4")'
        primary_conninfo = 'host=''127.0.0.1'' port=''{{n1}}'' user=''quorate_replication'' password=''NDAHQmMjPD5STCG9LDWAG8yLUzeNjNFj'' application_name=''n3@4'' connect_timeout=''3'' options=''-c wal_sender_timeout=5s -c tcp_keepalives_idle=10 -c tcp_keepalives_interval=3 -c tcp_keepalives_count=3 -c tcp_user_timeout=10s'' keepalives_idle=''5'' keepalives_interval=''2'' keepalives_count=''3'' tcp_user_timeout=''10000'''
        primary_slot_name = 'quorate_n3_08093fbab1e60f'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n3/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "wal_keep_size=1GB" "-c" "log_line_prefix=%m [%p] %e %q%u@%d " "-c" "max_slot_wal_keep_size=4194304kB" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n3}}" "-c" "unix_socket_directories={{home}}/n3/state/socket" "-c" "hba_file={{home}}/n3/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n3/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=off" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/standby.signal: ""
      state/credentials.json: |
        {"superuserPassword":"2h7b-tnc0tVa_SExsQH7JDWNmqVLlz2r","replicationPassword":"NDAHQmMjPD5STCG9LDWAG8yLUzeNjNFj"}
      state/postgres/accepted.json: |
        {
         "format": 1,
         "digest": "9b78bfe720e4f099601e88889d76c993a061189674a911a17547d09c3b117b19",
         "accepted": [
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 734"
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
           "at": "{{home}}/n3/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "{{home}}/n3/pgdata/postgresql.conf line 734"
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
        QUORATE-STATE 3 682 8e2533c465bf6c0592f5e0e610204be2d480b736882b86d6804b53df4bb72308
        {"cluster":"sample","node":"n3","incarnation":"08093fbab1e60f1e","system_identifier":"7728395269858137981"}
        {"cluster":"sample","node":"n3","incarnation":"08093fbab1e60f1e","systemIdentifier":"7728395269858137981","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"2f381a00240c242f-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"0"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"leaseMs":4674,"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"799a4eb9ff846fcb"},{"term":{"$bigint":"3"},"boot":"799a4eb9ff846fcb"},{"term":{"$bigint":"4"},"boot":"799a4eb9ff846fcb"}]}
    segments: {}
