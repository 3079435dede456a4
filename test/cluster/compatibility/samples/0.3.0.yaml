# Generated: see README.md. Never edit this file.
reported:
  system_identifier: "7728397620595275888"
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
  ALTER ROLE postgres WITH SUPERUSER INHERIT CREATEROLE CREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:KjDjJ/QFl8K5KZcvezbD4g==$8iF3Ex7bQovAYl1BDTMw0egTL4ZH0/fpOUv7asYtn9g=:7EP9ScgW3RxO4g5zlyISEBQ4ug9CQot186W2fPDNvtA=';
  CREATE ROLE quorate_feed;
  ALTER ROLE quorate_feed WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$1:zlrwdEcUQyXqvgJzn0JPTg==$9zCb5tkiT3QYb9TzdS/1ORAmEbqxI9YW7b80y0xjP8Q=:b0msYatGjORRf3rByjIfZWjN4DZ/PpnhUoI5FkPV2Ks=';
  COMMENT ON ROLE quorate_feed IS 'quorate feed logs in by it; the leader sets its password';
  CREATE ROLE quorate_replication;
  ALTER ROLE quorate_replication WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$1:mgn6HUOfL54IAFubCi4BVw==$Ruhin3susq09ov37m4R+fojCoMmt81qf7gLFzci8EGw=:LZF9fc380lx4rEeLms0WGLbMRm6nktjb8jzLp1g2cZc=';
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

  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (2, 'n1', '{"cause": "all nodes are reachable and none is the leader", "chosen": "all nodes are empty, and its name sorts first", "founding": true, "detect_ms": 694, "recruited": ["n1", "n2", "n3"], "promote_ms": 8486, "recruit_ms": 466, "coordinator": "n1", "establish_ms": 3791, "started_unix_ms": 1799407790332}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (3, 'n2', '{"cause": "no heartbeat from n1, leader of term 2, for 5005 ms", "chosen": "it has the newest WAL position (2:0/5031150), which no other eligible node has reached", "founding": false, "detect_ms": 63, "recruited": ["n2", "n3"], "promote_ms": 451, "recruit_ms": 481, "coordinator": "n2", "establish_ms": 242, "started_unix_ms": 1799407833323}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (4, 'n1', '{"cause": "switchover by an operator: no reason given", "chosen": "an operator requested this node", "founding": false, "detect_ms": 436, "recruited": ["n1", "n3"], "promote_ms": 407, "recruit_ms": 673, "coordinator": "n2", "establish_ms": 273, "started_unix_ms": 1799407852853}');


  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (1, 2, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "25e970624a77ab3e"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "dbf4565500b173a1"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "15da33928b13f67e"}], "policy": {"kind": "majority"}}', 'n1', 'all nodes are reachable and none is the leader', '2027-01-08 11:29:59.570031+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (2, 2, 0, 'decided', NULL, 'n1', 'all nodes are reachable and none is the leader', '2027-01-08 11:30:03.943825+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (3, 3, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "25e970624a77ab3e"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "dbf4565500b173a1"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "15da33928b13f67e"}], "policy": {"kind": "majority"}}', 'n2', 'no heartbeat from n1, leader of term 2, for 5005 ms', '2027-01-08 11:30:34.422781+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (4, 3, 0, 'decided', NULL, 'n2', 'no heartbeat from n1, leader of term 2, for 5005 ms', '2027-01-08 11:30:34.741891+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (5, 4, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "25e970624a77ab3e"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "dbf4565500b173a1"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "15da33928b13f67e"}], "policy": {"kind": "majority"}}', 'n1', 'switchover by an operator: no reason given', '2027-01-08 11:30:54.155602+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (6, 4, 0, 'decided', NULL, 'n1', 'switchover by an operator: no reason given', '2027-01-08 11:30:54.679877+00');


  INSERT INTO quorate.settings_history (seq, system_identifier, version, term, document, author, reason, created_at, confirm_by, previous) VALUES (1, 7728397620595275888, 1, 2, '{"hba": ["host template1 all 127.0.0.1/32 scram-sha-256", "host all all 127.0.0.1/32 trust"], "ident": null, "settings": {"jit": "off", "max_wal_size": "256MB", "shared_buffers": "32MB", "autovacuum_naptime": "1h", "dynamic_shared_memory_type": "mmap"}}', 'vm', 'the settings of the configuration files', '2027-01-08 11:30:21.894+00', NULL, NULL);
  INSERT INTO quorate.settings_history (seq, system_identifier, version, term, document, author, reason, created_at, confirm_by, previous) VALUES (2, 7728397620595275888, 2, 2, '{"hba": ["host template1 all 127.0.0.1/32 scram-sha-256", "host all all 127.0.0.1/32 trust"], "ident": null, "settings": {"jit": "off", "work_mem": "7MB", "max_wal_size": "256MB", "shared_buffers": "32MB", "autovacuum_naptime": "1h", "dynamic_shared_memory_type": "mmap"}}', 'vm', '', '2027-01-08 11:30:24.619+00', NULL, NULL);


  ALTER TABLE ONLY quorate.leadership_history
      ADD CONSTRAINT leadership_history_pkey PRIMARY KEY (term);


  ALTER TABLE ONLY quorate.ruleset_history
      ADD CONSTRAINT ruleset_history_pkey PRIMARY KEY (seq);


  ALTER TABLE ONLY quorate.settings_history
      ADD CONSTRAINT settings_history_pkey PRIMARY KEY (seq);


  CREATE RULE deleted_by_superuser AS
      ON DELETE TO quorate.settings_history DO  UPDATE quorate.settings_history AS kept SET seq = kept.seq
    WHERE (kept.seq = old.seq);
