# Generated: see README.md. Never edit this file.
reported:
  system_identifier: "7728399081609607464"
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
  ALTER ROLE postgres WITH SUPERUSER INHERIT CREATEROLE CREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:5+RwbQS/vcGhU27m3Zas+A==$D+Ue3OSV0lwT0ufxQcTgqx2wAAP7r5GbX2NybTnfeHc=:VO7Uscv21bG7pGNkuX/Z4xJeI62Q/5D9ZaVUl0KD0fQ=';
  CREATE ROLE quorate_feed;
  ALTER ROLE quorate_feed WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$1:z+dnDalZhlfL7cdr1upbZQ==$dKOUfTihi8uQyVWfrjX3afBcyn8UNT/rO7zyYeBnZ6Y=:JdIBykvixk4ZIFrVnlIR64pNT1fQ9EZYJUVBxNWL5BI=';
  COMMENT ON ROLE quorate_feed IS 'quorate feed logs in by it; the leader sets its password';
  CREATE ROLE quorate_replication;
  ALTER ROLE quorate_replication WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$1:BXyevXRyaNIs11pqG/tq2g==$cFN52y6PlFLCYLDDmcebP7+2QSVC2CdGuO0FeuAMq+w=:boxQfnU8PMHrWuLijxZ3ELktwei6k0yRdEDA3PZ1gbE=';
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

  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (2, 'n1', '{"cause": "all nodes are reachable and none is the leader", "chosen": "all nodes are empty, and its name sorts first", "founding": true, "detect_ms": 580, "recruited": ["n1", "n2", "n3"], "promote_ms": 18291, "recruit_ms": 501, "coordinator": "n3", "establish_ms": 3993, "started_unix_ms": 1799408129136}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (3, 'n2', '{"cause": "no heartbeat from n1, leader of term 2, for 5002 ms", "chosen": "it has the newest WAL position (2:0/502CFE8), which no other eligible node has reached", "outages": [{"term": 3, "reason": "no_leader", "to_unix_ms": 1799408190779, "served_term": 2, "upper_bound": false, "from_unix_ms": 1799408183966}], "founding": false, "detect_ms": 45, "recruited": ["n2", "n3"], "promote_ms": 764, "recruit_ms": 586, "coordinator": "n2", "establish_ms": 212, "started_unix_ms": 1799408189012}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (4, 'n1', '{"cause": "switchover by an operator: no reason given", "chosen": "an operator requested this node", "outages": [{"term": 4, "reason": "no_leader", "to_unix_ms": 1799408205670, "served_term": 3, "upper_bound": false, "from_unix_ms": 1799408203785}], "founding": false, "detect_ms": 411, "recruited": ["n1", "n3"], "promote_ms": 334, "recruit_ms": 236, "coordinator": "n2", "establish_ms": 149, "started_unix_ms": 1799408204885}');


  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (1, 2, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "c9ecc348974aeb08"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "49872618fa663f2d"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "d32a023ab38d718a"}], "policy": {"kind": "majority"}}', 'n1', 'all nodes are reachable and none is the leader', '2027-01-08 11:35:48.745515+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (2, 2, 0, 'decided', NULL, 'n1', 'all nodes are reachable and none is the leader', '2027-01-08 11:35:52.688945+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (3, 3, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "c9ecc348974aeb08"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "49872618fa663f2d"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "d32a023ab38d718a"}], "policy": {"kind": "majority"}}', 'n2', 'no heartbeat from n1, leader of term 2, for 5002 ms', '2027-01-08 11:36:30.511419+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (4, 3, 0, 'decided', NULL, 'n2', 'no heartbeat from n1, leader of term 2, for 5002 ms', '2027-01-08 11:36:30.790516+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (5, 4, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "c9ecc348974aeb08"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "49872618fa663f2d"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "d32a023ab38d718a"}], "policy": {"kind": "majority"}}', 'n1', 'switchover by an operator: no reason given', '2027-01-08 11:36:45.509903+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (6, 4, 0, 'decided', NULL, 'n1', 'switchover by an operator: no reason given', '2027-01-08 11:36:45.687127+00');


  INSERT INTO quorate.settings_history (seq, system_identifier, version, term, document, author, reason, created_at, confirm_by, previous) VALUES (1, 7728399081609607464, 1, 2, '{"hba": ["host template1 all 127.0.0.1/32 scram-sha-256", "host all all 127.0.0.1/32 trust"], "ident": null, "settings": {"jit": "off", "max_wal_size": "256MB", "shared_buffers": "32MB", "autovacuum_naptime": "1h", "dynamic_shared_memory_type": "mmap"}}', 'vm', 'the settings of the configuration files', '2027-01-08 11:36:16.945+00', NULL, NULL);
  INSERT INTO quorate.settings_history (seq, system_identifier, version, term, document, author, reason, created_at, confirm_by, previous) VALUES (2, 7728399081609607464, 2, 2, '{"hba": ["host template1 all 127.0.0.1/32 scram-sha-256", "host all all 127.0.0.1/32 trust"], "ident": null, "settings": {"jit": "off", "work_mem": "7MB", "max_wal_size": "256MB", "shared_buffers": "32MB", "autovacuum_naptime": "1h", "dynamic_shared_memory_type": "mmap"}}', 'vm', '', '2027-01-08 11:36:20.335+00', NULL, NULL);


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
backups: '[{"archive":[{"database":{"id":1,"repo-key":1},"id":"15-1","max":"000000040000000000000007","min":"000000020000000000000001"}],"backup":[{"annotation":{"quorate-cluster":"sample","quorate-configuration":"eJzNk82O2jAUhV8FnbWhcVKgeDn7eQKEIpPcTDz1T-qfoQzKu1cOA9MKqWKB1K5i-16fk-_c5ITOeSMjBGdodAqRPASCNIMmMAxOq-YIASNfnVfxCAbrWgoQ2xNUCwHLwSDb1lMIECf0LkQI8HK9KBbFgk8qPjtsVtUyb0J88RTq82lVfF0WI4N3mrIPmT15MGiSLUT0iRgGr87mwiatGbTck57M3p3Nt_JjbjnGT_lcDRSjsi95PTL0e3kRUC3ZeNkcVOx70i3EdjeO7IJV3ovFi2p9g8W_8XX1GKzyoVjVnVhlUVbl7bT4ZrP-xDqoaLPQhauTOtwPVj0CbMcQ0kA-henLvcoxeBq0amRUztYf1R_JeRmp_q0Ehk5lmD_sIVN0b7JJydRWDlGZ_Nq8B0N7tNKopg699NTWhozzxzoeh2nORg5geFU5VNd1YDDyZ32Qug7qPXeUy9XzExg-ru9T15EPEKjK5ydcsLfTYGaRzKBlJD6TWs-uQ_pSlbPQeGnmoZfzcrkCO_fnrpvO6FOI2P0txeu_Xx9UO2URyRuIkuGNfMgx5fV_EBDDwfnvWRQC63-X2PgLPmG1qQ","quorate-node":"n1","quorate-term":"2"},"archive":{"start":"000000020000000000000003","stop":"000000020000000000000004"},"backrest":{"format":5,"version":"2.45"},"database":{"id":1,"repo-key":1},"error":false,"info":{"delta":23337116,"repository":{"delta":4565920,"size":4565920},"size":23337116},"label":"20270108-113559F","lsn":{"start":"0/3000028","stop":"0/4000420"},"prior":null,"reference":null,"timestamp":{"start":1799408159,"stop":1799408169},"type":"full"}],"cipher":"none","db":[{"id":1,"repo-key":1,"system-id":7728399081609607464,"version":"15"}],"name":"sample","repo":[{"cipher":"none","key":1,"status":{"code":0,"message":"ok"}}],"status":{"code":0,"lock":{"backup":{"held":false}},"message":"ok"}}]'
nodes:
  n1:
    witness: false
    files:
      pgdata/pg_wal/00000002.history: |
        1	0/1752A18	no recovery target specified
      pgdata/pg_wal/00000003.history: |
        1	0/1752A18	no recovery target specified

        2	0/502CFE8	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A18	no recovery target specified

        2	0/502CFE8	no recovery target specified

        3	0/7000090	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        primary_slot_name = 'quorate_n1_c9ecc348974aeb'
        synchronous_standby_names = 'ANY 1 ("n2@4", "n3@4")'
        primary_conninfo = ''
        archive_command = 'test -e {{home}}/n1/state/backup/owned.258a2cb4ab1d && pgbackrest --config={{home}}/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path={{home}}/n1/pgdata archive-push %p'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n1/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n1}}" "-c" "unix_socket_directories={{home}}/n1/state/socket" "-c" "hba_file={{home}}/n1/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n1/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "full_page_writes=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=on" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/quorate_baseline.json: |
        {"hba":"befd4639eb8673da","settings":{"max_connections":"ad57366865126e55","shared_buffers":"af737df2f76df49e","dynamic_shared_memory_type":"270dfabe9df986d6","max_wal_size":"2156f7ed7818ad66","min_wal_size":"39bbd16f6c008f27","log_timezone":"81ccd71aca3037cf","datestyle":"c395180dc749c374","timezone":"81ccd71aca3037cf","lc_messages":"6b23c0d5f35d1b11","lc_monetary":"6b23c0d5f35d1b11","lc_numeric":"6b23c0d5f35d1b11","lc_time":"6b23c0d5f35d1b11","default_text_search_config":"4b5f7b1fca472c93"},"altered":{}}
      pgdata/quorate_cluster_name: |
        sample
      pgdata/standby.signal: ""
      state/backup/initialized.258a2cb4ab1d: |
        stanza sample in {{home}}/repository
      state/backup/owned.258a2cb4ab1d: |
        stanza sample in {{home}}/repository
      state/cluster_settings.json: |
        {
          "format": 1,
          "incarnation": "c9ecc348974aeb08",
          "sha256": "17fadc04fd03484c787371fe6ddc6fafde482de2a387f154204196c15a6ca88b",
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
            "created_at": "2027-01-08T11:36:20.335Z",
            "confirm_by": null,
            "previous": null
          }
        }
      state/credentials.json: |
        {"superuserPassword":"IzHcOhGtWxBvaoD87HY9HJ9Y0YQCL3mI","replicationPassword":"zeqD1iUCpVq-BjEQB1d_8vXVQiPGro7r"}
      state/founded: |
        7728399081609607464
      state/outages.json: |
        {"checksum":"5f2a32f4a176fc0913cd66eaab067362a348bf1e2aae5204b63057f20d436733","format":1,"system_identifier":"7728399081609607464","served":{"term":4,"unix_ms":1799408206139.5063,"fault":null},"pending":[{"served_term":3,"term":4,"reason":"no_leader","from_unix_ms":1799408203785,"to_unix_ms":1799408205670,"upper_bound":false}]}
      state/positions.json: |
        {"checksum":"2fdaf62bc152a5bdceb65c3bd68fc17fe2cc301b596289ea991a92c07f19e170","format":1,"incarnation":"c9ecc348974aeb08","systemIdentifier":"7728399081609607464","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217944"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217944"}}}
      state/postgres/accepted.json: |
        {"checksum":"b5479f0a855f17f967092f44c40c6d41aaa891ed1d1b4894fbba54e38beca627",
         "format": 1,
         "digest": "8ec67b296289724be38a81b016462813343aa061aa79bf7b3a1910462b92b4cf",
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
           "text": "ssl_cert_file = '/tmp/sample-0.7.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.7.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 734"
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
           "text": "test -e /tmp/sample-0.7.0/n1/state/backup/owned.258a2cb4ab1d && pgbackrest --config=/tmp/sample-0.7.0/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.7.0/n1/pgdata archive-push %p",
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
           "text": "ssl_cert_file = '/tmp/sample-0.7.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.7.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.7.0/n1/pgdata/postgresql.conf line 734"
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
           "text": "test -e /tmp/sample-0.7.0/n1/state/backup/owned.258a2cb4ab1d && pgbackrest --config=/tmp/sample-0.7.0/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.7.0/n1/pgdata archive-push %p",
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
        QUORATE-STATE 3 891 4ef25303a80aa82da5b6a1c4131ae3da0b865c91df50f5ebf1849915c223229b
        {"cluster":"sample","node":"n1","incarnation":"c9ecc348974aeb08","system_identifier":"7728399081609607464"}
        {"cluster":"sample","node":"n1","incarnation":"c9ecc348974aeb08","systemIdentifier":"7728399081609607464","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"4acd1bc26f2fb9cd-33"}},"nonVoter":false,"promotionStarted":{"$bigint":"4"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"2490458.1799408185656539842","moved":{"number":1,"place":"2490458.1799408185656539842","term":{"$bigint":"2"},"sidecarStart":"52d8420d51064222-1"},"leaseMs":4674,"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"ad0b7d9b523a8921"},{"term":{"$bigint":"2"},"boot":"52d8420d51064222-1"},{"term":{"$bigint":"3"},"boot":"52d8420d51064222"},{"term":{"$bigint":"4"},"boot":"52d8420d51064222"}]}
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

        2	0/502CFE8	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A18	no recovery target specified

        2	0/502CFE8	no recovery target specified

        3	0/7000090	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        synchronous_standby_names = 'ANY 1 ("quorate_nobody")'
        archive_command = ''
        wal_receiver_timeout = '5s'
        wal_retrieve_retry_interval = '100ms'
        primary_conninfo = 'host=''127.0.0.1'' port=''{{n1}}'' sslmode=''verify-ca'' sslrootcert=''{{home}}/n2/state/postgres/cluster_ca.crt'' sslcrl=''/dev/null/none'' channel_binding=''require'' gssencmode=''disable'' user=''quorate_replication'' passfile=''{{home}}/n2/state/postgres/replication.pgpass'' application_name=''n2@4'' connect_timeout=''3'' options=''-c wal_sender_timeout=5s -c tcp_keepalives_idle=10 -c tcp_keepalives_interval=3 -c tcp_keepalives_count=3 -c tcp_user_timeout=10s -c statement_timeout=0 -c idle_session_timeout=0'' keepalives_idle=''5'' keepalives_interval=''2'' keepalives_count=''3'' tcp_user_timeout=''10000'''
        primary_slot_name = 'quorate_n2_49872618fa663f'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n2/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n2}}" "-c" "unix_socket_directories={{home}}/n2/state/socket" "-c" "hba_file={{home}}/n2/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n2/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "full_page_writes=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=on" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/quorate_baseline.json: |
        {"hba":"befd4639eb8673da","settings":{"max_connections":"ad57366865126e55","shared_buffers":"af737df2f76df49e","dynamic_shared_memory_type":"270dfabe9df986d6","max_wal_size":"2156f7ed7818ad66","min_wal_size":"39bbd16f6c008f27","log_timezone":"81ccd71aca3037cf","datestyle":"c395180dc749c374","timezone":"81ccd71aca3037cf","lc_messages":"6b23c0d5f35d1b11","lc_monetary":"6b23c0d5f35d1b11","lc_numeric":"6b23c0d5f35d1b11","lc_time":"6b23c0d5f35d1b11","default_text_search_config":"4b5f7b1fca472c93"},"altered":{}}
      pgdata/quorate_cluster_name: |
        sample
      pgdata/standby.signal: ""
      state/backup/initialized.258a2cb4ab1d: |
        stanza sample in {{home}}/repository
      state/backup/owned.258a2cb4ab1d: |
        stanza sample in {{home}}/repository
      state/cluster_settings.json: |
        {
          "format": 1,
          "incarnation": "49872618fa663f2d",
          "sha256": "e3a1d6cc70bf7e70b3398598a791db86a20398b42a9273c63ddda08c0ea5dd16",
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
            "created_at": "2027-01-08T11:36:20.335Z",
            "confirm_by": null,
            "previous": null
          }
        }
      state/credentials.json: |
        {"superuserPassword":"IzHcOhGtWxBvaoD87HY9HJ9Y0YQCL3mI","replicationPassword":"zeqD1iUCpVq-BjEQB1d_8vXVQiPGro7r"}
      state/outages.json: |
        {"checksum":"43d24fc5e14b1f6e93ef4b97e6a4744e4884c71ab81ac3b47b6ac0fcf57f8060","format":1,"system_identifier":"7728399081609607464","served":{"term":4,"unix_ms":1799408206139,"fault":null},"pending":[{"served_term":3,"term":4,"reason":"no_leader","from_unix_ms":1799408203743,"to_unix_ms":1799408206139,"upper_bound":false}]}
      state/positions.json: |
        {"checksum":"9fe7955157a8687bb60940145fe369bb4ae79a88ba0bc5b7232494e78d7d65c2","format":1,"incarnation":"49872618fa663f2d","systemIdentifier":"7728399081609607464","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217944"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217944"}}}
      state/postgres/accepted.json: |
        {"checksum":"31c310d44af71da167e71af3a3022f620709805b325812f5fd1c786ddbaf0593",
         "format": 1,
         "digest": "b70849507e762fdd5b1322908a866576fffb11760106f47bcedc32a0b720e002",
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
           "text": "ssl_cert_file = '/tmp/sample-0.7.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.7.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 734"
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
           "text": "test -e /tmp/sample-0.7.0/n2/state/backup/owned.258a2cb4ab1d && pgbackrest --config=/tmp/sample-0.7.0/n2/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.7.0/n2/pgdata archive-push %p",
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
           "text": "ssl_cert_file = '/tmp/sample-0.7.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.7.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.7.0/n2/pgdata/postgresql.conf line 734"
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
           "text": "test -e /tmp/sample-0.7.0/n2/state/backup/owned.258a2cb4ab1d && pgbackrest --config=/tmp/sample-0.7.0/n2/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.7.0/n2/pgdata archive-push %p",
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
        QUORATE-STATE 3 903 59cbe8ef37d1baa816259cf93190ad6ad3f59ea2997ca524bd30a9f922da5a38
        {"cluster":"sample","node":"n2","incarnation":"49872618fa663f2d","system_identifier":"7728399081609607464"}
        {"cluster":"sample","node":"n2","incarnation":"49872618fa663f2d","systemIdentifier":"7728399081609607464","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"4acd1bc26f2fb9cd-33"}},"nonVoter":false,"promotionStarted":{"$bigint":"3"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"2360480.1799408125296538016","leaseMs":4674,"sawCluster":true,"moves":[{"node":"n1","incarnation":"c9ecc348974aeb08","number":1,"place":"2490458.1799408185656539842","term":{"$bigint":"2"},"sidecarStart":"52d8420d51064222-1"}],"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"4acd1bc26f2fb9cd"},{"term":{"$bigint":"3"},"boot":"4acd1bc26f2fb9cd"},{"term":{"$bigint":"4"},"boot":"4acd1bc26f2fb9cd"}]}
      state/settings_baseline.json: |
        [["autovacuum_naptime","0f04c2712cc57f337295549488732c45714efa0b6a1e74624ef219f0887fd30b"],["dynamic_shared_memory_type","da212edb8f2f0ed9f78b44f0b59a261181c6d4e823b3594fb55fb171dc0a656a"],["hba","d37d98ce66668a806449725857b60cb7ebf8dc6267fbd5ab3e82cff1706c5ebf"],["ident","4f53cda18c2baa0c0354bb5f9a3ecbe5ed12ab4d8e11ba873c2f11161202b945"],["jit","9f3becba6e4b1583b3e19441dde4d59622537d9bd54a94d22262785e485384d0"],["max_wal_size","991b1ad9219c82a11099960dd861d911898946f901150e4140e91161ae1a4254"],["shared_buffers","947ea779f6ebef16d5a80ac33def38a21b923ead9a329d07fcafa9ed146e820a"]]
    segments: {}
  n3:
    witness: true
    files:
      state/credentials.json: |
        {"superuserPassword":"(set before Quorate adopted this Postgres)","replicationPassword":"zeqD1iUCpVq-BjEQB1d_8vXVQiPGro7r"}
      state/outages.json: |
        {"checksum":"826b74d777ac790b8197bc43ff26623aa733ffb3d1b9b3c40b33bc043a2cc7bf","format":1,"system_identifier":"7728399081609607464","served":{"term":4,"unix_ms":1799408211220,"fault":null},"pending":[{"served_term":2,"term":3,"reason":"no_leader","from_unix_ms":1799408183971,"to_unix_ms":1799408191669,"upper_bound":false},{"served_term":3,"term":4,"reason":"no_leader","from_unix_ms":1799408203763,"to_unix_ms":1799408206143,"upper_bound":false}]}
      state/positions.json: |
        {"checksum":"93dee4353aa41c97d6f00e37ebbd0cde612b834215a5db687c8dd17bf673c080","format":1,"incarnation":"d32a023ab38d718a","systemIdentifier":"7728399081609607464","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217944"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217944"}}}
      state/quorate.state: |-
        QUORATE-STATE 3 885 c269e3bfc05d828b4375408d5ce60ebe311781659c4f275a9a315a55ed568dc6
        {"cluster":"sample","node":"n3","incarnation":"d32a023ab38d718a","system_identifier":"7728399081609607464"}
        {"cluster":"sample","node":"n3","incarnation":"d32a023ab38d718a","systemIdentifier":"7728399081609607464","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"4acd1bc26f2fb9cd-33"}},"nonVoter":false,"promotionStarted":{"$bigint":"0"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"2360478.1799408125220538014","leaseMs":4674,"moves":[{"node":"n1","incarnation":"c9ecc348974aeb08","number":1,"place":"2490458.1799408185656539842","term":{"$bigint":"2"},"sidecarStart":"52d8420d51064222-1"}],"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"3d27f81c9fbfcb25"},{"term":{"$bigint":"3"},"boot":"3d27f81c9fbfcb25"},{"term":{"$bigint":"4"},"boot":"3d27f81c9fbfcb25"}]}
      wal/log.json: |
        {"checksum":"6666cb396bb2da2e225efa125dddb0e81837dc5ad9feefe3cb2dd738ba88712a","format":1,"system_identifier":"7728399081609607464","segment_bytes":16777216,"server_version":"15.20 (Debian 15.20-0+deb12u1)","from":"67108864","timeline":"4","ancestors":[{"timeline":"1","end":"24455704"},{"timeline":"2","end":"84070376"},{"timeline":"3","end":"117440656"}],"rules":{"text":"[{\"term\":\"3\",\"subterm\":0,\"state\":\"proposed\",\"ruleset\":\"{\\\"policy\\\":{\\\"kind\\\":\\\"majority\\\"},\\\"cohort\\\":[{\\\"id\\\":\\\"n1\\\",\\\"incarnation\\\":\\\"c9ecc348974aeb08\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n1\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n2\\\",\\\"incarnation\\\":\\\"49872618fa663f2d\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n2\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n3\\\",\\\"incarnation\\\":\\\"d32a023ab38d718a\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n3\\\"},\\\"eligible\\\":false,\\\"witness\\\":true}]}\",\"written_by\":\"n2\"},{\"term\":\"3\",\"subterm\":0,\"state\":\"decided\",\"ruleset\":null,\"written_by\":\"n2\"},{\"term\":\"4\",\"subterm\":0,\"state\":\"proposed\",\"ruleset\":\"{\\\"policy\\\":{\\\"kind\\\":\\\"majority\\\"},\\\"cohort\\\":[{\\\"id\\\":\\\"n1\\\",\\\"incarnation\\\":\\\"c9ecc348974aeb08\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n1\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n2\\\",\\\"incarnation\\\":\\\"49872618fa663f2d\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n2\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n3\\\",\\\"incarnation\\\":\\\"d32a023ab38d718a\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n3\\\"},\\\"eligible\\\":false,\\\"witness\\\":true}]}\",\"written_by\":\"n1\"},{\"term\":\"4\",\"subterm\":0,\"state\":\"decided\",\"ruleset\":null,\"written_by\":\"n1\"}]","at":"117445824","begun":[]}}
    segments:
      wal/000000030000000000000007: |
        G4gA+B+H6UbxOc4jrlYRANe8/yW2RwqNBzRPXosNq4QHGqUDWv7/+iaQ0loKBJFOBYAlg9Q3LgIkAKBxva+iNyNQoIl/SKsoDvL8lutVYgjaJAFRwHg+nHRm
        AyVK+Ic0SICA90Vy8LmUF4kI
      wal/000000040000000000000007: |
        GydCAJ4D7s6GUocUIZI/DlmECU3YwQNPZ/Y+Bptss7PyL+RsT5rCTp2TnJNzcokpxOGB2M+9merd+kox8JAIlZ8jMeCTa5/vgI3Zibrj0PIheaDM0vVSSBby
        C2Q7NbrCoJAEtspW9V+tbW+xZDadUNRTY2h4iKL/+JtGTFJiOinif+nK0nljt91bJe/UlMxYueNd/zZD6Iwzs1pSG7WmMWAERFO9IK/MGVHOEdIRRcfxBRlg
        dhlwdFG6fThb5fSyg5Axk8P/3W7BHUkcaffHwFtmowDgAAAA6n319+P6r+pEQDDQBdiDcHV12ADyYT33xA9hLQsQd+ACAA0Aps+2beYq9NI8qNGOvHrd+kgE
        nrn2+3jojv6+WPM+RwEADQCAcXAADwFbj+On9D056JoXupJCrILxzRxAM+DKDxbfEWqCPIk01OPEMaMwC9H8LQ7sRQg+10TwcecrP+HB9U4j1K8dLKC+AUCo
        APb8pAXQiCCC0QbgyPNGJ/WAcc8200eUIwSS0XsRAAAALC6ZLMICABoAAOSKwTsHptkgYWxI2sBQgV8M/JH21rZucs8egmn0Eks78BPgazCymbfhgiiQoAR8
        0MwDjB8lRHndbL1CmyJrZ6bnNwwgYDQkHUBa5etfpAuGFXFVFEJGcSizKqcRutdy/NvkMo5CHrDoJgsCccNLxEKU001WeBZguusXafl2fh/E5ZVFKXhGuchy
        EZUhi7J+hCuLEFU2LhibEjuZseTX1DY9M5tBFySesasG3aKAw3LIut0FOGqHTEA3UKmiw7prUEF2ib/e2JS4NnZ7pPyy0s42bN7zDpEqP4J/wuf1fUq596Cr
        qs/65p8a1HaomMxG/fUmiyHJht1x3jdqfSBlkkmxnBZTX6q/tBOWd17WVlvV5b7n0jxP6e5H3LkONO//ykS2kuUzwcSzNxmKWCbsho2PLMtcfgRdbCE40eq9
        CrbW274PROMiLrPrbar5UuWRyqWBaVj6Gmmk8FKzABavEpDUvEpAUvEqAUnJqwQkBa97ANTodgcjhsW6y+XT2GHIW736969+fZAa8G0jdxeO5wSKfrnnv0O9
        kXhwqT78tv2S+sced+nvwK33okf+/urncAkAoEx3y/IzfnPyYVX2ho+XQgUWEDfgAoAtFsyy2W8LyMeI3TEhgsyTrpfXGUtP3GVOmjJHnCxuv06qHAvIs0ti
        fcy6JMn7Ug6ch1GvlDCMigtezF8SM8VJHHuRb4I+TTLs0UlOV8Vukta0cDN6StzrjBRHF98W8W5KszuP0twdVTu9Y2KutSsKRStysdDOOIWCFu6ChFPbt2JU
        51devSDzxPDfSuVPSEIMb7xwE9MttzU3uYxX8PY9q5OCEWMbXQFcVRbt+WUZscmoPyueCBtfWKxdx3i1oPgIXJpy6YcxarSrwlrnwwQSC6Zf9t0XGmXaKwJA
        F2Afgol1cyWX1/r1yzJiK9+wL3F1rC5bP0++3nXD0+/jQb4frbtiWUSupr7iVcwQLK5dykUliw7bXdcbNEVu0Nt9M1LcFsT7iaU40aoPDS/9yzyt2lpk83ic
        ZxvRjhnxLJ1Rl6oO99/0/DPVUvZdd/5he5f/mbq2/LYtcZkOjMP+RDJrKFgRbXL8/zr9n+mGOmiUfxiGhNI/wV6Zxvbc5uTDq1/Mmqt7sD/h59XleP7rv64H
        eN/y5mYlwFN5X/4lIKA3XEcRMCAL4g93qxWqAEA7R1kAAQSA0QYg/uJ8kTTmi7Q+X/CaxzWeVOsdUYwYxpfKiPOUBMMfEgGfJvCAh8/THJrxl1h4PMnwIwcM
        a+ql/XwR7GJmVD2+nY8N1rgPK9Axag2fMiK9BM34Swt4PDnnR2YYxpdOEeepCQx/aAz4tFFWMGyMAL83qjhTgkiaMOwKAGYYjBzXM/eULnHhJSCsrhFYWFOM
        HyBb0PYTdUKlO/kPoqUqQHvPha0SEh0v1sjJ2WNU08uh9Z4XHdpkonxZ672w9/046vPaoPVeFO4U4dJ6Lwm3fWyWLllpt7awE+nojZrn5VafHGDZ3YahalX2
        bR37Qlc1yCssgzovklyZXCZSy9JcGiIX0WQi55hM5AyTiZxiMpETTAbjuJrxA6jt8jkyfb0LKkInKgwUKA7Ea/T7AU8bqzLnHlbtSiRiXzIqh0E08ndO6AMq
        f2K9pH9Tl4ziMgsNMDiAo3kAYNrHRpWoYRMN/f0T+qjKXLQbMykURANvddHBwYsGxUAY7chW7lCbHiXqe7uPhF5lth1EPbWnTcjz9j5bhI+oKxe+Ly4AthGp
        S1Yl6vi7HuV0ZqsQbxMpb7+oaPVxLlpnOz2PMiizZdhbi3Csaj2ZJQJbyXLRjIuyXYPCeaBEQlH9xLx4I1eyNBUsq2gh6yahYFlUrRTlo4esGoQesmIQesiy
        QeghSwahhywahB6yYNC6Gz1k3iD0kDmTULAYlS1FOeghMwahh0wbhB4yZRB6yKRB6CETBqEnKm7jSpQPRMgVqYo8LuEypP6LvfNhEMXcPSDDX8ZuBRl2JKMl
        2UYnQuHAMqMiFaqpTdYhr2OibSjaarADGQaUisKuf9VBB7RFCBdRKG2XgVDJKB1s4Lf5ywEHENIBHAARfBTc2ZsiPOYT1GJOpURUlXnqKbskJF7IVEu161W9
        Z19fOy39o5+SfP5pIFwKFdPrOz+xKaAdMlqwu6YCxhRB5f264nBTEIWx/GOCjMgiiCITWWiJPq/rQ/CBiYDnAd8FLzxQAhF4MfAkzvNxm217zvPNdUR7a9rc
        KStXFU496NqqaHvaVaXP3ujaMkPap8+ZYVsHRyfJ9z4bpxwqnVpF7cWQ/q3x+f9TNPNPNo692Z84zRO65FO+tbsTOfZNNdanXjk0y4vbLt9z8REIIf4GLLXv
        6w5bjUM1Hl93BF4GkA1eBDzAxMDrU28N8HRnh87zXhynkl0vwPHKlVAOpsr1ZDAAScWUqUpBoN1jVEDoUCmGoupxT5lWmw8tdq/fGIm4rDaAKS2MIHVBPky6
        Vta3QPGV7Tlfq5pA1tr7h7XjECkqObsAgHFl7M+LcIU+raidMfU/0xUJ2Kgp5b1TQjqFuMuKaFK2cVazCAqQ6WAMRejmo2nC9ab2v7xW6bYsPwbt+O5jkKpx
        euTlUo1/dxqMa35+LKgHiIAw0sRFJ4VJvH/I01nTIjk/lKpo0amn0emW15oTrX7DL48s7moUUxTGBWQNHtolj1+LtG+R8inKrSFzK4h9kT5D5RSa4YAVFL92
        PwJVD968C8DcWCEtoqFmrGRnxAfnO+k8B+b/1xmLogKsVwSKFAgYB5L631fqpuq9ltG15VCdguIqbcqfroEPrAw72ACoMQ4rkur89SFwbuz3w0O3xX/f+yjg
        YCJd7mfkd01vcTCxp1yXnv7r5V3/3VyONjhk1euKYeevm/uufJqOc3NPscXUlbJZ5iM+xLtba1pjIjIVyzQJTzHcpBmIBuUr1T4AFnHrP2K8eVhEvhnp6YH3
        i4+WHzpFFkR/pKKu0g5/Vqijcs2tG0VbByj+eHtS+bnSNQXz9koH1JBNdteXR+DM2On90K15dqUMB0UxtafGuPhqgdlf/wA=
      wal/000000040000000000000008: |
        G//EUQTOA4SS/ednVcCNcXY7bVv6xmNHIdXkRvCzwG58anrLAsVFEAkaS2MMUa31ipgdLOwBFwds12g4OZgrOEJjn+SSBk9z9vP27W42uhESgmYJFaixu9lo
        7zgqIlQOAqQQJOGQGp9fzrV12p6aUENTdfxvs3x7o3aQSNpbMlWRyJXISGQkMpK6SGRkZKbqy8jIyPZGRrY3vfPjt9n/ycwA064AVa4SuGZ0TZGl21W6A73y
        bHYknWYJyZBkaFnlqTlP7MtUJ9e2H+LpSboSPqINQqalzV9EUiPTCgfP839Y6tzZ+Xse/E2nWkDirVBpxLt9yk9rYBNa4HSqlBOzbo1iAYkFLMBRimjg+1p9
        P13ixLwPqGX1GJ+Rk93Co2zHj8tuxaPvBEVPtXAIJxAeIx3+f0tfqUdf496ZnQID4P47q13XAlM6QPF/u3rr0hrKCapli+apWT+lFWZAAwgKY5qgUZj//7lX
        +/JLr5T1jFiSAmGQnM27+T99kHZJSvkpU5I/JrVZFBqFK4Nap5gkgdCTc9NTdkJN2BkzeP//xg/uaZAH+gV3JsPMg5hjCDVwiudff0xPex+FEBcKOjH7+RhE
        GXPsBvGf33RSS02BzBV4HpmzvM/oWnRsKO4YkVJOo0kljuufW3/kwQIAIOD+Fxa8+XVmffWoA4BAAlQAAGAdjw0AWAVg3rYnvINuAAAAXLn2uyMQwOE5ahNa
        QR3WL9WmOSoG8x7QAQArApf6B/HMBx/5BlkQRrNG8lUgvuC1HInfFigHBADYCYCjVSv/Rw44iLYxdMMU4ADIBoACAIC197WS86+GbfAFCImVAPDF4CMMFcg7
        KyA7K/DY+yBKGstlp2adJm3T8XZ4YqNRUJm26FUMkbHScjLIUApyMo8FUtJYiOYyV8+O/fS1nb6Vow/WLtNRdqw1pv2dWgG5Tvf3P9AqzC0ie+LaxhpLBhmi
        fpjHALBUkekLK4XWFk2ol0F/U28WBTXd1X9D85haeP7wauOpoW5Od0wCt7juKHdwijOtZFAHu39P7+f6Uh6tkKWksVyaqU3WadLN6RRvhyfKNFJBZboxvVAx
        REaelnMyyMASmJzMI223i/gE/RmKEdABeje6xgBXDgAAqTFAvRGHNZdZGMhgV7xjlMorBqKrPmUcTqLs1OVV3xTgtST+0vlTpEbhWZfDjscYAy8f8NJKlHl7
        3YsX6cO2p8gjaPhjIyRctm7V519eaBS2lC3JhLD5l4j5Oe48FX9t00hteXrLRhcHPFS+aTLB1YPeIQAeOArPHPJsEuf+olVcxnyfPFmj20bvXX2qPc493wOP
        H/DEShy9e/WJui59vms91MdeHm0438l7j5DE9Y7VR3Eubh+9qw/jnHpbutul6a3pLufQW9Kdzq43p53Opjex/XjrzjbMjb26zqo3rG7DiXp9utVZ9Lp0izPr
        tWw+yp1NmI5ecSbdsLoJKIT/P+wWHvrF2q8e5LNLBIb/PUV+eUVyNYS2YeeBYXX3cwaGdUWrrjuja/U+d687xuqihTumrXqPu9ulaC5auJQ26V3uTtdNY9HC
        dWtS73C3uy4aihauS+v1tqQOslIXd7fyJwzxsjW6ZaE1eou7mZ9hWFWlVdf9rDG9yd3ovqWyaOG+1Qq9wV3von5OedHCfa5lep271n3IyqKF+1BXaIfb4N5m
        WdHCva2l+n/X7l5lSdHCvaqL9X+uzT3PwqKFe14X6Hq3zj3JvKKFe1Ln6lq3xj3M7KKFe1hn6eqkDrIyM+5a2Q7D9LI1um67TtMW13y1seiUtNlt1Mna5K5x
        9zKxbOHu1Qna6JLudh2XJt3tWqIJ1+BupLho4W7UK7Xe1bkNjC1auA0a0VoXd+s0lMbdOg1qjat2zfiLFq5ZNV3lYq5B1TTmGlTRKlfpqikqWrhqHaMVLuqi
        OiqNuqiO1HJXxnIIhUULlgEKijq/urMingx3K1kImYf9PvWNT8Y/l2WwZaiLA4b80MUCysEdFc1fVesyDzJ7R1eLGLWSMMw7F8ySjB5dyRiApyItr+aouTqC
        4SuJeJhzLpizpWB0JYWArIq0vJqtZupQvCuJeJhxLpjdkj+6kiGA9Iq0vJqlulQiZyURD53ngjlNckdX4gGzw1WPVzNVu2bhXkkY2s4Fs1UyRleSCRAr0vJq
        hmpRF46VRDw0nwtmk6SNrsQJMFak5dV01aA2LCuJeKg/F8yCiKMrsYJZ56rVq2kqryb0Kwk995+A9UcOLABIEADgFDBYFwczOxkYRldiBDP1HSM/cTUVZWYB
        uCSxhRD/1zQAt+4AAPgjP/D9lk939eOlmX8QzP9b4hO4GvsC8IfmZ1eVHajcQGUGKi9QWYHKCVRGoPIBlQ2oXEBlAp7yAJUFqBxAZQCq/1+9/+r7V8+/+v3V
        63/q81ePv/r71duvvn719P+6fv7fx9/0Pzej8XdhWfomvxyPrPKJ8Ofx9ETJgSRK4oiQ9xhj+MNLEqfhiaqbEq2/8NhnrkOl4VllWK0lJXN8Ml1uCq0h6xE0
        wCQJqkcX2aPrTk57WFWRVlv5BYfG5vT5f8cdp6pK6ewl9rmSCyfFM1i1Ql2Tk3PS6GsEi5Yv2OfjOXMZ6nhJa6BX301rD+Z55Xqv1kGHsJIwXZHq0uUpny5L
        ubQ0ZdOlKU2XpEy6OCXJomFOES48B5MuuGtevst5PmpJxELn3RVHF4POxTjG3DHBnI+Rk/nhouiZfTDrgbo4OmYdzAZW9NsndIsz4+fAzTMm866wPlVJp6ds
        Om1wSTSdmrI6xeq63pmMi8KOSQ/oxyjHvyZA54llKy3mCSjrOB6FHeMfMD40w2cXtNH72VltJUEybsu5pGTL+deueuhMnHExKMVV603A6JVbz0H0ivSs2zWP
        Pcf75rSGX/oNPkmkkZRLwymbhMaJFFuCLg4IfCznGaRznX+iGcc+TtuDcb49yKzyy0ngzqn2oFSk1VY6IbM8Pzh2lJcnGnFbVLyF18bU8raqIx2d8umolEtH
        pmw6IqVpYcokBeNwii3DXRwwrCJn6+G5bugdbnkDV0O4wwKu8tmDOu8ejMvbgyCNrnEE3Dk6P2YPq0fnIzsgT72qhYPr73lxOcX4flVPmp2yaVZK08yUJBkH
        q2CL28UB6RU5W5/Oda47uvkIrpzswbu0PTjn2IPFPrrGALiTauts471UKa62oVbtG/8MfiVBKqZcaklpak6Z1JSSxDi6U2wxuDhAX5Gz9eJcJ0wcfZxuD9bx
        e1DH7cE4dg8yU+g5WOkFzAyrvfPxaotKVg8cT34KfPqpifobsOb1pdZPexnypx7f8sB6BZj9PaiHz0q3YzX4HbACg86yqZ01JPRzYkemaENNpppOVeWyJGKL
        tHlSJotPMyQP+K37Ry2wQQIRpMHBQQ8AILscKLsIubkXIj9HeJ05b2f41uAg/HEwGwUA+W78lt4OX2qccn2i+oUy6Mt09db2B+2PB47+waxy0hG8zjMjmMC/
        93N73nhcAE4IQEXTlUwl9C/agkTlaCu7/Jsf5NseQ1q5yKLS5K7LDNrjdGgTMtcszf/cH3L/h//0Ew1A3CKLTEqsYpYDqJd8njFh+Q+a47RoioyK5THKvYob
        N6dpzRDQK05qd/7LCdI4WL1Lo6afZlyAkxr5nTjiujMZrOIbYKPBVjillZ4hQZ2SFCbr79xelPYfAUGdSAePHHHdesQMcR1FnYhHRzn/Ykw7TJEAaAfiagPf
        oCyOxnVB4kqhHYhVKan8lxPsj2MAbUO01tP0XHTYdUz08AOAuHrRNsSoXinKCXbH0YO2IIL3sYYKQ3is9u8EcOP+pZ3nZs76m5704pSFWfW7xhgAZq+SKmM1
        C22uh+C+o7yzhPR9lYgdE0nZlZDYzrLUzWlGqj9hUxttdcVsM7al0RUGEbOP0Mbom3nhWYVkPU6N9U0KmSXXJPom4saSZs8izP3CiUxQfaIOkveI8aV04y4Z
        UtEIIM0GzeZrMQCQJInkkyKE5NxKbmrFjCGxaYmUkXJDDqNKXX/ouqYCk3E6gaUr1wNoDGunHmhrLTfvX3ZwJBlzgcOhDC2c0pIQB4KZQT9U4HEvUwk8UKoV
        0Q40SQ7fORbyJypH9WEVyjYVebQWlZHCBW2LK6cbHxb6hDJVDgYzD/2ULNX/0OEXcKp16/OckAZHQR+aunxv6ocfa2GqGq3T7U7TQvvUPjiVbXoixKOVo8Pe
        JHh2FiP8WXX+cOCxPIXOLKr8sGkPpTqry/eF1QvVlRf0xojlOKBJ8g1bkf0DKTx8AkhBpv4uKWna/XH+c1Zeuu0j/rJgoB2XLLftNUWmeJo6Q1G6yQX+a00O
        tYMN3FcxcOhnF3cz0/4Fi7ZHla5/0YZu9mK2mZoD1i/zomnURs1Ns40xJiFxTBchBCt3DGA9+DRziC3eR5dsMivjlLjkLB36KRftVYC3RFZ7kgusZFzwtN7G
        NNa4FD6ni9z5xJ76SFyYxJje9EtqyE9IOrSJe3rA59r0agNBRalztdBES83SEeWyTTFPG5TlGYEwHZQC2ofD1F/7wmnA/wt9IVnFEuP800OBg5GSn9Gkjx5S
        cvZ3VEmxPtXuopXowyGf+dLcNOsY00unf4kHx5wWilMWEf+00wy0tRu1kzXnUBi0oCXkAjTNpt75hQSJzp9vVaQl3VH/l+jHAiWoJKVM08Tp50H3c9N3Pxp+
        KPeBTdeb/PRzql/cmyv4HJWQto0azvsGwr6aojX6FMrnyXB4noayHS709qqsHQhlrk+droSmKMkxG6/EJe1PhbSn3pMKkTcJf6UEg+3XNS9qYpux/k6+D9++
        jihXSJcLE2C/uUnRScC3YUXulZqs7p9ymoexgQ6QMz1Gg/hlTafR7LT+kLZkPzUfjAzrg8fe4bTmyzxwqh0MxqcY65t0nuu3532+9p7/HsDZ2YjSvMidTeyJ
        W93m94BOdeCxsUhzyiaj78iEbJ7i5y9X+YKeOcwX/EFNDgQzVX1LKCwFwlLIp4HO5bJff/PgeDB0vNOw5jX79M9txBKPfLTPJKhuQUOzfKzj0vGZZ/Joln9j
        qn5av7iLSkFkQOJyY3NXvnA7IP0IWdRj5Lv6Bco95nqIPuy6huapj0XCPvqRM1P1+i/6VX/y+Sv+pPqUpU91QOdnWb39VU8DvlzaocVkGm2eKq2bfIPnkvmV
        f6G0QyMMZ23m5qYQHxl+TmPkugz3upIwV8mLScNB7hCqZ3F0+oBrp41obs7+LX1j3enlzbnbDAjoliwuMhkOUyZ5OC8pYlVRrfqXqPZrFiWQ0XSoi+iPrRNs
        1Ptabr7PbgCNboZi1g9yQEPZYNfxrscyzlCt+q/B7D1bQsGgeqTvnSquxV7KxyyD2gOqQ4JhgMbJxMX+i9yYcxX31fCcZfbKwhYuk+xGtUjXb39xbUhmB1Av
        /yiO7c9cDn11y6A44g19g4wn+4wjf5zprhaLuSMGNYgDvdYn9yxhGdR/oGrE1nv4NzUoYwIX1GI6+4X5FrpNR6sQrXdnG6hI6sAH3Y1vWB7Os89uPqMzZrOu
        KYohptuB4uYvbQqLPt0yqAqR+v7kl0D2XfYlmfc9qYdGyG7/1L9+Fq/Mi5mej3zjEOKljtdiuvW73+T5lHfQN9k7LiV7nc0oydl1m78BnCwr6VxPfD+n7+Cq
        bt9r1LaolAob5TKpByRikXuFAr67eB13nBxJrFzaV/ltn2JJTGZH9bWQJBMExPGMjNkr0PXkkuAPsK+6VxICRg+nGUbv0zd7GsuDLZK/LMPBa0NKG2Qj6Aas
        IFi3HOHZjMF1fSmMLH+lp/WAyIOqFtCCAVkGAJTjUKPuNSf+JmOOCdR0nM6CuZgkHh8c3ZEH0S8cPxVK2hkEkH+kShWDEV3Su4rxv2gmfVALxSq6buF+AsP9
        yrWEdysWFg7xeFEu4Qr2Bg1hWmY0RPNouNIny1FMomA5AGzw/GAjxDTsOVLZ8zYAwLScaC+Yhsa5dlp2tBd7D+lPe59yiPaSMZ+QJ9rLRu9e0zTUWdvzGNxM
        KJzHek8bKYsetK2kWm0RKLloFhnocRHNHsythgOF7dTO6HPwNHN3sljY0oQ8q9/n92maprWcacK9CGrWNUXZo0iVpihrlKjSuzQOZo53AWP7CTvM9DcPk3YP
        e6inKPqoEpgJEHz71yh4kOILyn65tBwNZjR/ezJq8JtRJvf7duAv/XmkuFtAA5b4RRTqROnqcLoE7CG3vX3QcO3QExHRlWu2Scjj+8MhJRDOlR//JfQgPCsu
        0OmIHssD0xxBHuhwnOqgHciu+i81y8GvCHeDS8t4oVO7IMthaBsePfCbJ5RVHr85oDg8+M1ispxp7VnyyzYDGqHCYjbzKigCzDpGJ8adMNWwsJhM/J1hyJth
        lgVtQ0Z/us3Q3ueAv9eUYFgllEEev1nC6pPmZzYYrIvfVDUmpGEDRM8Efs9VQxsejezj10yhLWjt2d5mTGYHUO/QZmnzutqnhoNoC1qNyN7mjXw54NIR/ZYH
        LhxBHjh3nOqgzWjmzz/1U5IXfwPsUNWQHNoJ4M3Ty1LV+rprgtcbT7nlVC5SsFfNy2vJz29zOaI2vmU4Cj6/G5u3Jp2sNg7xH2AeiRGbx5DLdDePJfjEHT9V
        o3rWhu40/EH+4IfbBuxrKb6/eL071sv+58tnBK4xsx+gzEG6Kw4ReyEfKBIAWznAZQRE0le/y4ANAhijG+Siz5dHF7UM7HYAqgVAQduf2ZKFSJc7smDhekgC
        3dyIbIsEmgJih9oGRHmb6I4XwYWlT92t0EIZ1bfdGho0vqI4GU1gaZvrENbxviaQuuZBcy2K1GB2WYbYFdj/flWsLyY8mHB1ICojotvOItI724l/kvIu0juO
        UKUpD+yWFredDgkS3KTogNhppwRU0dUh5VHDWti00xeFXIntKk9PjHTEejtPxlM9TLmocnIxnch0LNDEnkmV1d0S9RnEcEGbUzt9dDSpUz/ZPN3Jj0WUUU/h
        tlpu5rFa27IkvN7LYjjJwvxShsxoxlcUt+NIbEmS1eyIbEGZCF6QvLvC+MghxnVZ8sbVWXdNsBBdRy0VOM49OTRNzUGuSTBmZQeSIPtjyjTtkXLhde3ozViX
        8jC/EZLYX49eXVoJBhkz4x4YxvqxqOz2RDg1CAdKghPp3rhQX/U0kR6bG5Z4RE3GGIRrRSOdBeG3dDOXyJ4qj60hUNmtqfBdCxARA/i2oKrzZp6CilcUkvFf
        7DVpT6ae/FCwdSBkcNPvC66PN6e9My/x2HR5cYtrLSfrZ9tpHLHQwaXZqyoznuc59QXFh6ZsX4WZztReKEftOTN55fRf1Vtj5pKN3LLwe6O05v3LxnwzbSWm
        7hWXQs0Lrm0588A2VfsozDktrRs6p5ENVpKuM51vIWnW5lWvtG0jlj4CVvLKtk23NCY6I0ZllB8tLZW8V3ukaUx7Wguf5q0vDvDW2RVpG9pitvXE9VWTDtRg
        LM+4Yk/eGO1NHW2/jdqF/ENIuecVuE+LttscDCl6Ue1tUqRWUA4tkhDctug8as6pmS+akj125t/59HPzm4ulnDgPl8kG9pFw/+a9Eb7F/5w/uqCtU3MKU5qd
        Gw/mexfXnNGqYAWlpbAaWPjMws+v/Dfk+jlTQ2Xp7VZo5kyvIjOyIa5BRp9UtybvZGapIZ+YexMRlVsNvt15P8Sai7QW6cd/DXHE0izkWAdRUr2wqv5ovB48
        jbTPJgRLpUhZahPefb3jo3ZJPJChzlLJoNnibboDk81ifyk1Mf1KICX2C2Kv2/fwsL5M79S+G8bAjp0VNxerTfYv+LgVlaZufvZpBvx3X3f/ZG/1DjFV+mG6
        KyYpSsi1Rzw0IhIQD7GBzKH1bdlDowslRJIDIiUN0UcvJXlD8FX2pHjwqZe/+Fs8Eb3nuw+ZVQ3mJeqZ0wxr5tNVsdcyTsqjNjFagn+FjzKib3tXMOKaj39F
        mBxa42yHSX4WxCBXum2x1dX+/3lrQ75a54nRr8H4QsdyO0a0XRHdiolEax+/RaK/S16Vcn2ExKZjPaZ6rdE/RCeZzt4PSFNEao/4ykWYNFikSCvRRNrTBf30
        X5Tu6a1lc29dc9mwEY4DkNtvs5jVGOuaHrV0IR7j/kNeVlCxdk29gMruVpIVSPB2Qf5NSxFj00xZWfI2evUI2XUSMySshrjUicc2qFGFnNLjygseSUYY1oB5
        ShmGW5L+uZTQnPiG8W42YmvoaiOrJ0K0orqVt35kW4Wo0sHOgCGHMG3mKl31ZERhez4jljPO7EwEoMjyXWA/8itZWCqbmn45bmr5St+0WrbKZX3CDZ7EIdkT
        P/CcD5xH51POd7LAPxJPP+6dTBiT1f3zkRs5Obax8+PiUqEvuHoqD5BBKZUK3QyHHOAVrJss8ApW/iL0CdB14ixcgN/JQuXK4GWayscgpdg2++7nFdgKlCYe
        yaxAkVeeZ0Hscija38t9VnRZmBb9lwCEGEFYX8oU9a9NP48apFyCf8WSu8bva5G/krOBqDa1UzfkI0QOVkpgjNoOdFLAQ/DJoD5AjADSXgRwGQ/4/Hk/Arzq
        S6n2dMaO4AXCX48fIDCAXsKY/oz9qtjHFvoC5ypB7HGrq5t9T9X1TKp/2qXUtJth3wfvkYobaM+iKVWlCT38cfaI9Tv6i81qmZ6oV9xXGrgt9iZJDewW943w
        i/tYf2bf8xX/ze4vHdY5Z7gnIHazgUz302u+lR0oDQoDIc+3alDsY98Lur+99VUxVcp3zekIhMQU+1xIl3rgHrG7NCx2F+f+s4fDuu7dddn9pQp9bs7Dw2T+
        /+92UfoE1/PStGz/sk7UX0r4TcyGz98G8dSy55s31LaT+dkTdJPY+H/Pnys2Gw030GnhiDvVc/zx2d7SwU2mH2Oer5VO82PzdB/4VOxbRu274+90nO/Zd+qV
        2f5lm9xnZyq+LjE1sjPj4cwUNE2J32jJHhxdKFUtHCcpBOWkQ1ekC9HxN3ePP/LaRPSj1xH7TIba5ZCM1XixSjn6r2+Z1bBcReof/k6K1Jw9Mv/YiPWyeJhN
        6tWUjODAZ1tVipi3MKP1z4pWbotz4imVHCiZ7ZDoY+qn5ph2OJIpxnSkdvFIGezhpeI4vzcJQquIap461bw8lGa/LnONAeqjplIw39XPiMO3hzPkaka8oGLA
        6ixQUKSScSzDt71Pz+cvr9YIPh5NfjJgbud45jJ9DBgrk5sETG23O5e3GwiKhpGRdBjbDrcuL1sAWJEnLfEY2hY3Kv2PPvMiJg59W++8vj5ZX1gwJBahzTpR
        a0kFIlyi6E4eHHNcHAOVCnSPHiQGvn3ez4gdVb9lvzAmEbj2KT+uY6FyXZxOGHaY9rHt8K8NzJ4F2nL19C+2qqkYMnoxMTQPlRUPTWOlJJ62Y6FvZSQxkSVq
        bCIxMw0VQ2j0lJJMldMkLzGsQWMHHsu1ck2t/EDw6iqNyoXt6Oc6t73IRQWKZmwJmSaCbqG4nGFnw2zhKWc9voRVwtFzEAIgmAUtIgQGEAAhqgD6DvjH8PtB
        fyqc3+a5KV5ffMWFHj6DoFdae2UK+tBzP9cYVd2tJB9+cfO6ynt+z+bRC+K5TVTMeq7q2WiBFJLcixRJUJQ2V5UUXwnybx/wPDu2EFKNNxliaeBkzpKFdohw
        9b6dCSPbHQAWY88dj6jZOl/e2gHhzFyCxwFwUpQOSa0lbWf0qfNy24x4W/9DYc4k9doi9gpEuT5/T9h/wscJgUaKAkQPODKViSD4/A7V9l+suBbsyuM3LjVs
        4SOI6tJm4gWAa5HdwjH2rYZZE88tJajfEFOKSjMpdaAU6t9V6PefD/P9quHoCooDEp00XEM3UpPjq9tgfD5hIBjkB97zGQYmucRDEp3KGKql3+LjmnAoHOIP
        VRSk/z7u1H2vp37dFvuFAeWiEuBT9BUuNe/Xp5iWjWXw/9WjDwT0Az4fP1AcMAyselU8ItFp2SOWCa3HzW53+gFXuvH4HX6dhdvDWK19inxtxEZsjPBMrj8c
        PLL6N4Z9ffmXKe24S3fQz0X7F4n3qQdL92ghSWYYbZtI2fMr56RgutT86WKmRWexzX1NLUWpoXsKOGVPoLdIN+JLoYyssML3hnS9Nz6SvIfm/0YPDV19keRP
        bniCP9wvHFHl6leER5y+/3HiUYnSyfbROeFAzvjRv5LUGF/nT3+5N9cd59HP5pjaBvMuJuqZnzDWnz439GvGSXHriq1f+VH42zCffpX8P117JRb6HQ5AnVc0
        kiC1RuNfnypjbqBCt0ILzG0rf2Sew/pa4+VLFjVmsQkBsglICGpx/nagOa3NuD64a2MLS7nqQ/BqPYOQqMRs4UNjTh0w4/9At7mAprxqzmi2EmueOkLVaGoO
        sTUcAIQBwKuo8BEqPIeKQADi4QDWAQBwAOA2PAIHAIEA6CRpCcA7CEIlTrUUiHEANfVVqvRUOeZ2qSZmVEjNXIx7m6dN/cC8g2MrwfgWyxsT02dlaScngHtG
        lElWuWQGMsOJ5OpAW7y+M3DvtLvmJU8ar3rqpxXrZz3F9f/PrY80w3JftkCrRXrHu8mp8ekm02Ya3I8WImo8KBa39unUXClJPivJrIIJag19yxLlTNjVlJuW
        JhKzzfGg7po2fxh7uNIaiTVG8EqC0V5qOcpeF0aTdXuH/caaLHNNWfFnPlD4qams+JN3whtcP1Ix6wuq5weLVJ3+X7zm+d3YoycVl/ZP/T6T8lkdSkb7iGuM
        SRfqrdZJMwAVQjAR4wQktbORdHBiJjoSmOLrHedFQcZkgE/vgtg98S6FsVQKVesqUcNMib80lBUTlWSKZk8NYiFi3QCfHr1fTzp560I42H4p/xiNnnDe1qZC
        rcq48esq5ud4UHyaV+2nw+LTQnin+KzbrgrbNV9eE1H8ULI0HemVAxPXZxN4oTrucdNu3szYitAyWe3wU8lBN7RfeoskDmTYAUTvTNrL3AT6AzOgeh70KULf
        xd0K30cf5frmL8r2exyjiNhvWbBS3wOhT+Z+HGl+pHrd+wFenOYZ37bElDaKFt5OVhqJPI22EHNzct7ffr3UqbtD53ipcHeyYi0bBTw4gnO7xGiqYi/NkY+K
        ci0QMYR5OAZX/C92/uOO095K2bhf9uEm5/qFH2bnLJua8xifEKgEiSEeyzAfCGnEkv/uxW8kNr2kiJ7NScZH5+N/4O1jv3jSxISlFt/VZs8+xRfm3df6xQGa
        3fpFVvmJX627tFNOXrouY2jNpR8Xh2rxCwtyOHnR8AXuM2yUauJCplJYy7lu+srmcbWZi3uZON5+05zmF29KJjdOxS84JjuH29FvRbvT52xec0u/8sdsS5XU
        HzZFka0mfXPbB8QcAMQjIOzaVTRazLb+J2jCRoCye90fqLh63AOGDbfBy+2FH8KBS67vfeuD+hbPF8xtrsm49Xw7iObymaqizi7W/TpcSjD4Y933bDevmbHv
        EQ/w1wzoP8lFIPhjvf/ZPZ8f/jDlQjnQQ7VJLxXcsHh7/S+fpP4te9AH67lPRrZ2D8jLf/MHYATbGjslQhLFIYnikERxSKI4JFEckihugqbfu53NYrqFIgk3
        4hjqug7J9fiIFaz70xZZN5lxad3JzmvYUWQ5CtXqr2wNtWWHBPGT63I47J8OqXRLlgMVqGuyg1Rw2A29UoGM7dZkmmy0WB4/GFQCIdPwU3HlyUNmCdhjL4nf
        RhViWBrIaGIjRB0JFcFvg4JDedMazS6K0hBhOzPLehBaL1+ORoewWMZvQTWcz9jFb50yebPAVNvcDqQKmCG/eWXKoyBZj7pfhjYvk3ZxlbXB1nDwm1MmKTU/
        NALlsB75zSqTR8C2tRS/qQqVWx15G1d5CZFTIq5KTlADylYN9B3mz+4aJfKggU3asB6x9wVgTcAfDGmoAWXVG2hZleRUsB7kt64cpsz3bdVhzhS5Wg1UFpjR
        uhmSF3kJ5ZYXv1lCpcvjN8XkSibiNpIKid+MCuXc2kL6RRSqQ2n/PzXVwHm/EjqUC3a4IfJguxvIA23OIA20OoI8UHQFcbDFDeSBZsepDoojk6ok3/cfrdzt
        VXO+HfEX+HyaJiZjM4R+6XZQvw2YDFmA8vRj1nkiZYmI33pl1B9RXyCbEYuI34IyCbRIL405Eon91pUD64aG0Lw8oXh5/OYIxckD2cwOoP7BbBsdrvL1z+oH
        j2Tu1i+qS/+0HBy5HFWV8AyLu5IXHdOMIjVSv0pVOOOjlf9trVHbw3YDK+8Oj4rsoARJevxDXxAoBwDSuNwTe3bMHYx81XhgFsuPUp6v8MJiITJKErOAw2H+
        ZcgfgwEAnMDUczvODiIOABYBdADpOoGMdq984hOwgyVf8uL4wr8=
