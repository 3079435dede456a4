# Generated: see README.md. Never edit this file.
reported:
  system_identifier: "7728396513040361991"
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
  ALTER ROLE postgres WITH SUPERUSER INHERIT CREATEROLE CREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:gUNegNZQuOYRRy12JQNCcg==$PHEOEV7QvjWnb5tB1WMKSSWYDPazO/zR3+e57tsosJw=:oXtw0e1YVnIvR7y1BxTfu6dBD5EvRASSDLG3G4A1T2s=';
  CREATE ROLE quorate_feed;
  ALTER ROLE quorate_feed WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$1:Ki/jb4xi+RjtSNX79Pjk5g==$gjvIxP2lZEdSezpTKv8yFa1qJAmwOAvQKZsV0vUsH9M=:urtSN3TJ7pAgIqC72YFD6O1Dliflb6v8PpWlCYEKcT0=';
  COMMENT ON ROLE quorate_feed IS 'quorate feed logs in by it; the leader sets its password';
  CREATE ROLE quorate_replication;
  ALTER ROLE quorate_replication WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$1:N+eC4sbJ2Pr2gVNPtXPYgw==$B6OWgQtQq8LrCZaKezpN1aNdDIrPAOrjMz0tBM5Ye/U=:HmTJccINGQIpaHbAbhRYa97PumfAzp3VXOg16t11FIU=';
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

  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (2, 'n1', '{"cause": "all nodes are reachable and none is the leader", "chosen": "all nodes are empty, and its name sorts first", "founding": true, "detect_ms": 131, "recruited": ["n1", "n2", "n3"], "promote_ms": 8941, "recruit_ms": 310, "coordinator": "n1", "establish_ms": 6399, "started_unix_ms": 1799407532163}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (3, 'n2', '{"cause": "no heartbeat from n1, leader of term 2, for 5038 ms", "chosen": "it has the newest WAL position (2:0/50294B0), which no other eligible node has reached", "founding": false, "detect_ms": 180, "recruited": ["n2", "n3"], "promote_ms": 844, "recruit_ms": 579, "coordinator": "n2", "establish_ms": 356, "started_unix_ms": 1799407599934}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (4, 'n1', '{"cause": "switchover by an operator: no reason given", "chosen": "an operator requested this node", "founding": false, "detect_ms": 434, "recruited": ["n1", "n3"], "promote_ms": 842, "recruit_ms": 715, "coordinator": "n2", "establish_ms": 257, "started_unix_ms": 1799407635339}');


  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (1, 2, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "f6727e33d7d8086f"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "b7230a86df0d6a4b"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "d3abd2bde371271b"}], "policy": {"kind": "majority"}}', 'n1', 'all nodes are reachable and none is the leader', '2027-01-08 11:25:42.039918+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (2, 2, 0, 'decided', NULL, 'n1', 'all nodes are reachable and none is the leader', '2027-01-08 11:25:48.374738+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (3, 3, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "f6727e33d7d8086f"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "b7230a86df0d6a4b"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "d3abd2bde371271b"}], "policy": {"kind": "majority"}}', 'n2', 'no heartbeat from n1, leader of term 2, for 5038 ms', '2027-01-08 11:26:41.85611+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (4, 3, 0, 'decided', NULL, 'n2', 'no heartbeat from n1, leader of term 2, for 5038 ms', '2027-01-08 11:26:42.244228+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (5, 4, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "f6727e33d7d8086f"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "b7230a86df0d6a4b"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "d3abd2bde371271b"}], "policy": {"kind": "majority"}}', 'n1', 'switchover by an operator: no reason given', '2027-01-08 11:27:17.166389+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (6, 4, 0, 'decided', NULL, 'n1', 'switchover by an operator: no reason given', '2027-01-08 11:27:17.597723+00');


  INSERT INTO quorate.settings_history (seq, system_identifier, version, term, document, author, reason, created_at, confirm_by, previous) VALUES (1, 7728396513040361991, 1, 2, '{"hba": ["host template1 all 127.0.0.1/32 scram-sha-256", "host all all 127.0.0.1/32 trust"], "ident": null, "settings": {"jit": "off", "max_wal_size": "256MB", "shared_buffers": "32MB", "autovacuum_naptime": "1h", "dynamic_shared_memory_type": "mmap"}}', 'vm', 'the settings of the configuration files', '2027-01-08 11:26:18.601+00', NULL, NULL);
  INSERT INTO quorate.settings_history (seq, system_identifier, version, term, document, author, reason, created_at, confirm_by, previous) VALUES (2, 7728396513040361991, 2, 2, '{"hba": ["host template1 all 127.0.0.1/32 scram-sha-256", "host all all 127.0.0.1/32 trust"], "ident": null, "settings": {"jit": "off", "work_mem": "7MB", "max_wal_size": "256MB", "shared_buffers": "32MB", "autovacuum_naptime": "1h", "dynamic_shared_memory_type": "mmap"}}', 'vm', '', '2027-01-08 11:26:21.705+00', NULL, NULL);


  ALTER TABLE ONLY quorate.leadership_history
      ADD CONSTRAINT leadership_history_pkey PRIMARY KEY (term);


  ALTER TABLE ONLY quorate.ruleset_history
      ADD CONSTRAINT ruleset_history_pkey PRIMARY KEY (seq);


  ALTER TABLE ONLY quorate.settings_history
      ADD CONSTRAINT settings_history_pkey PRIMARY KEY (seq);
