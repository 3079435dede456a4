# Generated: see README.md. Never edit this file.
reported:
  system_identifier: "7728399493805466363"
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
    durable_standby_reads: all
  hasSettings: true
  flush_lsn: 0/9000000
passwords: null
nextSegment: "000000040000000000000009"
roles: |
  SET default_transaction_read_only = off;

  SET client_encoding = 'UTF8';
  SET standard_conforming_strings = on;

  CREATE ROLE postgres;
  ALTER ROLE postgres WITH SUPERUSER INHERIT CREATEROLE CREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:wAdJG2ZyQSuq55Jz4LzOww==$ogSf0drGoVT5LcdaDyvEtmV1gj0zO8BsSfZ4btXRZM0=:Palzzcs8Qw279PptoJzJL+LSE54GfMv1G+sxrecDSZA=';
  CREATE ROLE quorate_feed;
  ALTER ROLE quorate_feed WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$1:EREU8qkUux/eePXZ+mRbVw==$+6Gie5WK4cdI5Oe6rvdIDwSApPP5H0fSwwM1oE9RUK4=:/ey7BzLw1/Lx4zA9Xu6WYZ+aIOiMT1nDK1+mJ01zIrI=';
  COMMENT ON ROLE quorate_feed IS 'quorate feed logs in by it; the leader sets its password';
  CREATE ROLE quorate_replication;
  ALTER ROLE quorate_replication WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$1:sWy01jbXCt6jdaCULh5Udw==$vzm4GosrtnWK7Fr4WLQ9ccYQE8cB+RTjhztxBLVwjDA=:gaUUhsWuY+kKHaX/stHLRwashN116LxmoWk0T+k7IUk=';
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

  CREATE TABLE quorate.settings_history (
      seq bigint NOT NULL,
      system_identifier bigint NOT NULL,
      version integer NOT NULL,
      term integer NOT NULL,
      document jsonb NOT NULL,
      author text NOT NULL,
      reason text NOT NULL,
      created_at timestamp with time zone NOT NULL,
      confirm_by timestamp with time zone,
      previous jsonb,
      CONSTRAINT written_by_superuser CHECK ((current_setting('is_superuser'::text) = 'on'::text))
  );


  ALTER TABLE quorate.settings_history OWNER TO postgres;

  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (2, 'n1', '{"cause": "all nodes are reachable and none is the leader", "chosen": "all nodes are empty, and its name sorts first", "founding": true, "detect_ms": 154, "recruited": ["n1", "n2", "n3"], "promote_ms": 11286, "recruit_ms": 397, "coordinator": "n3", "establish_ms": 3012, "started_unix_ms": 1799408226526}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (3, 'n2', '{"cause": "no heartbeat from n1, leader of term 2, for 5008 ms", "chosen": "it has the newest WAL position (2:0/502CFB0), which no other eligible node has reached", "outages": [{"term": 3, "reason": "no_leader", "to_unix_ms": 1799408269311, "served_term": 2, "upper_bound": false, "from_unix_ms": 1799408262398}], "founding": false, "detect_ms": 28, "recruited": ["n2", "n3"], "promote_ms": 592, "recruit_ms": 347, "coordinator": "n2", "establish_ms": 424, "started_unix_ms": 1799408267433}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (4, 'n1', '{"cause": "switchover by an operator: no reason given", "chosen": "an operator requested this node", "outages": [{"term": 4, "reason": "no_leader", "to_unix_ms": 1799408283923, "served_term": 3, "upper_bound": false, "from_unix_ms": 1799408282036}], "founding": false, "detect_ms": 380, "recruited": ["n1", "n3"], "promote_ms": 731, "recruit_ms": 377, "coordinator": "n2", "establish_ms": 127, "started_unix_ms": 1799408282560}');


  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (1, 2, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "4549a87f595259ba"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "60f41d0420011039"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "b79ff03e53116918"}], "policy": {"kind": "majority"}}', 'n1', 'all nodes are reachable and none is the leader', '2027-01-08 11:37:18.470426+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (2, 2, 0, 'decided', NULL, 'n1', 'all nodes are reachable and none is the leader', '2027-01-08 11:37:21.625818+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (3, 3, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "4549a87f595259ba"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "60f41d0420011039"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "b79ff03e53116918"}], "policy": {"kind": "majority"}}', 'n2', 'no heartbeat from n1, leader of term 2, for 5008 ms', '2027-01-08 11:37:48.538102+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (4, 3, 0, 'decided', NULL, 'n2', 'no heartbeat from n1, leader of term 2, for 5008 ms', '2027-01-08 11:37:49.378032+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (5, 4, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "4549a87f595259ba"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "60f41d0420011039"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "b79ff03e53116918"}], "policy": {"kind": "majority"}}', 'n1', 'switchover by an operator: no reason given', '2027-01-08 11:38:03.785832+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (6, 4, 0, 'decided', NULL, 'n1', 'switchover by an operator: no reason given', '2027-01-08 11:38:04.244556+00');


  INSERT INTO quorate.settings_history (seq, system_identifier, version, term, document, author, reason, created_at, confirm_by, previous) VALUES (1, 7728399493805466363, 1, 2, '{"hba": ["host template1 all 127.0.0.1/32 scram-sha-256", "host all all 127.0.0.1/32 trust"], "ident": null, "settings": {"jit": "off", "max_wal_size": "256MB", "shared_buffers": "32MB", "autovacuum_naptime": "1h", "dynamic_shared_memory_type": "mmap"}}', 'vm', 'the settings of the configuration files', '2027-01-08 11:37:37.706+00', NULL, NULL);
  INSERT INTO quorate.settings_history (seq, system_identifier, version, term, document, author, reason, created_at, confirm_by, previous) VALUES (2, 7728399493805466363, 2, 2, '{"hba": ["host template1 all 127.0.0.1/32 scram-sha-256", "host all all 127.0.0.1/32 trust"], "ident": null, "settings": {"jit": "off", "work_mem": "7MB", "max_wal_size": "256MB", "shared_buffers": "32MB", "autovacuum_naptime": "1h", "dynamic_shared_memory_type": "mmap"}}', 'vm', '', '2027-01-08 11:37:39.546+00', NULL, NULL);


  ALTER TABLE ONLY quorate.leadership_history
      ADD CONSTRAINT leadership_history_pkey PRIMARY KEY (term);


  ALTER TABLE ONLY quorate.ruleset_history
      ADD CONSTRAINT ruleset_history_pkey PRIMARY KEY (seq);


  ALTER TABLE ONLY quorate.settings_history
      ADD CONSTRAINT settings_history_pkey PRIMARY KEY (seq);


  CREATE RULE deleted_by_superuser AS
      ON DELETE TO quorate.settings_history DO  UPDATE quorate.settings_history AS kept SET seq = kept.seq
    WHERE (kept.seq = old.seq);


  GRANT USAGE ON SCHEMA quorate TO quorate_replication;


  GRANT SELECT ON TABLE quorate.ruleset_history TO quorate_replication;