backups: '[{"archive":[{"database":{"id":1,"repo-key":1},"id":"15-1","max":"000000040000000000000007","min":"000000020000000000000001"}],"backup":[{"annotation":{"quorate-cluster":"sample","quorate-configuration":"eJzNk82O2jAUhV8FnbWh2GFAeDn7eQKEIpPcTDz1T2o7kzIo7145A0wrpIoFUruK7Xt9Tr5zkxMaH6xKkJyhMn1MFCARle0MgaHzRldHSFj15oNORzA4X1OE3J2ga0g4DgZV14FihDyh9TFBgovNYrlYLvikErJDsVnxvInpNVAsz6fbldiMDMEbyj5kDxTAYEjVkCn0xNAF_WkuXW8Mg1EHMpPZh3f5Vn7MHcf4JZ-rkVLS7jWvR4b2oC4CuiaXLptBp7YlU0Pu9uPILljiXiy-XW5vsEQhHoUlHopV3IklOF-tb7AKvhXbL6xBJ5eFLlyNMvF-sOIRYHuG2HcU-jh9uVc5hkCd0ZVK2rvyXP3R-6ASlb-VwNDoDPOHPVSf_Luq-t6WTnVJ2_zavAVDfXTK6qqMrQpUl5asD8cyHbtpzlZ1YHjTOVTfNGCw6mc5KFNG_ZE7xNP65RkM5-uHvmkoREgU4uUZF-zdNJhZItsZlYjPlDGz65C-FWIWq6DsPLZqLp7WYJ_9ueumM4U-Juz_luL13y8HXU9ZJAoWUjC8U4g5prz-DwJiGHz4nkUhsfl3iY2_AFxctbA","quorate-node":"n1","quorate-term":"2"},"archive":{"start":"000000020000000000000004","stop":"000000020000000000000004"},"backrest":{"format":5,"version":"2.45"},"database":{"id":1,"repo-key":1},"error":false,"info":{"delta":23336675,"repository":{"delta":4566107,"size":4566107},"size":23336675},"label":"20270108-113007F","lsn":{"start":"0/4000028","stop":"0/4000498"},"prior":null,"reference":null,"timestamp":{"start":1799407807,"stop":1799407811},"type":"full"}],"cipher":"none","db":[{"id":1,"repo-key":1,"system-id":7728397620595275888,"version":"15"}],"name":"sample","repo":[{"cipher":"none","key":1,"status":{"code":0,"message":"ok"}}],"status":{"code":0,"lock":{"backup":{"held":false}},"message":"ok"}}]'
nodes:
  n1:
    witness: false
    files:
      pgdata/pg_wal/00000002.history: |
        1	0/1752A18	no recovery target specified
      pgdata/pg_wal/00000003.history: |
        1	0/1752A18	no recovery target specified

        2	0/5031150	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A18	no recovery target specified

        2	0/5031150	no recovery target specified

        3	0/7000090	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        primary_slot_name = 'quorate_n1_25e970624a77ab'
        synchronous_standby_names = 'ANY 1 ("n2@4", "n3@4")'
        primary_conninfo = ''
        archive_command = 'test -e {{home}}/n1/state/backup/owned.7b1468d4e329 && pgbackrest --config={{home}}/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path={{home}}/n1/pgdata archive-push %p'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n1/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "wal_keep_size=1GB" "-c" "max_slot_wal_keep_size=4194304kB" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n1}}" "-c" "unix_socket_directories={{home}}/n1/state/socket" "-c" "hba_file={{home}}/n1/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n1/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=on" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/standby.signal: ""
      state/backup/initialized.7b1468d4e329: |
        stanza sample in {{home}}/repository
      state/backup/owned.7b1468d4e329: |
        stanza sample in {{home}}/repository
      state/cluster_settings.json: |
        {
          "format": 1,
          "incarnation": "25e970624a77ab3e",
          "sha256": "0eda792b46bde4e90315bb1cbeb0c5a5f1e6e38fb59b8592c15ec9e5aab3e2fe",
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
            "created_at": "2027-01-08T11:30:24.619Z",
            "confirm_by": null,
            "previous": null
          }
        }
      state/credentials.json: |
        {"superuserPassword":"bdXu5BSCZkrOSm5G4ema1ZtE4doILeBS","replicationPassword":"SphFf6-dUyLvv6c63eoZiCbW9W8mXAZW"}
      state/founded: |
        7728397620595275888
      state/positions.json: |
        {"format":1,"incarnation":"25e970624a77ab3e","systemIdentifier":"7728397620595275888","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217824"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217824"}}}
      state/postgres/accepted.json: |
        {
         "format": 1,
         "digest": "aa2fd3743b995adba850a513bbcf6d7d9831d2a79f2d8efc75284eaf742a1de1",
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
           "text": "ssl_cert_file = '{{home}}/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '{{home}}/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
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
           "text": "test -e {{home}}/n1/state/backup/owned.7b1468d4e329 && pgbackrest --config={{home}}/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path={{home}}/n1/pgdata archive-push %p",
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
           "text": "ssl_cert_file = '{{home}}/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '{{home}}/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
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
           "text": "test -e {{home}}/n1/state/backup/owned.7b1468d4e329 && pgbackrest --config={{home}}/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path={{home}}/n1/pgdata archive-push %p",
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
      state/postgres/slots_of_leader.json: |
        ["quorate_archive"]
      state/quorate.state: |-
        QUORATE-STATE 3 889 58aacd215fb41b3953daf17d8ccb4b4d4eeed14690a303a3adf26b4ab7551e78
        {"cluster":"sample","node":"n1","incarnation":"25e970624a77ab3e","system_identifier":"7728397620595275888"}
        {"cluster":"sample","node":"n1","incarnation":"25e970624a77ab3e","systemIdentifier":"7728397620595275888","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"a0c2b2ac174e2e79-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"4"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"126843.1799407829860529080","moved":{"number":1,"place":"126843.1799407829860529080","term":{"$bigint":"2"},"sidecarStart":"ed14c1599ccb527f-1"},"leaseMs":4674,"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"c370590b93f96648"},{"term":{"$bigint":"2"},"boot":"ed14c1599ccb527f-1"},{"term":{"$bigint":"3"},"boot":"ed14c1599ccb527f"},{"term":{"$bigint":"4"},"boot":"ed14c1599ccb527f"}]}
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

        2	0/5031150	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A18	no recovery target specified

        2	0/5031150	no recovery target specified

        3	0/7000090	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        synchronous_standby_names = 'ANY 1 ("quorate_nobody")'
        archive_command = ''
        wal_receiver_timeout = '5s'
        wal_retrieve_retry_interval = '100ms'
        primary_conninfo = 'host=''127.0.0.1'' port=''{{n1}}'' sslmode=''verify-ca'' sslrootcert=''{{home}}/n2/state/postgres/cluster_ca.crt'' sslcrl=''/dev/null/none'' channel_binding=''require'' gssencmode=''disable'' user=''quorate_replication'' password=''SphFf6-dUyLvv6c63eoZiCbW9W8mXAZW'' application_name=''n2@4'' connect_timeout=''3'' options=''-c wal_sender_timeout=5s -c tcp_keepalives_idle=10 -c tcp_keepalives_interval=3 -c tcp_keepalives_count=3 -c tcp_user_timeout=10s -c statement_timeout=0 -c idle_session_timeout=0'' keepalives_idle=''5'' keepalives_interval=''2'' keepalives_count=''3'' tcp_user_timeout=''10000'''
        primary_slot_name = 'quorate_n2_dbf4565500b173'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n2/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "wal_keep_size=1GB" "-c" "max_slot_wal_keep_size=4194304kB" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n2}}" "-c" "unix_socket_directories={{home}}/n2/state/socket" "-c" "hba_file={{home}}/n2/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n2/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=on" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/standby.signal: ""
      state/backup/initialized.7b1468d4e329: |
        stanza sample in {{home}}/repository
      state/backup/owned.7b1468d4e329: |
        stanza sample in {{home}}/repository
      state/cluster_settings.json: |
        {
          "format": 1,
          "incarnation": "dbf4565500b173a1",
          "sha256": "c2e170186b311f492f71eb4701dfc537c017c98a3b5b8b01d1625f2a9467cedb",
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
            "created_at": "2027-01-08T11:30:24.619Z",
            "confirm_by": null,
            "previous": null
          }
        }
      state/credentials.json: |
        {"superuserPassword":"bdXu5BSCZkrOSm5G4ema1ZtE4doILeBS","replicationPassword":"SphFf6-dUyLvv6c63eoZiCbW9W8mXAZW"}
      state/positions.json: |
        {"format":1,"incarnation":"dbf4565500b173a1","systemIdentifier":"7728397620595275888","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217824"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217824"}}}
      state/postgres/accepted.json: |
        {
         "format": 1,
         "digest": "baa34911e18660479cd3bc11e1da1860616bea16723d411686d3d4bae096ff24",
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
           "text": "ssl_cert_file = '{{home}}/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '{{home}}/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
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
           "text": "test -e {{home}}/n2/state/backup/owned.7b1468d4e329 && pgbackrest --config={{home}}/n2/state/backup/pgbackrest.conf --stanza=sample --pg1-path={{home}}/n2/pgdata archive-push %p",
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
           "text": "ssl_cert_file = '{{home}}/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '{{home}}/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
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
           "text": "test -e {{home}}/n2/state/backup/owned.7b1468d4e329 && pgbackrest --config={{home}}/n2/state/backup/pgbackrest.conf --stanza=sample --pg1-path={{home}}/n2/pgdata archive-push %p",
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
      state/postgres/slots_of_leader.json: |
        ["quorate_archive"]
      state/quorate.state: |-
        QUORATE-STATE 3 901 8e25eb62a475f0b9468862bb45d26ffb212c348cd101e6aa0f1ebd5c33db752b
        {"cluster":"sample","node":"n2","incarnation":"dbf4565500b173a1","system_identifier":"7728397620595275888"}
        {"cluster":"sample","node":"n2","incarnation":"dbf4565500b173a1","systemIdentifier":"7728397620595275888","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"a0c2b2ac174e2e79-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"3"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"121222.1799407787624527803","leaseMs":4674,"sawCluster":true,"moves":[{"node":"n1","incarnation":"25e970624a77ab3e","number":1,"place":"126843.1799407829860529080","term":{"$bigint":"2"},"sidecarStart":"ed14c1599ccb527f-1"}],"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"a0c2b2ac174e2e79"},{"term":{"$bigint":"3"},"boot":"a0c2b2ac174e2e79"},{"term":{"$bigint":"4"},"boot":"a0c2b2ac174e2e79"}]}
      state/settings_baseline.json: |
        [["autovacuum_naptime","0f04c2712cc57f337295549488732c45714efa0b6a1e74624ef219f0887fd30b"],["dynamic_shared_memory_type","da212edb8f2f0ed9f78b44f0b59a261181c6d4e823b3594fb55fb171dc0a656a"],["hba","d37d98ce66668a806449725857b60cb7ebf8dc6267fbd5ab3e82cff1706c5ebf"],["ident","4f53cda18c2baa0c0354bb5f9a3ecbe5ed12ab4d8e11ba873c2f11161202b945"],["jit","9f3becba6e4b1583b3e19441dde4d59622537d9bd54a94d22262785e485384d0"],["max_wal_size","991b1ad9219c82a11099960dd861d911898946f901150e4140e91161ae1a4254"],["shared_buffers","947ea779f6ebef16d5a80ac33def38a21b923ead9a329d07fcafa9ed146e820a"]]
    segments: {}
  n3:
    witness: true
    files:
      state/credentials.json: |
        {"superuserPassword":"(set before Quorate adopted this Postgres)","replicationPassword":"SphFf6-dUyLvv6c63eoZiCbW9W8mXAZW"}
      state/positions.json: |
        {"format":1,"incarnation":"15da33928b13f67e","systemIdentifier":"7728397620595275888","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217824"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217824"}}}
      state/quorate.state: |-
        QUORATE-STATE 3 883 e46d075630f3ec7bd161ccf1ad769b1da33da993ab0b551d474772dbbeee8257
        {"cluster":"sample","node":"n3","incarnation":"15da33928b13f67e","system_identifier":"7728397620595275888"}
        {"cluster":"sample","node":"n3","incarnation":"15da33928b13f67e","systemIdentifier":"7728397620595275888","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"a0c2b2ac174e2e79-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"0"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"121196.1799407787140527788","leaseMs":4674,"moves":[{"node":"n1","incarnation":"25e970624a77ab3e","number":1,"place":"126843.1799407829860529080","term":{"$bigint":"2"},"sidecarStart":"ed14c1599ccb527f-1"}],"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"f9eaec4255ea617b"},{"term":{"$bigint":"3"},"boot":"f9eaec4255ea617b"},{"term":{"$bigint":"4"},"boot":"f9eaec4255ea617b"}]}
      wal/log.json: |
        {"format":1,"system_identifier":"7728397620595275888","segment_bytes":16777216,"server_version":"15.20 (Debian 15.20-0+deb12u1)","from":"83886080","timeline":"4","ancestors":[{"timeline":"1","end":"24455704"},{"timeline":"2","end":"84087120"},{"timeline":"3","end":"117440656"}],"rules":{"text":"[{\"term\":\"3\",\"subterm\":0,\"state\":\"proposed\",\"ruleset\":\"{\\\"policy\\\":{\\\"kind\\\":\\\"majority\\\"},\\\"cohort\\\":[{\\\"id\\\":\\\"n1\\\",\\\"incarnation\\\":\\\"25e970624a77ab3e\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n1\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n2\\\",\\\"incarnation\\\":\\\"dbf4565500b173a1\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n2\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n3\\\",\\\"incarnation\\\":\\\"15da33928b13f67e\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n3\\\"},\\\"eligible\\\":false,\\\"witness\\\":true}]}\",\"written_by\":\"n2\"},{\"term\":\"3\",\"subterm\":0,\"state\":\"decided\",\"ruleset\":null,\"written_by\":\"n2\"},{\"term\":\"4\",\"subterm\":0,\"state\":\"proposed\",\"ruleset\":\"{\\\"policy\\\":{\\\"kind\\\":\\\"majority\\\"},\\\"cohort\\\":[{\\\"id\\\":\\\"n1\\\",\\\"incarnation\\\":\\\"25e970624a77ab3e\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n1\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n2\\\",\\\"incarnation\\\":\\\"dbf4565500b173a1\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n2\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n3\\\",\\\"incarnation\\\":\\\"15da33928b13f67e\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n3\\\"},\\\"eligible\\\":false,\\\"witness\\\":true}]}\",\"written_by\":\"n1\"},{\"term\":\"4\",\"subterm\":0,\"state\":\"decided\",\"ruleset\":null,\"written_by\":\"n1\"}]","at":"117446080","begun":[]}}
    segments:
      wal/000000030000000000000007: |
        G4gA+C8O7GafrUmE4RnFlOMIgGvexzowUqiBJ7QWT8XXCWT+36t1x6Ejq8KpK1PYVkQgiGSSAFiiyrv6SouADACc1WS5Q6DHHO+QhDRo8e+yUQrBliwgBlye
        NpIY4B0yIwMC3nheknWjfM1E
      wal/000000040000000000000007: |
        G2eyIxHCxgFs8EmTIxHCxgEUQB+K8NcH3BgC/9Aq0hmNCCt0ED13I/jiCF5FVZUVunlFwo/jz9GoWH2c76tNOOkJr27i9zdCkll44GlO3//3LzkudrEmIUAO
        8WJl0vrNmafuUFPmqTMXRibmdK5Vgbnl2jI3/SQSmVqQyJMvV75EJp2JYl4hk75xL5EnkUlHMlHIk8ikI8+9b6qvz6mrhyV3TKlVKaXjKBGSmU+BMgH9lvM+
        ZRkz7J3n/znU+7I25uR4NKARCQY0Jzi6fsEW1QpYmsLdRP1rv/+dPz86Mn3nJvAjCl6S+D7E92F2QyVRItM1/kTJlORDc+3/kQRZNOQtRGKyUM59dhsQ0F/6
        b+/QwwHMBDBYsVaCysGAlIbR9F9Fcvn/cfB/pqYu8SkMMfcIkwoxFZ3MvyAOR+N4KSh1LppIzJ+dYVrwApVJKsTEXWAWxAKkYs6VndtYplLuXMXUu3TpateR
        dKT8nvtzUboTBHbjfv1SP5anVG5LEqUO34Ie/8YHbQeJPOpj3zEMowIMC8PYStqyNHVj331aoJguUi4RlP/16nydlRuljelOX8ram3DjCJDx2pFhAWEvsebh
        SRxQwI2ikvTf9y1gfeJCA4AbAACwpP+Heau3nfkAwYahwEEJb4MLQBR644Wfcnt0QGxOGABAAYClK3PxxqhcHyjhy1ft9ksiEL7iD1/O2HTc0n/lngAAagCA
        VnADrgBevevidGJdsPfLy0Ato2HlAQLkyyH7e/3/B/vEYIGRKrRyAQAvKwAA4MfCKx2gCjsFtrIB3u6aEa7oyoVxXTOC3TUjbJcAAACguGHM0cFhBbu9APCt
        AhyYDgA8mNYCv/pBZpDXAt94MYHvdeN3vrVu4JCEbnADMDF69cqIVTjNvYl2dQvoQK5PAOQ0gI4iTQfoy544trIBfuy0VabzQevNjerH9UfyDbY6VN6N6Qyy
        56o9hwCEPxKfPmCJC5CwXZBxAUwVkE4A6Zl5LRer+y+8GXDmg48XQLodpJUy+SkYwAMkyIc00GgBtM1qUHk9wR0UpfGlZXlxOQkgYCvIuAGarij6ifToILZb
        FeisPaIvTt+CXad26rvJNxftGXMzxAWFdALdCnLvnsWuANgS7JN7wYpUcbrwOEJ2s5+W4rRD5bbHLblgiJOp8hN7bT8ezrUyIr247fv4QnivS20sr5LSSfHE
        AGBE7HtjDtqnDlDraP34Dyqh9UHw7Hek7cfjvZH7ZkWCbVccdKjdKiM6PwF8/+sXNURrj54BYN2Oq30ysD2gxWQ92p/eVFkilSz1338O2+ZIdTJpLQ8YrvWU
        bpg4UF1/ytcYiDB80VXxeKoxle0I4MpvXvLY7HPmZ4KJf7xJy2d1LLW4/l1S18tm/HISyfGsuKDp47+ZlwBmjaiRibdXzqZ+fP89XTYfE3TDo5BdP4DOcmvx
        Zi0UoNzSxQtKljrvtGAhLCIOpm/HDKpkRx5fwknKe0f6Ri2/NJ8TbJNIN7O8GCCunl50Hg3t33ffU7xUd82byY5yp2rtyz7aMt34uQAAoEDtNpk2xxF9kMnj
        P/6nQQe1md3azhPP2TVZ7kmPTTIdmp69qFe2Y+TPfW6lOiY5n2TPZ5v1vru8qy3S9vmaM6GIXG4Nqma0Yt58aJMdlty0/dJL173cvEEl5w48L9Nmnp0MepY8
        pcsdirpJsE2JnFZn+VwRHf9WZ+CWrdnTYBihiWwtno3ICKjYnyZbzW7TqIoc/GVj16HpMuh4VC92HZsGfzLbt1LD3dPUjS2a+x91WktidLQrAE7SpcHP6sUx
        rjt+c16ursD8E7p10mXzM+DIBnJJhxLe5Bb/0yKwe/ZT7YkRPF3fXhsAhgKHJdgBdn8tPTM58ytYJj5Oi8byb5x5UenkX729BJfzHpnsCHxbMPHbAPtYsKdA
        1+3OGGi9+A+usrgvbny/uF/qhNgOd3EcebWPrt+DqZuPWA9WwXPYPi4Wc30uM/h2cCz/sTpPTs6uTn/o5M7M6nh+D63Q05CxPgoGd9997udU9V/TtcoyvBAw
        rCXaFzn39I31cKLX+q6RuRV+CHoa0tHV2fvshtbkdzob3mRzSN4QffUssGlj+YoF2CBb5S/sXgXHAABLjt88BbCHPWArG8DpqjeIPU4J+yBAvO7cbmuUdZbi
        aYGa+xlmOU0AXDeeKyAPBQR3GRi3iZcIan0unJJ9bLZ15G4AFgwY0KBi8jAoZwUBENxxYNwyXigongjU3GOY5YQAuIY8g3IId33C/03jGPqRj+jZOcMAIOUA
        M1tHmVAMmOf5QG5FhcByK4u2L9QLnvKwJiiiunAaZiwP0OzfuaYIq8bbauZCP4fdXYj0/mPVMD7bEwXp/bdyvbNmfRSk9z/LOkLJkd7/LfvOshUxsOSULrmJ
        RNFa7f3iM7D0gwWnzOW0plJdDdsWlNeRj+lRyyLR6ijrI1Y1mvOtwEoWZQRWIMoILEeUEViGKCOwFFEGlNRog16BClH4yQpgfaKjADZuwE9R2dtv80sNMnUT
        b//gRAEJRxTBuB/gJXPJm025XE0pT86ktCq2v8Jx7VO9wHxPVhFc0SCPCmKzQkVjZduhGrOUvOHGSBKWVUpeOSqRmuoToG43G9+zrIrkjTRb+Mh2WVaF6rqj
        EnszqoeLWRWIS3GaLa1JQlW4aKyS9k1YW/TI1qyafKQvQ8SCacKPdBaISD0a2dKqlIB5G9scI0tY8XPL1I/4EOewO+4NnwSw5E05Ylfvv8SClofAPiEsTEHR
        jfrAgZEQHBgOwYGhEBwYDMGBVggODJR6cRToD8GBvhJoC3k3ClsO9ITgQDMEB+aF4EAjBAe6Q3C8uMyuayWowSAlDvbGu3YYEWfFU0GaD4dO10OWPtgeb9Kc
        oSrEZr207mCfM2+QZoNXfXld4t4m3JVm9mN1k66y01hJGmh2moPhOkJpYSUG3DxQUowsZdVB3Ybk6ekOL1jxyi3rvl93VPIhaLzeZHJ9jXfJqdM/Vl1AXD/M
        tC5HOOiJ+a3HM7uj7Q4pfHjzvLIuOK7zmhuZVzdyNc+7vx4/b219OdbxfaPVWsaPsseVlg7fkXa/4U+Pb3D6+vulqMfG3VCsBsI5NBjuI0XDhBdfC7E+sQTE
        wgEAbAcAALDttgIgVgIAiAKioOQyUROBXp0mywsV0Ul3DIq7+oYTaJjJNIA3DZDNA6ZxzpnP77x//tIdWw6SXeUylebWHsF5LJeDA8Wt0D3k68wz7WhoQzHt
        jls897wLtmMDC+3p+YTp6Xrp1O17d/fN02qr9rb2YoxYPnB7PWybuOdoWiVbdYEQm7yc2KALV2oRxZZrv+rZ01evVaVcpQUoHKXPwR2mvPvVaOZ8iWXjQ+rF
        1KeK0cyhUWVMm+hvEfdJ8RzdYSk+zCNdcq4Nl+xIaClGHTUlANHOHpCjaxN2gSsbB3f0PxY+u3c4pRKKTILHEQVh2a9CMeeern5J2AvqAokBt6v631R1joXT
        FWefMzMopCPgsa/1Ksm0ZkwOtymX6YmgRCU36BvDfiNlWdYMJh+0Qgccj740ovGFOhf6Fkx839sTHXvpi2RHy3byZsdiqpoeQc3S3IBZmpED15cYB0evfn5d
        yBSxMm3k3CVqJ61mgoDrNXMq9cmheQFbp5pFHOclfiyw+Gm95NyqXO5D7GpKIsMnNDKeTiGZfcZaP0jgTUUtedZ6B+g7u1MpM+CFU5NYVi4KEdXNMQysUUNC
        PFXWh3NGVjcf33z5C4UNmosYm4FWUzWfb3A3e8AL5WdlnGBPL9HhAHEneW0w0t6zBAVRNcgcDdPQQbuX28nXJq4t22Ml2C8iobYdvYuG85CyOY42twfNlNTQ
        AJMjitoIsQKk1VEt/5SM2p5WL8wpY0QFdXyjMUSuLMReuUV53JpxYxQx7wg+agKDPOb+3XmimbNmK+VCkjXCHySvb+aQ5ePNY7g1oA1un7nw5Z1fHS1+0DSV
        EId6jzsvqzs/3Vv8DGn6WdEfEC7vePBaPSrL259oR2QWplStYtbl4B1F5uDuJujVusbIuYEzYobuOrC7CQG8H+3jhhSstKPqTksmkozepsEcPSfEcxOqtIfV
        8gmymldLaYrRE1utBQ+3NLJFNUG7yq9qPhRXC8VP3BbGgw5q4aNPUuiZkYX1zb0F8kPmc8e4kbk0nCn2uHOnpGaI5TE/3C0mGjooik80ok8XjeWjWyH/kOpd
        Z3qabvrPb2zZMUCWLbqFqZL3ufvcVdl8UBPElSvTDGmkj9OgAbiEGoHrNW6EZuxxd62vLnf0QyVL5tIYT4enwom0tPNjSDk3BxoJqgosemWPi2AJiK8HADgI
        dzBaINgjpjYKWiwb81p8L5aLEamKlurNYCX7SNd+prBFmMfqu4DsTGNksoTtMw7ukwthBJly49+qB9Drw8+GGRvKoJ3K/tKzdxmNxBZgeZW/ke3bgmaaDdce
        YPMxw+JroUwaE6017yGiQ/WiUthObh9beGocm4e5q+6Vbc4004xNMQbWhrkseoZz+JhrOD8zbLeh3KlJrZiOHPb7462zmg3XLmBzMRU/pMY6FMty8K/MOpd8
        MlroojA2B9PiB/XIgWR4O2hURJ/dnfy/P5f+8Ok407DZmAw8ILvwvDnTjP1uDGwWJuL7aYjG1rbVqKNr/z0Xwxycyj7PlScNuTTr9MMXwToK3ADLgFv/v3lx
        EgcA4Lw7Fv1LKIKeVwSAZQDAo8N53gGw9LLS343rBjdAAQSgx/IbNK0EvK8qp9D13aiRZwo8ZcjP6Bm+jew8fv0JDdNGrE7PkGt+Uxt4Ih292A+Ne5MLk8kb
        RrxmFrj2gtR3LBic/El/KD+sWN1TfTxDmyq6SMAB7rW++bdLcLrOZ45LrCBUITzb2VP6JfzNlWgdoRrhx5tW2EDoi8BNXwoyAuoRjId9wpnX2kJoRCAjwEJo
        RvAROq7PAwCgaGynYW0/WE2oHJKyCSOOaT7FEQIE8DH3tfP2Pck8p+jncO0j1X1QvtPiOZZT2kUAdGx8CQCAezesfZ8A/MZQRzNFGW3D/i9QAsAxJrBkLiWl
        EAsKXz8eYAIvgMwwOPt4AABzQGTVLwRIAEsAAQDyAQEAEkBK2MbpZH/aVSvnI69VLxzThowYxjXoJy3WWPeLX0zCegKqo/iyoDcpJSYAABoEsSsyNE7ErjRA
        4H6U25bq0OR92Hn6gvSSoC0LWH2DY7reg/AhHQlW6zuCvspgdWP/Z79lruryUmqiMSG+MHjDxvrGt9qjB8t/dYwyocGwQFuhSZh5A74xgNczWO1o2ELNwKYx
        KlSKMtvbG1u8qK1+ZLGauiGmHOO6g26DDKFqgWotFpASZUYa9ColVs2GduQ+N30YI8aCa0VdMpqeercXJmzOY1V1eK8484l+atJ2C4q8P3RW9oeMAswMU4Nu
        rLLZnMcZruGLECpV28Y6g4lYxZJofZCPPAwxYPnK3vYdMJ3TBqLaiJ5CtLv4sQB3kcLY9wsarPxvwWArHTGsbLQMsrK805WOCFYKAxf56as6WFnerhpuVzoc
        ID4teZ6/eEqsZLQMsLJ6SVJJczdhxX8L+tOk40XMZkdH2EvINgeWGqVH2f7rLFY0So+E/8AKR+kR8B9YwR43e4AHnTCEL4hrYhtYB4dnLHMS50mBJRcOEuZp
        32/R6OEskTP1FUtFFaLB4nXHmvQkpEUWQPB8Dg4ZfiAfFlaIAgteiZrBVYX3dAq9HI2ShZ/0snMdlvlOrL0X+LWXigmD4N4tTF/FaPTJUg5y7GKcgPnG/l5v
        76M5c6yi7qhA/6og936m1Yp6MZNpuouqa3GEdCO4XFQRqHXHL6hLx/s6tm6afDyVQ4+yGn7FFLQcCwHgnaJoAo/bryAgxhJO0zMyCV1h8eL8/chXpQ4oA5aN
        nrInoO8a+py3B/1B9++6RVHAoA/C25lBLjVsv1TBu5srw5PDYqeaqH6IqAJUmF4nRmceNTN6gqqrabI9ESRp6n73i0e1HUJz39iUfvReWJBlVg1liChPKkwk
        vnO7dtFKKnBLltd4q2ywk52p01kj++VWvPT1gU9MZUHqOwvyjrV88+eKL5IWXziA/l2X0MdGTecIonnxRz+buKWV2ea5v6mhLFdYpcdR83rD6wdSk/Wx6zKw
        fmHomoaUz4fwZwEAYNyvJ6+6jonnC6FVJevr+XZnl31hkm3FLl0FTTu6uCWq9aqLztWT5zrraEm8FZfvCLIrnG2YiKRdtf58/m/xIKFGwO7Q+32msGwlZV5u
        ygKqRZbM/zvCGbUqfkH8G3HcCW8/jSP9CZYJkv6/bP76YCREL0Qas7voBhYwyNcwY5e2tjxf9v+UwwxoFHsvzjIiYz8i84SUJ8AGfg/WXoD7Td4BcIB/orUX
        4B6Qkls9QRP2tJrsSDlJJ/vtyqCg7kwtSPXeA+LA40vDG6Q5Msgs2o0H/6wgJY6088xtSYNVHfCXglntH/E4zjBjIl+SXQkKXTlPhlWyP8WbtMaRm1iWExQf
        qGBQvlKcxxnUmwqrgD/spzYvcgqwagBVnaWH5BJ3Ub5YpF3DPDNYORx8X25bZKf6QtFrkS1RiA4OCvOkwMri+0f8GSvVGIulcgYrha2iNX1/jU3hjufC3pCl
        hRP26IBCcd40WAmyZczwujXeFMEbWDF8Ja6MRdodtQmyiwRmO9BoOPQQ5bB5QXa9BpWssk6YNxWWYl9GWFWF3VIYWFHXF3rkXHjM91gFSDGijXBAQpw3wwqd
        z2nsH144umEFxJg3sAL2Yej9QaoRFknlApbs2e6j+P9781ZDXhZuuMEBAxLiCgHLT/5q/ke4N2g0KwwsMWibO6KuIi3MG1h8+9eUGyJPoW1vYLH8q8HLpWFl
        XNDhAPEMHFk6VWV5u3ISpfOpOBCkcG+G9TmDalOGEbHloJ2DrOr9F6Uh0d3QpemxpcwOenJdYX3ForA59HRMYhlMBpeTVQYVFoRH1aEdQwDnzhkBlVHJM8QA
        Re+AArFol/oNXG2sqJm9CqXCvGmwwL3iEQVMn9vODqmX66teZcWqulDfMcP8gx9Wk0PmJBRoOaCioGJxngzzZT6ktDmMKE01pbYnFeaFB12HUh+asLGhZlWV
        KNUVK8wwD/KArpZIIlGu7cLATOzu/j7SgQ4J0rAcbq+mSZwnsDzsrvf8kCyN4oAZwXe6J8K6m0jKinkCc59gZgBY2B6DRjOEC0Nc3psHBfmwsELAXNCp9yCc
        FE1flg9mCgHTnZvMXoix2PLsBiqtrbomS5HeNJi2d6ANCfV0UFwxobN8CVvurvNx3mX0psJkxvWK0qiJqoU3aHgDFQ0mqDeNJPAj9852e2HhfMOifvwwS04k
        O8YVfhauM5uojdmH+zsDzwp1XT7Ss6ENuN/DP4uR6YBAmGmHwILvWu7/XC/9ThQhrN9pN224FdxIJYmrdVbUK+mW3C/F3NSLVmanmX8NgCdOjmF1kxuhxvTs
        qr6+m6rJapVCfCkaCEvGX+xmIrLWJSFwBsLNkSa70VqtS9B8KBoxdX7dJ+XeXzN+lDgWR7wru2Gcha1dz+yjGovOAB9tLJEPTRz9D5X+FxTZVR5XTpSCYdVW
        1CRuoLBYIicWaWE0KLiJclZI6nwQ45BhC2dFBi3ODQH+hBN0e/r/z8Rx+vsN++S7PTikkiRpPgpX6gn1JEm9OvbhJnZkRtVC8yHf8fCnmK/eeOiatdlUfVoo
        cSMxbPVwGW9q3ntHy9ascaCtaGPhhNJcoi82/YB1itShps2ZRYlMZYlyvjhralXk0X6kGJg8SLFpDMfDm6K5ly6kgSkwzz712NJk4PYfFn5OJHBKZuXtaMum
        Z4cOm7qPQ9+VYugN31Qr0HWtNssQC1RU7trsk9un1KQX1t1sZ8kODodvGNRJVRn8tAHF1aUVYMxSUnaEVn5JJqTk7u/9XF0Ub9fEg6pc0DVWz5izGdSNc1eB
        8W6gEmmRR7+8CZLi3DIIHVB6c9FSmlckBNZPPB0F0pRb8s+IpmWowMWpIJ9XPCHg0okB8lJxyQ/M3CY27ThO+7Ab003bz7llMSibAi5OBQmqBaGuHp/yqRgy
        ZrMO+m+ruYqG4Oa1/3jRJmPaSlpFbuaTsiX/9Ast5wJQI+YRSa21TbV3HPu44M4FoPOVfLzqJ2z3LDlrCLKnlBw7zrVzocBfeftNPyVp3oAA89PJ56+iBBS1
        2+4kPL9dwzTqGtllV4ffHN9wNG79+YqmaEiQSTHFFncAqfghNjpjd/SeiAX1Kg493as4KWfycJgPD7aYn08lRP9zFAcQz5R+joj9zjcZQT57Kxdups30GlN6
        9b/keTSKII89fVFQv99YYiy6unuuk9LlKxL1WTX5KFyipp9NgMTtk9cRL5qj/iUpsEwzgT3ikmnI2XNgi4HIjoely98QIRPrltcLY/Wi/HCTK1Lso7sa1LCF
        Mj3ALkq7z0wHlqglbPMKk56nJxuZ6iHxIVHSAv2qRWR0OEA8e1ZbPTJZxH5t0kgR86APzsrHTIaeLHFAOoVmGk18WIICfBqRt0i2Q6dBo0yXiAxRNR66HKH0
        GUV755wq8kvUYRYelGfoLuKbRp7+Zly9pxGjcdW1+ZqqnbBi8WGc21/jtZ1xQUDBOkttbEobsljfQ9w7ZJUXcETR/HQpNTSwi5cmJdNOjlFOmSpP8s+ITQsx
        s0LTSlT6jQYDxJXdtOKeqHturK6LNRyNaZm+mYiLN4mIE+k+r/64I7VCEVWlL7zTN4mwjJ1hOKDXVUmn6SZlADWnvBoMj7GwjN23djNeTmcq0KmnWkg5Q6cx
        fdETEHymmkhYL4lPi330yX+GgcYAMJGVsC5iOC5eO/pTyvshz2n2XwqdAhH1pikh8VmFRVx2PmCNOoK0eE4KYD54363aoBDvpQnoEZfypgxwfJTm1JlhzeeH
        t1zGdUR69Yk3hbBfRBLTjOL4oyNLmvrbUaUWqXJukYj11lLAoxJBpbOaoT9r76+NHR2RqblJ6BuIxteb1eI0FflhKT2QfSOQLPejMzYMEfOruUdIG1UibtY0
        AdWExorHZw1ZOfNJk2WnsNpLlqOjKo7rDD9prL8vHj4ZCavQJzv+VTOzSYzl2Umw+Ytak1J9dWWMsWZ/Sui/QHL/qolvqk9AIw0HTetHUZHEimCA7HUiQJ/E
        MZ87PyvolZC+DDcAE67naBgseFEt0m9bHk4DNbnkzlXLaE1urv1WNfFxPy0+k/fl8Mo/beH/nIbsxVEAwL0bwGiDCVtPp9TJK2ImeMALAaiB1IsCtgGWBaQN
        wLKeUgImLD9YDwuW6dlS/LTvLEoX2Lgx6rVwU8ZoHDRCbyLWH/CL73bIJS7fnGcnTNtBcQCL1f7ETTewZLf7DECkdC3OVuB++5N50jg4EshIgEVNQxoAmevN
        AmRui45HwAbIBEV/QCsBA1O7Vss9sD+NTUdLb1Q5PTamsQPNo3yM5XeCnwP/NVf7f461/9zZx4luP+c+PoZHDYXIMO7fhWMZcbeKd1oUiNdOatz+6oTbbbX9
        2GsZe0XGzyy/pf1zx7YwNxODpXeksx3q43XjGk3oM8pMy8cEOD2eTz+01I6+m6KuFhEqd+qvE1HOPf/T0YQrpNeIA9IDsJ6K4rnYp7VDxkf+t7emnXYGADQK
        ADeig8k/H+B4Vjx3T/cxmbMoj0cx2O2gYnfanTqdTkxhWiqyVnMa5SZ/fFQc6Af9fOahAE7Qe0uNkpcnr3js3UPAWA7+xXhq/le6ivB1Rvdj29iw998ogK8b
        eh5bnTGfZCdN/hbphTiHZNXjHc4pc+fPqtcB
      wal/000000040000000000000008: |
        G9fkUQQbB0CGf1dkMo5NgO606KAX3zMbEcPGAWz/yhW+POBl6GTF3oMFBVUIuvzNcAgTct7NOBURiImYJt+BHZa3g7YYcOeXmJaRSx+e39Q/9773eII9/OEv
        Tpxklvnb19bptHXqoUKpZ051rVNPnHnmzPx/3zxzplCnSYWZAv9OYw/X3Wn+tNci4SQX03jYdVKnQ1BuyYQp5ZWhy91fe1KHEQWYeIB3+8cYgIEHHkZhAnUA
        wALs4VG3/r0kbUOBpilQi6uhiPM8sjr1WBXERaHgKd6oaRtKJE1KkoKI/SKOm2OhN+aC7eDGcnwSwIWGf37tafUfZOCG1wzJZq2WuCLCCB92QUvYHMzRoCVp
        1fL56RVdS8waJbr69Z0mRGWvitkfrXhv9xfDMUfySIuygr+fK+3/6f3eX0oBd0t0IDv1mRTSsrP7X252PuzdZFPK5pgWCujXFRQ6AwySQBIIX1dXXWWrXG3H
        13+allLPese77oV1mAC290YrufWDKQ0HxTuSvq6m1a65Pf213EqBCUrnFYOwhKGdoDkzA2j4d2Pkm39OCQEdZFccD++/Znvnvu3lc7RqA3IUCywygWHXQkNP
        8QrTX7rTtxYq8myWJJDxGj7cvb/pDmg9NbdMnPc/C5d5zQiKNc3+3KVE7m0lCRdm1VYi/l9+TwcWAAABZ/4w0bZr0V/TFgMQqEArAACIPAEeAGQBePKFfzxZ
        UgAAADDt0ftHKMDwm0e/amdoPOlffOc9GIAMnEY1ZW4fAhyAsAQwAAAgtGe1j34EvTQDobIqALzWzSllJlMrtDI6aISGGp2iQhV7PSdpFLlsJa1duJ+6/cMW
        EUr5wqCENui1XMpkaoVMRgeNUGZ9Q6nO19jRfIZuq3hgnjsguUaRJxvvNGc74flp3/4H5xYiSykfzuBeidUGvRbsVLoDwGSWWsGfTErH0ggz5O3OekYJTXHX
        fo4zyagll3UmvVO78NdPO2phrx12rB2stf3CaoN5zdypuiezVSoYZbbqoBEa0uvcIipU8Y6eu0PSKHJZWXqzduF+2tQ/hC0ilPK8wY0S2qDXWKkNJlMr0J/7
        EAIAwAAAGNSBB0QFuT7AagAAMNIHqM8YTIC+39nHnXdz6I301HmI3Dx4XkLuxJFuufY0gGecWB8YI6OS+1B+9L/WJOHJA56ozJb7xj953Dr03o187SLp5SGI
        Kx/38GM9s5B794h5wAOCrqeXkB915cG7udXZRrY8tOWQigE4GPFK9QJnB+IKAWD/kfHwEXjEifV9wzwrd94beCCqXsZ7qg82SSk5BfcfMFiJ4d3VwfGVK+9q
        R76v37sQeaffu4cT4x3VeykntreT1bspB29z71J23ureqWy8xU0rK9/hDigLb0bfcduVXmLT2vhK5o3VXsrMG9weZeL1brcy8jp0HflKJ5Fcy8rAt1c7gQHB
        ba9ZTTj4mmxSB976nYDilruRT5/CmQmSb868X+1TP/YbR8ypH7mD96o96uu+ZphTX/NqTqndaqSvHObUCK/gXWqnOt4Tw5w6zst4h9qucn3pMKdyvIS3OYtB
        KovvRm3Fp6CIRSxVrT7ldt6i7kDFT4GgIyyNrz5lkferfer9nhjm1Psc571qj3qzbx3m1Jsc40G1Wx3oZw1z6gCfyQNql3qhbxnm1Avczv9TOfVU3zTMqaf4
        dN6p+tUjvW2YU49wK+9Qfeq+3jLMqfu4mberXnVHbxrm1B28gXucLsDK+rtRWdwEBGsjlqpWN/EaNpR+ck1+F6u/KwC6uoYbWFPd6rK+asScuozDnFGquoBr
        XVVdwDWsqLTa16uGObWPT2NZdaldfcUwp3ZxiLcpSfVxwJVUH/u5U6WU3r3DnNKZ5w4lqjSzrqjSzHBSJVSqVw5zKsWnclwJSuinDHNK4GXMTVTNwjSQXjvM
        YSqAUIgu68r0u3Fq1AxcC5Kq+1Sf4rzwv0A4bEuVigGofJrjWYtfXGnFFdXW8TEJJJdXzc1oqMRzMMvmgKxCY8s5TQCCcV1yNhEHuA41lfiL658Csg9CLefU
        AvDGdcnZBOzhKpRX4i+uewrIClS0nFMJwBXXJWfjsZNV+CvxF9MxB2Q7BFrOCQLZphp0Ng5b2QulEmda5oAsg7vlHA8Ac1yXnI3FJnbCVom/mMY5IBvA3nKO
        A8h6VYezMVhiC0yVOFOcA7IA5pZzZCDzqrKz0VjHBoiVOJebAjILUss5eiAzTvTnv+X3OLAAoEIAgFvP3TtGgWT6DwvgKnEmuT9fAtjqydEi+OL3W/v3zyd7
        sgTG/y2LLMNdmgGyWnL0RRBED0QORA1EDEQLRApECUQIRAdEBtxVQERANEAkQBRABEDsf8x/rH+M/932x/TH8sfwx+7H7P96q//brwz39j8wIvFCmFKflmt4
        zaMl4vHduMsanNmIHyOhvtYkvSzjxLA03I3vEl5yEoh1eTEOtkCVqi7ikhyrV/ldcDs8r10kgThxLGw5eFvuiq9JWBAjl5qLLDien5VpcMV9N5gXOULZIsDm
        uU6cwj1QnsOu5DTnzr5FAI4WbZP5WJ6F7d2xgGdWHU3ChzDmGe3P5kabUImHO93l3Wmuzp3qcu4Ul3Unu4x7g0vd613iXNcMLrZcq2Iw5GsUDdP8ceSrsbGb
        FvCkq6aqIXEEUmu6ooeJMfLhpKjZEDHhkAWgKgYe4w9Z1IRG1Wzw1XF3c4uAy2Prvcq3VYQ7xmXdyJpmcgS30cV4tTSvxpUGSgDW6l8Dea1BmW7hQPOqvBUJ
        OYxRheEuYCp1gfzOt87xjc2/x66icGq3/OfUbDl2q/o1iwH/KBEoqmLMVwKET9v6HyCvdP9Vt+UVnd6nfw+eTtDMjuKGXJMbdDEn0P5wwRa/kgDgG3lSRJqH
        8ia06LhO8XsgitsDZtbTPwG48leTMqP6V3Mh/gGQHJ4UfH3kPriQdfOw7lZTTLsqz210dW6Dy7n1LuvWuYxb61In1M662FKjYgCqY+SsHeehqq5w0w44q3SF
        BZxV2INR5XtQVbYHgdpy7RxwpTgpOahanEz0g9z9w6p4uo0fZ+UP7d2qyPW5rOt1GdfjEsd9qMIWRcUAuGLkrK3moZxX+MkEzhz20Cn7Hpyy7cHC2nJtGLgy
        0txscT6Sh39Ar69ABhfaF01XiXPNLueaXMY1utQ1uMTRt+MutkgqBkCMkbP2mIcSEmed4vdglW4PRnF7UMXuQTIDJw6Vk4BMVU9O5ll3MKkeW6oMhIDQf+e7
        oFP951Ss9aqG0tj9hukg0QsqwhGTL4ErfQCm47WdjFED7VJtalu2odZel6n6qaS1pWgopxTNGkwrJtpKxr0WPVuGnvffNcECFURQS6VSEADg1YBZawV3a83g
        9cilv000AAlAqYR+FaQBACoUQ0+9fBb+1jkIREVgtggdhWJXsaO9RCWMdSBZ+BhPpA08/kx9f2rSZ78RgG8FYI7JuaQuKIvMwt4wa2NsOsvf/IAc5kAm4eA8
        YY5KWxB2+aE0IGPBGG8C36nN4u/4WQBBmYyBDMLEGeaoNPhsTMoARW1LZ0b1SQbpBUNzxt2+6UkJmpVMQaoQBcs5H2aV1E+GMrqzIJb0Yb+lY9YQiG7tXGT9
        rrwXOHRe8xf+9+f3fB4J4nvOSFCmvlHUJIZAA4iH57q1k42ACaqIBpAOFWk+2MizUWaA+hFXGN6LWfGa8oyCGkH9iBUjnPNhVnkqiGHUi5jCiXhbQl3aUtAN
        D4CgTqJeRMVJTmaVx4M4gboRwUfoocosqKPTAGzybhS6tNuZlNX/fWSxa71LpjdJAJ0lMyl+PJq+BAqHd0UHNP9o0w8r/X/R0WiytaatlDure4vlRzlS3jtY
        5LLQVY7m9z6X8V/LJq8wieAtod2RhaJR0EUMTUbXPCcKnLJJ636uR+GAB4zYxWsvw3jifCrOub2cAEj30Kj+cv8lVX0OAKSZEI57yHVUrSQD7IOZh/DHP2Vw
        ekF9CxWlqWN9ApVz5wIQ/K60CHTbH2mu39wcpUJqRlGpYMCB5jf6fJLy+R0jXiitAO9BxufhXkPfwk9aaH16uSq1/220Qk6p2PU+ho6fE7SUTi3ub9jYFE40
        TupFlvb7Hb+d3EOs10eaaD39Z+cuSSmhiTgtu2jnJBP1ZuvVcKSptc1orp1JBgg+lFaT1HJGk4osMuwki4r3N+N9PYKcs9hwv6TzopGPhD3uKS7IkhCtpWvz
        A2dQPp6irR5laG/0YzqCOg3C386+Caabdy95dzkrtySla8zvy1FFXJJnaC2V2IEMk0dn/fQ8HciBF+F2h6BonOaUypvZExKkzS+X/Exa8xz5zc+XCxJTtoKk
        flulqUT2pypLyBTnI5AJEowwB+Ak8p0xmABATT69tGCCohN1009gepH/Xwj1CJqiUozDY4JhjP48Db0IyKhJyli7Is7CMdkMdYqi6n1K/BpW4wd52cfZNmvN
        xc8IdhgfqFlET92MSUNMU3Ol6YG+oN4mAr2jwrp+14pSV3iPkgvQLGQELbzlgK8jVAUPGWLVdjIZPJOka2rv5J3DF+2yAlwOADAOl4bArjKHChVTw5EdWlSW
        YPnWwg/2t4Zr19dG96agF8NFIzm1a1TNOyliyvh6VhcjGh76/2ScjGT8TFjcSB2ycHbE0o+SuTvoI5VwjMKkUI+wXsG+24MdyASGXV+jSjCXIFdgJK+T07m9
        Pxi8tyFXS7O/JEvz7QEN49gyE+jHaG0yjYWI2MMlpbQet85OmhpOx/j9uXlyRoFo0D/E//wTHECfqMdULaaoVJC93KmF+wE4DuuEq6WToIAHovX7yqC3rFn7
        0S39ofpouL4tckRs4a4xd4TavGNNVA/ynGP7BuvwSw/IcrVqY6qOH+W4XDU9D5ArdZiIpAy1K8Tcxs8DOWwjxtNGlGGijrVOUcmCMV4qZN1EB2lmEidI0O7X
        APYLgSDlC1IBbihal9m19coJ9/oD27oGh2Bc5UfantGoTqh3MEI/YOhm7bn7UTHJ4Bjd29IJ6JtQ78llJFRRS4hSz9POZXHBHACzNMgm7tZc0m9KiiDHFDZ3
        xVDNNAllCF7v2ux608P9zl7Wq9rxjFdV/wSzlmyDp69da/begKrgUurVeElTZJZ6wefRVnS7TFGchslZEiTQ3tJIcmf53HWXxEIhvN+rnG+tXO+zEbXXGlDC
        bX2vBVc8qEfXOeTj07yOn3ru6l6kIJC3rGpkUJzVN+ptjtddqTnEavmhX0cli+JIrzqTczWz9yoT8kivu/i8pdUiqXiajjAoWfgylj8yEmK1/Gz9HD4/lgFF
        S5C45pGqM/za0hmK9ZWHFiNBMaynZrjD+/cp3Fd8db07xZAZ54U8S0GLEL+2p6rOJCgo5MxeQzGkUxS641GelAGK0SE7meymg1gts/7klkbRjjhwMvNHfXJS
        Zv36Ci1EbPEE7eNC31CDvuQMTw3JjBfSNhtagJji8WSPEeGScIf2hkGR0WQP+WmxnX40zu6SQfMRzTtWdfpSlkEhf+g1NA+R4tFw1xyr1lUKfwe+v/YPo2yb
        Kj/aHk8J1UYXHjyDbCSM+mfdpF+XcGSxl4JvlQ/3pTZLuqWDXLJx+ltAJniXNnCTZJsI/aOBm1afKqVuhVzmkFQitl8kFNjD53Ht4hz2vWipJEpD5k3e9pGh
        0umH2hplJLWUgBK8PBN5lqI3GSJkHxhKVo9raJwsretV7QZYylWk/Nmys3RFJxPdJVNgHQwjGDONoNG90B6YjMXmH9mq7pnP1prO6TEAqEfV8PjK1f0ALoEw
        xIUlWWhrEntgFOqBSGdYSPtSBIgcAUNKoq5AilcK6ZpYOf9DouokX6itEIT4+tz2r58/YZp8epjDW6g1bFDy+EOkDtUIIfx/ig14mQAAc/2lVA1RVd9F5i5t
        PwCU/P7+qqoKsqPk8/e3NVc2q/XN8fd3ZQXh5e8fyvJWW2VDepfUobSAWLiM2l/vNcx/pMX8y7W3sGrh7Ehw0EKS7Qj8Mq6obaRlox3QyrA0i4WFTcgqHVqn
        Ipk8f3P7Ip3dJVPyEQtJBnn7Ek3yTokOz/Sr0Dd+W8aM9kEY9j+yIx7UeXMaswU49v0ZBmaJXDR6rKdKd7wvSL9xmyaF0oBn1Bf9kcR8nD7rOblFEhpALnE2
        +lfYTvXd1zdXdA5mLZfr3jjilvsU482ZbgOOdvDM8gd0WNPO3KDdEvygzXL1Q/3IKk49sXLFvVvfPC5lzAk+LQdw0NI87eC2jieZn9scaG4ebrNUpodWL/2P
        ft5uoBqGOdRG2hCFweCvmVqsC/1lzBwqA606NHk3lnGgXqRfu+OzkbXtfOaKPYYniT/cZnkVwy40WRiZh9tMqk6IDuLvP27TVBVP303Zc4sk1I10V57D3czE
        5G1PPHJJGaCYlAcs6HI464SsJW3OXw9kLMEPUsvVD3Uh4s4XS6mtzwNTSUHTALSoGw3OLQVMCt3Q+wr5BVSArqs+5Qu/uG/lQR64F0uVRFNDBa1MTi2VQYm0
        fCLSP2Lh0hG5ZFgxEL2mfcp7W6Woe0s7J9sOFvMwrhHD+oe+w1ZakUvKikK0IU4rw6ilKJQg5TEzw6bCu7sKrb3UvhTs3RurQy2OB3rf9YNhi5jBZouYwSaL
        /pFpBhstYgYbLGIG6y1iBussYgZrLWKGQn3ZMzvm1rBZbjWb5VaxWW4lm+VWsFljeVGPgp6QDnNRMnDpe7fljSjVoyqLD83ngKrvogMUm4tKjZ+ATxMWNZqJ
        Khg96aEdAtzjriGfn04l0trAPBygDo+9Hrd1SeWno0libue15vDDvqQozF10hmxzZZU3Pr6mgHGbSSpP9MSfUo9vsASiTRbQ3aRFbX4yK7k8pWjel5SiPFUn
        aZ4rHHel+kGnTYgkyOG4U/2g3SJm0GYRM2i1iBm0WMQMyhYxg2aLmEGTRcyg0SZEAhn6om12lMjVs5FErsRGErkiG0nkCmwkkcuzkUSjbmmXgp7kH3O35yuT
        lAGKaXm4x6XgOz0vhwVAIperkwaB8nfhgdP664FsEy/Fp/kN+aE05DKbGDfPJkJIxy+dVTR8YpEbnOmEOQBeDUQkPQCalVtsGoSA0POBXZDZUC6I/dD14eXT
        tgSiYOpxieTIUN7sIN/eAaLIajq3DBTJaf/oshu0aM1eC4sipVA2EK3gS/TTbklCqV0UsfpU6TtOGCI0LWVJ8eDeHmDtzdCJyonkrM90wTbhCmHgB2iZSPjL
        rnCr8g2tAiBrgFMPmMm3+HfYAgFUryDcXIXe2Bw13GXLMwEI3fxuta3EJcfUuZJvXdtwUwWOYzO/Vc0CLSEOtzoMEJRW0WgTUoCS1eqissCQZMnoazVA2qBW
        VlEhDSjwqo6K8q/17weynQLQa1MpPQTuLkKs9OW/X6P2NmSVRJ6zDQhaSjRaow0wr6Q1G18vKV0wr2iVpBuSksCNiIKXRMVEltJ0qUfEizeoICl19ElKKoy1
        1eOzGlRtYwZPCkbesqja20rCOsnoMzklPWoXjaxmFhOGiK+XdGzEEOIyEKnF/dHaptUD9W116+ub2sgVYLYsCTrVX2tfv6a2FbMpQvpWkVLlJLlZhoVAp1ZW
        5aiQ2KiJHcRSYrEH4h6geva64IECUTE8lEfSt8Y6VTkJB1FbnJIUQetDC/SEXVNlGZub0ETo2B9b8XL2ksEcfE7sqt3kNUATed0und1M+/1IIeLqQfLlITXR
        lVaTjhk4XPP3oSdGjss1giFqguxcqAx2WvKX2dIWNs8B82u9smZRS+ueFZ0iSHTV6ht1UYOQWKKXC5K/Z561OH77Elj3czOrI+u47wBO/iLouRW9gjsP6sUv
        tmQFuWir+3rndkXs3b2S/KWNz7QDVics7mtL8ha7r17NodF5sW8G5+mBfxo2Np1Ffxc6X9xuR+xtDovrNzcjUbSYHfUOGCeDFrbONVraWZY/GDSVGLpotDVB
        ErCv96AlD8NiJXYdd5A3QptdhFzmoclrz81kDQshaClyOcV2tlnrAM8jOTM/P9q3vspntpecaSbh9YVkWp2ftBbBNHKGxZkRtAVC2jGdW4I6VG06KSmC4DK9
        XnkTWYTAyhu3LaFC21RJAYYmilR/Q3RvZEPxW5qalluOk7P+i9Y3lM2TlGSzuJ3iYLB74c8hsxF/O758cX9bbdS1ur5twaFyz+m10QHEbF3ZZoCXTbcwn95y
        y+d7TQVpmhXuEOjs4jGGRmiEUEzLL/SHQ5YgG/Q+Ja+5AhLMYivnL/tI1N3oNphX9wU0QZuuakPGX5J2Mh11+8D93KWUEZfzcFtCNdm2ZZWu+4oO5ihiuJRN
        uOacsSrWMtxQSEy0owXIBOObIiZwYszFlSyMs4w1jj92TvLERBUZGG+daH2VhvaphQ9Nx+e11x7zWsdSNxNT7QfMP4oUwwScPxGHl4Z8xGHMZzm8o584vHwJ
        BS5Re0RNk5Lw4OOqElaVDvlCKfH6bY99ISmppz84gHSEZSGrX7EGsVte7xDvQUokJdUqIkbi2PxQL+pbYSVC9B78DG9IYrV4EQo/xYm/WD1hRO7o6J4ZymHt
        Los7Az9fbg8sHOfoEM3pohHJiBrcft6GQ/wuCTWSYqwSM2hRb0YyOsPdVWg9WpL+SdRSYu3gO06IFIPrdDGSNUQNX6tKb/ypG2nDFnM+3/0/hBQVygfCuSU2
        eiV2qxuMS+iprj/kLa6LgXiXrIJE1yLI6yhQvsK4N80E87XimIfyZIS6FHQY2YwM8R4gaUZWkLdLSBKWaIKiC4k9cCliT8iCriPWc9X4NhOuZ+NI/iVYCOfh
        2cictJqEZ9Zs4kYuJDuAoBvLGfeB6pmH7cF1o0bQDM+SHFkq2qdp8U8QoYA4K7njtoKfw7aymGPt4SDHGXO8f57coHvyguXu0IK5w4fcx7Rj6NjgY7fI2r+h
        v+/JtipIg755Vuhhu57BafTXxrIlnH87K7ESzjwqbbwAmlSApLkVNpLmkifw80GD6l8SJy9SzpNI3MqzcghiGsmSl95M7QbQrOxBzhSnxtOCYTaoErqDpjcq
        /08arTxJAYwawLhv0xq65846BkfA8xn5jpl9dSFDm9SaANOJ8hvKyzHKTrRTFKeWh1vR3IxsgMaBGgAqHwMy8oc5b9nHgGz2FpS/DHFgpEv63bpJigKSZZyi
        N/CeIsbx8HHf3oEToy62Z2Ivs5bRenmWbEcLiNEgtxF2NL4XHd24uqSDx0fNvyu9dAdf9kLzllHBQ/zS7jtffJBifbcTvyz1Er9gXssvj8RPEt/2hbdE+gI+
        YgTzWUYe6P2GmGz345MB9/usnxjHXva73j/vKWKq3fxjZMAXIKawhwOWqSsvJUbag8RI1ZmXGDsStIzc3kX82s6gD0d2B2F0xnOi6L2m0cfXEBNbbgF1t0Dz
        tciuD5cA8/dbrivcVcvBKPEHmhOZGfT1mdflu7/23WIzQZdp9PfziLH2mbzgY9H9LnNL4WGJkeHXifEt3DF97y1F+5uO/3UHMbHlWte/3UvOj8TUsltKy1ZM
        gRoXVy5iEIeWL6EGGEnlYBHOqwJfGlUPf3/u//fkz1VSv9wLHd0Nx90XLfZWTNDpG3893OcIe+YbPx+hQp1bt1K/hcO9VXqPZvtolAUvolsjHbqInovEod9S
        swpORDIOFg7X9D8skkN6HRHUAbZ0iaLSgP0Gx/EQu9PmR4+iKvAamE7F9JfevBU37xnaZALgHHaVFCYGIUxgs9U1ZAEsJg4BqwB6CAAWV1bM8rENm60uL3Rf
        RIm7eAhebSTlZlZSaLXfOLtE0W+AFTSZb4aTAqsVY0mJx6wQVC4kpWYWkm+1zWgvcWsrAGeSpNjMTKxWm4z51PwdfaOcEGYmkme1aDTTLxvoWyZiNcMIbjVr
        hDTSSBcTxGSGEssyLjXqRICWLaaX5hFghhCz1b8Y/6HyajphCh/PDBKT1d8bf6drknS+k/xtBjCGEau/Lj7yTxugqQSg3z5Zv4is7hBhvoeCVr1Px6Qkmn9b
        Icfdj2Olj5R7AmVoviZmZNQa7wMZQdc1WfcUUx5o7YUregTZnlUMCStPqEpNh5TyLMnBTyfehsfqGD5/RSSqJrpcjZ5SBxYCl3aUyGQjt0aRtGMUwAgM2sgo
        ClAAo2qAJE++Sm6Gvo7jf9Hi0rjD/aQTr96hQE8e6snV8ID7ClMmVRP7CTLX7r6uj37Z675ueWvGeS1KzLmGdV9jA1SAClIMTYEWhoksxXA1yLu2z/3QiiVA
        HflGgFgJHl7naq7NiHTNJm+kIbkMECLP+XuILltUWzyA8YtPgkcZwMOPqkB2YxSH5FX928h1sWb8xaCpgEpvSGyWUD0yeWnQuyOHkkHLlAtzEirUKKuJxIc8
        S/4gVo2GM8qUBZsRUnIA01l2HfQAIKNBXmRCHKNLxlZta0w04RBTNLRbpthAU2hiQ3zCeyxonmCtW4afmKTQ+siouAYtKPp8nAvH4ZN+v3nyZc46We8kDlNo
        I04FrzNW/c7jh4MB8+H44llf1v616TzcywmrvPgkc4LxmafQJ01TLZ+XpmzXpGP+wR+9z5c3yXHmySqfdbLjKeIoha4hjtrCkXObWtu6E4puhM+72WuxmX5C
        7NgvDL07REJSFhXL/Hhfz57UIcRxH/6XyVy03HLIaxK6d4rC62dQl/IBikYQniVQ7NhZTso/i9LfcM+2WWyk813UVmmqCCw2MQHfWKVl6SeB0jlBxjwWsIzt
        u1OtRK/jVg9X9OwUyT93ne8NTuBHWTp1e3Dp31ecS0xTKNqATw+JNbvzyzGFw0M3ODLx83yXpKRGnci2sCzszOpXvIbYRx6ueBcpkahVFs+446Dko1KXVav9
        fe5pXPglCcDEV4WzQjeS+esSLSTCxm2g1hR71qGu2Kkx17ltU7NDZAxLQFKBZDiG//dKvdptcb5w2zUrLa0sBy46WsgMjGJkGZ9pKpzszP+CzncCaGTlQIiO
        KZ2CvkrSB5p1CHcRABQCyBo2OcAm7WwKAmo34A4DQAJA4mSIBICCALeCNwE5oAKn8FOaStUCXXKNpBvNM7kAd5KBerTQFDRdEHV8hLxIM1gQeZ9qC0Lmf3UN
        j2QBTSMDCnTdHpGBLlMhcbbWHzBO0S6LXtySvXAo65ajbrnE3SjPXOTA69zYrTdVH1Ra9pLqqDNrKIlan2paD9H83171cC9DCxOaSM5RZWxxHmpPxjGboMgq
        npIU1KaJGblAStTFUDLelxGo3utisFNVhVZkKW06A87tVRENu+CF/G8226wYkuz+1OxzfaLF3J94wvc7P0aJOR+x7o9sVE0/sO+8+8tWH13YWPZr44cxgpwz
        cOkwONiN1PfXRSLrUR+Yo6qymqEUoBoPMakCD0dTAwlNf3Jgv8GPFFihTT6IzFXLGcSWUOnoowWkkLhyyyowQqHVKmoa7afw0KWWA5WlmT3wFrOdCfpzOfJu
        VFgXfXRjhWO+fMG7A83PcRXxgJnFHwgSD+BBL/GQy8HiN/FcmSbqSpVathbmMStX9fYXlEkVnxtdeB1CNsAtWk2FNZMHWJ7LPUwRk6XoR8gk676KY/DxE37G
        PI7eZRqPbiQm3EWnQGLC1rqx7keCr95M3Q1QNBR+DnkSIX0PO/iKz0ysEZD3DVE3kErmBZXOiFoTvB4W6tkdcW4PdYvlQkvRLfglKm2PDXzSwEVs8xGCKR5E
        52l7BcVQIbR+x8FNxNT/Z6InYkNmDx0b6o69pEXnt72ERZpR/qE0ObiP9kNr3Ewf6Qvw0Fb+1OkPQNJo1EWjZJ6aWT1LmlY2yX5xFQXhxoji68ebNihMy6bI
        +Ep0bmScYIa9bFfOS6u5eaUVnblf3RW81M/QQXUnwiVil5Moyqv9lt5hvui82MaC2tqxDUFEotz+CfUfV6iR8IYAUzQyWp1DXzTcPitS0KvLPjdvi8Jsqjvb
        gdIxLVmwAQIhAaAGMV5tKapECNvAkCjEANByeuwnPTpr2xGSKs6dzrk+CvpOOj/kdiTqCt0fFfbHUJv7/RlPretZhu03dgZOJkaw2epC4cjquo1Zj7oBvuEB
        mFjICRhis9VHC3+qgpoX0K04GS4CEZIquPOf3LGpp4r/3sNPwaHh+SRU4t7hHvjRB9OGkAfMnzK3UPBR02gZj5pGy3jUNFrGo6bRMh41jZbxqGm0zMOjl9MF
        zneec53rHPvts89eewwaPHb/qt4s3jBQtCE08JzYVBJr2d0RinSInt1mk8Y2IzgED5+lg0Hv0snKU+tBIdGdvApFXbEXViEAz0AYaOBwy34/4wuoah6Q9D2E
        8BTj7nk83NYnD9XRMxUJB4/opwrCwm0pwSp6wg7xcxDR3xgaXpNxO3jO46+n2kqKjLmNp6orSLbctiRVefLMUxpiTxGFYTZyW5dUZfpZsNwdmyv9pDWi57BC
        D4usJsNtU1Kp0SykF6WUzLPbbFIFGQZm9chtNHkJEMZ63EaSJz/h4xZMKI18Iq1XZU6NdUqi9qqAbrC+pYnWFwDO7PP6A3xAb0T/z0p4bocBkN3mk8LTgJdt
        ILxA7PxlUD/o5puNGIItPCn84TbGk4uf2yiVM/x+bhBPMYXbSPLkWNSq5hZMqAvZrzydvwzO7GUCgQBsswM/aLUEP2ixBD8oW4IfNFuCHzRZgh80Wq5+SEIG
        kdAH1N+8Hns+6tb3E4+C43g+VPr4BfJx90Pdlqik5BnI6ce1HhU1zVnCbTEpxW59TpIfySzhtpBUgv7HXnSCMssJt9F8PZBvHp51/Dzp+LnN8cTxC4RNygDF
        vDyVTZ1rz7YJLW72LmXUH2vP1EPZ3lx/eKcU9kY65HxJBSmQ4pVijjXDeQYDxeU7IfsqD0xaO/q/bykaUeWfrlu4MRwAqC0um823Q+pH/Qm0JF5NUA9AbqwO
        kb4UNBjouti/DOEoEAAADuCrp/HEH3EAcB3AA6JNA4lUJiWPQejQnj/V45/FnwE=