backups: '[{"archive":[{"database":{"id":1,"repo-key":1},"id":"15-1","max":"000000040000000000000007","min":"000000020000000000000001"}],"backup":[{"annotation":{"quorate-cluster":"sample","quorate-configuration":"eJzNk82O2jAUhV8FnbWhiQNk8HL28wQIRSa5mXjqn9R2hjIo7145A0wrpIoFUruK7Xt9Tr5zkxNa542MEDlDrYcQyUMgSNNrAkPvtKqPEDDyzXkVj2CwrqEAsT1BNRCwORhk03gKAeKEzoUIgZyXi2yRLfJJxSeH1Xq5SZsQXz2F6ny6KcrVyOCdpuRDZk8eDJpkAxH9QAy9V5_mwg5aM2i5Jz2ZfTibbqXH3OYYv-RTNVCMyr6m9cjQ7eVFQDVk42VzULHrSDcQ2904sgsWvxOLL_OsuMEqOH96egwWfyhWcS9WucqWt1hZWW6-sA4q2iR04WqlDveDFY8A2zGEoSc_hOnLvcoxeOq1qmVUzlbn6o_BeRmp-q0EhlYlmD_sIYfo3mU9DKayso_KpNfOOzA0RyuNqqvQSU9NZcg4f6zisZ_mbGQPhjeVQnVtCwYjf1YHqaugPlIHX61fnsFwvr4f2pZ8gEDBX55xwd5Og5lFMr2WkfKZ1Hp2HdK3gs9C7aWZh07O-WoN9tmfum46ox9CxO5vKV7__eqgmimLSN5AcIZ38iHFlNb_QUAMB-e_J1EIlP8usfEXlwa1vg","quorate-node":"n1","quorate-term":"2"},"archive":{"start":"000000020000000000000003","stop":"000000020000000000000004"},"backrest":{"format":5,"version":"2.45"},"database":{"id":1,"repo-key":1},"error":false,"info":{"delta":23336675,"repository":{"delta":4566102,"size":4566102},"size":23336675},"label":"20270108-112553F","lsn":{"start":"0/3000028","stop":"0/4000088"},"prior":null,"reference":null,"timestamp":{"start":1799407553,"stop":1799407557},"type":"full"}],"cipher":"none","db":[{"id":1,"repo-key":1,"system-id":7728396513040361991,"version":"15"}],"name":"sample","repo":[{"cipher":"none","key":1,"status":{"code":0,"message":"ok"}}],"status":{"code":0,"lock":{"backup":{"held":false}},"message":"ok"}}]'
nodes:
  n1:
    witness: false
    files:
      pgdata/pg_wal/00000002.history: |
        1	0/1752A18	no recovery target specified
      pgdata/pg_wal/00000003.history: |
        1	0/1752A18	no recovery target specified

        2	0/50294B0	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A18	no recovery target specified

        2	0/50294B0	no recovery target specified

        3	0/7000060	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        primary_slot_name = 'quorate_n1_f6727e33d7d808'
        synchronous_standby_names = 'ANY 1 ("n2@4", "n3@4")'
        primary_conninfo = ''
        archive_command = 'test -e {{home}}/n1/state/backup/owned.eda6df091c0c && pgbackrest --config={{home}}/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path={{home}}/n1/pgdata archive-push %p'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n1/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "wal_keep_size=1GB" "-c" "log_line_prefix=%m [%p] %e %q%u@%d " "-c" "max_slot_wal_keep_size=4194304kB" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n1}}" "-c" "unix_socket_directories={{home}}/n1/state/socket" "-c" "hba_file={{home}}/n1/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n1/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=on" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/standby.signal: ""
      state/backup/owned.eda6df091c0c: |
        stanza sample in {{home}}/repository
      state/cluster_settings.json: |
        {
          "format": 1,
          "incarnation": "f6727e33d7d8086f",
          "sha256": "2c542fa67b099ea2d15f752036c293f4284da4ac0276960788e4d22828725231",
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
            "created_at": "2027-01-08T11:26:21.705Z",
            "confirm_by": null,
            "previous": null
          }
        }
      state/credentials.json: |
        {"superuserPassword":"XDhFnsJbNuaqOqszGnGYAlp5P1aImlFY","replicationPassword":"_7Qa9OhT0Lfp1jf5c7Z1xcuR6BgMk1aV"}
      state/founded: |
        7728396513040361991
      state/postgres/accepted.json: |
        {
         "format": 1,
         "digest": "c07c86e094c24fa7d00c939bacf5dec6a170993b876fcd12326393c0940f8b7c",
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
           "text": "test -e {{home}}/n1/state/backup/owned.eda6df091c0c && pgbackrest --config={{home}}/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path={{home}}/n1/pgdata archive-push %p",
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
           "text": "test -e {{home}}/n1/state/backup/owned.eda6df091c0c && pgbackrest --config={{home}}/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path={{home}}/n1/pgdata archive-push %p",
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
        QUORATE-STATE 3 889 417242c95118d11afbc5a54c6b75626e1d3e03e6f342722641d95454628762d7
        {"cluster":"sample","node":"n1","incarnation":"f6727e33d7d8086f","system_identifier":"7728396513040361991"}
        {"cluster":"sample","node":"n1","incarnation":"f6727e33d7d8086f","systemIdentifier":"7728396513040361991","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"ba23a66ba678c88b-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"4"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"114539.1799407597580522055","moved":{"number":1,"place":"114539.1799407597580522055","term":{"$bigint":"2"},"sidecarStart":"92f7eb36ed89f2af-1"},"leaseMs":4674,"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"2ce98a6abdae3c48"},{"term":{"$bigint":"2"},"boot":"92f7eb36ed89f2af-1"},{"term":{"$bigint":"3"},"boot":"92f7eb36ed89f2af"},{"term":{"$bigint":"4"},"boot":"92f7eb36ed89f2af"}]}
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

        2	0/50294B0	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A18	no recovery target specified

        2	0/50294B0	no recovery target specified

        3	0/7000060	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        archive_command = ''
        wal_receiver_timeout = '5s'
        wal_retrieve_retry_interval = '100ms'
        synchronous_standby_names = 'ANY 1 ("n1@4", "n3@4")'
        primary_conninfo = 'host=''127.0.0.1'' port=''{{n1}}'' sslmode=''verify-ca'' sslrootcert=''{{home}}/n2/state/postgres/cluster_ca.crt'' sslcrl=''/dev/null/none'' channel_binding=''require'' gssencmode=''disable'' user=''quorate_replication'' password=''_7Qa9OhT0Lfp1jf5c7Z1xcuR6BgMk1aV'' application_name=''n2@4'' connect_timeout=''3'' options=''-c wal_sender_timeout=5s -c tcp_keepalives_idle=10 -c tcp_keepalives_interval=3 -c tcp_keepalives_count=3 -c tcp_user_timeout=10s -c statement_timeout=0 -c idle_session_timeout=0'' keepalives_idle=''5'' keepalives_interval=''2'' keepalives_count=''3'' tcp_user_timeout=''10000'''
        primary_slot_name = 'quorate_n2_b7230a86df0d6a'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n2/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "wal_keep_size=1GB" "-c" "log_line_prefix=%m [%p] %e %q%u@%d " "-c" "max_slot_wal_keep_size=4194304kB" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n2}}" "-c" "unix_socket_directories={{home}}/n2/state/socket" "-c" "hba_file={{home}}/n2/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n2/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=on" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/standby.signal: ""
      state/backup/owned.eda6df091c0c: |
        stanza sample in {{home}}/repository
      state/cluster_settings.json: |
        {
          "format": 1,
          "incarnation": "b7230a86df0d6a4b",
          "sha256": "2840c7606ab82f7cf2cfbc9628e486b55a80686e085db26046eedee6de0232b5",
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
            "created_at": "2027-01-08T11:26:21.705Z",
            "confirm_by": null,
            "previous": null
          }
        }
      state/credentials.json: |
        {"superuserPassword":"XDhFnsJbNuaqOqszGnGYAlp5P1aImlFY","replicationPassword":"_7Qa9OhT0Lfp1jf5c7Z1xcuR6BgMk1aV"}
      state/postgres/accepted.json: |
        {
         "format": 1,
         "digest": "5c88bfb9722c87eea8e9ec0b1a53c435f73df11341dba612cb6744860e8af316",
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
           "text": "test -e {{home}}/n2/state/backup/owned.eda6df091c0c && pgbackrest --config={{home}}/n2/state/backup/pgbackrest.conf --stanza=sample --pg1-path={{home}}/n2/pgdata archive-push %p",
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
           "text": "test -e {{home}}/n2/state/backup/owned.eda6df091c0c && pgbackrest --config={{home}}/n2/state/backup/pgbackrest.conf --stanza=sample --pg1-path={{home}}/n2/pgdata archive-push %p",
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
        QUORATE-STATE 3 901 1264a83fc97bc12e986153d9ae8c86b9789224d2c0a63c02481a28bdde192746
        {"cluster":"sample","node":"n2","incarnation":"b7230a86df0d6a4b","system_identifier":"7728396513040361991"}
        {"cluster":"sample","node":"n2","incarnation":"b7230a86df0d6a4b","systemIdentifier":"7728396513040361991","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"ba23a66ba678c88b-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"3"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"112216.1799407529828520005","leaseMs":4674,"sawCluster":true,"moves":[{"node":"n1","incarnation":"f6727e33d7d8086f","number":1,"place":"114539.1799407597580522055","term":{"$bigint":"2"},"sidecarStart":"92f7eb36ed89f2af-1"}],"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"ba23a66ba678c88b"},{"term":{"$bigint":"3"},"boot":"ba23a66ba678c88b"},{"term":{"$bigint":"4"},"boot":"ba23a66ba678c88b"}]}
      state/settings_baseline.json: |
        [["autovacuum_naptime","0f04c2712cc57f337295549488732c45714efa0b6a1e74624ef219f0887fd30b"],["dynamic_shared_memory_type","da212edb8f2f0ed9f78b44f0b59a261181c6d4e823b3594fb55fb171dc0a656a"],["hba","d37d98ce66668a806449725857b60cb7ebf8dc6267fbd5ab3e82cff1706c5ebf"],["ident","4f53cda18c2baa0c0354bb5f9a3ecbe5ed12ab4d8e11ba873c2f11161202b945"],["jit","9f3becba6e4b1583b3e19441dde4d59622537d9bd54a94d22262785e485384d0"],["max_wal_size","991b1ad9219c82a11099960dd861d911898946f901150e4140e91161ae1a4254"],["shared_buffers","947ea779f6ebef16d5a80ac33def38a21b923ead9a329d07fcafa9ed146e820a"]]
    segments: {}
  n3:
    witness: true
    files:
      state/credentials.json: |
        {"superuserPassword":"(set before Quorate adopted this Postgres)","replicationPassword":"_7Qa9OhT0Lfp1jf5c7Z1xcuR6BgMk1aV"}
      state/quorate.state: |-
        QUORATE-STATE 3 883 1d444445c04e69fe462afcd64d39507f86b730edb814793c378222b29d07ab25
        {"cluster":"sample","node":"n3","incarnation":"d3abd2bde371271b","system_identifier":"7728396513040361991"}
        {"cluster":"sample","node":"n3","incarnation":"d3abd2bde371271b","systemIdentifier":"7728396513040361991","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"ba23a66ba678c88b-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"0"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"112218.1799407530192520016","leaseMs":4674,"moves":[{"node":"n1","incarnation":"f6727e33d7d8086f","number":1,"place":"114539.1799407597580522055","term":{"$bigint":"2"},"sidecarStart":"92f7eb36ed89f2af-1"}],"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"a89c7a6084ec4548"},{"term":{"$bigint":"3"},"boot":"a89c7a6084ec4548"},{"term":{"$bigint":"4"},"boot":"a89c7a6084ec4548"}]}
      wal/log.json: |
        {"format":1,"system_identifier":"7728396513040361991","segment_bytes":16777216,"server_version":"15.20 (Debian 15.20-0+deb12u1)","from":"83886080","timeline":"4","ancestors":[{"timeline":"1","end":"24455704"},{"timeline":"2","end":"84055216"},{"timeline":"3","end":"117440608"}],"rules":{"text":"[{\"term\":\"3\",\"subterm\":0,\"state\":\"proposed\",\"ruleset\":\"{\\\"policy\\\":{\\\"kind\\\":\\\"majority\\\"},\\\"cohort\\\":[{\\\"id\\\":\\\"n1\\\",\\\"incarnation\\\":\\\"f6727e33d7d8086f\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n1\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n2\\\",\\\"incarnation\\\":\\\"b7230a86df0d6a4b\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n2\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n3\\\",\\\"incarnation\\\":\\\"d3abd2bde371271b\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n3\\\"},\\\"eligible\\\":false,\\\"witness\\\":true}]}\",\"written_by\":\"n2\"},{\"term\":\"3\",\"subterm\":0,\"state\":\"decided\",\"ruleset\":null,\"written_by\":\"n2\"},{\"term\":\"4\",\"subterm\":0,\"state\":\"proposed\",\"ruleset\":\"{\\\"policy\\\":{\\\"kind\\\":\\\"majority\\\"},\\\"cohort\\\":[{\\\"id\\\":\\\"n1\\\",\\\"incarnation\\\":\\\"f6727e33d7d8086f\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n1\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n2\\\",\\\"incarnation\\\":\\\"b7230a86df0d6a4b\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n2\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n3\\\",\\\"incarnation\\\":\\\"d3abd2bde371271b\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n3\\\"},\\\"eligible\\\":false,\\\"witness\\\":true}]}\",\"written_by\":\"n1\"},{\"term\":\"4\",\"subterm\":0,\"state\":\"decided\",\"ruleset\":null,\"written_by\":\"n1\"}]","at":"117445624","begun":[]}}
    segments:
      wal/000000030000000000000007: |
        G1cA+C8OeJMvchJvY4HnqVp58BRB3s5sTxRFIauRWNQqixpokfxfjkxQdpbrsbMS8C9JZAoAwnZDBgoAlEVjIxlMwEFAq7y6A9gffA==
      wal/000000040000000000000007: |
        G0eqIxGC7gAqnW/CEP7ygBsy0Aa+CSWbJhNiU3YIP0LEJpTphCdM+b46hie8iqKe1a6/VUyoKhbP+IYRkszCA9Fm/pvZWcEXOyAkx8aEU90633NiTs1TMeen
        ZnZm1uL/O/1d1g67so4xVnBfPvllJOzKyMrIyH9QlZWRsCthxzHGiqz/qdYeMdfMmBjWS8pLCPmPbH37xMlfPn15b30HRUVN0VCUVLGjKSkpKZke/2suc8rt
        RLX8PlCUKTCuELKyTh+qW+NBZtBam7eSHoj5I43QCElsVU+UTEqE5O0j0OcvdZ4MiAE0ggeQZQJPh9Z93dcVpWwq/gAapotHgQEoyDj/v017f+mrr2e9PVLs
        IClM7V/fkbVgOLEd5KJB6915b0wje3e1LDu0BB9pnvRG9tPIAQAo2tRJ9U9K4qZPNRO0g95AvynKdL/oyxRd1I1992ShkjnIuISgPohtfl/C4XHc8QhkmmEd
        RQKrGrWDOPq//MnXTspxFXac/zPbCww0ADABAADMmZUf3/jRnQUQONAJAHh0BAaAbcGqvyuj8yQAALMe/GOzhM0SNkkAgAYAoA5MgHuBxz6ZfvZ/lvvzs7jT
        1FCABgBAJwBgPJgAtgUzPQ85Jx3i1Rd+qPRjHf9efGWIw6lNn0aKVToghoIFACgA4PyLQ9aN4fxNgwo29tNbR8DrJ9fPizux4VfRLuHXm7AlZ4lfm/DC/6/S
        h2DDv80mtGsN0AHpAkBRA7isIHWAJtYncZQDsP8pX7U8tZ65Jzqo/Y87PDzqqC0SAAAAdCyklUR/MwcAonnocwfkDZDgGNBiAOMEzSnQPClMhZjyypZF4Nz3
        M382NF8GmhU4cvfPwgJ8gARKoBnoYA/Qxxk2B5b1hrDPSWliQXzPMhhAgKOgxQQudbHoR9ID94PzY8FxNpTT46cnkH6OExeWT+XHdk4FRyf8tDp8euzoyDF0
        2MyTs8STAY4AeTOsmZYIw7GjD0+HR4XNm8vyMIgnj8WCJW4+Sle3LRPaKJRiNG4bjuQJ6rZT7T48VqSbyGkBQNfUXy60bVAHqCtqHm+fWl7zw3eL4ywTvpJQ
        kymGpPbk94OV9mqJKC9YuLPo7y6DZLtTRgBwY6+PineYGutEgNYmO9B+96bKBqnkAnP/+wVb6Ut1Muks93Qk4/0LBns1M5E/kRdB66Jsr+kHmFJ2LLCw3/Wn
        KVvMgkww8Zc3aYWsjgvMfag8p1Pla7wy68DxXfyF+fP7r3wn4E2JlMx8dMlCZn9m9/pnHOYTfAVvQeEqAXTsoBbfiI0CYK6ti48usdX5UghsBHN2asBJ/Imy
        ch9ZPM/pdk35/oFi7tjHPUGaFnr541SA5HeTHjLMzZbDv/yw+AIfff9zbv2XufnfvU9n2eN1f10LAFCqTppr8Xx7icNEd9Pfv4sHZabVrNO2jLpya/uypz81
        yrgyvnTF8lEcPJnSSJVNSj6JnuKEbePP660lkWEePdUJRZTysKmcMaxTH/aTW2YpfY7uTCZcYkoGpeSe/b5MG2nLGbSVe0t3jynyJkGaEndC3eVLRZSVh52z
        H9o51xoMI3Qzdx7qCpEZ0KH8+DVsskSj0rL/zYet+8eHhlNQ0W89Nd7nS2YX1tXw4ARV+upm/kud5pK2wQneAKjQpdx2D0fcwEurjc+K1oq/zhEA3ANslWAF
        /aHXourInwGcsagIvXQWmpXcZzzMqA8LoX9YvkD6jUXcwHfFtXe4Sh/8mGz7CnbNe8IOA5vpaYOJbOwrnuf1UdLa4fz/mcoT/3rcX1d+CtNhayehu4Ouk8yf
        v/+l/m26UVmGt1bTXKK03d+qb7npIY64/mGPxKziMluWfaMAoKMzADA/iglQADrO6hg24ICc5BsUnHE8APfH0vQ1rOcBOEf7jq9z4UI8mQGcTzwc827oENz2
        wLnpwOe6BfCg4Q8ViCcFenmUgfEwcRdBXEUU5h58mz/cczcHCwYMaFBt8mgkOxIB6OURB8ZDxh0FwS0Bzs0r+Fy/AHjwzB+e5t5+1P1VYxYDnShBWE6x2B8A
        Mi6YNL2TaXIWM7wEKF5cIWDFS4oZeXQItOKwjtCWqndXYLgowGpPFrsjnDq8sCbNMRNgsgzFPeXUfkVelikt7unm7ex183eC4v7lmCU0HMX927Hp5naRsyw9
        0KDYRxRvVO4vPjkpPlh4YLGodZdoDeT2oDyDckKP+heJ1idZH7G6xVxiWWtJkmGtQZJhrUaSYa1CkmGtRJIBFSlt1pdQNdtHyYaVQWBe/LLzjBKQ8sUiGP49
        nJ9GJqUxx7MnpMyCU45TufwP/82Bij5XUAMtPDdPMTmP4+TImvybK5nUbn3S9gIdBeBgAtTHBgBkLiRhOWXcRz4PHMyZTDnGbqosI27eMNmprfsCRsPlLGzD
        cipTz6s02M2b6IgTnErFA/QLFwAmCVXxok5p+fLOUb2wNStVgnjcwCI7tRVRzMhiAyxk/PSoaQrmJWxjLCxhsRVMh2RKpPv7SXeIJTCUOCZTiYy1dEn4LYbA
        2yQICkxg8UXUBnqgsSRBCzSaIOiBR5IDPdBwgqAHaicIeqChBFXj6IEHEwQt8ECCoMDA/IsoCj1QX4KgB+pNEPRAPUmCFriVHOiBmgmCHhbD7BJUGEGDKaqF
        To42FGdFFQSjmS6HngtsvL+9wqQ5wVV8zXpjncEWM79No+BXT50bXA31QDeq0Xbl6iZNc5fjJClE6YEONeE6RkPhJM721L+hWFjKykL2pvSDcjy44OLth73a
        f6XBaQ+Nt/MyyTvceCP/yYDZJPWjjX/GFV89TW8++fTZRsi5cjFVRoXnxik3DDgNU3HPvLTnoptab/HTdlG/WkH82Zxtz8nLJ1kxorJOL/b15E1uTf+MJO6y
        aRPKVQiVT2FUdytqp7l//8KFPIgSFwA49IsBcJw2AxDtBQAQB8QiJZaJVAysrCbnlilinOqaifpg8wl0TmII4CMGKHgg6ivv3b/y/P7DbHpoJWSVS9ToqO5v
        M4+lbliZeIW2Qr7GVNKGGsQTE8Fot0v/W9GmkDQ5sYYQ39ZRrDVb+Ln65O7osPJI2xgRS89+tArbBsFpmlDDdHo068qkGxI/geUej3pTtWt07+6jx6pG6qQ4
        eDheE2y2Ssng3mjyUTzL+geKfmx82mjyoFPp/Abe50+npXia6uaJ83mcncy1Yd4mgsU2GqtxAYhR9oB8XZ2xR9v7sOdY/2HhPTvFgUoQsQwvI7Ih5U9Fkb2q
        a0YSdYOsCaTO9ppj+EXVS7BosZJsMfPaIjoCPvmMVkMmPMLkfHvFMj0TdtHMBH3WNGwULOd0BpOvsUIH3FX60oVWFLxE7K9g4kvCnmZ6N1FCRks2m5SuI1UV
        PYKaounAVCm5Ic/n69qM9v5o2su4IHO0kHOXpN20VhME3KFZUleffJoRkDq1WmCZl/iaueIb2ZJ9I2WJ5explAQjJHQxnk6BlNOJNX8Qx+fmNIbZq7dFT+0l
        SukANxxMYjsZFNipimMsSJf2GfHWCgG48tHo4u2LD7/brkFxEXX6aSVl8qPccz215035Xmxd9jeKm5yPguh03QR9jn+MTu4epVwbBA4t69LLnYirpMn7cPDI
        oyx2Db9SeMEAaTf3eyjcM1tNSYqYilSIs6hUlXlopXdaCbsQAxk6mtYpDOlTyuX1jVqeeErWNcosUhPUjOdEEX2z/5EKzfKZ+2/t3c5wOSuFSBI0IizkHunM
        oZfvdD5Upq/ThnUPr3xfZfFVmGkTkdXHu/JwdOXxvb+eiL6N8hHC4WM39lVRWTp6R8cits77TBVTARtvEukhWElQK70cI6cDk6VE9QVkJcHCF1FeT1zOSlMi
        1xrTRzJ6kwbTtE2Mp1dVGQ1r51NlNa+WUhSTxzeq+Q/Pb2SLKoIyw5/apI1ZLhTfjFoYD3pXa19+UoaaXFjIb8FDkHcyn34JTgLHkmO1rzsvkVQHiSQWhBdE
        GzX7nBhPTcFMUAsw6ioUIgp9/iH+e4npf1Rjiy8BsnjdV5iIfMGD967m5oG6IYHEHI2RRoY4AWrBPCoEgX08B+pikMfZ7YGsyYvbVwv5adQy0DEpsieNzzXO
        xpJbAjUhFAFz3r8PyINYmgCALQj6ozX8PSJqPds80ZjfYa9YKpoyql+olsDFbHGxNjGFzcV8TnsswZ7mWD7PNhr797k5MGxesendqutyL/tZe9O1sfXsylYW
        Z8OFNCQ2G/M03yU6xFlFFJmv9cBmYZbDTqFMaklrON9fRNvMRaU2zY1J9vO4JDYTMyPvEO0Rc+IRNtYY2AzMcNg+n+373IO/fLLVdU5XsE0HpiPbQn9/e3G2
        vFhrsWmYSm9VLeSJJSWEmGKVyL1l9dPtUWwqpqW3eE3OkeEdo+b0QnZ27njgEXQsoONMw6Zg0rZZtMGMAVGEHTUGNhkT6U3UsN8UxZrKuk+w1LepVjS3JPDw
        v2eJJWwHOuFBcl3a2buFe2vKLU/fAZ+2iUWTWwEXcMht/x+/JMPpDs/nWjGbrOMXEsgDlF+YZolN4FilT+HRGz5c3fZY5kB8p3+6m+Drv1Y7c6fLgt2YrlpH
        i2K8Y01d33PLR2aXRVh36+0TXWby+MKB9z3Qxfv/Szj2r5TwgvgAf+//SYCva3K5UgugFbA+h9x0JTNOXjugDeCGkQ5AJwBrnxBu0A0o7c94t1MXoBeAcAMG
        GABUIQ+qbQAAAOw3A6xpUHW6OJsdy46S09HZ4Fhw5J12ztg3WfMhpz/k6bNG1YtIfgvEh0L+CwAU+wMAABDTF31zCQAAgCydaduiNTrzYqgCgDO8kJ9GXsm6
        iDnfPD7AC/gBaOkPV5wNAGAqCHHJhRBACsgDAgAoAQQAkAIy3G6ABibWowVs9Kh8sR7vImgRjX/afsvFOmQPBUX7naeiwomJPR2kkVgFANAgjN27vObHaLOe
        HF9vFKqKPMvbsGXCbL+Lbfks1q7T9QbegvihGCnWGDpsy2JYdukfDFrmqp5bKZvkmEh+TPA9xZrSK2Szs+7vAUax2GBekNukIzfjAkywfTeBNS6G5bIZ2HhG
        k1peZmf7nObNrUa/4lhDtq/XbRl5jF6PjKFqgag2sWR4mUm1fSMTq2f9xkKNm5eNCSP2Rl6PH43z031Mgq+TWF0W/5PPGk/fUGh9TwO2j53V261WTWKGweAr
        rHa1RZ/fPsOXIDSrp8Y6gwhOzfnRPCBf/9DXggsvbmjogAmcGSCixvQU4pPlrcm/lGS7punlYNXQJ/FWMRJY1WLpbfXyOaMYMawSeh32Ey6pYfWyVfVDq8Iq
        FktPq1efS9rUHFg59Ei8VYzPMKfA7l4wQHr8ofW+302ImgPLsG6JdvNixLG20DXxcoqRwMqK1CX5OouV8id8oosMhvj5cd2cAfb+6MQQPD+tDCy9rrcwTzvf
        uUTdeiTO1Det5FVLDpbMnumlPnQOWwD+88Ox1fIO5Si3WjKwMFe25rHCIe1tNUeXtKSrrJJbstjmO1N/KHC4mooJE/8+SNVjjC6vHOUsl9ZjByyw9Df4qx/N
        iW8vmoxzDC8DSvOHOFqgXszLNK+CqnJxknTDXs2rDrSb6WuzzcnpmlMlze3VyKcekB4IilVyZ4IAov7sJ1rPuqggIMFS5Y5bZCIvEubNC/OXvrfZnirgguZT
        tgGaVoknqBX0AHX69Hw5Ab3Phd6eNkMNG85X0Fdy3eDkuNBCUy305aWXhelZ4X/ITmOLx6o6SkeqhU3KyR4Nih6+DtDElGnc67EtLuhlQbXSl5dWFiYye4KO
        Pby8CpzSywf9EdvT3FOZB8kNqJW7eKLDrDDI7MxPFubNvfnXZ15c2DZo8+VDwOh6pWA5KZ4PopfmPqa53qkmx8b6MOf6VCu9CdEdlGt3so1cBWtCVL88uszZ
        vEbP/wAAAKWZaDQ9S8a1JNRK5Soy3in35bG2xuwEGaf10r46qFTdycglJZYsr3nyHSGWUvSkfeJKyQPvd150YSJdgHWx9/pMYYVmyrw8Nxuo59kw7+8Le7Sr
        9LXpXeK6E99aGl96E6zFJr3/nFlrg7W88GOFObDo2Wygt6dh1tYZM8LMnH+3HGZBB3H24i4jYrJnxVNTmAYO8COiVgGdFL4Y4AK/YWoV0HGgy6z6XoTtlRkX
        lqX8tJ3DdqQtrDuDhannPZOy18v4+mnj0s80cCI/qPwMP9LOh5zm5GB1/IQam1z6Eb04xhl9/FxOpGSo9OkJVsuOi4McttR6oJcjFe+loPdkLb/gHVQvC6uB
        Y7K/38NOAVYKUNFsPSSHBBeVy3nKHKaNYdWw5Vx5xtyUm0JRbdFb4hCfHeamlYFVpTct+CNWoQmWKOQIVgkrxNX03NWVkWueCLtDL214lGdPAWX8asjBKpDl
        S4ZnrBWmCHpg5bBMPBpLtDPaU0TrBOb4yPHgU/e7cXOD3u2waNOIWW56WViGLU2QqsydUhtY24kleuSf6B16qQIUGlNG2JLipydYmb9YjvzKfosbliVB9MBK
        2R+x9waFxliskBNYurIqIOO/r+WSjPRO4JstS4qfHlhJ7rD3H4MTOYrUBpaatdIZiVeR4qYHltzwrXJC8mUoqgeWKH/jv1RT7GZjij60KmgtZ6IEcDnqgbVZ
        4kqXw7kQNChg92Y0d3NITbavuFTSnMgx6luuto5icfg69vJmy2CAdEv7nFYKToOCvVpyc8jFwvCWyvIlBPCI+W9IfbTpgyUADfoABWLTCdUBgiWspJm9JpXc
        9HKwEH9TVSdMYwBJdH/12GtOuaoeo6mZYEH+hvLOgzInSZMDralWHT8tsECX15U5TCqiVFKtLMwPrwWyUmVN7EirBVVlKr201SaYD3lVZUoykan2aG1gXuyF
        mcbROx0TFOFCaI3SkZ8WmAd7/tBvvaVQHzDL/pxzEqy7mbSbNi0w81STQjDnMmc1miFeaPHC6jwoLUe51QJmwFPqDGIqo/sXlMOxWsB0/3ETGGMceWEveyml
        rV5Odnnq5WAaD+lyKDalhSXXK0IJWp7Mejh9CvWyMLnSI4pG35JUC2/vQQ9UdHpRB00k8K5BmrutbOP82bX4eS6a+3nUlRle9lXwG7wsztVJr8/0PoP1jdhH
        9/Dm99deerVoDRhxu4AGAsbtDBroKrzZepg+vWgKslMiSMKmOy5GKzcGNCalkt8fAnUVfEjSPr/eB/LN8N5yXSHutkoAL7/fFiS0Hu2hSXTDkOFp5aa+e1mt
        0Rq4kpgSBIBe7jKYNzGXk95spUkgAQUEHn+IEOfnYtB63S5YJgQB9B4t9VZMcBXrfov0o6M4mnOJcYC5UR/8wu5WtsAxlRqAyQcm6M1/6CSC7NFK9RuJwpuY
        U2c8VdiXAAmt/EJctxYJiYDl93kSwih3DGIQ4HFLQV3FKC18EDdo4aFxmHNfCAgnmGDSV/v/EFy3tt+wRn7ShwO1pGlmo2Clii3aSapq1wSbyAH9RIXmQ4nv
        Yy+wRB24dY1LMmiAHA35RzRaPV+JtTD/K0bFqZxiK7epg7XT1FK1+6Q2DOKcIXWoCXPiUOGOgIgSodhrsDo8dBEpciKNVGw8w/exFujdpr2UMAXm21F0FbUH
        Ln/q7odHLKNLnPxjVcq8qdYhgwdw6Qs2tF6yDVqD7uVqsxiRoRQ5lZtDcvpAjeZ1RT01HuOzbfbNg9opksVO61A0VuYKUKQgJQf2FJZgQkHmTGMm6qIorfoO
        Ihnwcqw3aU5uSp3hwQwwPgnUIjn38qeXIMV6UaMKM4nnXoukmVUMJWuGeNwMpCmzy37TaORaBR6XGkpYRR8B3NlQxBVgqHNmTIkMncQdbU9jeUMHcZ8/Z5WT
        Ah6XGlKy1toic0JKFmK5kX6N0b9bzVXUgsl62xtr49CKZjXgr5CU7bLf5ILcIwCoEfOJ4ZCNjLXadU00aY8AoPPNAqzqm09X5jhuCKIDJa6MjuwREOGt9F4z
        VEGK1RIiYdr5UeuoAA327H4kPHk9f77TKUh74mUJmuNnH4JJD7a6ZXSmWJlyikhtD6mYNqI2Y2dUz8WG2otP/XvVJ+QhvBFlw8P9ZiaDROjxcLkWxDIwiCsi
        hgtNhC1Ab+PI5Xg1O6yBfno8/qFLMmw+epM5Qccm63zD0FX9uXEaZV2d6CioAYMx7sIqRJBpvfEsyYcZhPUF7HShzoTu7+aYGpx9OFIfiuz7WIoV7IyxMvbz
        X/SJ1Y3KA0yuGJkd1WtQjRa6o8qboNHamenA+RqJSlZh0svUt1FrYHLZkDhpgdqrsRgWk/sgLRQR8YVgl3LCTHjtIp5ttH1mWkxsWIp8eWp6t06y8SlLjmeu
        ZkzFhUQ+dGxxUpdqHl5F8nxZvLXD7wydQmxDeOhhxlT9Nwk5gTy1Rv0thzRYd7CmFwyQLvCwV4XjyJP5w/2AmnmWStg02sTansdj9vSB3ABEvez0INUayOPW
        TEakHFahO26qSJf9pnHIETEb616FGrWhQYi4ot0rrzg9c2PVPW4D0IgSGZqJeNxGE7MjdfIajjMKKxODcTRnJXGFRd2IGuYDeh1N2k0VNQMol1LuDpamJSxj
        512hM37ccT9Gt56oEPJgT1kTj30kgs1UKwlXThMgJy8/9zdFoBYATERl7McyAINVDhqUkmGI8zt7L4VxgRgspalEYnOKiujkQkA+S5ictl0A8/D9oGptEdZ5
        QUhdEHecJYQbojA/a4Y9tjDc5YmcJVatT6wFRMOS5GLIOG44OnJ+Lz3kYETrVDm3ySSqjZSyqCGE0l3N0JuN9tCurjeQT3PzMN0Lja0aNEX3KZLzEqsgpwci
        SWlj3BUMESmquUu4FFUi2tIiAdWExores1pWxnLafMmRj26jFOgGVRfTgx3QyEwTPjZ3AKVCn2TUpGYmlAjzyOGrhYt2L40QNRAzxuV6UEGPtRJqV008U0cK
        amrYNr4WRQ1AVfgDRK8YA9pkzqiSBKe+9U5MADftW1559X8=
      wal/000000040000000000000008: |
        Gxfzg23D3u0QEKp+555wY7jdjkztj33hSIRuB0Up4vuUfyTGxvIaX8Yd3zGdZh8N92VD2EkL6eQMcBfhrMc/jzrt/S/JkgeWBxgzLQwEsr0woy01ELKaBAKk
        CekwxhagYCQj2Qk05UJmyWiTzciAtL27dnNr017XoGtCBjuDpGvg8575dweDpb1gsVgMFovBYGbFYrC448JgMVgsBouxhXbcGBPHsq/cEHIJPwk14QC5Qsj9
        n86y1Wg969mz1wdAISgarRYchKq1vqSxNLLMm7N1TKbg4ZLthQB781IhltchB5A7whqwynWpU1S3XQiK6oo2bV4f/uH/3k99e2buWgce0LekgwS4UUAjWNpN
        1pQm8C3An4bScDyNJIBRjmrg+37VNzsvghPdLJvaNBifkT+rhUfZEnd2K3rqDXEpXjks1qGkwv+a+i9ej+8vqQV3ApWzaymtG6Y0APO+VrpKaW14Jizs+a+t
        49mU2gAM4ESXrT+owCYZHSJ+hed5dPPfuQSQsfoX3dMRbdzgDPSpUVONSvfrAANxRPcfC9E50jGhCrsVh+iV/WImqJS8fvEv4CmCeHvnSIq983dueEcFJAAA
        AAN93zl6S+bBZ172NQMAAg6gGAAmMIDjCaABACABoFUxZ8xlUQCA7nwWRAJWa0waJwyGypNjuz/3AbcCAZyaOPbuHPPNEzPoEE0A0PkGDWZT9kENAMCr/Xt/
        BAowRDuA2KECoAAA+6C8vQ/pgQYAcEDEChzJAQDMnuXIzrOjoE47yNm+WQg9HBnpGYUrBrVkKmCAUFuvq14HYBrdbhItOjeOTziQshMC4rtfk4o4UdoiJNcB
        BDMBUp557/U1NdZfRHH44IDym+vDfQeAiAoAA3AqgE4VAPgRVCYBVAalJkmOTnaLAJhSGxkOA1S2AVSSABx+3L1gAEALABgAkgEqAcBhAAAhNCv5lfl7liAG
        A/IitW7RCQAIgCMBOmkAmGPhp6+kERY/OC+8wXHulrP8swJKv4B+VswVdJ3okwodF/hZg+PMe+w5AYqm6P7iRA4acf1WG7Y6h6AF7r5E95n7uD7k6gbw7gB7
        oPdHDDQktInM+lzROS/pX+yCSc6FmCyfmOi6FqX3JWH/0qIPzp7Ewo8Nfn8THPU53Uhy5l5JDNxTpOrf5w6KjZjE3IiJX98IlaO5o7O47o9in5p4rsS4fDzD
        6Q+Ew58WmKlwAZn/aB0+gw6r6VFBOdOdKQDvFu/6WfD7WI8RRr++YZXluaKzeDLDAUBukmQSkyMg8wk0AG5Fux0MAP8ms7w/Nt+BOQIA4Ps3MAUAkAVNKel9
        tJ0jieEzawjPU+PJmTyO4Nf/szFjBZJ3TotOYCgADQBHLdfEh+qfhoaWDmsB2wJxTAZDlcyegVIfflzIoEdeI1b8RHkt7vYJYmOIj/LBqL9FkfmgHBOifGiV
        13sL3GmxH56OkOSNA+mqrrsx/8YIXJudJdHi9zG5Pw0ZvL2EYP+2AgB0/hFhAB8G6MQAIDpF9+3R1cRvGa9j0QVwXRyhAjjiPYYi20/4s3iAi82JSSxn6MTm
        XFWoQu6f+J0q2w3t4vE7q//7CGM2lqzZ4bbaXFeRY2mew1XoKXVsfEREacsfXXORi/LzqZtXSg2c/c9QW8UuvEZYJgz1+A6/NU/sE4zysVtUZRtaYltc4tAg
        y09Mo7LYENXyMHmDT40ADjtW4K2yoZik6EQt3A1EDSjuAlOC3i961V4Y6kWiE8icFcOUG1hh1rpsZLQX9M/ZxRDQ9jQ1rd5wRAgBsvKIx/ZX+gzZZm3TR/s5
        GO5CRUPKQH7DDAIOWhuAuAE4QzOwahAbKqbjMJ2dcTCFl3j1x+eeAAB4Nk/GBNgjJ6d/54AAZuXhq3PMn3bMfdlzpnHdK/XQq/+FQn3/K7Yz2Ek5NIP4Y+7R
        GPrglV8IZ/Agnti6/nqsS2Ddz7FqHGk460xK+5/R0Qo0f5qhZMU+vUYpKfRqVXLI9VgTWPduVo0j2V0Np5xfMOU7TDf1P7l2J+lRoKs/MY1DhWyNx2fvsEE5
        ksKxtT2mGjnkjs51twAgDNb9yGqPqAdH1uHwPM+hRLr+H5qdQ41i0PyDq3mQkl3GQ6fg0Djk0Djk4Dj43MhhdQfmeqYwme77s/vVONLQ1bmLlPZ/YHalFWh+
        H0PJinv1GqWksEerkkNutzWBdd/15oPt4WRpuwAWAF3Iphx6kYfjTR9W/g4sMR6+9xzPP37RmunPbsjI+oTbX5WIDIyR8ReAvybCrf91UIfwrEvj3H2Jhj/t
        8MeVAP3soCd/YB7OPAX3fM3HbhBdqp7WZ2+DE4W+ckqSQfS+LdKf4coT8Us9Y2bLk1u6nQBwqvys0wTOTnoFAXBiT/DULjydCBwvpopL6sfk8TrcafTo6hP1
        OGs/Ar/f4bEVAT28+tigLrE/9BDq726/nbA/yN89SiLoodXf4iwcHBOrj+AS9ED6sIvX/el5Z9audMCZ9IG03xl1H2f3666cweydG9QZdM/qGRyru9PTTq+7
        0j4Xpzvp3RNXejCdc8XpdMdqDxAgfnM36Tl1N+jdyW9+QWDufwre/llyL6hvL3rCHXff0V5O4b7TNj3mjrobbC2mcDc0pkfcYTeDUkzhZlTWh9yDboxIMYUb
        U0kPuYNuhJZiCjeiYT2QNINWmmO3n0/ACOXU4bpPtEm73AO8B6ahmBrUvae87nN73ZsEiyncm1qve9xu9zJ1xRTuZfXrLrfTPcc9xRTuOb1bO90O9y82F1O4
        f2mt/sZ1uL+wsZjC/UXv1PvddvcsNcUU7lmt1vtcu3uc9cUU7vFXlf/B8A4FgQQADAgAOBxdz+vD0Ta3zT3CumIK90hfe/q69UpznKxxMc6CWV1l6nDdWV2l
        UafQDWZFMTWo69blKrtWd5RlxRTuqJZpxEnuoJakkjuoPhVdi9tLcTGF26u3adg1ux3cUkzhdmiRbnGCa9eCVHDtmq9NrtEp5BVTOEU92uB416KulHct6tSQ
        C7pGlhZTuEZdovUu4AK6KA24gC7UOufnLhDziynYDJBb1JeuK3fHSY67hxpQm/fS6qfdGHA7/gU4HGzJdgJA1u8jJIBz54oLzVx1Dcp6ULcfri5l0YpomHEs
        0DlZPEaSJQC2CqY8q1DTdQE5K2Icph0L9FTJHSPJfICUCqY8W6cmazb2FTEOk44FulUyx0iSBZBYwZRna1WLcqStiHGYcCzQ4yV9jCQ2oJtdtXm2RjVpCtYV
        0dB4LNANkjRGkmQAtoIpz+5Q9WrBvCLGYdyxQNdJ/BhJEoCudTXBs9WqRo3oV0RD9bFAZ4QdI4kB6LSrBs9WqSrVoV4RTalDgU6KZowkWqATrmo9W6liZaBW
        RLeg4jcAMCb3tnzg16IFX73+x9GkYUTc/5aj+zB1yyDAMJqlJyodqGygkoHKBSoVqEygEoHKAyoNqCygkoCnHKBSgMoAKgGo/r+6/+r9q/Ovvr+6/qeevzr+
        6ver269evzr9P7/P/+sXL/J/jAPxDsyY+YbzjSXfZPgQPhnTUkHdeG+TM1ASILzLWToDEkGb1TbSB04C6ZYUdeE0XVoKND15z9d8RCQijWOElDFyJbUeGsqp
        WvkESvlubf9KUkyoSunMJWQPcmLhmQKs9ZrYLByTBl5CgNYtmFs8pvvR+FvCBHrvakI9vE8c9+za31kGHsyKWNK7Uzq9K1Wlm1MqrU3JdFNKpBtTnN6ZomTD
        0KWwpcYJ6Kiu4OjmPrZXoXE3/QS6/qr+cNFoJZqx5IoWKir4ZBsugJp1O50B7ARo1u50NYMZ2AWgV9fELyGofsdpXqUfpjJdnZLpqkElgXRlSuoKq5r1ynJc
        AHKU30E9FjnqJQaiLytbcdHLUMKR/BZylN5Be/dovvnJMya++d6zIpKUbPkh8W358aXb77SO7xwPQXEN9FmA9batP4D01vR7d77f8kXrp2898HbKUCViWpRS
        aWFKJgXjqxS25DsBwFvlKAU61uU1IjWcx3kegZ37Eai7ePs14Mo39XQnq9/USj+oO9rgxp64PTZR/NLXzPPSkrrZVmnSxakqXZRS6cKUTBekRDpf8OsM4Avf
        P3mO2W2SO64Bh27JcQLAvAqOHs5jXfYV6iYEzrK4QgKcZfIIwtkfgV3GIxDcGBnXgSuzbXQbq7Mtcg701BktXHmoj4tLK8bbq2rS1JRMU1IiTU5RkrSzCmyx
        OgEgsYKjh+lYZ7lCtwicJfAIlYt/BOXMjyAxjZExDVyZqbUbWZ1pgzOgbmhRJ8fnQ7UimrIplepTIo1LcapLUaIdYymEmmMB1BUcPRTHxTGNYh5HP4J0qkcQ
        jnoEduQjUCdgfGdlAqBjVidaPOtT0erlD5khB4DjRV0BDC7pjXrdrD012eeE7m6gL4ZUdtF1EKi5t4beDa+YIWFlfxM6cq433sdncTWdafB03/fx1dXbcA9r
        dd09dqrZkwrqPNErx3e8AP9bPRiBA8Rwc3NzNgAASPEB+P/E6dD/R06fEJb/EfIBaABgbg7qSwAtAgDItL5g7xruOq5OXUD9dsoDk8aqedv9c6pw1MNHBpdK
        nFzlcLBMewCt5903GYCvGID6SFBZC/QJYl38lv/fs3SOX3sDCWmR3iUkJolWzU3Ey/uiQ3GzuP4/yx70/4/ZPc9HAaABfVqkc3qWaau6JuOEQFpH6NDZD+eq
        TZNCzDQVtSNZ409TxU0Qcl5gpj6oPRW+9rTh+R72/+vjh6vwPaDbzdX/jSe9gBj3DdMBLfqyqKuHIOpHNLz+sP/fDxuGpmZRP1KhWR0/DbkWCwN0DlGz6e/h
        jzTe6ESamkHnEOlmWB5l6NNUp5qYRmcQMRvvO3h9yN+G6y0PANDUBDqDsJtgkaY61sQ46kMIX9QFlExTl9pqCADsTTnL6Mpgppf6i5f1R6hJCQ9dogHAu5is
        AHqtbWgYrBQk1PX70NC5funWc8tQ21kf+viMDxUEpOd0cLbvRir7go/1zoTpJXU9wb938237+OR/icjRN5imBw3M7P5JVeV+Hxrs8qG/752krHt9wc2+MCRA
        MhBqH42eQa3WDemPNPPtTIkAoOAgn/PqK+M4DgEAoKUIlBBAP1E7MSqOdxAYpalt607017f7d+ELmnFGAsLgQQBQyIB6nY1ie0Vl+abKKm74GBElrrKKxp09
        IcR5VCvheqFj8ij8hmBU6eSuBiFb8zjCpF8aSQ71q14bAsUrOpYbFW7ld/mGdWUvpr7EJKaI6sVfJsp2Sy0FyNLDn24VEoJpZU8DPrra++L1HZxpZRXrqmuM
        xkDtfWFKRosU4jaRrvkkcq4gzIt3m1XfvjUQHiI1N1dQxFj4Fm+73qOluCDv8hjGY9ou5zpDlRjIYg6sMgAKna8Ipl5vt1b7HfNfYScL79yIHVlBYNm5BGiK
        BvlSlLIb4C4Kg9k9GycFkzkoUMHmqrLi97GmKZOdTWuDAW8xu4JxVWswZTcWjcuj5Ta8qxBwkEqtHAjcGC8xCRQA+LS6UgbuIm9qh2+44OxrzDP8CMiixKEq
        HohG0yKlC5wCzUNh8TzklFDyXWIR7mqipLSLzws00vmbuLS1N6uDCCB2aUqm6JKJIqDq00ESlXjB+fuAC90NE7VFXEpgl1GSmCxRxkg6G454dZQfowYG7NoE
        RZa2NdpN6AhFUvRL7H27oWjcnMr95I7uayyEOaeuBEAG4tK3V5eVrCmpumQgDVhIIFICXKuM3YIHvjE/413hK+SovW3SPbwmAFudc7GxXm7TEQF55JWU3G0C
        89ujvKy/bqkxIGrkAnrvEWzS9lYXLkTkQvhT44b8IEp4YIWXgaEMV63r0Gvb6GAfmUn1lEs4ipywiGizJkf0uKSQ0KI8JwxGTa24JkT0tKCDZ/O0fv2q/+QG
        tPOKX5L9oqQN2Q5CQUDO4x/d/FWaWE2IVJVfBhQ4x+hwG0zjjPKqsvKaij/ooXyRz9mwptmqp4iqVOtrjYUVCYfHJuRrTNiYSA9r2Tyg19K6QguL5SAn73FB
        3Txogief2lwoA0o1o8WNGnLoYHT46l2Au+7IBfWFKHqomOfJmvGaSVkA29xAttSChmBkd3prwVPH9KW1RWSu/sEFZwGfA6Zm3TMdHTma+5HRbFbzicH7NLxw
        C04lXg7yVt3NzS2S6gCJaTE9+l0kGAhRHQ37e9jx+SPr0MYni1LR357jGsrfLzS25IUPS9a/YWkhT+qaK6zmzfNUQmqkGqsF2pjFLNKmqEJXn+lDrwEdIlDL
        OI4GoeR6TqtIoz/iUrJf5sN+RR5DQiiW3kjQKPbM9D6g/JQWgtATPky8orHEdJD3FgYE5CR7kc5j2a+11e3uzNeyMZ1wMXm/rktCIhFpfVcz0kTcnGpELm4c
        1J/QAgI5jZ3zK3pAeMN0l8iNj8iRAReTTz+cC7kzCcAojNTvY8be8cap9ql8WKOgZsR4pts5MkYoe4c/IopKZKyGiyon3GO9mv1WtAXR73fK3lFERUXu3Rgk
        IJVn8sOMLN4DD3+c+6Ajta3kmkAUmBh9sR6S8nFdX6JGRM7HNfJgW3WEEQdVUycMMlfTATNqQMR8bOjJL/q6D/h7KRy5lk/4Pu5L+i5Ov4VAPMK5y/auFscU
        Ffl2Y1AIofml2GXi3rinuI7bXyyrDzk0MeWDL+XPjJ0x/9RVGx97bMPHdBNsXkbXXnvq37Y3ukAO330DzjZUtOfOG0ARfOTrvw91nusbOgtOfWf2TuvTp1eP
        bt1OOemEE4475qijjjjsIQ95cDm0nT3IoToaPnBqOHBrP6dL1/LA9NHgPlxH9oIiexrdrfK+I7vuQ8M7GXaYqGIsHyyuJcD83+0SOTFPUcinemOubBBiztEH
        hDZwIehyF4L8pOkV2QT15VMZiEa38vJtLo83z+3N8wIAgBPlLbKUWH2PP7nBmQhHJgEfr0iIiAK/UESdkz4Kjj8KBtCPJKSwBi3gke12pNkpFL4VFLUL0/x8
        AYPUM4JNMbF52XLbCc8VaQnLXYYQgoPJ9SBRoRzHxC9RfIQS5wAAXO6Pc4sg37x7SbAl0AYAcDCt3p982U22HUyt9+f3zppIyxdEqPcXb6bCpd5fvfalRYWQ
        pFxXBXNXERScoW7f9uZcPzhj2qtuCuQs6qICbRYR8oF0L1yZv41NRl9BIMpJAyRmrm6E9vRLT2GBByFyaRN1F7GuC3EwVTGIEChll7CS8wIPJM91Fe32VybM
        LjJ8bN0YD/dEm/g0H3QCBL+EvxJczOnOd+Q5kk4smNRH6K8bysbKZ913rLPdzpGjHz7dhyxTFlLSvxIGYN758TyjcyjRXXtI2nkbW9s/bCg/8FgikqWCOYbc
        bl5hgdMbeX8WJ1bdguEewSRfYIIR9+YD443AB5qNsz7oHDK5qRcVeet+WOSgPDKObhxuhMNRCI3TcYOyVQQZ+JRNAdnpUDaJT/9UrOUz/uTgYBGCLP44/W4K
        geNvEEfiD4K9MFl8Ot2UmHhwNrKgM0j7/sZ0yKwb/7fHmV/okiANX8omCVXHoHSYDqNL2YRajOnirqkfysZqIVpno/EpCynUh1THngtBzLluV2F+CkgZgQ8k
        jbgxH0gYgQ/Exlkf1ItQOZ/7ocunAc5zuQocBecDgJP72MpWM8A0m31Jg4ufAQ4Aj5KLlZ6B+q5RCMB2to9DdX3DvXwN9uA60g2KnGr0pMqGTnA0cJyhzmPN
        HlV3MnCERg9PjuoeOh14cO+QQw46sOw/qdxvDXVNhzXwAEOd+5rdq67hPXwN7sZ1ZBcosrPRzh0/EL6uBFwtqP+TrcV+p13YIOeOpLd4p4EOI6SBS42QBi4x
        8hFmGrjYCGngIiOkgQuNkAYuMEIaON8IaVDuLifrYjYHy2TnYZlsNpbJZmGZbCaW2bYb9FQ0VjiyQbJxzf8ucBfm5eW7CpzwZfT7TPeT+uvbDQ5QPS18XB8b
        3QQNGlPCZ+v2++krAZBHk2zP03PRQbRsgBBO18CO7kTZKuVL04P8I7vx+6bgA1IHE8B84MDOfLJxmOYfQXJazr1XSu30h0PIdqJsQvmSu1gNV7Z2UIzPCE9M
        YNJEjdt85BOhclbj+S5ZjfNql+BcouxIokrPgxZLlCCUsCMWaTDeiDRoNiINmoxIg0YrkqDBiDTImpEC9UakwThLlADS7aL5FwWyWhYJZDUsEsirGSSQZVgk
        kKcZJLCtEvNzVTQuW3Lw1zjxNrfb6/I4mqQTlwuUhgDlB9+LYqJAcsJ+OrcW5H3RZYkfFk/nh0FINSHaxHthJ+KBPX7kMBdhCgBXthGR1dDPVMoiVRflAHD8
        I70AKo+aCnqlP33j/aFd6XVAFECRhlVaX29DX20AqIOPEdO7+meB9ktHb7zOd3yr9pVjs1AGxB9FktyPoIrEw0gjQtYPoeS9Mg+M6yp3DWg+3jm7V+8YgCmZ
        CCq11fL5/9UmzhQo6zq+Bc4yVSD61uKByTrfwMUAGHwAFi0Ai2bsj2EjMIC1VnAs7b9r8dKeDR42p+kBIHf7HxGxuhUd6nQ11IQ1NdrhRadXSzGQg3z4qpVA
        QKzmozWBRmi36la9Q1QIC9H26ii0RLnxdGb4Ah10jaziw0c8sxTkagqAUtLYqMQ642HMnoDZ/75P2rY8JgbVlhoIyI18tLpqOVInVMfq1whiM1KblwlKVBCD
        TLRCZBKq+GCMe1GErTwTv1aCkNDQLoiNZWRNOZO4XJI3RJhQIKpeWCVtqzYOSoVoO2URlCrDeTQmq/hglGfWCAo5Fj2uDwPPrfxWlaxb0VleU7qmfF2NcdQC
        YSGgcL8lhp1VJdWkXvRoC7QM8JwUDhk3hVEcKNytxR1cEb9S5hvYBWyuHTF24OyXIGSpwItRO2cXlDp/0897hnYR+npOEANyO6FTggZZCofJ1KDMI9M+/4UI
        WP78XR3oH3yzIIaM3RCq5b5wTtcmR34+jsPWrVgbHpKCzS1SyDSHp30Hhb1u/FPYF4jyciBsmSfuaqK1xz82pUyVAnGP37FKXm5R7Lc08RBsLlE2KLyMEHvs
        lGEIHTVHUm79w/NR6Yt5NKaY6fHnGOO+Wz+L5v8xlueV+H+vjwXC5jpbn6VN5LfZ+hK0C2x9c7a+24O0rSdBnWs7tcLNFTXE4sUgSlMKvlu+Yd1/CMMMIp1v
        M+xCb14UX76pElcR8e2fPgCnxUnEVadG19e6XJ7nC6mEqMJHa9YhI7S7PotIeAbFd1I37RHjGaS3WxHOsDuMPV2RWJRmA3KjcTHXntk81Z0eD+5QeeJWf9MX
        e1WGhLtVRtQXZ2yR0kMaM2rBd9GWSEDOCrSYZjvmEyZJng0JYiBgpV5cetZoxmjpmS3zuaItkiBCVOZ5bvvyqj0Va+NfkaWW8PqfjIk/VJUvz0gTxFAl38a5
        UWHrvAtFqmj9q/WLc7fXlFRZV5TXZF3JtN9ZUtW5a9kRGZt2Hxtf73xvk5qZnkfpWhztvq2ASI6fcDqwA7Md0mqH/NExJuC1SruorsxGrDNX487PGOYVG7EF
        qUs/RBTSK5I8FD147enOhtK9sN1yoTFaH1Yz+qBE6bfExObHzc93cOzlJFePfFtMFrvoy8vj2KlaQoennN4ZdophJ6zuIIl00xMrJx+mT3vYqWISSI9mqvr/
        jKudmfd0GfTm2WuezNNMNJ5jZ2qfU43wnNNZYBllry4o8rJXSS999b7t7NXF8zkokrbysiyE0PN/lMQySWwIHxKCL57/w4eC2PjXt57DDWXhQEw5vgob6Bcb
        +N/jBEFsrOZxNPhj3N636rPArZjd9vz7zPIQWcKYCfQewx5c+Dorwg0NrXMqQ5n8W9oWQR8cBx0c0dvqEdGh8NGKCC+jtv1nguWHUsAniNFlfIQwb4sI0aay
        1mKinEhoGeXlRr5k12sWhONhg8JXxKK8zKyWhJe+VqItUb3f8s/W32AjL3JecHTM1+sqNrh7kXA+WWL9h7zZqoqZGWEJgs1np2EMB/YTP329UUgrx/vtnD0S
        KG1EpmgsEkbMVhDkaCwQbhNwCCXIAVEJBHejBdgQDAcUBWu6pPotFKPE6rH2MFnEeNC9OKVFCqG7fWfXJhUZGyCgRM8zgwWcPT725StRX0CO2ud3GJN4Q/Os
        fycD8FDt/okF0AeoJsNvWl1sb7qrwvuq5LTLrm6XaXNkpXYZsv3I/8j92OHH/jD/vePb3ydrRLxc2ZQoV5nBFWFI1aXxGfPd+UlS8FY0x3EuE9J0SEgEzCGc
        rcccwsafaQdwu4zvMQZ70O7sweCAx8WGcM7xxoT/vLz8aTBR3I3v5jHKvp4kOUVxoLWQemnpr+LE0l8YQGJ0koRfdRjXmpr4Iw1D6RL2mv17S4ui8rS8DiTT
        Cc/azEwSw0CvZXCCJR6aBm+TsOW4SWB0AuYfgATtZXdexjtAsquf8BzFJhJmFX+9dJrBAb4MQfNLYn9hJ8WYSe9NY9hxq6uJ5H9d9Hh5mL6M1RK6PFToPiVf
        r99DjG9Y4dM8zLjqJrEF93nClzfpoccDdvZirfcA/xTn8j7MXlyQx14k8+iLz9b/wl6qnddf0V7gZcdILz325LZP2enafGa6wPamK5+dJP+bb31z/1/YmVrV
        SEWnt4CdIZ8poGdOHGHHagvZsWI99eS1Qnrs4Wb2Uq2TeKZiZyGqmjtsIYjHqPE/rmKnNvdDaT9S9eAdb88H9pvNvXE7Styoiv2K6GEjc7ZP7u7Vsq3efj2F
        rNT4zf3sRO1cj+4d3va6sz/utl2MXX6RndysmXIrr9+cP+3kN4+wU5t7rN8vVVJG2JmF/Um3RmdgQfMoFUfZK4vnc56FcckOPErzwwkgjkU3/3FZstJTxcaL
        jyHTUkZj3OJpQ/OlO9yKfvPMikY3eHr0wjWuqKkuHbpRpvCAcHoDcqk7zZhJXcU0hSe6cLziV6SYyLAVEZMLXfatdCT5hphtqiBMkHYJHBE65UPr98T6Tpex
        qq4TKGg+JKaL1DdKZeyx2N8clOmA5kZO4TjqfRCLVO7OQVk0iFgBKgbYygLkLlViWqRHKnfb823938VvPQj+vxhnimlwnLvThMm7MN8A3OLA6WIM1olYvSYA
        2xCpNeSmnJ9g1y7+oEGwdB5OEqOxVsScffIN/d/FQDXA3UYcL6bCGnfrhVqi+py8ZMesGIXV7lYLVeSj5eQVPdaIkZhxNylEpGIlyWUxJUZg+nCeW9L95yVA
        MnLJETUGMYxV7v5R+B0JryBTeudPS8QQptz9jfAmWRUi6Rb8rRggEmF337Bf+08bYF0CwHaD/34rYoqJR1o7hzRKu0IKIUL7JUONcaueTOph7nnIILQyHwkT
        mvp2iAQURQ4r9njOjjTb0C1bA2FDTIwKZGZQEn0NQqN9fgd6zxcX/GGM06PdRtJTCjZbx9uTTKR0Bi5uSghjK4V9Ip+BxAASncRtkBgcYACJ4QN8Huz/2Cbc
        Jx7Wh+utxt9n+7OFdvtBuD+v6M8r0HO241Sk0efnPGtNd93W2+74b56td3F1xNJDsCndLlu3HrgCrpBzOjhwOhng4pxuH5d3Yq/t6VvmA7cmXAq8Cd3ZhWVr
        60TctzFPcWRcCKDzxCw3i5ihr5JzO5Gw4n+BHgygOyQ/JGeSnBurU9Z54x1WZv2/Cykd19JCMU9QsoeNRwrzMmwoKcEtNKxIrIcrWhmWgsG3PS7jl3zx2nFC
        hpi1CRvFOpGYntGL7ACQsDycQ2FTOiNMLtuyMslNBdkZxtXSM66Ym+GmTslM5f1YqJpyabqEfHaaI8rjhOxuQmf+IN0St5uZzs9XTf/XrZkut7BXOWIlwWyP
        Nll808NcLSxQXa3PTfyo5JuNj9fyWGdxHjPt/NnpVc0Qf6Zm1n9wj5C+24OqL/3Z93rV0263arrYq5lu+At7nSNWsdf1ZRVd66prWoOiEi3bfy6P1lOj2EBe
        dDp2FhmRMcyLdHp9+9bdjVewKfz+G0xlXkxfyaMCrffzgRfv4o54CjgHxh4XS5A/3mPh8hM55SVbsp7WGy2vE/qlVHZBLuUs8E4spRe8W5CUUuhUTRTQE3sf
        lZYSHFHOXs3eej9v/HrHgbzCKea6y9H4cOGCb493sbMcQSxnZleReUPw4o9ylg3dw7GpC+lWQWwct+AtZeHA/THl+AvYMPZM9us4QeC2u8SijzwvNkjo6O2M
        vpl6G2H0EQwAX9goSyrMxJFvDssWw8hoerjqkOueyiUaSDQ1eH5jJFt6hM5BZDQgKaGRWN/eqqRm0pZ/ne/e9jLZ5Yb80kHMASIQPpyvLsmf1vF/QQcsALJR
        LQsrpNgUUJYJSmdjDlY4B/CAgQHmI2OdZMxAZiDA2AmELwPAAGAMVoQBYCBA00AbAeuk0DhWoywxSoAZYZ+gRK01yvggasKdY4k4yiItup6mYfxvEiHb4TeJ
        nOVQfe+SmdIYkBZcpHMphtIwuMKcg0/mt5dEF/FHez60Pnaok8sW7mkLJ9jGh+fSw0J3hP0Dn7NerrDwP5KpVCUTRkIT5XQsIrTnKe6eHSXigjJvTJHCZK6a
        MITqSX1ADEtMoyAS+iXWcnVCsNRPGOvbIwFuuXVryCWS6BDDQgt1F0rdJmGZPHgENfc2VilGhbDtPZXX+q7st71rL3vC8g7Bpgy7bMN6zvfmf/E9to+ae+7Q
        +IxLK99WV2NK521Hhbtacfn20oqKNYQX6iUpLEU4EaRo9yV+6C7N6ExCg+/rzI/LxzoNZJ0XrMRli51YH5SY1u4I4Dg8Ss3IJlnRIaW4dT3yOabotmYC53I4
        d6N+lcFZmN/RYfwdEbijarClRSM9kvW6h9k+TrJPqlzMk4Xsk0xhHvu01eRiznrcGTKviMVSxmqkdt66bNtKgjgb7V095/Vi4zi0WfaFsAPlEczs6HiGY6eT
        iGE87bKddDuZyZ/znapJ4rfUZNUGdspmXoTYKX31htIzv//8bOKKlN2uXf/zqthVAfxmlFeieKnzX5IjwsvrUB+KU2L31bt3c/30IdrczxyWHAZ/57Hm3Iot
        XjZA1RcSafKegBiVENKcXs+98Eu/Rqp+9g+p7A7/UKv/P3JVes1/yIpKwtPtTArjdeQjjXVv2o3eAg/SZ/7lzieRMbpS4aMJaVJkRaIwK7aOfc8lAspWVoje
        7cy6taJz/caKyVuJ1IpJ1nk5z9XckeeQOtKSsps6LtmyPcJ2p6NQuh+7g/5jRoLwSNvp5v8AVWm9NuhKSvosL8QCce/rX/5OtlRatrbEae5WdXsH9+G4hxMr
        dMnIjA9UfXqcTyi910TgImWfruUDLAYAxi4kYiVJhKjF9Nqvit4JMOlO/6hiTS+pxUbOttzRYR0u9P5iedt9X7A0zjYct91P6G1vzqF+8hqX07VSMOFb8EsS
        pnrYk1fHgokHr9sAPqUBpp7wM0BUD/vS1dH+p8qqjhmXD2A1cg384c3H25uUf3939JpR21DY/FF032OXt6Lht+4MQQDciPRzaNAsh4hBsxwiBs1yiBg0yyFi
        0CyHiEGzHCL7g8/3Djpgvy5dHrDPXnvtsdsuu5adL34MvyOU6E23i0KdK4ZMYJdsfaBIVsVt/dZYKNpRBIPm0WuOwsK89kEXOckJlOtah/MD9pD/lJcccEK+
        QB2DO87Pd3oLfDlPCkrPIBzj26N/lLK1KmBedwxZMeRIewRXFMrWKJitsTr0J4bVThENWzOyGwSr+U4snqUyKmUzauFMZVzKppXPPhwT2Jb/yL0IOlS2Svky
        2uMTe8Q/PG28Gt2JhenCMFYtlE0pH9fpT1uH9kFIlE0qn40QKitJ2YQKSVeITpSNVVCawqMspFALSnUt7SbMP/1NAi+fr92PrN2PWD4D8N/evPwCj+CUSPtF
        lZj9ygASZdPKl7zvbHrEvGLTC6wPTCLoEEHYEmTlS9kkQYl8gojBBDAflf3TcM5nifP3w3yKJ2Xj2nlfCU5c05JcFlKoGcUfe5q8w3/nOQsKCoBmI/CBJiPw
        gUYj8IEGI/CBrAGmAdQb8QJ8YJxx1gcJSOeC7Z70P13xXzwI862Lv8Pt9njEp+1PaZbdOlq2Bp9mOGbUdivXc7wsO0XKViuv+mFlGIYlMUXKZpSPaT/q6yxN
        UKyyaScgPR2CVXyCVHzKpgii+JRN8v5JN9D6RJGyCRVOKBTKxiocKxTKQioe8xgjxCPb7ai+zYTfcQDYWgugbdg00Gvz+rR9R+FDHC7d599fwRQAAFcm/RxH
        z4Wn71QKWKD+KXF7Hq/VLjH0U7LhAPjSVgwAUxjgsVkgAACQALDsKRt9+sdoqjt3E3r8bklubf8bNx7BXaAQSN1N2r/d+H2rPXM2BJjGoPzwkNqLXATA7JJV
        GRiAD7O+I+asUE598ncvTWOADJpSoPcyX3k8832XwLp/iQE=
