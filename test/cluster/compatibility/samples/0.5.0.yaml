# Generated: see README.md. Never edit this file.
reported:
  system_identifier: "7728398213001535324"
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
passwords:
  superuser: a²₹
  replication: א™ב
nextSegment: "000000040000000000000009"
roles: |
  SET default_transaction_read_only = off;

  SET client_encoding = 'UTF8';
  SET standard_conforming_strings = on;

  CREATE ROLE postgres;
  ALTER ROLE postgres WITH SUPERUSER INHERIT CREATEROLE CREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:EqdP27Y+zfSQJBMRMT8mvA==$U9ku6xijM/YPV2CJnhdTbt9zLUXoXmEUbKOk9pSRuYk=:DSaFvV1l7rzUsOHjz2PGQanxmrCkx8ZJ24I+nslBL8M=';
  CREATE ROLE quorate_feed;
  ALTER ROLE quorate_feed WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:a5iJWv8hfAxiAOjyFroQDQ==$e4ktBtJXzEIemtcZ05L2jykXOQ9NYLWaKSe6346Vh4g=:czO9Y4QmVaAU8XczH/KvYnIieHSEKF70wKGHmQWXPoA=';
  COMMENT ON ROLE quorate_feed IS 'quorate feed logs in by it; the leader sets its password';
  CREATE ROLE quorate_replication;
  ALTER ROLE quorate_replication WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:dqwPpZtny7l1bIFZ6A7D/w==$VE+GSSqSgpXkMclKk3FicMezwqvvbER1Jc9N3WREjZ0=:jkvTNcuwVmMvPuJCiS53Heuyh6g36DsCn52Nt6SqYSU=';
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

  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (2, 'n1', '{"cause": "all nodes are reachable and none is the leader", "chosen": "all nodes are empty, and its name sorts first", "founding": true, "detect_ms": 848, "recruited": ["n1", "n2", "n3"], "promote_ms": 13885, "recruit_ms": 483, "coordinator": "n3", "establish_ms": 4687, "started_unix_ms": 1799407927856}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (3, 'n2', '{"cause": "no heartbeat from n1, leader of term 2, for 5005 ms", "chosen": "it has the newest WAL position (2:0/502D6B8), which no other eligible node has reached", "outages": [{"term": 3, "reason": "no_leader", "to_unix_ms": 1799407985739, "served_term": 2, "upper_bound": false, "from_unix_ms": 1799407978953}], "founding": false, "detect_ms": 37, "recruited": ["n2", "n3"], "promote_ms": 813, "recruit_ms": 390, "coordinator": "n2", "establish_ms": 262, "started_unix_ms": 1799407983994}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (4, 'n1', '{"cause": "switchover by an operator: no reason given", "chosen": "an operator requested this node", "outages": [{"term": 4, "reason": "no_leader", "to_unix_ms": 1799408005655, "served_term": 3, "upper_bound": false, "from_unix_ms": 1799408002544}], "founding": false, "detect_ms": 365, "recruited": ["n1", "n3"], "promote_ms": 836, "recruit_ms": 579, "coordinator": "n2", "establish_ms": 323, "started_unix_ms": 1799408003625}');


  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (1, 2, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "8d40414e2fb26389"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "4d0775b6aea9be26"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "a43110115cf8f6a8"}], "policy": {"kind": "majority"}}', 'n1', 'all nodes are reachable and none is the leader', '2027-01-08 11:32:22.946768+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (2, 2, 0, 'decided', NULL, 'n1', 'all nodes are reachable and none is the leader', '2027-01-08 11:32:27.533808+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (3, 3, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "8d40414e2fb26389"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "4d0775b6aea9be26"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "a43110115cf8f6a8"}], "policy": {"kind": "majority"}}', 'n2', 'no heartbeat from n1, leader of term 2, for 5005 ms', '2027-01-08 11:33:05.370939+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (4, 3, 0, 'decided', NULL, 'n2', 'no heartbeat from n1, leader of term 2, for 5005 ms', '2027-01-08 11:33:05.787022+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (5, 4, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "8d40414e2fb26389"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "4d0775b6aea9be26"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "a43110115cf8f6a8"}], "policy": {"kind": "majority"}}', 'n1', 'switchover by an operator: no reason given', '2027-01-08 11:33:25.282388+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (6, 4, 0, 'decided', NULL, 'n1', 'switchover by an operator: no reason given', '2027-01-08 11:33:25.766555+00');


  INSERT INTO quorate.settings_history (seq, system_identifier, version, term, document, author, reason, created_at, confirm_by, previous) VALUES (1, 7728398213001535324, 1, 2, '{"hba": ["host template1 all 127.0.0.1/32 scram-sha-256", "host all all 127.0.0.1/32 trust"], "ident": null, "settings": {"jit": "off", "max_wal_size": "256MB", "shared_buffers": "32MB", "autovacuum_naptime": "1h", "dynamic_shared_memory_type": "mmap"}}', 'vm', 'the settings of the configuration files', '2027-01-08 11:32:53.685+00', NULL, NULL);
  INSERT INTO quorate.settings_history (seq, system_identifier, version, term, document, author, reason, created_at, confirm_by, previous) VALUES (2, 7728398213001535324, 2, 2, '{"hba": ["host template1 all 127.0.0.1/32 scram-sha-256", "host all all 127.0.0.1/32 trust"], "ident": null, "settings": {"jit": "off", "work_mem": "7MB", "max_wal_size": "256MB", "shared_buffers": "32MB", "autovacuum_naptime": "1h", "dynamic_shared_memory_type": "mmap"}}', 'vm', '', '2027-01-08 11:32:55.829+00', NULL, NULL);


  ALTER TABLE ONLY quorate.leadership_history
      ADD CONSTRAINT leadership_history_pkey PRIMARY KEY (term);


  ALTER TABLE ONLY quorate.ruleset_history
      ADD CONSTRAINT ruleset_history_pkey PRIMARY KEY (seq);


  ALTER TABLE ONLY quorate.settings_history
      ADD CONSTRAINT settings_history_pkey PRIMARY KEY (seq);


  CREATE RULE deleted_by_superuser AS
      ON DELETE TO quorate.settings_history DO  UPDATE quorate.settings_history AS kept SET seq = kept.seq
    WHERE (kept.seq = old.seq);