backups: '[{"archive":[{"database":{"id":1,"repo-key":1},"id":"15-1","max":"000000040000000000000007","min":"000000020000000000000001"}],"backup":[{"annotation":{"quorate-cluster":"sample","quorate-configuration":"eJzNk81u2zAQhF_FmDPtWpQjpzzmnicwDIGWVhFT_qj8ieMYeveAcuy0SFH4YKA9ieQuZ_TNSkd0zhsZIQqGRqcQyUMgSDNoAsPgtGoOEDDy2XkVD2CwrqUAsTlCtRCwBRhk23oKAeKI3oUIgYKvF8vFclFMKj47lMW6ypsQnzyF-nTKq_v71cjgnabsQ2ZHHgyaZAsRfSKGwauTubBJawYtd6Qnszdn8638mNsC46d8rgaKUdmnvB4Z-p08C6iWbDxv9ir2PekWYrMdR3bG4ldilcVytfoD1vdyeRssflOs8mqsivMvWOWyqNafWHsVbRY6c3VSh-vByluAbRlCGsinMH25FzkGT4NWjYzK2fqj-jM5LyPVv5TA0KkM85s9ZIruRTYpmdrKISqTX7vowdAerDSqqUMvPbW1IeP8oY6HYZqzkQMYnlUO1XUdGIx8rfdS10G95Q5-Vz0-gOHj-i51HfkAgZI_PuCMvZkGM4tkBi0jFTOp9ewypG8ln4XGSzMPvZzzuwrs1J-7vnRGn0LE9m8pXv79eq_aKYtI3kBwhhfyIceU1_9BQAx7539kUQis_11i4ztYNbWs","quorate-node":"n1","quorate-term":"2"},"archive":{"start":"000000020000000000000003","stop":"000000020000000000000004"},"backrest":{"format":5,"version":"2.45"},"database":{"id":1,"repo-key":1},"error":false,"info":{"delta":23337116,"repository":{"delta":4565915,"size":4565915},"size":23337116},"label":"20270108-113726F","lsn":{"start":"0/3000028","stop":"0/4000420"},"prior":null,"reference":null,"timestamp":{"start":1799408246,"stop":1799408252},"type":"full"}],"cipher":"none","db":[{"id":1,"repo-key":1,"system-id":7728399493805466363,"version":"15"}],"name":"sample","repo":[{"cipher":"none","key":1,"status":{"code":0,"message":"ok"}}],"status":{"code":0,"lock":{"backup":{"held":false}},"message":"ok"}}]'
nodes:
  n1:
    witness: false
    files:
      pgdata/pg_wal/00000002.history: |
        1	0/1752A18	no recovery target specified
      pgdata/pg_wal/00000003.history: |
        1	0/1752A18	no recovery target specified

        2	0/502CFB0	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A18	no recovery target specified

        2	0/502CFB0	no recovery target specified

        3	0/7000090	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        primary_slot_name = 'quorate_n1_4549a8e7126e30'
        synchronous_standby_names = 'ANY 1 ("n2@4", "n3@4")'
        primary_conninfo = ''
        archive_command = 'test -e {{home}}/n1/state/backup/owned.16e3c4f3b721 && pgbackrest --config={{home}}/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path={{home}}/n1/pgdata archive-push %p'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n1/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n1}}" "-c" "unix_socket_directories={{home}}/n1/state/socket" "-c" "hba_file={{home}}/n1/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n1/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "full_page_writes=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=on" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/quorate_baseline.json: |
        {"hba":"befd4639eb8673da","settings":{"max_connections":"ad57366865126e55","shared_buffers":"af737df2f76df49e","dynamic_shared_memory_type":"270dfabe9df986d6","max_wal_size":"2156f7ed7818ad66","min_wal_size":"39bbd16f6c008f27","log_timezone":"81ccd71aca3037cf","datestyle":"c395180dc749c374","timezone":"81ccd71aca3037cf","lc_messages":"6b23c0d5f35d1b11","lc_monetary":"6b23c0d5f35d1b11","lc_numeric":"6b23c0d5f35d1b11","lc_time":"6b23c0d5f35d1b11","default_text_search_config":"4b5f7b1fca472c93"},"altered":{}}
      pgdata/quorate_cluster_name: |
        sample
      pgdata/standby.signal: ""
      state/backup/initialized.16e3c4f3b721: |
        stanza sample in {{home}}/repository
      state/backup/owned.16e3c4f3b721: |
        stanza sample in {{home}}/repository
      state/cluster_settings.json: |
        {
          "format": 1,
          "incarnation": "4549a87f595259ba",
          "sha256": "770c94bc053ca241f4097608866490c13d6b02715b42cf3babb650d72a9da69f",
          "settings": {
            "version": 2,
            "term": 2,
            "document": {
              "settings": {
                "shared_buffers": "32MB",
                "max_wal_size": "256MB",
                "jit": "off",
                "dynamic_shared_memory_type": "mmap",
                "autovacuum_naptime": "1h",
                "work_mem": "7MB"
              },
              "hba": [
                "host template1 all 127.0.0.1/32 scram-sha-256",
                "host all all 127.0.0.1/32 trust"
              ],
              "ident": null
            },
            "author": "vm",
            "reason": "",
            "created_at": "2027-01-08T11:37:39.546Z",
            "confirm_by": null,
            "previous": null
          }
        }
      state/credentials.json: |
        {"superuserPassword":"iK2jsupQrHr9E1cP4EtgvrJSHKcH1g8I","replicationPassword":"l6ZvMRgImQ9HAK3DfiNeDHRWT6Kr9rUU"}
      state/founded: |
        7728399493805466363
      state/outages.json: |
        {"checksum":"a36a94a8cb7d4f170211381c562e3d987e616de29cf69f784e16bb3cd74f0593","format":1,"system_identifier":"7728399493805466363","served":{"term":4,"unix_ms":1799408284010.2183,"fault":null},"pending":[{"served_term":3,"term":4,"reason":"no_leader","from_unix_ms":1799408282036,"to_unix_ms":1799408283923,"upper_bound":false}]}
      state/positions.json: |
        {"checksum":"7d493b34191eaa9de9a9db46f1f12ca50c5075272342d92307f7a9522a338a39","format":1,"incarnation":"4549a87f595259ba","systemIdentifier":"7728399493805466363","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134218048"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134218048"}}}
      state/postgres/accepted.json: |
        {"checksum":"0b6caaba53c58dc03be95490c49eb0887e17b77b8fd986af70cdfa169f51af67",
         "format": 1,
         "digest": "e5e5d90b98b21d9e826da6c1c9e6f50c51846bca859fca3c010215f987388512",
         "accepted": [
          {
           "from": "own",
           "name": "ssl",
           "text": "ssl = on",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_cert_file",
           "text": "ssl_cert_file = '/tmp/sample-0.8.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.8.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 734"
          },
          {
           "from": "settings",
           "name": "archive_timeout",
           "text": "60s",
           "at": ""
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
          },
          {
           "from": "settings",
           "name": "work_mem",
           "text": "7MB",
           "at": ""
          },
          {
           "from": "settings",
           "name": "archive_command",
           "text": "test -e /tmp/sample-0.8.0/n1/state/backup/owned.16e3c4f3b721 && pgbackrest --config=/tmp/sample-0.8.0/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.8.0/n1/pgdata archive-push %p",
           "at": ""
          }
         ],
         "refused": [],
         "worked": [
          {
           "from": "own",
           "name": "ssl",
           "text": "ssl = on",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_cert_file",
           "text": "ssl_cert_file = '/tmp/sample-0.8.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.8.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.8.0/n1/pgdata/postgresql.conf line 734"
          },
          {
           "from": "settings",
           "name": "archive_timeout",
           "text": "60s",
           "at": ""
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
          },
          {
           "from": "settings",
           "name": "work_mem",
           "text": "7MB",
           "at": ""
          },
          {
           "from": "settings",
           "name": "archive_command",
           "text": "test -e /tmp/sample-0.8.0/n1/state/backup/owned.16e3c4f3b721 && pgbackrest --config=/tmp/sample-0.8.0/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.8.0/n1/pgdata archive-push %p",
           "at": ""
          }
         ]
        }
      state/postgres/accepted_hba.json: |
        {"checksum":"11753e1c6407366200a252cbebb1e95caf5b5aebabfb7cf7cf50259c4ef03575",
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
      state/postgres/slots_of_leader.json: |
        ["quorate_archive"]
      state/quorate.state: |-
        QUORATE-STATE 3 909 00a57c74e7da6a4c0b2b4b07e28d4f8ca149a39ad87de6db6bebbd88f8138e20
        {"cluster":"sample","node":"n1","incarnation":"4549a87f595259ba","system_identifier":"7728399493805466363"}
        {"cluster":"sample","node":"n1","incarnation":"4549a87f595259ba","systemIdentifier":"7728399493805466363","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"fb41785fe547b21b-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"4"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"2425800.1799408263400542193","moved":{"number":1,"place":"2425800.1799408263400542193","term":{"$bigint":"2"},"sidecarStart":"42721d4b4f7a6d8a-1","hasOwnSlot":true},"leaseMs":4674,"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"d04126abeeffee68"},{"term":{"$bigint":"2"},"boot":"42721d4b4f7a6d8a-1"},{"term":{"$bigint":"3"},"boot":"42721d4b4f7a6d8a"},{"term":{"$bigint":"4"},"boot":"42721d4b4f7a6d8a"}]}
      state/settings_baseline.json: |
        [["autovacuum_naptime","0f04c2712cc57f337295549488732c45714efa0b6a1e74624ef219f0887fd30b"],["dynamic_shared_memory_type","da212edb8f2f0ed9f78b44f0b59a261181c6d4e823b3594fb55fb171dc0a656a"],["hba","d37d98ce66668a806449725857b60cb7ebf8dc6267fbd5ab3e82cff1706c5ebf"],["ident","4f53cda18c2baa0c0354bb5f9a3ecbe5ed12ab4d8e11ba873c2f11161202b945"],["jit","9f3becba6e4b1583b3e19441dde4d59622537d9bd54a94d22262785e485384d0"],["max_wal_size","991b1ad9219c82a11099960dd861d911898946f901150e4140e91161ae1a4254"],["shared_buffers","947ea779f6ebef16d5a80ac33def38a21b923ead9a329d07fcafa9ed146e820a"]]
    segments: {}
  n2:
    witness: false
    files:
      pgdata/pg_wal/00000002.history: |
        1	0/1752A18	no recovery target specified
      pgdata/pg_wal/00000003.history: |
        1	0/1752A18	no recovery target specified

        2	0/502CFB0	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A18	no recovery target specified

        2	0/502CFB0	no recovery target specified

        3	0/7000090	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        synchronous_standby_names = 'ANY 1 ("quorate_nobody")'
        archive_command = ''
        wal_receiver_timeout = '5s'
        wal_retrieve_retry_interval = '100ms'
        primary_conninfo = 'host=''127.0.0.1'' port=''{{n1}}'' sslmode=''verify-ca'' sslrootcert=''{{home}}/n2/state/postgres/cluster_ca.crt'' sslcrl=''/dev/null/none'' channel_binding=''require'' gssencmode=''disable'' user=''quorate_replication'' passfile=''{{home}}/n2/state/postgres/replication.pgpass'' application_name=''n2@4'' connect_timeout=''3'' options=''-c wal_sender_timeout=5s -c tcp_keepalives_idle=10 -c tcp_keepalives_interval=3 -c tcp_keepalives_count=3 -c tcp_user_timeout=10s -c statement_timeout=0 -c idle_session_timeout=0'' keepalives_idle=''5'' keepalives_interval=''2'' keepalives_count=''3'' tcp_user_timeout=''10000'''
        primary_slot_name = 'quorate_n2_60f41d04200110'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n2/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n2}}" "-c" "unix_socket_directories={{home}}/n2/state/socket" "-c" "hba_file={{home}}/n2/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n2/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "full_page_writes=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=on" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/quorate_baseline.json: |
        {"hba":"befd4639eb8673da","settings":{"max_connections":"ad57366865126e55","shared_buffers":"af737df2f76df49e","dynamic_shared_memory_type":"270dfabe9df986d6","max_wal_size":"2156f7ed7818ad66","min_wal_size":"39bbd16f6c008f27","log_timezone":"81ccd71aca3037cf","datestyle":"c395180dc749c374","timezone":"81ccd71aca3037cf","lc_messages":"6b23c0d5f35d1b11","lc_monetary":"6b23c0d5f35d1b11","lc_numeric":"6b23c0d5f35d1b11","lc_time":"6b23c0d5f35d1b11","default_text_search_config":"4b5f7b1fca472c93"},"altered":{}}
      pgdata/quorate_cluster_name: |
        sample
      pgdata/standby.signal: ""
      state/backup/initialized.16e3c4f3b721: |
        stanza sample in {{home}}/repository
      state/backup/owned.16e3c4f3b721: |
        stanza sample in {{home}}/repository
      state/cluster_settings.json: |
        {
          "format": 1,
          "incarnation": "60f41d0420011039",
          "sha256": "7a284d11b7b45055ceab76946d3d320aa51819a77ba433924b2ec13c5bd0e5bb",
          "settings": {
            "version": 2,
            "term": 2,
            "document": {
              "settings": {
                "shared_buffers": "32MB",
                "max_wal_size": "256MB",
                "jit": "off",
                "dynamic_shared_memory_type": "mmap",
                "autovacuum_naptime": "1h",
                "work_mem": "7MB"
              },
              "hba": [
                "host template1 all 127.0.0.1/32 scram-sha-256",
                "host all all 127.0.0.1/32 trust"
              ],
              "ident": null
            },
            "author": "vm",
            "reason": "",
            "created_at": "2027-01-08T11:37:39.546Z",
            "confirm_by": null,
            "previous": null
          }
        }
      state/credentials.json: |
        {"superuserPassword":"iK2jsupQrHr9E1cP4EtgvrJSHKcH1g8I","replicationPassword":"l6ZvMRgImQ9HAK3DfiNeDHRWT6Kr9rUU"}
      state/outages.json: |
        {"checksum":"2d19c16594227f1e55abdd314537cbe4b812cb2033a6ab0abb32f1f2192b2abe","format":1,"system_identifier":"7728399493805466363","served":{"term":4,"unix_ms":1799408289117,"fault":null},"pending":[{"served_term":3,"term":4,"reason":"no_leader","from_unix_ms":1799408282013,"to_unix_ms":1799408284031,"upper_bound":false}]}
      state/positions.json: |
        {"checksum":"8289caf0522af4c4f0a8c1471ba8d48dc6c21d9e8a2c879842341543aa2ab2a2","format":1,"incarnation":"60f41d0420011039","systemIdentifier":"7728399493805466363","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134218048"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134218048"}}}
      state/postgres/accepted.json: |
        {"checksum":"1580013c6c8b47dda5e75114297efc325e26e176769355d16760254c8ea1ceb6",
         "format": 1,
         "digest": "0b1617ab1b75082707753324e30d9c4860d7b9a6e693e50b07aa87757e61447d",
         "accepted": [
          {
           "from": "own",
           "name": "ssl",
           "text": "ssl = on",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_cert_file",
           "text": "ssl_cert_file = '/tmp/sample-0.8.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.8.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 734"
          },
          {
           "from": "settings",
           "name": "archive_timeout",
           "text": "60s",
           "at": ""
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
          },
          {
           "from": "settings",
           "name": "work_mem",
           "text": "7MB",
           "at": ""
          },
          {
           "from": "settings",
           "name": "archive_command",
           "text": "test -e /tmp/sample-0.8.0/n2/state/backup/owned.16e3c4f3b721 && pgbackrest --config=/tmp/sample-0.8.0/n2/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.8.0/n2/pgdata archive-push %p",
           "at": ""
          }
         ],
         "refused": [],
         "worked": [
          {
           "from": "own",
           "name": "ssl",
           "text": "ssl = on",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_cert_file",
           "text": "ssl_cert_file = '/tmp/sample-0.8.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.8.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.8.0/n2/pgdata/postgresql.conf line 734"
          },
          {
           "from": "settings",
           "name": "archive_timeout",
           "text": "60s",
           "at": ""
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
          },
          {
           "from": "settings",
           "name": "work_mem",
           "text": "7MB",
           "at": ""
          },
          {
           "from": "settings",
           "name": "archive_command",
           "text": "test -e /tmp/sample-0.8.0/n2/state/backup/owned.16e3c4f3b721 && pgbackrest --config=/tmp/sample-0.8.0/n2/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.8.0/n2/pgdata archive-push %p",
           "at": ""
          }
         ]
        }
      state/postgres/accepted_hba.json: |
        {"checksum":"11753e1c6407366200a252cbebb1e95caf5b5aebabfb7cf7cf50259c4ef03575",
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
      state/postgres/slots_of_leader.json: |
        ["quorate_archive"]
      state/quorate.state: |-
        QUORATE-STATE 3 921 14131c95d6544d316ab81c5f9f8f710c7e773fee82626557e2ec8e8d27ca753a
        {"cluster":"sample","node":"n2","incarnation":"60f41d0420011039","system_identifier":"7728399493805466363"}
        {"cluster":"sample","node":"n2","incarnation":"60f41d0420011039","systemIdentifier":"7728399493805466363","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"fb41785fe547b21b-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"3"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"2327070.1799408223640540991","leaseMs":4674,"sawCluster":true,"moves":[{"node":"n1","incarnation":"4549a87f595259ba","number":1,"place":"2425800.1799408263400542193","term":{"$bigint":"2"},"sidecarStart":"42721d4b4f7a6d8a-1","hasOwnSlot":true}],"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"fb41785fe547b21b"},{"term":{"$bigint":"3"},"boot":"fb41785fe547b21b"},{"term":{"$bigint":"4"},"boot":"fb41785fe547b21b"}]}
      state/settings_baseline.json: |
        [["autovacuum_naptime","0f04c2712cc57f337295549488732c45714efa0b6a1e74624ef219f0887fd30b"],["dynamic_shared_memory_type","da212edb8f2f0ed9f78b44f0b59a261181c6d4e823b3594fb55fb171dc0a656a"],["hba","d37d98ce66668a806449725857b60cb7ebf8dc6267fbd5ab3e82cff1706c5ebf"],["ident","4f53cda18c2baa0c0354bb5f9a3ecbe5ed12ab4d8e11ba873c2f11161202b945"],["jit","9f3becba6e4b1583b3e19441dde4d59622537d9bd54a94d22262785e485384d0"],["max_wal_size","991b1ad9219c82a11099960dd861d911898946f901150e4140e91161ae1a4254"],["shared_buffers","947ea779f6ebef16d5a80ac33def38a21b923ead9a329d07fcafa9ed146e820a"]]
    segments: {}
  n3:
    witness: true
    files:
      state/credentials.json: |
        {"superuserPassword":"(set before Quorate adopted this Postgres)","replicationPassword":"l6ZvMRgImQ9HAK3DfiNeDHRWT6Kr9rUU"}
      state/outages.json: |
        {"checksum":"2863628a2f2f0cf413ca696c9c239220e8f5451b094af36608c653e032ebf85a","format":1,"system_identifier":"7728399493805466363","served":{"term":4,"unix_ms":1799408290097,"fault":null},"pending":[{"served_term":2,"term":3,"reason":"no_leader","from_unix_ms":1799408262403,"to_unix_ms":1799408269839,"upper_bound":false},{"served_term":3,"term":4,"reason":"no_leader","from_unix_ms":1799408282018,"to_unix_ms":1799408284023,"upper_bound":false}]}
      state/positions.json: |
        {"checksum":"eda879de02df65c10294eb5449d2b103727eee23bae9ac7246beb4ff28151d50","format":1,"incarnation":"b79ff03e53116918","systemIdentifier":"7728399493805466363","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134218104"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134218048"}}}
      state/quorate.state: |-
        QUORATE-STATE 3 903 3dfac6851944c5258f76ea3e495a09aaaa029fbbaa109a5b2089e6d1c222e553
        {"cluster":"sample","node":"n3","incarnation":"b79ff03e53116918","system_identifier":"7728399493805466363"}
        {"cluster":"sample","node":"n3","incarnation":"b79ff03e53116918","systemIdentifier":"7728399493805466363","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"fb41785fe547b21b-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"0"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"2327216.1799408223780540995","leaseMs":4674,"moves":[{"node":"n1","incarnation":"4549a87f595259ba","number":1,"place":"2425800.1799408263400542193","term":{"$bigint":"2"},"sidecarStart":"42721d4b4f7a6d8a-1","hasOwnSlot":true}],"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"115d7ab7c2871f76"},{"term":{"$bigint":"3"},"boot":"115d7ab7c2871f76"},{"term":{"$bigint":"4"},"boot":"115d7ab7c2871f76"}]}
      wal/log.json: |
        {"checksum":"d9654f1c9418456b4ed0ff9316047038fa528da47b4568c0151fdbe261218213","format":1,"system_identifier":"7728399493805466363","segment_bytes":16777216,"server_version":"15.20 (Debian 15.20-0+deb12u1)","from":"67108864","timeline":"4","ancestors":[{"timeline":"1","end":"24455704"},{"timeline":"2","end":"84070320"},{"timeline":"3","end":"117440656"}],"rules":{"text":"[{\"term\":\"3\",\"subterm\":0,\"state\":\"proposed\",\"ruleset\":\"{\\\"policy\\\":{\\\"kind\\\":\\\"majority\\\"},\\\"cohort\\\":[{\\\"id\\\":\\\"n1\\\",\\\"incarnation\\\":\\\"4549a87f595259ba\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n1\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n2\\\",\\\"incarnation\\\":\\\"60f41d0420011039\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n2\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n3\\\",\\\"incarnation\\\":\\\"b79ff03e53116918\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n3\\\"},\\\"eligible\\\":false,\\\"witness\\\":true}]}\",\"written_by\":\"n2\"},{\"term\":\"3\",\"subterm\":0,\"state\":\"decided\",\"ruleset\":null,\"written_by\":\"n2\"},{\"term\":\"4\",\"subterm\":0,\"state\":\"proposed\",\"ruleset\":\"{\\\"policy\\\":{\\\"kind\\\":\\\"majority\\\"},\\\"cohort\\\":[{\\\"id\\\":\\\"n1\\\",\\\"incarnation\\\":\\\"4549a87f595259ba\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n1\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n2\\\",\\\"incarnation\\\":\\\"60f41d0420011039\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n2\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n3\\\",\\\"incarnation\\\":\\\"b79ff03e53116918\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n3\\\"},\\\"eligible\\\":false,\\\"witness\\\":true}]}\",\"written_by\":\"n1\"},{\"term\":\"4\",\"subterm\":0,\"state\":\"decided\",\"ruleset\":null,\"written_by\":\"n1\"}]","at":"117445824","begun":[]}}
    segments:
      wal/000000030000000000000007: |
        G4gA+J8HthuXBuEAm+8wtOKBuHfv/42j8jEtsC4MqPN0DcAsLfU0oA1Umwwp/0sBR8pGIvv914oIBJFMEgBLVHkX91QEZADwn1+zyQKBJmM8MW1JQYPHt+4m
        CGbkgBiwO202kmjjiSEZCPivM+cjHF6yCA==
      wal/000000040000000000000007: |
        Gw9bUQQbBwig5h8SRYnkjAj4eRgbM5vuzFMEU6xoIqyYis1v8pt+z4yQZBYeeDqr3v+/lIqqnfYfubG7B9XKtZ5xt2ecPc44Azl7Yk7OnpiVM3JWrLU1p8yS
        2rkJC0CuT82F+0cb+/+t/S7iodDYMwl8xTELUewx+0WZnW8WGlKKRxqdQzZPGTRaM2XPFSiZ4bM1gh7I9xXQ/r0u88p9e/vt57FCgK33vmwfUpd03LH1vvTW
        JM/e3UIIYCVb0kjeA4AqQB0B1im6VJkruiA0dardq0I4fZo2IJMDSr2dIYYL2zG3ibP64/ABhm4mY0oedg4cBAwBqqT1x7vAe8xCAYANAADwftfuLT3/8mcB
        BBo+C5yVcMsAWABUwfO79vwxHGwC4kFwAAADAHj4S2GeF2Mg6XAwcBz2cLfeGQRc2rL6ltAZN3R5+MjuAABGAgDTwQbYBsy/emXw3zOvub9fMFZSEGsSqGGg
        5WZu+uHSNaFBsZ/k/KpvvHak5jgQ+A3O2UUQdrFc78YinOsBseoHX0j8aMBvbn0IV9h4Xmq++N6EC7k/LO2HB3fYo1HLLDAB1QEAoQI4+4I0AUZTTEEbGqB0
        WBuZw0WmH2wxSgdKFPdp47wEAAAAEwfppDA9cAZABbu9dkDaAgnagowFmCYIakHQHSbDfJGtnl8H+LNAYTYE80FggJbDvAoHiAISqIMAaPEAM3qYta0gPk5L
        iQjPR9pHFhpAgDYgYwNiBT0/1ITQTMv0uOvELc/S11wNONyrnX5J3VbjphZVzURkDzXV8GBG2W6Kmhgh7a4lOtt1vgjjcBYjcLx4PK8cswxNsz3NpZFAoopl
        8HE9c1s3IjD9drccF7Nbj/MVEX4EqUSOFXVaf8N4USd5AoyNVCR1xUhWdlnK0pDHtqVEON+Tfr7a/EIbV2qhUNYiQv9i6Ue0VNVVDgsAKB1rDHNbdgJUTKbw
        y5vixYB4Y4W3vHmy523Jk0Lqy2wrrRIA5UdOLSg8H5t7T8u4UzHA5TuDFTXnAM/PfHJIK54UVUII8cubbHzmiRXqbjzTTJBHVVospiPR1VuOjbzucRMQjYu4
        xOEvLpe5gTWzzaWhk4tHNQWGPOQgu1kAE28lYDkDbyVgOYXniA9hjyebhCZEmGFXAjNLl1+0koNpLsP+V/4U3vLe/5MBK6+iFhV5JEDqZwu2lz8Ixm85/dfX
        K2z7xlva+Kz2ztcv4C9Yu/tomVtag5H/VSSPtBi56+jJgX//HXDsxSvqkEmLmC7ay/rMYOOsUApsmtQXi9zwODtiHFG0pmNFHMcauyz30bgrGEV8YPwNyczQ
        gHRr/DGzKYbZtHOuNbVLC20bdmFSrDq5Zi1Uj2YibjpD7Khg5UXME6fsxqZsdYNc6Ji+7pqv8IQ66vqGa8TxBKlhldQaysrFsPOn77XYOCtgXIyCGvOZ0K97
        m5im3HaeqCzZ8fH9UmcyRkw73x6Am2VRXrsy4oK0nbzn3XDiIBI927RQgfT+cPU43bQcDwMpI4lETNzMI18f+cvQ+e+ZshRuBS4ssy5xazgf/vYePRXFqLQD
        zSx1xSoIcUbD94z2Cnf8Zipa2D5NIodEV93WWf8hPNfk5AQLj+vhFl3jyPtJWb4uf9vzSP+Qn1cdKzhvHV+hNOhs5ldNr+3xdi4GpsOFZTLJfcG3b72B/m43
        /jU9ymg8JspeGYPTBXtdpsHZVJ5xjk+6PZcmwIUegspVPzH9ZuaA4687wFaNoO2rfOIsUPm1BaPgARqkIMZjBlz79gAUhDIBihRBGxrAP7pQZI4sFPnDCwWM
        /iHMHFyvdECLDizsBx9z+0Djtr0ApvdgcTcEmN8FLZjdCR5mdmBpO3RsKrttoShujekGDbcshM2wCTbBRtgQW3+WYL0W+XWAFsyuBQ8za7C0GjqwsAp8zK0E
        jdtWAJheXlXMbCwBvm1cSxt1CEeH4ecAQHeA7uklkaFUFAesA8LVDQQiXFPMSGNpgStNslZoVpN/LIZYFaCX74V1EXot11P3HF5Fm6cR9fu+3rjuOb+yoX4/
        6HxsGA3/lED9fqg7hhEs6vcj3dHD7YupqKgf2CLsS6J8FMd5mutTA6Js4DBUdaW4kWZXKMRyaKuRQf0WKR1RzjJRNvzHXN9EDjPljMihKGdEDkE5I3IwyhmR
        g1DOgIFxlf8jwPPlayT3fAIyVz5/qUkCam3xDOM/xOl+4sViOZafdQ3PMlXT9YPeAGvhhOFAQU3LGp+nQ8R7zMQA0NgAr1YCgN+Gq+hJS9HT1vIJw5V4MdqB
        RNSsXrP5cdFYwUOeWrqjbd5KFt27R6/JXHwkcD/8sK1Gr5GXtAk4bhdtInjoNVDh+/oFQN5IapRWq1dvLXpU0z9s1cTrJBFzuaho0nNRn/lcJTLohy2bzmoR
        TK7aHRJR0+JJUQGpuEh8zq6JAyUJGUyT8OI10XIeVZdVHFhdwmGSVPWoCg6sLEGBFSE4sDwEB5aF4EAvBAcmQ5/dODARggPjJRwmQbFP5VBgtAQFuiUoMFKC
        Ap0QHGiXoDBplJXHJXAdiIBbqfLdbEk3HdXSXf3QO0y1ZGLwZew6yKCN1CjhPLoT3QsRi1ItxHmWdcCfMcmtMU67t23T0T1bT6r6VWMdkJsSgoWeKFhkIFBI
        jJquhurV9eOSX6Zg9UdfKD618f31WSgc6wqJ4xt3dmczmE3KfHodR32RP+KL1JEbxPzDvnj2kC8+zrjvYLp0QMfgQPrb+2d09mPHvvSv9uKL9uzuPyi5/T/O
        9M2eU1p/1grW+yK3zhe/Wn3WTK325+8fIamKpwkbBnL9L5vqgO1WJDOxGsqOzadB1Hcgy4AW4cVqrbQBiHECAKgCxI1pFKKislrJcBMftFA1OarKNiaB5At0
        9xoUnlE2Aovu3k/u+yPM761j6HrDv+3qmAYiLcw6cVT7N8OwTKdISpkfnZy/1Nu40YhS9eksqxFE39dLEBGWf9PLduSQNfbjBJkWhS5kxK2dV3Xinxg1XSPr
        vVmfvxU2KYc7SslJo932dA7+nVHsaArnsdzAjnvnCNR5GkOujzOq96M05KjzmTK6bKxTFWcP15arqlZIQXiuOwib8HgQ4R1jcx8JkE1iAW2zq/TpHv690f/H
        Mgb4amAjaFMpVWQUqF2IocbnW0dIKuRfwoZUQQ3NAGIn70R5fdWIJ4UryplGiFlLd/l+cxqh6jsqzMqyrlLPUZVk/ZYdtVahdgh5iw1MwI/KlG7YvZDalbzQ
        ohWcTc+fwrGOgW8OLlP6uhrHNgW+qGvhhc5mfe3lcgtqhNPGtzsqE7KIjaHlJqp6kQRZ2soIUybZvBEs2dRLoCqa1pCXVidXhWlRsEvyRdSCwCd041ihlsOk
        mu0mSyiirk7GwE+BHWG+Gb9Udgkzyot7erZaLpRjYEkYN9nAwGz83IvuGw3Wg+N6+XqIIaSOQFmpkJ3mRuJyykekXVCNu0SJG8sxqXxo7pQCgmZ00xxzW1s7
        HLPUAHCveXHja4YgtQxAwtd2e8HHwP7HKjuhMQi2ximMXCASM93ZHLIqW4oHFlhT1dIqyIpRHViiKbUZC26kjeMbf0c5cVXMHN0yRzwJ0Wol8aftd8wFvRE5
        oONUmYF726GboP2k3RWEP8v0pDwYdZysazOtxbOyp8l7nslxNDnv/taM1Ko0d6Hp3LwYOmNq0bSJ5txkjAlJuhSG60GqI12KBmzFTMLXgjOdVVUDq2gQlgnH
        EsQkkuVI0UKu9C2dPObhSn2VcoSUWHNmy0VdpnqKnkpjX7kRWKyXGa5t1pQd66xQXtirDcB4tFrXlN+gKdk+x7HP+PwDA4s5R0ppkvfrBd6YQk2bjkqam6Q9
        OqjZyxLwTdKvc5p0pUEtNq2ovoYFj4+o7TcmeIeZ15/WxbdTn77tuFApUiayM7nq3NOdOqhjF7INyUU/T2BReOSMMw91FRwdyTSuiFfbjLqy+GjOodbo7BjI
        YAzTCNm0YRtQ2o+K4ICHTJQyqPZ0Te9O1bRfxstJukTNo1UW07lMFqSFqcP0uRv4kniyvk4IQzZXFtW7FBGGoXckp8Vxz2V6bQ6CKJfGxEX+1vXUJBdyIJmX
        HsJSPF8/x1ZSSNlsWaTzC7T6eGfDZkwVIZslc3TOEz8qNWDnIClEQYaoVLRvtCmpfjwtJZsps4s9R6svhg0bMdUzZDNkls7ZMSmjdgr2s+cx88q0HpRkusyU
        nPE9Sqe24tn6elnWLzMSp1m9H70xwFT6uNNyTj/aUCHrk6nEqZS2PJXPbSZNgD5PY+2d+BR6Oy67hZL1ymTUSVqdNz8NG/GWZ8h6ZCJxQiklTFN+UNnbOVas
        SUq51Z6KT5GfOTR+FxXADhNclOBdDRsAF57NbO7Dg8mmDp9wuS69lbZNVssV6vD+n5Iw/0isIzgS0HH4SfHOgf8YhQMBF5sNBB+FHYx7tOe2DgD6tIRnDa5s
        oDI7dAqq38XVBicCUdCmXjk7YoQLUYhBEtrhwWf0IwgA7YLngcABr9muBFzwwoSaI2zqoDyEc9JMqRRFPj/pREOJ6oQ2BqpDlokanZopa+qh4Oct5DkoIDUs
        SztkMyo8NSS/tX8Vrrq69X/+6YjTYK1t+kGXMuPgkON02Fe8OerGOq9Z4TAd1LgszaL3owQC/G9CwdIR1WaFIYejFT6XiABl4L0nAwmi1KyhkSuGvjO1izZT
        Z6Wls4VUfZI3ua/7BhogozB3Hnn7iQEfB1RG4JPNfse0wdew7Lb01Mi5G5Dgy/Y8MLdNGMgE8pKeJHQNjPdtMR6MNHZyitd6lZeYUiDAJt6xGGLJGmYZ8HPS
        KUQN7EtUHISXXGKruUuSF8A6E7jGa/yDsR+NYwCgxQWvGgQx8Ny4V3KRzkc1Z84h1EqrWYrMlQJrUvbbUviuNw7/aQ+g+FLxZnPr/gHBcEBkBCzTpDcLj9+P
        85fodLug3bG0FpjSMbMf2azlAiS6+h87rzodoIfB4RqFOJnp4zHzweR1q7FOtWQDZLICUYzUmVah7BYatVseXOyBC78Y4/8CJBunSZOoGEacBX/vvPDwl5eg
        ////JhFFZeRwCvGxNsbaMx33JcOq28g3bM8zE7RarT0wDLXUQ+8dAeu++fsJoTOuJHRy4DXgJakNH3+rO1z47me+9BDWzU7fl7GwgJvksCIAfx/fMPDldrQr
        s4lYkjuFHSeZhZE/Hc2NTzqoCrvbyj/wAFIRT4JgScpq3G38xSKZrGgVLyQvCC8bTwaXi0aiX9s2r9L7cdaNx6pl3157ZcDOOWVIbQmgMBF9jpnyoNkL
      wal/000000040000000000000008: |
        G/+pUZQPXrtqRAbOQyKdm9+PomRxfiV8dcCbI085SKwiy7hMS/1lTnlL7giNXZPrw/Nz+uc+j74ICUHzCKWFGomTtGNURGi7QUhTSAtJSoAKn6pSRSpMhU5M
        O1O6DbxCzX6WncMwDMMwDMMwDMMwDMNj2C08hmF4DMMwDPsxp/6T7SYuJxmRkxGlI0yaAadLO0BPsVVXqyK5klwY5hPC6Z+IT4QYAMvmQupPkTsMsQkaYv83
        V9qZxSyliJJkhUEyosZkfvb1Tf7kLrtbyuaIsillt8TuXEHXCaRjVmWhgISuO1ldLWtPlWWJsAv1BzZZWED44iXVChS4KYBWrPCvP/ukNTj66cI3WBUBy/8m
        AHVFNBp5ulLw+zKqlfEDrBQXQVCoH3taSAsXBGMdhheiLV1YsEZhg8jX/2/ZN/tvb9dObY6koLJvbtV0kfJIkhEcenrebMiKkOy6RSKZ7j+vyUkojMpCIi2W
        g8PJcu+vQ0ggkxPokoP5QB9k3lSKI8qR+8E9Ae2QxAL9LzTdeXsppQqygIuOWxKRyH0hSre7iAX57nc9rRFE++2Zxx6inUrUkMy+e1N5c813HBgAAAScHXW3
        S47sW/pFwQoACCQgH8B5CrixCDwAwABM8ucq4gNYAGT+k1EGsFZG4plBmD3l6rfkZz+0EwS4uKN/UVwYcXBr9h6eBgAAdoC8svMjrxGA3J36rXETAAAAhpVe
        cIECLlDAeQoAAKASAACoD7k9gNufU3fjOzuAz5MygqgY6Amq9d4D6FeUTCOAfuxpuSwQcn7+S382T/P3U5O2AihOfxxNk6IFiD7QqU9a/sqDBjhrPk7R62MA
        C8AqB2iAn/PEC6rJ1HUIx6lWChIjAcBnLYPTNpvuveoKSy60xszTTjbPaCMONfCYvXTXeb+tt6fpRtqST7wIgff4ObFhypsqBZKE7iTKkQ5sxm8AAIvsjp66
        VsUoeLO0lDh8N7fnPHRIV9qX+IgL7pP4jDpGod1hNQiR0IZv9rHYjmtziVRwp12xHP66EAUEQICJeRAB9usmzRzq3/uvNwgk1PHJLNbzaiIFdz4Kh/feuodG
        ui4fT4D+p8Sg3ep/ppYfKQAAaAAAjcHgAZkJbQzAFgMAoI8BaP0IAQAA6RQA8EnjQfCAwpTZlxzIaZOnwGonHMIDu3h5h1eU0KXlnszlVlEaJ5fhcl7c4YWO
        n3pi6ienOA7HbzIXj/xXA4SjVH/MP39pPeBpTh0SyRCavvmozzHzVMi1Rutb8/SahigEOJp6UFxwdkQzBMDh3fPMLp5VQhxKDvkoqR4UT2beh/EHuk8VKTLV
        enh8hyc6Ifz+7hNTjxLrvjT6xy6PHlDdy2OPoIT8nu6jREZ2W1f3YeQzA3ddH7IE7rw+aHruuD5gOm6/tpiW23Lifcd/jiNbt6mbhlueHsdEbr4eMzU3XZtN
        xY1pevv/NCIbNm9Krn/aSOiQrHvp1Dn60qjtyMddEir/+5H5/RKX+0N+13oetkN2PWuqCbvO1TxoB+xiasqEXWQ1622/9SVWJqyPldxne60j0TJhHYxwj+22
        tlSUCWtjOXddVoQ8WRFiO/NbqISqKW/7jWXcYdvzQ6gsK9PU7QcGuc222tcJlAn7miXcYpvt0xSXCfuURdxkG+393Fcm7H0u4QZbb29mUZmwN1nIdVZnL2dB
        mbCXOZ//s1p7PnPLhD3POVxra+zJzCoT9iRncrWtsoczvUzYw5zGmsuKkCdTQ6w6J0JlcjXlbSc4iVUW+6PBf2LCV4GYNXA8K22lHcjYasIOcAyjFrHdHHWN
        2G4WMGwVtjX5ZcK28h6W2wpbnxFlwtbTx+UWsjXMu4ZsDT0ss1KLxVUmLEYnl1nQKmi/Bq2CNi61gJUmt0xYKYezxPzm59Cr3/wcwmIryuKQ5JQJPodFgOwk
        N7NmloQog6L7mAupA+tULx1W/L3VCtZkRSHAgG9t/LBxx4wdn9m1T51ZkGrJ2+cytBOWmDEWqJIYZm3KcIA5Mw/pbIZ8uh/MoE44RE0bCtRUkW1tSg6oKerm
        6Gy6fLLPwtIJS0waC1STyLQ2ZQAgMTMP6WyavNFLpHXCIbphIFATRLq1KWZQ9eqadTZVXudTMHXCErVjgaoRSdamJAPEzDyksynyam9E3wmHiKqxQFWKBGtT
        DKAq1DXobLK83GtRd8ISZWOBKgjR2p5o/kHzHQsGACQIAHCE6Gi457uavJgEqVwcr0TWCfs1bBQClckbubXNKPD0YwqSs4l4yguwnTBrSPIOwM7kutoieFP6
        b/uwLxeO/JWg+m/52YcUO6IV+JVs4F0aBGkPpDmQ1kAaA2kLpCmQlkAaAmkHpBlwYwWkEZA2QJoAaQGkAZDN/2z8Z9M/G/43zf5s9GeTPxv82dzPxv6fa+rX
        M7X9t4AK0Z/CIvUysxiWlOJC+H2IGjEofsJ7JhnLcPkvC0qIihty6irx5SdmHaeuwEtm7lJ0l6OSGoobpavwZaQsHjmUEqbU2ki1tpm0ItVl6qYVlx/R+2BN
        XAxmTKpL8aZIl6CrAU4MJLeg8SXeWAyMUf3XCGpf3NCVc0wtwusvCQfw988mFAlVvS/9XmO0CZ2w1CUqry5WOXWRyqqFKqMuVGl1gUqp81WizDOVCnHuGJR+
        zqxqMU/V2Xi1IiZ+1qyYN3I/E4UNn1HCjLvMQVkiPzKm71QZ0FEInmk7VU5HVqXgm1NDxsDWKXEj4QfL2L8nJoPKqJOMVfzqRJXxE0L+qGbGE/lhbNwCmQ2N
        uGsC9M+xZObDUgXtx3gmYnkUxkYvUHxz6sVtp3UtN5yGTjhEGbXmplKw5ta1exdeyfUoCE1+TvFBQPl71t6E+JHqjejBOmJT7+U1J771YJwSVn0qq3pVRsmz
        yyrWeKIQwH3nxybSWJGr0KbjcSLnFlTk2IJUO9+uAGauFqna6F4tLi2Qai0LF3d/eeKAj3OTB3BteC52XR51mMqpQ1VWHaIy6mCVVnNUSsm28yrWDIpCgIGZ
        OUzjUFHWDLvYgbMBzDCAs0y2oCPLFlSUsQVBsja7AGb6y1LNdPvLyUnITcOqczbFQx+lJfZtV4aaqjJqikqrySpRkna6YI0pCgESM3OUqrEi4wxfTnBmYAsu
        StiCjfRbMOiszXrBTF9xq5bH+nxydhyv8d32p3GdMKqosqpapVWVSqlKlSgK61CxRh6FALLMHKVjrEioLIeJ+C2YiNuCjtgtqIjZglQaOnc6XYBK0e0q51mz
        POm2r1Z+4k3Apo+V30BrRnPq4PE4O/+Kw8olMK0LlfjD7l1g49/AEvhMzyUTrysj9Sc3/+sJSL7sat96zN9oRoHf0eRPN8Lkiy/zTxz1/UeQ5zcc9p8dWlDz
        /rNqaCGBCFI8HjcDAFKLAUV7S59295j+COGqv4kqBsgBxOMoyQMZCgCZppr66fMH/vri2jf8tdCJbrOr7D8ep4qFMZgGaV0tFTYEClL3lyK9/ZIAXBaAErmA
        0Av3o1MzEfpB0UHqck6/+CkSOsXUSOhoKaqqS6l3SqYq1LOuAU663QX8CKKBuQ1QFnyVrKwsqUWnZEqIHZ1TpKpKqXY0U4CRNmilt7v4qVlHF/KKDKxWJ7qp
        0ikY96BDIRspduCKs+ke47R70pWPVvED0ODgIbjq7LzABFzV1BzxUjdqi6Qg1sJ4euG0e/KRxJCqn7UwjvVLJ9Rw51uvADvJ2KL3B7hhsMgrkqqPnWQM+rQ6
        0U21J0UvO87oonN2jKVT7hGUnnoAkKqLHWcUurToptqRopM1M8L/lWVVmVT/XQvgnPkTBcs2dw6+/lrI9rC3zF/hH1dwo89Mq9Er7dd9BUxwScF1a8mGk5t/
        7wRwvuDqO3EMzWjGFWhEAxpwKY7gMA7jIhzEARzA+diPfdiHc1b2XOzfLZFi/Old5zW7HuB3StiB01e2Hy/At26D5Ou3Aj56sj+zGTNvVL9pLTm9EZoFq2s3
        L4BhSAa96V1ApbKaJvjf1SfjV52kdTrOYYT6YSvB7sUIw6Qum7DwnxoNXKx1L5HL7U6302P3ugEAcUJDX45F5a6zksDmRDySATVREgopiiFEpnJWcAmPIoAY
        WeqcHIMLUt4Lxf8iRnrASX6OL3IqAuRvCXRFvNudSbuweHQrLnsS1IdRcj3EcWwQZNOX649RsB8A7vVWfBwSGvg8CVRwPwAYpdV7O5SVcvUotd477z+gWJOn
        HOq9G8wUdKn3/0HLxDT1XcojOcQfIGI8Q9LfHK+xfnDajrfXVUKlHKujQM054pgT6W/HlRzQsyNzTsDFeusDDBcebEKexeVwWW2OLtJGwn8RdHV3NEtdi7Rz
        NEtZS7RzDzqcSF78Korh5c299sSv0yPo1gZ4quGzCqBakMCPf4UGb9ocHmu9vzPOmEmzE/DWDbYpFzAN8FUmpicvfm93cNSapS3iWAtLxPl2Tfuke2RgAqvH
        PfEo8Tj7UIT6n9vlzbO544zvTIFGGqIZfVFDJmnWhyZkgj5Unzn9YSeZDj2vxGTv0dQ/NFzVHxO8exxWq5drrSANtjmiNPrYZuGiFWCbIaS+UF35eOFrBmwO
        jEMrK6ySHd0KbLxIN2c+durteG4DlMVO1T9mSCkbFMplskUcO84Udjqq1ORZ4KedNo/XHidKro9thjiZ7A6SF2Ppsk278YR2WJX6wTblxuJlYVo+tohjzYy7
        /PyzmXPAYfd6uqBsJuhDmVzSrA6lM0EfSmVOf1gTI3b+XE2dPA9cY7fnWfOuBfB6+iekSVbAwVN7uTP7dqQXvwGfnBeR9wKvPbqvGH69uKOlH5obfh5NCcqC
        i2oUnx3sx0znfz2AYt9dj6i/sR8bIPj6fTC1/109sL1TOfPEB+S/buw/3N8EdKMCnMzU0ov++coLAldpKjpjm4H4kflEZ8oEcgVAWwwwKgCRgCjBZ1gLAZTC
        BGtuHvKw3BsDD+kBuxpAdu3Per8TvoHHEHraq7BJPgz25WoXEVR6X4j1egHw83aiO3AAQ2J2zlcNVZRRPdCuoUI7I/MlXyUEVcR0ibARSPyvIHsZhlg+CJSz
        DNvlihjiAsr9nOhbE3Gv1jgX/DIgur20BskMc6LyJsq7kUw/lipNuWdXFbltmE28yKlUtJfYCdMELKWdA5QHBWvuajtxvJDbQnsp1rVDZou+9iQZTfVAjTGk
        SomgjmQs6GliT6XK6qjylxkEnezaUn7L2uq4ua2bVm/pSI6An1GsnNp8Yur6fLulDuPK9UEpwvzkQoZUiDkj8+scX3CdJJ3Ng8VsCxEskCzfCWRAIch1RrKE
        1AG3SzAfbaLVJU6IYzlgKmNeolIwZqUGJEG6bUUTA8/J2VRHXg/2njYUyQZUEkZ9x2ZfmPV4KBVlqjEU5Y9GAt0V4afiVG9BP20tN26XF2BNJGZDB4ZPLOMV
        46WoFGIpGIawZTOJrKjMiDICge682qaIREQcy1wKlvZin5VdcmMOGX3Pk+p01akn3xe0PanVbdC7gvGDWMJbs6oxG1Q8rtm4mpO+1WVQDDY3x6sz9wbi5kaD
        LNt8dIJD8i2LBoc9lBZbdH38vC3/2eHIm+nB/kRUOrUoYdzONmO2mRDyHbvLZrTRqjmjq7bummN3fuBlDVWK6I4tSIvvfnKKTz3T8BxJ6GNtkG7SHifqgGBp
        i1XbuCNareOiXwbJYZLkKxdee9XppOpizmEkfyD5bk5jWBLTkmaVtkKMXVqnJxXG4rgxiuUEfyXVX5dD6yLyh6UhjvFw9uPcE1o9RXKPL8+RfMsF5VAlCXFq
        15ROnjFt8GeVkQrb+rc28ebscWvSaSHut5F+x0G8Kyf94+Oqys+VDMuu7ciXhk9Y3THhbKZlfr5UlXw1WHKRXgjOxFrPCVtbfmja+HQXq6zIRnxnGJ2c0GWz
        UlZK7H9v0M6ujiYN1DQ1wGtnTiSiLVvu8GScDsbG0cuRbPRrhCXqmJCPVvUnl2lZ1noKbq87DXSZ1QrqgKhRL4949x36D+oksT3JvtGCOjP5dr59vErsKaSV
        VI/N3Sf2CGKXyXG4GAffNbFbVmGvU+zJ56qMU94z50Oxq7Bv4LM94XapM+OSd5WeFPsK3+fagpLNlmc8I54b7HOXi3Hz59bWTmdYjgTfwHZPR1IfffBCJFwQ
        vJOdHQo89eCpn0Ph4IFv3qeWFRiO1EWTKA3/8bLgbZQhxIN2YlR5fw2j16i3/SMpcdXjPwrjfWuUrafJD4LY3999i6yzs+d/TjNG3sKbo+incUnBCJtsRNcp
        8vuokEi0+owvZvOthHOU61UkNPWrQqq7Cj0r6HGmoeKDYGVA8id+YSRUAuYpUow0kfZkQZ++Equq6KaioW+sXGdog9xxw1o3VV1d/Zo1PTSYM4YMDDcBi4a7
        gO2UCwh0jxa/WIJlIoaDXEMUlYOLMpIlilsDpKuKQoaEGghJHWHWT42lyFCJucLeSWQwpekDsluGfEek5GCNEIvKhmI/4xOc5H4jpUL4aEnuyy7lIu0y8Cs9
        7nsLkmW4yhsrncNSZ3LqkknBxKppWrseARQ7HbedRn4ic9NFqcmNcanFK71ttRyTM7LweHNkQOrk98y3PLfIrfG3Wso9NyLXHs+uCxvj1c5hkQsJObSl0sdl
        GTkOz8gKLCNxSSoVbyD5HGBWaqIaZqWSd/AzkU3iBhTgXotlAt71Tjs+itjKtIa3Py3PMVARPolaQlGYmWVhjlnh71nMfpL7f2k69y4BjKhiUp9blfaMTryF
        G2g6g19YcsHoJVXyq8rpwGRM57TxmRiRoBUSjkR+Hl7HY2ZwPNINRBXIOwW4FO0OV8Z3QLa9hXYeoHQYHC795ehewgH0tMSgT5gvi91Modu92oLYabIPN/OO
        ne8cV35fsJBWip1ex3HMhZItdOe8CX9sp9DJXUp68Np5/+rk5Dv9FvHfQveu4DOS3f2Q+O9g1/aKMC7+3+dL7or/FQ5smbFmkVvsYNx8x9Orfhd7Cz1Cb575
        a7tH7Gbe8Zi+3vmy2FfItc3Y4M4T+5jn8vi+w/ViR6FX7Mg/XmPmvJfveGiF+F+hjX5uxkYvmf3/fiNNP8F2vjBJ7FnUgtHXEa6RWv98DsSri5pU6/Nzyezm
        y3SjGP3f/NuSJoX5N3eLmiUmtvPSTrGrMN6o/C5o/tLWomos0NH+sdi9KEcndrta9PkTu68+LPYsajTdWFxy2sS+IS1JrXb0YcgpyTWqms8Oy5HWGHTSeILS
        8uGVzErQpde/EvLg0eHgoyeIbrHhdlkkrpnGtGxZ+tfnVhwtUQfrD89LvrIDxeSPY5K6PvS0YbU5LS7opQNFWxFzB9Vv/mykmtvijDBlJ+0Fqw+L/qh9qRmm
        DkWZOhKtqo+6Vbp2Qqms0ve0OJ7DZHjN1djMrjTzVSvbNMAdEB74LKjWIYjgUg/CADmY+A2SD9Q0A9m5OaaAGlxqy9DcCdPfR50EHw4DMpsc1Totk4/+IjDC
        SnoTUK5NaTin5AS5A0lqPIq1PjXngTnAkiQJjUO+VqdC7k8/sSA2Ftlalpy/jPczNfLGIKyZJM5YZ7YI22j4n+PD3zvDYUa29TLQKLj1rbxu+Vp71M/t4Y3A
        rq/mJSf5phu51hAVZSi1pi8Gz49pA9OHALWJnfUWVKtUECksEpHHBpQV8k3FF5Q9Uzvol62k6pDINK2oJCEz5SUDEMVKSaYyCZKFyFehETWYJaq5plZmQPBc
        Jw0yOXXohx3vpU4V25yKIyIzhNc9vCyTpGOi2dIpQzlcJ1XA6QmMAIxmIfMY4QACMCIH6PPgh3An8pvC+nmWSdnacS8Z8ZUrZOSlm700gbxvPsRGg5z7vniu
        cU1rrO+4LnUfNicc2kiLKQ12c4MaUp7klWxWCTZbm2+XbI4C4jrcbX52RA6kLd8YBBE26o7jWyaHn4xI53bMTxpphwBakDn0ko/TNFtO2YBxBt9FsP+4S9X2
        PMw+IbHHkhyULCbcoJ1SqssPekWlipMCIlOerPe6yvhoYsgQMRzzAMk3kQnPe95p1/4dzN8admWEJyw0tMEqJpNuIhYArjVsMkvppsOssQfXJdKTEPuUFsb7
        7J30kZ5jhR7XLS/XY5cvLo/YK9HjuiurgVbqf5p1cTiEXo+H633HIe8dZxTPSfREiSxnHpt/ySmc8+Zx50qyE38ZdXVBO9zlvvkuodd2x+bm+uiX2L5ZP7VM
        qhsqwf1d/1C3W9brcHC9+W5577KXxQsSPan5gnpM8fTpczp6PK504YyTLl7NnqE0zL8260aflmjLCY+nlwz0nlR6ltKFFI9YTD+MP+ti/T1HCH5qsVTvzJOs
        FOW0izRz6z6j5EmUYk+bk9W8Wmv8klbnsll52awtz92Vyw/+Pi8pxWvjuvL4rq2PRHJpiR7XfC6r5ghJXlm/y+XtES7YraU3egdfuxnAtyH6D3+TQzvEfomm
        x9v9G2VPIvHRrUQLj3bw055/0k0hHnxmpJYXGD4SqYs+ojQdz2V9SRlCztEXU9/0QfB+yQvuVfRT6j1S5BcIYIdYFFLcHiP66/7KQIOKNyFzkvb7HjJPSHp0
        4oYFZzW00CQPaQUkhlus30bGCnvixjcfbDgCU2V3wNNcTxyUptQWPje8du88/x20ywhUJnPXM2JWuAurVVRVJ3uI1CAAwgAwR4VVKtRQCQSIE4BUOwAEAG3o
        gwAIBPA6dAHADeK4xCqVghgFOOU5qvSk7d9Ny/zVElrFhlRpmJE6Tb0lhVbY+FqSEyKxG7K0YxFIFcOrlFUixkBmToSM9NSG9AzPgRn7ZlWfPdFuLp8xrnyI
        uaz8//Ty0Ckp9/ozXjek09+O6EbHKk0tLX9hiBJEKz4aeHAvoFUBSZIpEWZly2jN0rKl9nMm7FLKTXUlCVlDyGt1TW3JQIidZa0x1vAIz4YZrdQsRqmrhFFp
        7X6mic5GbVxTNu4Hzm36vrJo3PeWMXcav6PFlNN282m1VLA6XLnT/MtyQM4uS/838dtMSaZsUNL5TSupcYdbi8VNphslQjAROmGIaMfnl4ECKbv2KEh4Qw0s
        CGJDsh0PpZSTtiyAsMfOtFHqpjR7TdZvqJqS3HQWI4azkQKZPt0jCb6mjodkt9o2kxZOY/N66o4mH6P9G0v3n3DhVm2f8OUadMwR8WnOLjztXb+E4HWJz5p0
        duGE05FRSRRfEUlPRjLbyLF9q4jUUhrcMWNSE6XNRotkjqiDcwDH1x29VxJ7k+jTVK/dfMRhE7rveGxcN/0o2z17XnOPWT+UiD3qOdtav8Xas9np+GIn2Te9
        6+bESdj4uiqotJFrezNijRK5BTUTVSw6VJ67WWrh9/D6FmF/xKopqr74RSMOLhD9NSWL6bTKk/1hLRCRv+3GqHDFf9HZ/xS9x1msRY+uLHqocvbYuQ8xM9pM
        ZyTkwhHcVg/5jwWdGUi685xEnfny/KeJtmqdInpIWiRcOyz0Q/gk2VceMTFmXZEvqLWnb+Yts3YUvxhJp874QrS1u+wrjs63Ro6OScoqO/qxOcsZOtxi9UaO
        GI6Ae6GWpp2Rw/FlYK3SmJnbGkblZ69ZTIWkudvmjXsxKxIrbA616KeWVtaRn0sfSpzRMArSP3ElrbHKW/enaLJVqTecAIFAAMSJGDM/gs62EE1rQDzDKqZy
        u/tBLDKjCg2t1OpurRt+2uu+a/zWsdZrbTSfVtW6ptr8dZxsVVPtNvvqMPVn4W4CBS5197DjYOPOF8zA7zzQcy93AAIu9X/DM53w3ABfbLv2Epu10ieyQxe5
        D978KLzhO86Y33vYfb3vyvYakha57j0swFXR6yTSin5YEUUr+mFFFK3ohxVRtKIfVkTRin5YEUUr+mFFdF3rC5/YjTOxEzuwA6dhG7ZiK07GZmzCppUTzp3Z
        YMEDQAPfA8oipwco3crWo/mQg5rvrPb1FR4a0pM3rV6v6+2k3XtFBsOysXL+sZ6n3DdQAejcqEWVGp7b47G580KDXg4p95SQziWvZ1/IbCuoLmJgO6abqSnU
        jKhGBdtyR7OkC5/ZRG2a50ZssyWnIVqmH2fcAaIlY1twY2cKy8U270KW+Rh9Bu5IehSqkW3OhTKa8QKdcdvVdGPVTvRHlotllcM260JSW4WaOakvq/e2GRcy
        KxiundimXVR6f/RNV31FpHVIWfpiFSwVFc2GzF+Y20WJxNLrGlidmLwAXON2efKcrIKllBXNJ1am5xVXh2zzcQLJA3y5jX4VSf/tQF80SaEaKUhbUSZ92WaI
        StTHNk3IOF2aB+S0kmxTLsrwUAtpizi2giVcfsreDl502fJeukX1mUgfqssEfag2E/ShmkzQh4qZoA9VZ4I+VJU5/WEhpkSgGWPhZyt30v7Z1xMPORxO59wG
        KB/wWqE7Zkgx+4yR2nVSO3IaWIjJEZiP4bDZ2vUikbJUZFsWJyg7rdoyf6VWkW3BhYSm4de2xKu0bPNxOG8FRHP6RHH62GaJYvWxzfDBmTTIXKUi27SLpwUV
        bFMunhJUsEWcCzoKpCDlvSjJpqtW2X3t0GCHPXDwyzrx7qMUIMmNvuWv82gWAKS7pH/XmZPSEF7fNRqo5vxayugyfGF+jKwliU3AKS//MqxPQAAAGIDNvi/P
        xM0sAMwH8ADtoYGCMx184kkIJwoGy3+56ZHV