backups: '[{"archive":[{"database":{"id":1,"repo-key":1},"id":"15-1","max":"000000040000000000000007","min":"000000020000000000000001"}],"backup":[{"annotation":{"quorate-cluster":"sample","quorate-configuration":"eJzNk8tu2zAQRX_FuGvatajKDy6zzxcYhkBLo4gpHypJxXUM_XtBOXJaGCi8MJCu-JjhHZ475BmN80ZGiIyh0n2I5CEQpOk0gaFzWlUnCBj56ryKJzBYV1OA2J2hagjYDAyyrj2FAHFG60KEQMbXi-ViuchGFR8hcl5s87QI8cVTKC-72fd1sRwYvNOU6pA5kAeDJllDRN8TQ-fVpbiwvdYMWh5Ij8XenU2n0jC3GYZP-RQNFKOyL2k-MLQHOQmommycFkcV25Z0DbHbDwObsPi9WMs8X99iFZvl5jFY_KFY-Z1Y2XZV8BssvuFb_ol1VNEmoYmrkTrcD5Y_AmzPEPqOfB_Gl3uVY_DUaVXJqJwtP6I_e-dlpPKPEBgalWD-Kg_ZR_cmq743pZVdVCZdO2vBUJ-sNKoqQys91aUh4_ypjKdu7LORHRheVTLVNQ0YjPxVHqUug3pPGbxYPT-B4eP4oW8a8gECOX9-woS9Gxszi2Q6LSNlM6n17NqkbzmfhcpLMw-tnPNiBXbJT1k3mdH3IWL_Lxevf788qnr0IpI3EJzhjXxINqX5f2AQw9H5H0kUAuuvc2z4DX1ptbo","quorate-node":"n1","quorate-term":"2"},"archive":{"start":"000000020000000000000004","stop":"000000020000000000000004"},"backrest":{"format":5,"version":"2.45"},"database":{"id":1,"repo-key":1},"error":false,"info":{"delta":23337096,"repository":{"delta":4566389,"size":4566389},"size":23337096},"label":"20270108-113233F","lsn":{"start":"0/4000028","stop":"0/4002508"},"prior":null,"reference":null,"timestamp":{"start":1799407953,"stop":1799407964},"type":"full"}],"cipher":"none","db":[{"id":1,"repo-key":1,"system-id":7728398213001535324,"version":"15"}],"name":"sample","repo":[{"cipher":"none","key":1,"status":{"code":0,"message":"ok"}}],"status":{"code":0,"lock":{"backup":{"held":false}},"message":"ok"}}]'
nodes:
  n1:
    witness: false
    files:
      pgdata/pg_wal/00000002.history: |
        1	0/1752A18	no recovery target specified
      pgdata/pg_wal/00000003.history: |
        1	0/1752A18	no recovery target specified

        2	0/502D6B8	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A18	no recovery target specified

        2	0/502D6B8	no recovery target specified

        3	0/7000090	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        primary_slot_name = 'quorate_n1_8d40414e2fb263'
        synchronous_standby_names = 'ANY 1 ("n2@4", "n3@4")'
        primary_conninfo = ''
        archive_command = 'test -e {{home}}/n1/state/backup/owned.10e0f66ebb3c && pgbackrest --config={{home}}/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path={{home}}/n1/pgdata archive-push %p'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n1/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n1}}" "-c" "unix_socket_directories={{home}}/n1/state/socket" "-c" "hba_file={{home}}/n1/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n1/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "full_page_writes=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=on" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/quorate_baseline.json: |
        {"hba":"befd4639eb8673da","settings":{"max_connections":"ad57366865126e55","shared_buffers":"af737df2f76df49e","dynamic_shared_memory_type":"270dfabe9df986d6","max_wal_size":"2156f7ed7818ad66","min_wal_size":"39bbd16f6c008f27","log_timezone":"81ccd71aca3037cf","datestyle":"c395180dc749c374","timezone":"81ccd71aca3037cf","lc_messages":"6b23c0d5f35d1b11","lc_monetary":"6b23c0d5f35d1b11","lc_numeric":"6b23c0d5f35d1b11","lc_time":"6b23c0d5f35d1b11","default_text_search_config":"4b5f7b1fca472c93"}}
      pgdata/standby.signal: ""
      state/backup/initialized.10e0f66ebb3c: |
        stanza sample in {{home}}/repository
      state/backup/owned.10e0f66ebb3c: |
        stanza sample in {{home}}/repository
      state/cluster_settings.json: |
        {
          "format": 1,
          "incarnation": "8d40414e2fb26389",
          "sha256": "b4564b702da2f8bb373d940f513ee6bc5605c266c429c6d259829008d80c6588",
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
            "created_at": "2027-01-08T11:32:55.829Z",
            "confirm_by": null,
            "previous": null
          }
        }
      state/credentials.json: |
        {"superuserPassword":"a²₹","replicationPassword":"א™ב","seen":{"superuserPassword":"soaUdzzLUlJOL0unsOpcoQ.obUcYdM6K5sCnavpy3oI7SxORyHuGlSRe4ljifw-jtE","replicationPassword":"f-hEnZ7P7iSclteEKmpB9Q.NFMOoY4_XIAxfBeOftr8gfXvpGw1viW4Itio96LY3vk"}}
      state/founded: |
        7728398213001535324
      state/outages.json: |
        {"checksum":"8f999c246e279fc005c8c3bd2208d164d88a86d70eb92514b8f2c85b28bef910","format":1,"system_identifier":"7728398213001535324","served":{"term":4,"unix_ms":1799408011301.6846,"fault":null},"pending":[]}
      state/positions.json: |
        {"checksum":"d60eec360a5a3f465eae37e3afd589c34a52a4d74e0df2efe85f8a5e0b53d1cf","format":1,"incarnation":"8d40414e2fb26389","systemIdentifier":"7728398213001535324","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217928"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217928"}}}
      state/postgres/accepted.json: |
        {"checksum":"f56ee898489c020000a1194158d1139b0340cb6f035cae71166262f4e65611fb",
         "format": 1,
         "digest": "d15f7a9bc73303449a7d1f239e0f14092babe7c0ea256f7bd54479703dca089c",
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
           "text": "ssl_cert_file = '/tmp/sample-0.5.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.5.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 734"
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
           "text": "test -e /tmp/sample-0.5.0/n1/state/backup/owned.10e0f66ebb3c && pgbackrest --config=/tmp/sample-0.5.0/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.5.0/n1/pgdata archive-push %p",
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
           "text": "ssl_cert_file = '/tmp/sample-0.5.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.5.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.5.0/n1/pgdata/postgresql.conf line 734"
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
           "text": "test -e /tmp/sample-0.5.0/n1/state/backup/owned.10e0f66ebb3c && pgbackrest --config=/tmp/sample-0.5.0/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.5.0/n1/pgdata archive-push %p",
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
        QUORATE-STATE 3 891 e1c9b4c84a79fdeb4822b9b9724c90f13a7b66fd9465cea3c6f2fce29225d978
        {"cluster":"sample","node":"n1","incarnation":"8d40414e2fb26389","system_identifier":"7728398213001535324"}
        {"cluster":"sample","node":"n1","incarnation":"8d40414e2fb26389","systemIdentifier":"7728398213001535324","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"acc5cf1cc80e5256-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"4"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"2360258.1799407979978668007","moved":{"number":1,"place":"2360258.1799407979978668007","term":{"$bigint":"2"},"sidecarStart":"aebaf96805939755-1"},"leaseMs":4674,"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"dd439d3de9219f06"},{"term":{"$bigint":"2"},"boot":"aebaf96805939755-1"},{"term":{"$bigint":"3"},"boot":"aebaf96805939755"},{"term":{"$bigint":"4"},"boot":"aebaf96805939755"}]}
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

        2	0/502D6B8	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A18	no recovery target specified

        2	0/502D6B8	no recovery target specified

        3	0/7000090	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        synchronous_standby_names = 'ANY 1 ("quorate_nobody")'
        archive_command = ''
        wal_receiver_timeout = '5s'
        wal_retrieve_retry_interval = '100ms'
        primary_conninfo = 'host=''127.0.0.1'' port=''{{n1}}'' sslmode=''verify-ca'' sslrootcert=''{{home}}/n2/state/postgres/cluster_ca.crt'' sslcrl=''/dev/null/none'' channel_binding=''require'' gssencmode=''disable'' user=''quorate_replication'' password=''א™ב'' application_name=''n2@4'' connect_timeout=''3'' options=''-c wal_sender_timeout=5s -c tcp_keepalives_idle=10 -c tcp_keepalives_interval=3 -c tcp_keepalives_count=3 -c tcp_user_timeout=10s -c statement_timeout=0 -c idle_session_timeout=0'' keepalives_idle=''5'' keepalives_interval=''2'' keepalives_count=''3'' tcp_user_timeout=''10000'''
        primary_slot_name = 'quorate_n2_4d0775b6aea9be'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n2/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n2}}" "-c" "unix_socket_directories={{home}}/n2/state/socket" "-c" "hba_file={{home}}/n2/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n2/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "full_page_writes=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=on" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/quorate_baseline.json: |
        {"hba":"befd4639eb8673da","settings":{"max_connections":"ad57366865126e55","shared_buffers":"af737df2f76df49e","dynamic_shared_memory_type":"270dfabe9df986d6","max_wal_size":"2156f7ed7818ad66","min_wal_size":"39bbd16f6c008f27","log_timezone":"81ccd71aca3037cf","datestyle":"c395180dc749c374","timezone":"81ccd71aca3037cf","lc_messages":"6b23c0d5f35d1b11","lc_monetary":"6b23c0d5f35d1b11","lc_numeric":"6b23c0d5f35d1b11","lc_time":"6b23c0d5f35d1b11","default_text_search_config":"4b5f7b1fca472c93"}}
      pgdata/standby.signal: ""
      state/backup/initialized.10e0f66ebb3c: |
        stanza sample in {{home}}/repository
      state/backup/owned.10e0f66ebb3c: |
        stanza sample in {{home}}/repository
      state/cluster_settings.json: |
        {
          "format": 1,
          "incarnation": "4d0775b6aea9be26",
          "sha256": "c762b6c51000a272f5a133a19b05c9a7ff652e1106db1abb8d0b60a492ea1a84",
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
            "created_at": "2027-01-08T11:32:55.829Z",
            "confirm_by": null,
            "previous": null
          }
        }
      state/credentials.json: |
        {"superuserPassword":"a²₹","replicationPassword":"א™ב","seen":{"superuserPassword":"h6B_PCvlygMvYl1OM8TMRw.w6M1huEUHgNuXICNIARJ81O3gRiRHwB5ZqEZx3uaSbU","replicationPassword":"RcjOxFTg8WYSDQfNunOVcA.1S54Vlr5V4K0O-ohDIhLKV3_IHn0DV_-iE0MYVCKVfw"}}
      state/outages.json: |
        {"checksum":"2eea175e1d150141933ecc7d1d1cc6f3ecd38703b736d143ce0960044216851e","format":1,"system_identifier":"7728398213001535324","served":{"term":4,"unix_ms":1799408012320,"fault":null},"pending":[{"served_term":3,"term":4,"reason":"no_leader","from_unix_ms":1799408002533,"to_unix_ms":1799408006366,"upper_bound":false}]}
      state/positions.json: |
        {"checksum":"4dcec11221e314ccd7d93c0125174b58152bcd263a0f7b1c4da9bbc60e169b76","format":1,"incarnation":"4d0775b6aea9be26","systemIdentifier":"7728398213001535324","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217928"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217928"}}}
      state/postgres/accepted.json: |
        {"checksum":"a798ffa0acf82b2f702068c284fb25717caa1d8099b8706295c433761d327eda",
         "format": 1,
         "digest": "92a633b9a4ef9bb1824a062febb3cebcbde67709612eafbc5772515badd3f5e5",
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
           "text": "ssl_cert_file = '/tmp/sample-0.5.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.5.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 734"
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
           "text": "test -e /tmp/sample-0.5.0/n2/state/backup/owned.10e0f66ebb3c && pgbackrest --config=/tmp/sample-0.5.0/n2/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.5.0/n2/pgdata archive-push %p",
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
           "text": "ssl_cert_file = '/tmp/sample-0.5.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.5.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.5.0/n2/pgdata/postgresql.conf line 734"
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
           "text": "test -e /tmp/sample-0.5.0/n2/state/backup/owned.10e0f66ebb3c && pgbackrest --config=/tmp/sample-0.5.0/n2/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.5.0/n2/pgdata archive-push %p",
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
        QUORATE-STATE 3 903 422d9406fb21fde906607b5ff67ac55ffdd43983d2efa4818b26a3434ab0df31
        {"cluster":"sample","node":"n2","incarnation":"4d0775b6aea9be26","system_identifier":"7728398213001535324"}
        {"cluster":"sample","node":"n2","incarnation":"4d0775b6aea9be26","systemIdentifier":"7728398213001535324","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"acc5cf1cc80e5256-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"3"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"2312591.1799407924544531944","leaseMs":4674,"sawCluster":true,"moves":[{"node":"n1","incarnation":"8d40414e2fb26389","number":1,"place":"2360258.1799407979978668007","term":{"$bigint":"2"},"sidecarStart":"aebaf96805939755-1"}],"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"acc5cf1cc80e5256"},{"term":{"$bigint":"3"},"boot":"acc5cf1cc80e5256"},{"term":{"$bigint":"4"},"boot":"acc5cf1cc80e5256"}]}
      state/settings_baseline.json: |
        [["autovacuum_naptime","0f04c2712cc57f337295549488732c45714efa0b6a1e74624ef219f0887fd30b"],["dynamic_shared_memory_type","da212edb8f2f0ed9f78b44f0b59a261181c6d4e823b3594fb55fb171dc0a656a"],["hba","d37d98ce66668a806449725857b60cb7ebf8dc6267fbd5ab3e82cff1706c5ebf"],["ident","4f53cda18c2baa0c0354bb5f9a3ecbe5ed12ab4d8e11ba873c2f11161202b945"],["jit","9f3becba6e4b1583b3e19441dde4d59622537d9bd54a94d22262785e485384d0"],["max_wal_size","991b1ad9219c82a11099960dd861d911898946f901150e4140e91161ae1a4254"],["shared_buffers","947ea779f6ebef16d5a80ac33def38a21b923ead9a329d07fcafa9ed146e820a"]]
    segments: {}
  n3:
    witness: true
    files:
      state/credentials.json: |
        {"superuserPassword":"(set before Quorate adopted this Postgres)","replicationPassword":"א™ב","seen":{"replicationPassword":"-XuL1DRTXt4jhs90KSIa_Q.ozCYF5u62O0fVE-zg6nVl19CzdGGP1H7bKfNSdXfXeI"}}
      state/outages.json: |
        {"checksum":"b97642660e48e4592aa045974f7a9387d8f8d12a67b71c94b0ea2ca8b8e8bf75","format":1,"system_identifier":"7728398213001535324","served":{"term":4,"unix_ms":1799408012317,"fault":null},"pending":[{"served_term":2,"term":3,"reason":"no_leader","from_unix_ms":1799407978949,"to_unix_ms":1799407986464,"upper_bound":false},{"served_term":3,"term":4,"reason":"no_leader","from_unix_ms":1799408002538,"to_unix_ms":1799408006335,"upper_bound":false}]}
      state/positions.json: |
        {"checksum":"43baf3b456b1fcd345c88bf4b9965e60545706403e7d4a695f02d53f3ea7c690","format":1,"incarnation":"a43110115cf8f6a8","systemIdentifier":"7728398213001535324","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217928"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217928"}}}
      state/quorate.state: |-
        QUORATE-STATE 3 885 d0d6071ef60b1d8f963ee3e1549a5479b1cb7b4d0f49c1305c54e8b7f2609880
        {"cluster":"sample","node":"n3","incarnation":"a43110115cf8f6a8","system_identifier":"7728398213001535324"}
        {"cluster":"sample","node":"n3","incarnation":"a43110115cf8f6a8","systemIdentifier":"7728398213001535324","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"acc5cf1cc80e5256-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"0"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"2312543.1799407924284531936","leaseMs":4674,"moves":[{"node":"n1","incarnation":"8d40414e2fb26389","number":1,"place":"2360258.1799407979978668007","term":{"$bigint":"2"},"sidecarStart":"aebaf96805939755-1"}],"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"5cb30f1487c0b2ac"},{"term":{"$bigint":"3"},"boot":"5cb30f1487c0b2ac"},{"term":{"$bigint":"4"},"boot":"5cb30f1487c0b2ac"}]}
      wal/log.json: |
        {"checksum":"5891ed62f15567702aec4aac31c318890f51d184dcadaadeb9db6b57726d858c","format":1,"system_identifier":"7728398213001535324","segment_bytes":16777216,"server_version":"15.20 (Debian 15.20-0+deb12u1)","from":"67108864","timeline":"4","ancestors":[{"timeline":"1","end":"24455704"},{"timeline":"2","end":"84072120"},{"timeline":"3","end":"117440656"}],"rules":{"text":"[{\"term\":\"3\",\"subterm\":0,\"state\":\"proposed\",\"ruleset\":\"{\\\"policy\\\":{\\\"kind\\\":\\\"majority\\\"},\\\"cohort\\\":[{\\\"id\\\":\\\"n1\\\",\\\"incarnation\\\":\\\"8d40414e2fb26389\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n1\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n2\\\",\\\"incarnation\\\":\\\"4d0775b6aea9be26\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n2\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n3\\\",\\\"incarnation\\\":\\\"a43110115cf8f6a8\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n3\\\"},\\\"eligible\\\":false,\\\"witness\\\":true}]}\",\"written_by\":\"n2\"},{\"term\":\"3\",\"subterm\":0,\"state\":\"decided\",\"ruleset\":null,\"written_by\":\"n2\"},{\"term\":\"4\",\"subterm\":0,\"state\":\"proposed\",\"ruleset\":\"{\\\"policy\\\":{\\\"kind\\\":\\\"majority\\\"},\\\"cohort\\\":[{\\\"id\\\":\\\"n1\\\",\\\"incarnation\\\":\\\"8d40414e2fb26389\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n1\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n2\\\",\\\"incarnation\\\":\\\"4d0775b6aea9be26\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n2\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n3\\\",\\\"incarnation\\\":\\\"a43110115cf8f6a8\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n3\\\"},\\\"eligible\\\":false,\\\"witness\\\":true}]}\",\"written_by\":\"n1\"},{\"term\":\"4\",\"subterm\":0,\"state\":\"decided\",\"ruleset\":null,\"written_by\":\"n1\"}]","at":"117447824","begun":[]}}
    segments:
      wal/000000030000000000000007: |
        G4gA+C8KbOcVe3AwOMIrSv09JR54LvfvNu7SMYV6iWQBrYWSUICFga9u0cFi1Guw6f/yqy68EJpaEYEgkkkCYIkq7+KdioAMAFYe+VqAQI85/iFPUtDyufVR
        gmBJDogBpw4bSQzwD5mRgYCvNxneu2cR
      wal/000000040000000000000007: |+
        GweaUdRL0krYyECwcQAsdDUJPw4ct2G9JFqnpMZXpZbbqP8RksxCQDTVZvfupJNkOKMk24kvDjlN3Bge1KRwZZcVYoXlgKuyw5fUcYAubLNKrGd/0XlM2Smh
        wg5WJdSqmdJOG5ZkDKDUVgkV/ll4HSWTvG+At5Qp254x25ix/bX2upmTEQZocyrhBxhg4YG45RO2UtaIOlH7/8+mmVLf1thzL3tA0Abr9UpHINvXJVc0KRrr
        /51Z0/pIx/IBolbWjEk6YOrCUCHVKbpU91JdmypVn8oXhtfH//+lzfJD/mbOWWrTCIlNuJOdpRa5jioMzM+82ZZCVXtWraMWRV76T6hV2OY4KIRDWw6yKjvP
        TVxAORzQw88t34Y8JCT8NyLrEbUQoS2h0sQSxMIijYrKnKSAa8XZ6r4+/f9/3frsE4qlLrBiv5bAHb2DcUjkgu2O8iAOoczIk6iU0EJe6b/vM2AccqEAgBsA
        AGD6rJ+TR71sLQYQmHApcFLCQXABUADH7jp1U3qQBogJoAMAKgBw211VvBFkrhQoYyspP+unImDRYX1IWq9I3O/f6lYAgAsAgCi4ARwg56bZYM+46P/f9wO1
        sQIt+wNif6h8kGueXt2UVkmmNvW055uvOv1RBCKhz5dk7s7cHP2e290Toa8XRLOt9155ZNCvlz/P17kXnpJg6V+VvMA9/U9gwI3uEShrXKABSgQA0gpAcrOi
        AYwgGcBUTYBUh6naHUmibZVqqjVFstlUT0kAAADQ0JF6AO3TLATIy3vvHyDmAgmmC2wXMEsQDkJ4bl2pYnnsja0DazHQuwTCDUBYBVPu/x50wAdIoAjCQKVR
        oG6e7Zbog2R+5uilAL80HwMEmCrYbqCIYMKX0uCh52NxeRIE5er4dThuHFnOHNzxFzoul0fd9fz0Gflz55RvXTRU5Z5n/mMAk4N4iJaZkSROzCx+4uwkI8Jg
        E70Ynb0+fXaWL+j40JJqPH0T405hxjDeRp/xi9fp5+tzbYykh8+6AMD4or92WNVReYDaWfEEvlDNipvzmFlmE9Md1xZQnMrasc/HZus7KVjJqIIGmX5JBdAq
        908fALA9vqeQh9URUHyyDsq3b7IsJ5k0HH3tH6sPXSlPJgPLuVWzzkppmzBP3ex3+iEfvd2xShBn/GBK21JA6tzDfJ29w7KYYOLXN6lplkfD3i9chkaUA5TK
        LMrxtbj/udJre90K+NJEmmxce1S2ipemSucku0x6CXogAfFuATQMrxLfy0AFoLKhivtKDHlet8BAsIIYmDaKOaKMlM5jrPPLtWPOpmvX/HoiSKeF2o2sCRCY
        NzGpfyI3UE7e0ZDxJ4yDNxvRcSslXvd9k15zVqNEHdPtcZY+RyZc+2PKb2kFZvvwuTJ+2ortfmnXH9VyO9t+fAlrCyDhnz5syYpJWCfew8nWor8Ot5dF8j+O
        wwElEa7yvLSNPAxbNRvtCkt4teDgorguNqwe67Aa+1Sm7eJWMmgn+yvdPiXmTYJwSuw5+ZgP11jBzlNijx2Y4joYSuhOCsxxC5ESLFl8a8sLokwjM7Lg09r2
        Ee3zxhoY5ttHtc/0Su3KCgX3zFF1MWHmX+vETny4whEA16rSGNOrFitzoPGx0+mKGZYV4oYifD59Nvj9SBL1LGW4SyzrhgU0yd9+S+tbvnzRreJvueB0Lxuz
        WtT9PPGBXttdWfPrNDv1nSBf/DEJDZ0ZSrgzTKTjHfFD62uq0/KaPK0NF/w9AlNv3F1fha6BF0zNTXE9CcwLPsiAbLgASl8SMHUwjEJYB0O7owS8YGRRXYrd
        vEDf/t9Y5i6RUTTsVSjKkI1STYmzDW4e47NgTJV6pbAmqvyFWI+F6/VULWJTuu4/Coe1kthM/HoB7KVCgiXBlkB9VT2nilylJK5wpayvhg2vR4QAxRaMKq3N
        sCw4LhMM2FRFsXeZgaKY3Vft85h9qbpNDzUw8bHwDIQB02v+vFBo9Tw1Lhd0l6Vjp4Eu/n8eJk7aePjDzexyWoSF00W0bVdELdbI+pfWI1l7j0vEKurpngUE
        WA9Dr8vZKnGZU5pUmGotD5ADxgYkyMJ023lmtNVztevqCnFbqvMqwkYzvGC5i5TDQoX6W7GCVgFpzBxrFhfuU1Gm6jza/FjGtoORXUY1q+ilSTCXfSbeml3N
        MfSpR/KAAgLcKCNhH1+v5ouAePMxnxJqlYmH4gPMTyTc+8KJz2OWPXIjXOivqFXphULI+Al5NY1Vhji7Uw9w4ntB+j4Ia86L1GtaWmLvsKJI1FZDvFafHcoB
        YQsqsqGZR0V9zYatbsm14CsPNIn+oKECQAulHEtwfC1WN8YvGWQegyoH3ZRIzzAceBA9kO6JWQVpVkAkI92PDAUqqRT2F0D4IX945azNAE/gGVKjbH+jvPDG
        EVA1ZW1uTz937j+lO98BnKk7ufDhkP6bOJgzSwPp9ekoeuALVy2ntxZBdy1aw7ZV/+UuXItfht2tDzj0ZiYYZVYVZ7owWCx1MYdtjOF309pxtyZfy/WkP/8d
        Umz8RxKicKaXsP+BBO682PLbDep/poermuIzt6qdSJfPvaNurJtTcNr/Orp5vrsHZ3oxS5r1/cvUBs34/f94lcnBiJbwOC2+6Hv8tS6YIPlhFS7nEAl4Yy2S
        JHkCAKtrubA7ifd0ANxq53Zb+1SrKSK8twUsnmgGkzv7AR7bx5N7Icx79kAlj+8Gg9u7eGonRLqJO8tFcgeYPLJ9eHzbErbCVtgCm32bFgtvMkXPRkAlj28A
        g9tNPLUeIry3ESyeuBdM7qwDeGwtT9qcWj9/Uv9uXE41RQjdTKcvAwAzUpgbHXiMOcGSU4RKL1MR6PQKUReDWQKWH6pSpSYv3MWKJQDr/Ck9EOFW+bbmLvUz
        0Iv94O3PbiMHsyFV4u0v4MKvYRzSUAFM3AAHSjDj5s+8afnVtcKg4fD2t3YjMGRz78xJF2/tIr2RKB5OquC/6pEGnbN1Oq0MlM4uwBAorULBr1KbFgmHSVZN
        VN7NxZp1KEmGdQgkwzoYktXROgiSYR0IyVBlCaXpJZAnXlpOfpQF5MUNM6cJFcyLBDX5G44tRG82IbkU4lT1EDFuA4KfSdwNGOYz4urWOp6txLxY+t3MwPNw
        t6I3rMdJaG6luYajBunFoACrW07ldLfnwa1/rm1ow8XE26W59aPXaBt8O0MtWuRW4j+Lv10AcIagGi0xbsVBu+J0x1vREkXAk/N4tqMPKy/lZD5qFG+ptQui
        9rJ07YiX0PQnWlOBhEhelg/eDpEEgvhpmfBn6F0UcE94wEJJIGiBCrrJDxYwXxB4wDxB4AFzJYEFzBEEHtAQBB4wW1BzDQ+YJQg8YKYkEDQoo4vywQP6BIEH
        9AoCD+gRBB5QFwQe0C0IPJpdzi6BOjc2WIdK3elAatjMETTtNDGmTVHj3e1Bk7UTVCPsrDfWGvodnWFTdJVJL68b3NyEXR7zydVi4pQmxk2aV+PuOhDWAI0l
        N3FL+4GGIl6q1g/964vvxfEuWLb7i9F3rhxfvKQozoVeLZ3uwavcVApLCGjnRbos0dNJnw90XiUaOizxQbslQs5pbiulWg0n3Fp6tIUdvcWJNJe69+MLPtj7
        ohLb+Zoe3WboqU19rvAmc05io/VB6/u0wHqrpX9SUnDLJt2qjDp257Fz957CNqa5IyOXxUAUR2j2gMgpTLP2LRZGxs8VACKB+GrRl9+vyNb+kuhFEX4Ajx+p
        b06AeW5f4FUDxD2w4pant94+beu5W3xpXF1Gkgzbbmpy5sl2Z3fs2SOCtskw0wF11Ytz3iD8w8f5EKijvFg/HCF9pjPp1E3+uv3q8Y3jihNNJ3BPjj1ZhHQb
        7yLNyenD7ZNyjNu+eophrWNEoumafePJ4xcvRYYQJw1wsFxfk5vDuPdgNL9XId56YZhPfMkYzS/KykPZZuijN4DfMuYHRt461z9LKScdiPoSwMu8zIEzqbBq
        LIKmPizMWQR4AWmArmzM1FWO1vbVxcdT/U/cOnfuMhP7CsI5YiSTaiFWBWk/gUB0TWATJXkK6XdDUUyvDPqLsBNj+T0qyN5hXpYr+UKGeAVM+5KXmNKjfUzL
        zEmXgXTqGkO3ugStVKoBkw9ZRQMsn+pkwZ4FTqzG39nwl5peZ/GrF64Ok8Z5szxdZNEjyAVajFmgedtHS/2hOTr43jrnWaJKUsj/csZaKDsOR4p1JVxSJxc3
        IIRK9RGgliX+Wtz4G2STeZNyMZOeJAcQNCGL8jDy1Cw10vxBBl4gq9Rptmwn5dyuK7gDuA2zkxiB3OQ5KotjjaAsIzPF08UzYcW4G9ceXnv+u3grFBfsg4jW
        Uzbv9UzdwtwvSk+kP/yvldukPjrS+dox6naoEM9un6Qkt/EcW/T9I/caQ0p4brdWsRuIGD81dwF9SE5DJngyzGwks2JD62/V9IcSSEGEOkwRDBMDyPsY9Yl1
        vJR7Zcb0YOpYm9yfd1vdj7TsCj7nnv+l5sGWzVesglyVQBeM/TUc+vHPNX+VaLYCjHx+6/dox1/RnVJgTi936/mNWy+f/Eus6Ldkvw0tXnjvUBHh5IJHUuiR
        kaVkKy54TDyWufPeaoJc79iMXIyZx3n66EBUEyrTVZT3DdtgqRxJd0rSn6j0KRUWaZcavNi7cIGHDForslrW4KJ46xmbrLoJl+pRPYugyPITzZo4O8Tf2B4d
        DPpSy77+hAg5/2OD/OY5BpVCyosrXVSSSJFE7zvXxdkB/rhVFjw8cu7sjp2Rgj3UFWPfdPIupJGCfWi7N2rO/d5KGv0ToEYTvsMkSVfc++SqXkug7mBPrJJE
        SCE1zoFUAauoEHgOcR7sIIa1MzJvd3OtL4ZCbCH2WbgkChVU6Q/PKQ2rYVDPhknAiogPt9N4z9+34/6y3brRkq2qupW3VUaA85iMHwEnzDW+Dnexd3rUUaZa
        1Vv5QNzOWao5a0dmTB2pixs/Yykam5dv8iwFVBHmvm5bNWk1mFV/5M3hhS5IQaIlyNP+DO86LhMR3akk0GKku5z2pWn6+LwIG7O27IVcmWbMCGziWQG0CLk7
        PsU7pNopJDWzLkB1yOXSdyfbTR4i/8H8nfnc6tuSRJEGTtb95g6j+gOvPkMLkZo8QX33+kmHUcc0U2xGQt9Em/PQAqQkj4c94RqHdxR7+a2ztWf8kPmEvs9U
        ca2g+UjajvEuX6onEanv6gI0D4nkUdPlcAmlayq6b8zmLd2kz3g384n8Vef7fSsAfwDOSkhejBsg4oXv7Kb5fiZG9V2v1HABV7HMsCcr62DuKqteKaY+kXWz
        6G8ox3YEk81hp0CT8czuJRseKfp1PS+LqUyuIH6HdV9Fxi+UAIjqI0qq75xs1MW18cesrKTiKY+wicJI4vJugDI224opndWbXfdxsW/Q30/6Z1Rj6NPei6GD
        OsY6lg4AAPBp1qRzEs5da5I2vh0AqGR5A8AbT/9zRXpyD7gB1AQQQEkfU4WeFPAaCElAcWOv3dsFFi9/c3SI1K/960JzstmNV/9eJbeIi4xz/Y6wasp6zugo
        NQLTbyYOzNxRMK4YsKT0+dZ7flJlOdy68V4HrhA8T1h8MqGurSLW2SQe7WgU4XWLlL725aKyPSoa2haJ7tblItXiiHJ6gkhzo2jev0707nPdGPtsEd471tmz
        fPmOd68W4bVfCQAAfXejCO3aJxp2rhY9TlTo6KZ2R4PYuH1s77boJ77tbr61YbEtK8XBzY0237ySb1rJN670bSgIyOLhJkdsXN8E3thwbONq8fGleF055NIf
        ZZjZS2eXAfB5hlo/FfmEIbOXOfqcdw6hBa63SB4D9mV08wtAcPcdoAI5QDzXOhcBKgTd/AQwqhtmpOOtwT0qk66XwB4jIhskSXMwkaH61/jP4IsJz2dRswgk
        f1m3ss0SjEqLNwfdLK4jH4irCQsNYPRBzLkT6urqUsl/3RycWglcPP4EO+MsMDJCPaxjMHEQANhrDzJQH7A8f4PEKND1v80sx06AnRvW3ZGyABSb2fEG8EeM
        ihLdFj43BwHyThuW5kmXMy4KFEaz8OxYg+CrA7kLD7qsy79S3VLjGI7iqAgPtoUYVO78qPpDLozi6AxR1jbyBTkeFEGZ4wkN1T/4RzmUxLfQBk5VnVGqGl0c
        alw4eElbEIWGqO+DcXziqLJKoNTODJU0FilPKAwwMrAxNoIGq+P/17p6Oz77XAFNCacAFCsrpzfnGMaKQIOSR2N/UsvWr/3ZnEQD1Yf+Xfb/mqNQRzOm22ED
        DT6eBwSBfsZVEIPKwAc9Q6vaoKkGPNAA9b4/JI1oa/QFDVUJZObRQ+RxWJ2o3QYbdko3KTusMIwXhUr1e4JlVdkqlYH6j7+rRvmzoz71KoBs88lBtgSN4wn1
        y78jJvhVfLobNIufeKAS/UbkS4Ns83V+NmdR8fGPM0X8e+ddRfQ8t4JzTLcFjWOBimZ84/071D2LIaoMFGz6yBriZUSG8UCBk/9WrSBfBOk8kL/wL/dlwmRY
        jig24n5V3V8oHf4vMJAFKux1VRMz7Q6lqDhyMhUVPxcERlZdjtuC5yj6eK2soqhAHYi8OC2RjaR9sLD2IArlqATlbA8BeDI3Z8vMpLzPD8ygjRCAYc5IRygv
        S0lz6toMNIwXg7KdZ9SJ2QsJCom3OTV6tQyQ1Qt9R4SynKfV8DKQEyJNjLo/cT9nHAuUudpT5ARKRScDdVYUylBPluUk5Uzk6HbjskoNDDNWmZAPPEHZIhOp
        waFeGciLHp7sM37REYEHd6j7O6kyjgXyoIf+/FY0QnVAuv1B6whW3VRxLmMskPumudmwtCEnhdYQLdzmHc12qqQpzzAeyKU66AIiKmLgtzflRHggLd/q7EUY
        0+/YwFEqKWtoy4GRrBikONlaMJL6KA4nHVm3p9P7oe4vVpRwfBp5UUiusV8142dL1fDIEDygyPDSUUUC/75cN4pu6nfttOLHiu98+5Ke3K9b6F6vv0B9dUeP
        d0C3iKjD2Xgf7ArjdMUId9kYpN5OHMIY6u3AIfxnoCNGsj1GvN1mcrtDpNHBaN/JB20xmtsuBm0OOszBVpuNPasV+qHF7W6xaYCH1RIj1Rzn0eZPeRAwB/fH
        aaB8LLnPwdnH1OqHvUrs/d6wN0Zor01qj0Nij00MVCq1m8SH6G6Hyt0xftjl6GEjYQJK7uRRE91pU+5MOTESjk2Myv4PO+zcRpvuHWtp2FEPYTO13SGx3Sbq
        6yb0wTZ347Y4Fno/bAUJE9tqU2n6tjjEmfyDviVOz2aH6OYEgc1xDm5yNFCuDzY6nY0O4Y02hjm4wcEmpFQTjxIhoN71bMwKrY/T11jyWnhXa7UJOI83QdfX
        +v/Cslr7T2yR7/owGkoxYba5jgxT6Eww1KHH8fTbOCD/s6D4FLV97DcKskgeOXWNCso2k1oasR+7d9hcxhpcxvgR2VhvOsRWY5LjDeC3jUPBqXOWjLGvB/tF
        rY6zBShFVpSNnFOnAGV2aAMU02LG7Mrx0NWlgAjiCLWKMFwfa5De6TrnCFVY+WaGYYT+NMSfsHcXODEKCpRROEqbs5A6lH0mFk2cOfXIlu0QNMfe1SJEOanU
        SjvXZPVQhfDI0OV2kUQrptzbDGqmpHR22oKCrJASUKegVNm2UhNnoqDcE3s/kxcFX9H/QFIuODbrzKvTYGpM9maB8llgqEWtff3PxZmPtlWyIsNM/4WHIgmz
        4hQxJiJN3qNUZBbsg6NQmyrgYIZQxIo+dnhOWvgF4ZKXTFknyjmAVdAyZXE5Z2FdWk5KJoGDGUJQ1IgUskdTPBjdDuCjEOth1WWUgpv1/vuUJGeVsJzIhx5p
        C/bcC2p3AyBHKx9OcyR/ItFh6INE2Q2AyleXySp/o8nIgqKKID1UYomgR3aDQGkVv9TUykmyVpFNOs28dzlloEmcTEGm2ezSyqArIOzIVZDlNJ87ATchtoRF
        mIPmARRoylxU9i1QFmVrRK/BgDyIi/4xE+Oynafz2KxzBpifZZNLaJdyA7GEZmFhIDDaeFSVqd9noTjpwyk9NIPQodfBRFTl03OXGeoc1RtNQqOQdoowfJrg
        oE5cHXQ8LrT1nQSQef+gFQQSZqjzgkQ0riF7al4QvrGNRTKhmPGgC/UeldVLPmbj0sPcSG+jkjFOLoZcMwuF2lt/drg4xRiGjZoK1B9OnmBFJ70EfQOmBEyC
        zaKAlEAeVJkPyxeHICXEQHc0mCXqJ6A7nQpjwuhJkM1cZBUkF5/eXU+QxnToYqRzhRMCkoVEPHeMz9yVa3ZVId6oAu9IqT6SJpTafba7WovbRWw5eAipMUVv
        xC/Gk6eGa2nFVIUS99YcvSdDdyc7+2XmTSpLU7hIiZYwxLxVXJU7iETZ6ZkpNaCDC1PKU0yLSMyqSU+wD45JLZHaTPeVybCLkoP5CobefwwYlfXCFUhYIzlF
        lzy1OQsHN518M1J36HqsEVw/nEyTFtbcTSfPHmJqc4AqJyfNJouUAuSivK39uj21qEIcrkvZegtqyMBioSX6ikkWuGzToc8deCqCTVURCV2LyaRWXH/27wSN
        /d0r8co0DjAGF6uY9BfFdfBza0opiSIGTnZKVSCxBcqjj1LVsXcFOc3ZzoM9abzBJHll62kWl6SxSVzwC83G0sWN2EJyCem4XQoqpHyb9Yk1iDxNggRyLMDS
        oyINvITEG9IJypwbZPqjwylhkVMAo8eaYmlWEJKsljMRL3UnoXQUClu0qgXnRTUBWpoao2ORZP9S+VQwMNAz5VtCkKWKwZL1ILBUUGGxP8mUlTFajFcXoYtF
        0eog4okx1flSWRlgBD6yJ0CG6iSCHlNzNomYR7zrrhcZXgrxzBNRRocQZYRGcG1dVe00IZuTjicoj7SWyAmkodPvuDXphc646TT7kgBA7UpwA1gdvsfX4gA=

      wal/000000040000000000000008: |
        G6fvk+nmqIPzgCD/r0ahirHNgtvtoKfdH0MjEXkcGoumhf/qgDeMPvqehCCBMEhqmbDAIrgKYEAOCR7KMihoqaKfJ2EPu8pNC6Znru7oOcIQ4f0Z4I5qjjh5
        4Jkzf3qU3JjypggUUN8UoAKOPEBXN0Cq7FxkZWTlCKBuP09z+v79s+jFCZojlBaqMYK0owEqDq3TSUjCAVfCXciFFsrYUpNtdNY6dKbMnJl3ptTwCjNl+Pvl
        u3erwqM1V4gNh8WnA3lZv4psgAU+hMm1JLCY44MHbHl+//v977z/P+JV7GA+e8YRj4Qm6rdkFpUuVglRQ6JSTTZtpR7zgNNnRm2a7hHtDXReUhwdSB5LG+D/
        myvtzOEspciOSBgkZzM/2dxkZncDpWyOKbtlVPcqUWgUjhglgfCVVdVVtsrV9vkaYQv/6irEBk87PXgBKuGW92dUiEdVelOwm1SyUqcXL6CkFNoFVPXN5JTL
        VPo8Qe6Afnt+aYstk6NUnlqgljDn/6ezr9TP4xrXHwIKIv0r2RriDgcoCGf6SXo6dn//AYRFVLVbz63GBcRwN1oOJ1qgKN8g3jBy/ai82eYM/9Zy9t7Ah1B8
        K26FwWdiAt1pTkvUSuYkTmMsBE2G9j7/jRI6MGG6KiMI5bD3SQqOEGcQI8mTcM/ai2AwCD+ECQYH57+ianyfHrvL2VOJCUdt5FR1mJS9c1EDZnG6zaKWxWxZ
        8rox37/vH60WCFXf/Y2v5Zn9bqARgRiYD/gC+d5EAxgE7Hk6//rzOgSr9Q3XArf7s3POcGMnj/SxsXEdXnbAi3N64+yKa70wVQOYAYCmvKe+G7Sfe1/GF1Ly
        xG/lEqQGf1E1G3UMosf689/WIiA7WKZDX+DzUZ81W+upw7QtagCL4gbLFgUuwTTFKzFUJo5NrJ2IJ96PpCOFkfxIeIXrA+cGkoFxA997yj3behb19O2531Hs
        aOqY1lFtyVr2taxqGdryvKHU0NUws8H5D5WaYzVra+Ka9xVpRaEiXxGeJUVcLzlXAknJuBL4XlAugG0Fiwqgb8H9HCjmNOXAtJxqBmQZ+zJgVcbQDHieKCWg
        KzEzAU58qESORWBtJI7A+0AagEIgH4DwGNc9cM6TeGCc57sDyo5tDljk6OuA+5aiBZos0yxVA2SGfQZYZRhqgOeakga6NDM14OCHigKOKdYqYsV7SSopSPKS
        cD/XBecEiWCc4DunzNnGWcTpy7nPKDKaGNMYVUpG2UdZRRlKeU4oEboIMwl2fahgjmHWYmLMe8RtCNSAGhNAA9FQz1aoS4BPK9QkQDMARkPcGk06CWkiYqPH
        k15D1vf6Aa8i0W199hTA04p46/rQbR+Xx4gyOXFMV/PEhccrIfn48BePmcexh26PQvW3g5CiDH/UP3rrmUgc6TEVpIE4/KlEfsTOA/25d8hGWx5sORiJALf3
        +K7pBVa3xQ4CcOuVeOgKHlZEbummUpSabw7u7+M9zR+oPjCfInvuxL0X7quI/E3V+4YfpeQbl0Z/z+3uicg3+NFdFNHvr94tsrHPBqt3iqx+r3pHZPF71JOR
        2e9WuyOT36V2RUa/k+NXs51jgh1zw48Mfnv1mIjz29Sjkd5vVY9EOr+Fw1faOSRIzqVI66+vHgIGcd1h0nP7YdBHt73+D0Fw7UO3n56kXAPK7Snze6tu0R/T
        tnGiP9ram3VAP83GdaKf2tJO3aTRUdaJRhvvjbpB7eyf2DpRf+Xu1z71TdM6UV+j3fvSOOhPY3+0Z74ZYsSN03jrmzZ0t3Z9fZambuNEn1XoTu3QhxNZJ/qw
        4W7XNr09NetEbzfYrdqiV+fqdaJXe1WTul4vzPp1ohda3evUoadm7TrRU13Ta9WuR2fVOtGjXdnNatP9s3yd6P5WtVWbdOcsWye6s0u78aVx0J8l/VHLHB9i
        Fm2cxlvHu7AJKV8HU+e/KjrYeY2rWQc657VZB1rRmGTta9mrrH0NVFKTdrT0tUk7ekWjatT1nfnaqOtb0g0S1daiV1FtLWyD6qW04LVeSn2tk6Cmel4FNdXd
        WkVU3xmvEdV3esMKKdSpryGFOqU1CtJbXSnnU4OsB8jr3fajrJ2r+qNMiq5mFShNPEv1BryufwCXS0tuJAJMeNu3AuC+7Hj4nKpn+CwHZed4+xlMrUiFiNlj
        QOYxzWCmT5kO4OjrlFUln+UnM6kiXcTMMSBnIM/6lHyA9L5OWS3j03wuzop0EVPHgGxHjvUpEwBS+jpltZS3eZ7MinQRrWNAtiDL+hQHkM2qDqslvMmnY69I
        ROMYkA1ItT4lDYDr65TVYl7vbZgr0kXUjQFZC4v1KVYga1StVot4tTeir0hE1RiQWXDWpxiAzKgarBbytNeiqkhEqs9/ZviEAhIA8MACgH4AAHcgk8+gtj5F
        A4D7+nQQowWe8CxURbq0IMTLPgPAnjQAAIB3GsG80Hbbc+u6tK9R6L5l53sENbMHfI2S6y+FQB9QB7QBZUAXUAU0AUVAD1ADWgtQAnQAFUADUADkv/iX/sK/
        Zb/ol/yCX+6L/XOpf/f97ZdObLM/auTUQKbXMJ7QPL+osoESQrpWso/p6m/OUUSaHqZ/riIfXTjMT24cz5ujSkx1w6goi89GWSr4BtKPQjWEIlFvfWRY307m
        N1HX16nv5XsoL+TUX7CTdqG2v7vI0kHmSLfDIgUdj4DwYW9PKRhDDd1DgK8pWrz5HDkIb73ZJuCvqdrcxOfo8tXy9wbDxlYkUq9SGfVKlVbXq5RarZLqOhWr
        a1VCXaMiZbXpVGhZFYlo80oUdX7+nPIKeP2Nm4Bfvss5jdpXobHpO1pQ2Td86pUohIplF7IK4EiEYemFrIapjIhCMNUlO7mHoPJisbusrDqpi1RSXWiUElIX
        qKSfHzKztDMPUQjS5h6gsqkRfY8F5zm8FXfkCngyorgb0soP0Bw+9et/fDb4+k9fRYJS1vKXEmj5+97sg+nJH5EAprQf8LsA4a9o/QvkZ6l/RifzTK335nef
        T8OMViS1RKXUYpVUiuwXFVoKIxHA/56PjUhjigoSNjrOI/KdQUTeM1D24NOvgJ3f3JTdqP7mXrpA2eUVfrr47b4JHs/4gHncm979rspAnabS6lSVUqeopDpZ
        xWq+Sih5dkmFlkmRCDCxbziS45ii3B3K74DVBOyQAFY5OANHzjOIKPsMBG99dhnYGfNKdqA65k1OgB5+YlW8IOPnPMrssI+rKqgZKqmmq1hNU5GSeqEKaLFH
        IkBK33AkqzFFth3Gm8DKijPoyHIGFZnPIDFZn40AO6PuzUasR/kH/AWO4V0GP2TfG12RoHIqpepVrOpUQtWqSNFYvwot6kgEUPUNR/IYU8QmCvOImDPIiD4D
        R9QZRESegTIGAxcqgwAygeqgN1dHyKPq+W5l8QBA4E3tWgDZP51q6498/3rHW7VXgRoUSrNHfh/U/X/PVfCOGZ4FXQ2oc1zI18cxTxqOkZ6O/HkEB8juhpw6
        hO2k5iC5ryRjt+EikszJO7esvSPg/bvqGYEHFPLj4+MOAADIqAEIfvl4FPwC8jpCjfU7qV9vfBzCZYAmAQDk2FtA/fUuEQCXCYAaFUBIBTQcMnZ1WgfjouAU
        gQyUqZipYkukQoL+4qZ3/ZkFv7AgHCYiGAvoe8SRdSL4tW8p6rs/JZubkJ5smhk3RS1pWM3nRot0bX3R134h2P/+lhcSAJAS5yakJa4OKs0AncDHczXrlagu
        Tb3BSEOknJi2fKuUNmVwWx2JiNJshNv9UZwGaU4aaKu6PfaGX31sNzEKRjFZXwWfBRz04pL5zecuI5Z+0yRBySVolLtJgVAXYuDlUTCaR8qQ1hjqQjQak0ao
        oXuJuQLQCUS1Rz6LYKze5xWR1ig6gUga1WyEG9HhNEbQMYTbA8WARduCIYmueQCAtAbRMUTQoBuaiPanMYCOIITPSltVRlrnjgOAHembOmfqnUO+8r9puNSq
        9Ojx09UAxEmS64BZ7jgiCnZKoaemK4B6Tyzbt5+Yg1qPB9DXxwKo6EUOdebYkQdSdcS8r1kJe5jUHDKfrRzD17e9jGMHPmAbbjCwY3uG6Ko9j417RGCb6BBl
        3xHQP/0QrJAGOAowgJ1LzWzKYKxRaENZDADpB8341R8AAM/3US6aioCtBnpFczYdZVgCmMBZ4VBRxcFwWzAiFShHQwIGjowGQANZXt2qA7Y/v1x+egm45UoR
        xco6LY7SohE96lX7KRhobxJ8EdNtUm6cAaUlk2Kh/zNKxboqPN8C9V0dq9lwzYOr90/nuw3vqYQpon7xvU1mW2bJKpS0p/lcZ+Qhr1pnRmhu1mEs71FVnD8/
        xSa0mD6zDkHDdEsdcSPyS2xOLa+1IFm6pv/xtVscW7hss9mvactkhanLleKqEsELzuY0B9C10wsOyDoCryIAh853GFFd6Bd17VMO/Xm3r/+z8AFP8bIK4kyX
        twBNdOTfXikHMMJ9OoJZpsvT9KZCVcgM7Feq+dyom0zOTmh1Qe21KpmafmsM1TXuBOPYLCRdHyEaOX+AywB4DfETkygAgV112QppUZmb+isYjyfAe2y53VVR
        RN2Dnfu+k0rbyyEVrlYq8yO3Rtx7Kpht/lPshxSZlum73Lr49r51PgHiPTTnI1enEWqMQqXOl2iLF09GAU/dMLt3VZiL2FcpSYyasJXZ9OGWJrjXqWkXcIjf
        ia3qt6t3g57a3Skqhj7vGgh+JgBGhtnAjZX2qI7FOMN2696yPZ6fPpyGGTBYQnvhyJ88P2/mT7pMufLSLaPnGoV6RyKTvRHITjfPZeE+h+ng+V621zKVXRcR
        N2W9+9nIv48Hn0Bku5s1bMD5lLRhlPfGx3tX1Scbnu/x0V+WSQeZewhbZAtZQa5jWSTaLzfy0nbMR1NVhm+HiOGtzmhzEz268WyB+N5tZElrElWC+nUn87uA
        xeGY+GdpOFSAu8Pl7DXwxDjzCnyu3+oynF82z7+Ltmx6modbPD683dI9KvWDxxhG5u7Folm5UnHxAyJDc/QGZL60GKl+UJnLWTTdojfQwK9jcd3ID1mUY9VZ
        SS4aTE5y7CqvMc3V86oMInfm98jqXj2lLXp3uKs1nXBH5LTWaoNFk3+l76ViK+SpkuAuBr+pi198cppSDozebtVdcCe09OqPcUKpDpRZ/LrzY0kNACl5pKd7
        2LL6FZZukQaG3pYiQstVqEYkvfvDLtno3n+ysWU/8bDs+FeYVfJrXv3WtbJ1QD1IJbdMM6yQdZZIm+gF+bgsW/g2GKCAt41OdKe9POlTYjlFCn/TVGmRrB7v
        5LHP387LBhRfBTx3j4bu3O1uygX1pyyu654hIGiSnUbamEtczwObj++ok6jF3O7XOUMiCWniLjaoO5eOaMycXbKOb2pyFqk7F+RRhsrzb8qVL7WUoBbzcH3O
        lPfHCBRFqpVHna7xzEpBaL1OAzUiNmaEfTOLrP9mqYhYad7kIrSb+m+yX8xBO9qAmNUOO10HCQmVZoBOze6/4Y/TNXZ3IxHRMUPrGbv8S4zul9fa5w+CpgYg
        CgzWftmXWXO/Xz+iekR2BuROGlw3T464xtxu6cbFtNeM6hDu9Je3psi6wsPgbTdq9vZuVd3H6Q+duhuMBEQ0nne6UquThMzvSwaqRahzLrsByG3H2zL7BFxM
        /84617rV3Pl4PMk6m1fuuejAptiCn9Ydsv0e8zeXetHxgT1DmsBJ3rG3oqf/j/gA+qI3CnRtRslxsb3HCe4MHLtSR0foCB2mmg7SQbqdCrqVbqVbKNEBOkCd
        5OlGupFuaJkXx/bxqIY9tfdOw94HK3naTbtbuwYBtocRbzspgY1tt6e3UdVJOtFmdGoLGRwmq4cCMM1bjG2vYKCj8WthJdlv9Qvjzy1gjMZxGIitsAey/cp5
        k6nn7e510Gr+LkOJxEYhfoVHXYPLGwCAmLipDykt4XvFpAK7pcBlSSDmFIkxCO0pIFIrMIzlclhAgdQyo6bJbdSZTZr/C0VoBibOGaadHwlJ/VKkoUVq/AYz
        5f7hpmR5cyHWQjetP8jQaBKpsl+n2EAZBwEAnO/f472guIm3kkhTqBUAoJvZ33/ictNs7Wb099+VJ7hr7kUJ+vtfbA5DH/39P9Y5Zwmx1qRfljZ+EUHB2SJ/
        vj1Z/8EY3Z3rUgF5H9VRAB0+wpDDrM44Mn4Sm40+AaEE9ugmMXtxo+B6TIxgcFOme2cRq7vB3QyBhzAYpc8SZuakgWGa/0V6TP5ixszvdJgFP+oDPcD8wwWo
        BYh8HJ7GeAISVCurmB5TiztO9hvCJlic/YMS98u/S+J+GqB1jiMsxFAXSqFL+c/CLgSD7usNzy3cxxmNlH7ToBu2SngyW1UGGnJITOoTtHoiZ31Aiy9QBzb7
        jfGBTiATDT+sxDfePLgJajUjCIZdCaKCxumRQ9g0Ehn0ETYFyE0PwiYRp7+npekX+pX1QC9YmeJ18lUUBez6E57vayE6Y2WK00rPYcr1WM2EjiHN6vrVyFs5
        f2dFFFMitT6FTSKpKtOh5fmoncLGrDc2jxeg/xA2wXpi5O1UP8JCDB1BdOBn9ExpBugk6T8NkTcsXOGQ8kTn6IuBpCcy1wfEnkAfkPAc4wMdRiic77upc8+A
        Y5mT8jgAcPObDLWmgEPeFb4rvg7wAIQpe/r0LGBe/ZzgOeDFsSM8qlnsqcMUsD018bazIrCx2+3p26jK9t5KLtudkcEmkx07QDV3dAf29E0Dnq258c5ue6X9
        tJ/2kWrtuaNqT9je3QNX2G5OBptkdmwH1dhT2ylgezDxthMR2NgWezrp6Cv86crAE0idJT5w73QOuQN3BL7HnwNdHnGDMzziBqd7dCXTDU7ziBuc6hE3OMUj
        bnCyR9xgvkfcUN4sp68dGyfxWeNEPmvM5bPGCXzWmMNnk06qUU9IYt9RNkqmrv6pi6TMIlVMXHbxAEBf0GC4zegAVdOFOL6I9WcKjRrThDhHHl/RJwQAt6cK
        aGb8qYvmGqAWZ4nGUxcTNs3iMuWxlZTlDKnp4jijNAprG50xGRLicenFUzxpiwkbs7i0PMaoyucbKhwRU0YwdUqN2vow3xuqyW40n6VUo7w4Z4imFArczsYn
        gDafCIOQNfAU44MWj7hBs0fcoMkjbtDoETdo8Igb5DziBvUecYM6nwgDSDuLlrWjgUYNHxloVPORgUYVHxloZPnIQCPDRwYm6b1dYSeJJ3DR+wF0uj9xC0kd
        mDo+rVfcA4S+R9R2ixWovg7vgdAWA8kp7sbresN8brSNuI/x9PQRQvQUgflKhJgshskNB3/CFABdTCDkqFpAqyIsku0KsOtzWZ8E9u3mgkPOpLz04vG7s2oA
        fxKUqPFrix5vRcbbQQ18jfDi7q4xfZef7bBFG7hlo+adm8esetn7Byix7zupy1Zvom0U2mM30lC7PlZx14C2amu3+ustY/f37gvABCw6qjHUAAT/cQwaHGqa
        h74DdyViZpWOTPblDWawAMYaAJsGgAsu8G+wEVhEDzu4ZjghTZux8wZ3mAE8egBwJK/99+I2uW15cs/J0Nibiva0nNNGnaAOZG+1G+gkkjddhrBWJ3ULnBfs
        P6LD0nHbjr7lOgzglR1o8QD/21nxfOnATnO2rm+VvcqlFPPPP9FvV5MM27YGuprJY7haUVnj1D+wzFdU5gs2Zxm2EpWyZQ00THjd+CttWR4VRv78gyWfr6+a
        u5VypfV92aoN+faUoN/i8ahc9B8bNrZwdMqnuilEnLaWiLbenzjWL4BwzYNw+nT9f+6qs4fLp+Z4azu24M7wwenR/tvTuP440kuhpm6Bl6O1xnVRpAOFn1Xa
        wZcIC+JCHTeZy3Mi1gm8c0YNbiiQlHDyTlGpCTbI0Vq0FevDvCiF4m1Yq0QMcTkaJTMicQGZdgZTa07M39qBnhMaW7XxIMQFW7dT96xzFRYSOsK+kdBEe+VI
        Y5NcaxqHI4HHHD0w8U80EEoI8VDUNlHa2sBoknkpq6DTIY7XA1QJ8SbFObNBgKGxTBkFTB5CXCJgNowPgZ6QF74jH5V/nUdtajHd/yprfBDRG2l+hbW9plhe
        XN4SipprHEdsrZKwyXHEqpnsODJ+1M6OMI5DVlWe4/b53sjozFLzoEyl6I95q5f9yfu3h7OEVkMszrcjSysmVmBLeNQrcNvcWLcyI7G82uPxvVZMWROKkFi1
        DBkh/HoNtj6CLIPYVdxpPIb0cRLRbKfLeGh3rCXBcKF4vXEaH+5snpVJn4/ooH1x2L7xpX7aYL2KNqIjOmOTnFWrNqMm4krGFgvFJ4SaTGMd+dgkx8dqRSkU
        slNvzjhuNBNoxrEN+XzJBlmUwOOCwLfPW7G9cqnlnbjcFF3+jzHlrxVz52VnilJtldDKe1Fx88QzJXQi/G54Wl77qrIV9vlzV024kONcU7YiGWE2L3sdRJeN
        L3d/dkrOySqgtE2usHC7wGmWQbeLcBHcwLRsf90co5VYqrRJqqpcxLnz1N7C7FOC4sAbkKr8S0QhvSLHexOPY1rprivfAedjF+sT4aiK1UdkSr+hRWq83/xa
        B8+dT/UsOLBvstTDnJ+n44arsZYYdvtHf1Ww3KDdK4H0MoMLhv40R3xDLw0P6VMPr3w9CqpHJz78Mf0F8cqTBerB+hPcaPWrdJ/Au91FttPcxcklfu4i6Wcu
        bm7nLk7L56FE3ijE42Iteu1xWaqQpbrofjHy5snHvhSl+qc/epWoq4iGWpRbFhIG5s064V7CKkr1KwUiEfk7DtWT+i40i+A2vfY5O6+WLGPNGH3Gco/LesDK
        aF1d8zhtqIjfzThi6IukfmCIOntHuEMREpUxIY5a94xtxK9SKCBKiTlCDJs3xcREQ0VzKZ6LrU2nhXi9ULb1PRsiLLBaESpbEkKcXSSLb/16I9GU0Adtzzdf
        RxgFifeDqyNfr67phhE9deB8Mt3+m7zezjLYqqgMQ+Nwy/N4cKYy97pRSBO3BJ28MxYqr0emREssitiNwPFESyjaKhK1yBoPSUoosg1NJgyRaEhRCPVuObyB
        YpWWMKG5iSxhfegaIr1JrkVXBcaLIxkZ66BTEkmTu8A7473duZIIhOIJZ/71bjCmnjJYsZLW/0gBZJPlvwXQF2hVdtC0qLGR6cqh3jlcjkpOlT/HEZiQ0bzX
        8XfK3+hf47+7oil/Bn7dm6iWiHnKupSUKgxSjCUrzhVmr5XYEiKz0HjnS8G0SK0EuIudq8ddbOO/2F5oq/iDs/gNenBGIt0+D++F3IVG69u3K+UoKJa2EVeR
        5TiXk6jZSkPNxdRbM/4XH5/xH9FQIomy33UpaM5I+YcRcBbF3zOgv7wkER+JLwOqEvuW5uSghIFeTfDMMh+mluKg+DzoCxBJIPoS8Mw47y1Y+glI9HRh3wHC
        hOJ28ffLRwgeiGQzzW9xnuKGOFOH/HMFyw3YPZuXfPmGGZgb/TjVWDusYu+XxMvh7Xhg9fyq8LED9M+cyZt97fkmfcxAyMmdrfbvFR7iPf6EOzu5YM5ZsoA5
        +2j4P+5V9cSuyrYi/5x+0s/0P7jpW26kupAdKXK88xTOGSJffrS/2/MUN1pN91Um/UVzRslHnpjRWzu5/upirr807z15qZjpv6ORO1ftxo88bylGK8a9DeP7
        VgceX8gNr++ChV2IPgSv/zgfuD/rD+uuL/OiFdwv+Nx+bPzom6sOa5yov0tPITs18PMebrB6vNZ+Ijjed3fp2umq//yb3NB6ZhpuQZe5fu6h3+7khtcfsv+5
        fkn6zI1O6Upta9IoLHByJhMJ7sK0/L6F4XxpLKDMGHzRVD76+bn/7DNthlR/9j5kWt8wtlyBMazEdFe5id8e2eTohpo2ceYSX3K2psr6qSLtbvF9nZWmVgxr
        JjWVFYqAd8O+63fkFonlKmMmz+h8YPNDM9Kr1lSJTVAliTwRk8qbIstd31IKd8VlTMUCqEqJ+k2p6nI4z7io0AETBODpXaDbCsFBZ0/ShPZo4gcqBdjIAeTN
        qIg06KGznbVjPIq7fQhen6acSC1ddqZPK8xfwUyXsiJW2my7txaPqRHMmKjUiJEm2+wNRfdKgKuMskS01Nl6rzH6e3vLKS6ipMpWedq+mmfv6KWOSLHZpEdW
        ucDyOFERFvPk8emzf6ez7DXWqRJEhOjsv/0fFp1vw/rpP9MjJCr7N/+zLcxfa1k2/R4BJET2T8NL7vmrDbDMCtBu2Fs/iRbFJCCNk0dqpU0hxVqsua2QsfX4
        wmRqS0yIZ2NNXIhFsTrcBiWkKPGo4rTwTqTehGZuDEUNLVJCJHMishSoE+ud+R3osz3vgR7Lc/s0J0TayJFGe6Ez1USmzoqbrFF8ATsgiTAZUAJQOgmtpgQP
        CECJABDx4a/j66BvZO6Xy+0KNzuetGGzZwj0ZldPzkevOm6hYvWB4M+WOXfH4TbXywWOx9NWxmyHMJd+0ON4pAe+qFcH9eZ268wdsgvZjL7k6cz8xu/4hkCI
        wsPr7Lj9bEQ8sLYg48g4BdBPcWw/l6jSr4jnJVGu5T94lAE8/CgGpTqmkryXUFW6J42L8/ThF4spLd90RmKeiOyMGjuLC2p4b6HQFGFHHYQvWRCVI5GPfR7j
        j0LpzrAnW5qwjjAmT6Iqsw8jJwCeedFJFGHaq6LknA0LCho2uVEF1cyop6NRNDw7O1zwdzE97FFPnkJuhMdzuyf3INaav9iPxetlRwoL6ZGXveqRuTbuIo8X
        MHN9ecTSn33sxeIi+mI4L+Wrst/W9ocVOGBpATvi/tftp0fxk9To8i/atPQHy6R/rIfv96tGvF56pNSvHql7irvM44XcZX1F5e5lK1c1RyQlUbHnRAGjp04T
        BvKs27WlxIiMUUFissJtG7fVXyBM9+F/kWjzNOZCARVqvlYIvXkl3+kr4l0E4fNwmPz7ahtfmMIrbznS9IzeaHsf62dQuUV5lLvIPziDmfxpUWp6sZseLGIG
        d9wlz8BTcakXczdeKxh/vX5vQfEwe9njqr+jePLvt+zmxniM57Fj28QpBvPs3xms6L3A/uEzWXZRqh+wERsqoqFrW5Rb3iAM/Y/kvk9YRf4ki5O487XkPawD
        s+X+nHEFG32FA9jzFRVFVU3EfrspnjlBwfTQSstz9Y8kGUgiwzy59q1kPaZZBBkFFIqR3N9nKZXVjO2FkwdPtJR6vFDYNJpxGGNiAl+8WH1kbf4HtNcGEDdW
        7IhQSKkhpMwRleRyHbI9CQBBADxAwZMU3EAhECC2APZ5ADgAnMVLcAAEApgaXgt4korx3Pq4TJQBVdGAqCSWz+n7cEN6Mh/rqEyatG1Mp4gXSYz0Ex+S+IQA
        /acUZ0MtQJqIVK2kGEJRkKJ8QEhLafclpqYcaHPj8pb9TT2OaBtH1OoojI5nLRMvtoPdN1XvVJzykmwqp+PYiNVPNc1HWPN7rW7uAayLxAVjuhwl81TYUBsm
        9SEpKrP1ooT1cSEW1YqR8iA2httiIX7jdTLkdFlySVGxiboSZWySiTi578X/L7alSkqIUcdntN/+aTzo+NRZ8YDtE8yln/I4Tun5wGZg432Or1b6aH9h9rkF
        H2cLY3ry1FHx1mZibnt5ZeUS7IewLEflGC+BJh5iEoOHo4lkgWV/JFlfUEho1cgyP2TvnGluQh+RVbS5QoSOnMnZuSQnueRKtKx1Ic+WnGoO8B6Xexvqog3u
        4sKODuM9OLR4Rc+ZFUbWxAnvb2nO+jbuQdrDPljMPcgWF3AP200e9rjPmx2/GyCtN5iNP0xQpFI5exFSuWfN2bQZIe76zN1tJh4mjIlofTwgKBv2G5jT0fEI
        z42k4lPEiMdxm9fNDv0bbnoI300NrVjNDTvMUxE3rF+5uvxHhj+edXyJss2z9RU/zS0MER8mBCVBzHC/ILtiQnwZOoJ0SsvmsHcb38XsZ8xd7E2yyxBMfjrB
        SWzwcyEqXIwz49tDUkJGSP29CBcRlP+Prfg32Es7XcHe5uBL8RVZq14iK6uw76E0SazfVYjU+WLajP4iH9LnPLXmQWRMLFCEhDVTjs1PEceks2Q/uYyhYkGl
        5G9nly2V3MvXVg7NwhmVQ5z7fIGnsaPAJXdkpuY2dJxz5PrEdrerWL6W8EaCNxsx9sntzMZhpBWZbVdry8razysmROLd2WnuJ7lyqGKpz21uuWJ2B/qy4I6U
        Su2Wnf0FXa3rqqj8GhMmkfGI9gwIZA6A2IpyylJxarlMH0FGLNkUJWuCp5XkKasmjLwA419Xh/1Usf8/28fezZFyneOUrj2I9Y4Px5HjQ1Es8bh5s9EF/xUI
        6Oyhuv9o4/iyA+BbBmD4wr8Ags4+V58eD6MnWA2r832YGvmPhru4f8q9PLllQ+aX045e+/xByf78RpQpb3vhORxiXTzqYQwXMXoYw0WMHsZwEaOHMVzE6GEM
        FzF6GMNFrNfzurKPvUh2s5tdMHawg+1gtrK12dL2i39jKVqVWJ7PusAnk9jWzcMSqhJt/GxaahMDRnhoHfEEVdlhgdEki0F51FxOdtFDwVAEDB1LGKjVwA1H
        wDNu0t2icosQHWPc7Y9T2BqWYGKeEElmPcJDElFB2GoGcyVmhyLVEX5jxL6mZjkkVumL6XWCUM0Im2U95wjqRdgMi3OWCa5MBIeioqBGYdMsLpuTbdkePCmO
        WyNPlUXaRV3eCJticXyuQtySKqidh02yOIeCZdaiCBuzJFkCRTFhEyxZpkANYSGGmlAGNXFP5luDDaIQn3zQDWvrTsw9CzD0fpqLc5ieE//KSlb6hAHwsBkW
        l/ZB40OQVQR+dgbjA6YqqJECaVMiuz6FTSJZijrCxoizZe/mCSGnRGETLJH1kpbjYSGGGpHlH09DZ/CdDZkJwmY/6IMmT+jDRl9ogwZP6IOcJ/RhvR/0YZ3f
        xodEpKUIa7qn/odXgmmvex9M/CpEVClOU4zETzsYGrYaceoy0Tn+XOsBIR4vFQpbxWJVI+VEyg9kFQqbZXEs/2QvzwhXyYTNiIHM9CAxrY9ktDrCpoCp8VGa
        ATqnaXndIsMm2epJmUhr87ebMT6tHosR7i8fn5ITQv5SlYxgCEJt1JlNYW/seXYF6DR/EgReNw8c4vCe+f9yAog35Wd1TRqnAAD4rbI+7OkTNvX7lAMRiWYp
        +x7kTucQmiUeuwLsKqg/CWLnvHDInTMP/n0pn9pXiTPz57IbgAEAPgAb/oDzBEDrCS2uOlEFNcc/R38e+YDsbD4g8g4t54Dbl5AXCICyj8FR8LbEj0j665gO
        N7AhgAbwFECSBgAGAAtARUZNGtISR5PJ0XrUVoHl1ec0GBpUsQCGFjGEFQaT9DJrizxJzYd08pFrZqlk/nYseSSnwdPSKg11Yqcx6c5yGV78g8bA5X6tKYrO
        3xWjxxymlEjnz/kwM3l2+R87JvgnQXukX9Y0ubO0OD94xRH+ezpygqs87NDfwY+AQOAecIoG4EmAJO0OcUkh9N1UAGAEMCxgIj3bqOQHvi8hH2k+etBhcNls
        FJ53BcNngxPklDV+MwAPAJAkQZKDkWSo6NfgbTMocfTxFFt1OV5pjzHVmzYhAiBAtPciAEByS17cMwdX3qaCkDwAC5ahHdp8vfhNBM43c7bquuqafOb7AAA8
        6y87rpai7nY00qL/xZAnKEb90f4hqYKt7C5uefockbe7xnt2tyTPEAL/oQfukdyzenqXXJeEc4NnHIZ/eAGR9UvKb/Wk+H9If2xt2ZJROP/GPN5Cm414n7+8
        KCXZuyU5GWhJxTa/RHinxYhrfVXRJPjAxeONUeKIReN/Oc+bCzt7zLRz7URdmg9kj+yvcN7vLicjcq0dEyKG/ahoHTtW9xGw+Oj5Fr5s3klxQxp4y7G/FQDB
        iMgOROfSz900vTNti0tNNtLOkJo1lB2KRqVQo/ChuJCFMW+BPwkWXGqqu5dcW5nO83CK99BjhEmQEMokOGieWLsKYx9V1RAu1D0C5AEA2jaDaRyVnUOSd8Ea
        lSYPtps73nP4QygGAACAofMQAgCwAiwqG1g5fkQBAKwBYDynWlBEAUE7dKm6DCESgKLrHhm9Dg==
