# Generated: see README.md. Never edit this file.
reported:
  system_identifier: "7728397732541353094"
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
  ALTER ROLE postgres WITH SUPERUSER INHERIT CREATEROLE CREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:WFwmCgftrn5ILQ6pS7rjEg==$BgSGecba7HfFGQ3rmIaa7u01amFYxHmSLzxh7LfpZ/U=:uXzO7gCALRVyf6EdF7IWrsbM5wxDPgQ02vADeld45zw=';
  CREATE ROLE quorate_feed;
  ALTER ROLE quorate_feed WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$1:ACcqkynDVa4ChUSnz8X7KQ==$UR6jcZEswIvoGaZ/shXGSUr2cKF5rglomK4uZcsFo/I=:z2xc4KN+R20f1c1fAAK4JAHs3y8wSkm2a5voNJas11w=';
  COMMENT ON ROLE quorate_feed IS 'quorate feed logs in by it; the leader sets its password';
  CREATE ROLE quorate_replication;
  ALTER ROLE quorate_replication WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$1:rnouxEVHya7Nw4r1VA0FoA==$8+T0hMUK0ogTr0yJXQhldJbE+46u8UHR04Rf0wSSgVU=:c5vM6tcjzcXitl9mwUK8dhK8PKG7l8OcExmrbM7lfWs=';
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

  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (2, 'n1', '{"cause": "all nodes are reachable and none is the leader", "chosen": "all nodes are empty, and its name sorts first", "founding": true, "detect_ms": 783, "recruited": ["n1", "n2", "n3"], "promote_ms": 15790, "recruit_ms": 677, "coordinator": "n3", "establish_ms": 4705, "started_unix_ms": 1799407816134}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (3, 'n2', '{"cause": "no heartbeat from n1, leader of term 2, for 5002 ms", "chosen": "it has the newest WAL position (2:0/502EFB0), which no other eligible node has reached", "outages": [{"term": 3, "reason": "no_leader", "to_unix_ms": 1799407872159, "served_term": 2, "upper_bound": false, "from_unix_ms": 1799407865146}], "founding": false, "detect_ms": 24, "recruited": ["n2", "n3"], "promote_ms": 537, "recruit_ms": 466, "coordinator": "n2", "establish_ms": 825, "started_unix_ms": 1799407870157}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (4, 'n1', '{"cause": "switchover by an operator: no reason given", "chosen": "an operator requested this node", "outages": [{"term": 4, "reason": "no_leader", "to_unix_ms": 1799407892002, "served_term": 3, "upper_bound": false, "from_unix_ms": 1799407888800}], "founding": false, "detect_ms": 512, "recruited": ["n1", "n3"], "promote_ms": 562, "recruit_ms": 706, "coordinator": "n2", "establish_ms": 230, "started_unix_ms": 1799407890129}');


  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (1, 2, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "bc3fe293915a7216"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "917e8bfbec72401b"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "ee08b735688d8d27"}], "policy": {"kind": "majority"}}', 'n1', 'all nodes are reachable and none is the leader', '2027-01-08 11:30:33.137772+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (2, 2, 0, 'decided', NULL, 'n1', 'all nodes are reachable and none is the leader', '2027-01-08 11:30:38.069783+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (3, 3, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "bc3fe293915a7216"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "917e8bfbec72401b"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "ee08b735688d8d27"}], "policy": {"kind": "majority"}}', 'n2', 'no heartbeat from n1, leader of term 2, for 5002 ms', '2027-01-08 11:31:11.282871+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (4, 3, 0, 'decided', NULL, 'n2', 'no heartbeat from n1, leader of term 2, for 5002 ms', '2027-01-08 11:31:12.199012+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (5, 4, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "bc3fe293915a7216"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "917e8bfbec72401b"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "ee08b735688d8d27"}], "policy": {"kind": "majority"}}', 'n1', 'switchover by an operator: no reason given', '2027-01-08 11:31:31.522009+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (6, 4, 0, 'decided', NULL, 'n1', 'switchover by an operator: no reason given', '2027-01-08 11:31:32.049537+00');


  INSERT INTO quorate.settings_history (seq, system_identifier, version, term, document, author, reason, created_at, confirm_by, previous) VALUES (1, 7728397732541353094, 1, 2, '{"hba": ["host template1 all 127.0.0.1/32 scram-sha-256", "host all all 127.0.0.1/32 trust"], "ident": null, "settings": {"jit": "off", "max_wal_size": "256MB", "shared_buffers": "32MB", "autovacuum_naptime": "1h", "dynamic_shared_memory_type": "mmap"}}', 'vm', 'the settings of the configuration files', '2027-01-08 11:30:56.607+00', NULL, NULL);
  INSERT INTO quorate.settings_history (seq, system_identifier, version, term, document, author, reason, created_at, confirm_by, previous) VALUES (2, 7728397732541353094, 2, 2, '{"hba": ["host template1 all 127.0.0.1/32 scram-sha-256", "host all all 127.0.0.1/32 trust"], "ident": null, "settings": {"jit": "off", "work_mem": "7MB", "max_wal_size": "256MB", "shared_buffers": "32MB", "autovacuum_naptime": "1h", "dynamic_shared_memory_type": "mmap"}}', 'vm', '', '2027-01-08 11:30:59.93+00', NULL, NULL);


  ALTER TABLE ONLY quorate.leadership_history
      ADD CONSTRAINT leadership_history_pkey PRIMARY KEY (term);


  ALTER TABLE ONLY quorate.ruleset_history
      ADD CONSTRAINT ruleset_history_pkey PRIMARY KEY (seq);


  ALTER TABLE ONLY quorate.settings_history
      ADD CONSTRAINT settings_history_pkey PRIMARY KEY (seq);


  CREATE RULE deleted_by_superuser AS
      ON DELETE TO quorate.settings_history DO  UPDATE quorate.settings_history AS kept SET seq = kept.seq
    WHERE (kept.seq = old.seq);
backups: '[{"archive":[{"database":{"id":1,"repo-key":1},"id":"15-1","max":"000000040000000000000007","min":"000000020000000000000001"}],"backup":[{"annotation":{"quorate-cluster":"sample","quorate-configuration":"eJzNk8tu2zAQRX_FuGvaFanYTrjMPl9gGAItjSKmfKgkFdcx9O8FFdtpYaDwwkC74mOGd3jukEe0PliVIDlDbYaYKEAiKtsbAkPvja4PkLDqzQedDmBwvqEIuTlCN5BwHAyqaQLFCHlE52OCBBfrRbEoFnxSCQlSlMs1z4uYXgPF6rS7fFw_jQzBG8p1yO4ogMGQaiBTGIihD_qzuHSDMQxG7chMxT68y6fyMHcc45d8jkZKSbvXPB8Zup06C-iGXDov9jp1HZkGcrMdR3bGEjdilaLgqyssvnx6WN0HS9wVq7wRi4v14-M11kNRFF9Ye51cFjpztcrE28HKe4BtGeLQUxji9HIvcgyBeqNrlbR31Sn6Y_BBJap-C4Gh1Rnmj_JQQ_Lvqh4GWznVJ23ztXkHhubglNV1FTsVqKksWR8OVTr0U5-t6sHwprOpvm3BYNXPaq9MFfVHzhDL1cszGE7Hd0PbUoiQKMXLM87Ym6kxs0S2NyoRnyljZpcmfSvFLNZB2Xns1FwsV2Cf-TnrKjOFISZs_-bi5e9Xe91MXiQKFlIwvFOI2aY8_w8MYtj78D2LQmL97xwbfwF6q7W0","quorate-node":"n1","quorate-term":"2"},"archive":{"start":"000000020000000000000004","stop":"000000020000000000000004"},"backrest":{"format":5,"version":"2.45"},"database":{"id":1,"repo-key":1},"error":false,"info":{"delta":23336597,"repository":{"delta":4566084,"size":4566084},"size":23336597},"label":"20270108-113042F","lsn":{"start":"0/4000028","stop":"0/4002508"},"prior":null,"reference":null,"timestamp":{"start":1799407842,"stop":1799407845},"type":"full"}],"cipher":"none","db":[{"id":1,"repo-key":1,"system-id":7728397732541353094,"version":"15"}],"name":"sample","repo":[{"cipher":"none","key":1,"status":{"code":0,"message":"ok"}}],"status":{"code":0,"lock":{"backup":{"held":false}},"message":"ok"}}]'
nodes:
  n1:
    witness: false
    files:
      pgdata/pg_wal/00000002.history: |
        1	0/1752A18	no recovery target specified
      pgdata/pg_wal/00000003.history: |
        1	0/1752A18	no recovery target specified

        2	0/502EFB0	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A18	no recovery target specified

        2	0/502EFB0	no recovery target specified

        3	0/7000060	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        primary_slot_name = 'quorate_n1_bc3fe293915a72'
        synchronous_standby_names = 'ANY 1 ("n2@4", "n3@4")'
        primary_conninfo = ''
        archive_command = 'test -e {{home}}/n1/state/backup/owned.1effdde69e9a && pgbackrest --config={{home}}/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path={{home}}/n1/pgdata archive-push %p'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n1/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "wal_keep_size=1GB" "-c" "max_slot_wal_keep_size=4194304kB" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n1}}" "-c" "unix_socket_directories={{home}}/n1/state/socket" "-c" "hba_file={{home}}/n1/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n1/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "full_page_writes=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=on" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/standby.signal: ""
      state/backup/initialized.1effdde69e9a: |
        stanza sample in {{home}}/repository
      state/backup/owned.1effdde69e9a: |
        stanza sample in {{home}}/repository
      state/cluster_settings.json: |
        {
          "format": 1,
          "incarnation": "bc3fe293915a7216",
          "sha256": "4aad99712eabbc74c8bcbd53ce143dab3b0b60dc5af270057aa85f35f8d6d61d",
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
            "created_at": "2027-01-08T11:30:59.930Z",
            "confirm_by": null,
            "previous": null
          }
        }
      state/credentials.json: |
        {"superuserPassword":"WLBb8M33JbEDlBOMHwvewgA_Bdzt6MSm","replicationPassword":"Kmaa8zgxpF8djHqhtB0rIwCSQ9cUscD4"}
      state/founded: |
        7728397732541353094
      state/outages.json: |
        {"checksum":"d43ed98321c8abb90a1d7a78749da94ee51a326062999ae833d5cdd0654bed12","format":1,"system_identifier":"7728397732541353094","served":{"term":4,"unix_ms":1799407898073.008,"fault":null},"pending":[]}
      state/positions.json: |
        {"checksum":"68d990efbd0c7dab4bbf466940dd776eb2f459602045f17c019d5af5b0b70187","format":1,"incarnation":"bc3fe293915a7216","systemIdentifier":"7728397732541353094","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217872"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217872"}}}
      state/postgres/accepted.json: |
        {"checksum":"0654647e710ae8dc2e68173081d65a1b0a909e85a9382b3fafda86a3ce8691a5",
         "format": 1,
         "digest": "133bf2b639361c43d219517b4e2645dc579d65799beda4d53c8db0efe9016907",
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
           "text": "ssl_cert_file = '/tmp/sample-0.4.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.4.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 734"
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
           "text": "test -e /tmp/sample-0.4.0/n1/state/backup/owned.1effdde69e9a && pgbackrest --config=/tmp/sample-0.4.0/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.4.0/n1/pgdata archive-push %p",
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
           "text": "ssl_cert_file = '/tmp/sample-0.4.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.4.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.4.0/n1/pgdata/postgresql.conf line 734"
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
           "text": "test -e /tmp/sample-0.4.0/n1/state/backup/owned.1effdde69e9a && pgbackrest --config=/tmp/sample-0.4.0/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.4.0/n1/pgdata archive-push %p",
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
        QUORATE-STATE 3 891 ee0399319a57223d8ee7adff1167a0142d0b828f87498e0adda8b3d0de19b0ca
        {"cluster":"sample","node":"n1","incarnation":"bc3fe293915a7216","system_identifier":"7728397732541353094"}
        {"cluster":"sample","node":"n1","incarnation":"bc3fe293915a7216","systemIdentifier":"7728397732541353094","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"673e8cb07b126b3c-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"4"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"2392212.1799407866416530186","moved":{"number":1,"place":"2392212.1799407866416530186","term":{"$bigint":"2"},"sidecarStart":"de8ed08d596bd830-1"},"leaseMs":4674,"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"6aa1fe82710af65c"},{"term":{"$bigint":"2"},"boot":"de8ed08d596bd830-1"},{"term":{"$bigint":"3"},"boot":"de8ed08d596bd830"},{"term":{"$bigint":"4"},"boot":"de8ed08d596bd830"}]}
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

        2	0/502EFB0	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A18	no recovery target specified

        2	0/502EFB0	no recovery target specified

        3	0/7000060	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        synchronous_standby_names = 'ANY 1 ("quorate_nobody")'
        archive_command = ''
        wal_receiver_timeout = '5s'
        wal_retrieve_retry_interval = '100ms'
        primary_conninfo = 'host=''127.0.0.1'' port=''{{n1}}'' sslmode=''verify-ca'' sslrootcert=''{{home}}/n2/state/postgres/cluster_ca.crt'' sslcrl=''/dev/null/none'' channel_binding=''require'' gssencmode=''disable'' user=''quorate_replication'' password=''Kmaa8zgxpF8djHqhtB0rIwCSQ9cUscD4'' application_name=''n2@4'' connect_timeout=''3'' options=''-c wal_sender_timeout=5s -c tcp_keepalives_idle=10 -c tcp_keepalives_interval=3 -c tcp_keepalives_count=3 -c tcp_user_timeout=10s -c statement_timeout=0 -c idle_session_timeout=0'' keepalives_idle=''5'' keepalives_interval=''2'' keepalives_count=''3'' tcp_user_timeout=''10000'''
        primary_slot_name = 'quorate_n2_917e8bfbec7240'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n2/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "wal_keep_size=1GB" "-c" "max_slot_wal_keep_size=4194304kB" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n2}}" "-c" "unix_socket_directories={{home}}/n2/state/socket" "-c" "hba_file={{home}}/n2/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n2/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "full_page_writes=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=on" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/standby.signal: ""
      state/backup/initialized.1effdde69e9a: |
        stanza sample in {{home}}/repository
      state/backup/owned.1effdde69e9a: |
        stanza sample in {{home}}/repository
      state/cluster_settings.json: |
        {
          "format": 1,
          "incarnation": "917e8bfbec72401b",
          "sha256": "360eafbb3ad749b5908364d48051bbfc027e09338a638032f627a2aa1f69c4aa",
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
            "created_at": "2027-01-08T11:30:59.930Z",
            "confirm_by": null,
            "previous": null
          }
        }
      state/credentials.json: |
        {"superuserPassword":"WLBb8M33JbEDlBOMHwvewgA_Bdzt6MSm","replicationPassword":"Kmaa8zgxpF8djHqhtB0rIwCSQ9cUscD4"}
      state/outages.json: |
        {"checksum":"41df5f732ba08a087e7c0925fa559839f5d85c42766ce7bf610f586381cb97ed","format":1,"system_identifier":"7728397732541353094","served":{"term":4,"unix_ms":1799407900087,"fault":null},"pending":[{"served_term":3,"term":4,"reason":"no_leader","from_unix_ms":1799407888763,"to_unix_ms":1799407893155,"upper_bound":false}]}
      state/positions.json: |
        {"checksum":"edcdd5d0bc290dba60cea1cfa9827abe5f3b36887546f505e1c6680b6223f9e2","format":1,"incarnation":"917e8bfbec72401b","systemIdentifier":"7728397732541353094","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134276376"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217872"}}}
      state/postgres/accepted.json: |
        {"checksum":"7e963b024a891abf116be417784884dac6c357b63cd829e71e81889ff0363d64",
         "format": 1,
         "digest": "9654a9bebf3a9c2f7bf5b4e45c183e92d82ec53af68dc77be93bcab3ed9a9ece",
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
           "text": "ssl_cert_file = '/tmp/sample-0.4.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.4.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 734"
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
           "text": "test -e /tmp/sample-0.4.0/n2/state/backup/owned.1effdde69e9a && pgbackrest --config=/tmp/sample-0.4.0/n2/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.4.0/n2/pgdata archive-push %p",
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
           "text": "ssl_cert_file = '/tmp/sample-0.4.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.4.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.4.0/n2/pgdata/postgresql.conf line 734"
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
           "text": "test -e /tmp/sample-0.4.0/n2/state/backup/owned.1effdde69e9a && pgbackrest --config=/tmp/sample-0.4.0/n2/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.4.0/n2/pgdata archive-push %p",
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
        QUORATE-STATE 3 903 915c8154d4334b8984a7573f5bf473ba53e9ff5a4ab2b6c1a8110d276526bc95
        {"cluster":"sample","node":"n2","incarnation":"917e8bfbec72401b","system_identifier":"7728397732541353094"}
        {"cluster":"sample","node":"n2","incarnation":"917e8bfbec72401b","systemIdentifier":"7728397732541353094","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"673e8cb07b126b3c-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"3"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"2326707.1799407811984528540","leaseMs":4674,"sawCluster":true,"moves":[{"node":"n1","incarnation":"bc3fe293915a7216","number":1,"place":"2392212.1799407866416530186","term":{"$bigint":"2"},"sidecarStart":"de8ed08d596bd830-1"}],"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"673e8cb07b126b3c"},{"term":{"$bigint":"3"},"boot":"673e8cb07b126b3c"},{"term":{"$bigint":"4"},"boot":"673e8cb07b126b3c"}]}
      state/settings_baseline.json: |
        [["autovacuum_naptime","0f04c2712cc57f337295549488732c45714efa0b6a1e74624ef219f0887fd30b"],["dynamic_shared_memory_type","da212edb8f2f0ed9f78b44f0b59a261181c6d4e823b3594fb55fb171dc0a656a"],["hba","d37d98ce66668a806449725857b60cb7ebf8dc6267fbd5ab3e82cff1706c5ebf"],["ident","4f53cda18c2baa0c0354bb5f9a3ecbe5ed12ab4d8e11ba873c2f11161202b945"],["jit","9f3becba6e4b1583b3e19441dde4d59622537d9bd54a94d22262785e485384d0"],["max_wal_size","991b1ad9219c82a11099960dd861d911898946f901150e4140e91161ae1a4254"],["shared_buffers","947ea779f6ebef16d5a80ac33def38a21b923ead9a329d07fcafa9ed146e820a"]]
    segments: {}
  n3:
    witness: true
    files:
      state/credentials.json: |
        {"superuserPassword":"(set before Quorate adopted this Postgres)","replicationPassword":"Kmaa8zgxpF8djHqhtB0rIwCSQ9cUscD4"}
      state/outages.json: |
        {"checksum":"3bbdb1db684b05c26064ee101e1568e8200925d0db375dae19383b686dc0249f","format":1,"system_identifier":"7728397732541353094","served":{"term":4,"unix_ms":1799407899106,"fault":null},"pending":[{"served_term":2,"term":3,"reason":"no_leader","from_unix_ms":1799407865118,"to_unix_ms":1799407872664,"upper_bound":false},{"served_term":3,"term":4,"reason":"no_leader","from_unix_ms":1799407888770,"to_unix_ms":1799407893159,"upper_bound":false}]}
      state/positions.json: |
        {"checksum":"4d296888f8f3e314000aaf1f017eede9f5ec0ecfba34c83bd12bd6dfd511b179","format":1,"incarnation":"ee08b735688d8d27","systemIdentifier":"7728397732541353094","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217872"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217872"}}}
      state/quorate.state: |-
        QUORATE-STATE 3 885 862ffe6aa640b042497a670904d07d0648e099be8c3c441e744e0d3cf7cd9c52
        {"cluster":"sample","node":"n3","incarnation":"ee08b735688d8d27","system_identifier":"7728397732541353094"}
        {"cluster":"sample","node":"n3","incarnation":"ee08b735688d8d27","systemIdentifier":"7728397732541353094","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"673e8cb07b126b3c-31"}},"nonVoter":false,"promotionStarted":{"$bigint":"0"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"2312529.1799407811636528529","leaseMs":4674,"moves":[{"node":"n1","incarnation":"bc3fe293915a7216","number":1,"place":"2392212.1799407866416530186","term":{"$bigint":"2"},"sidecarStart":"de8ed08d596bd830-1"}],"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"b66e7b8b36cd9ad1"},{"term":{"$bigint":"3"},"boot":"b66e7b8b36cd9ad1"},{"term":{"$bigint":"4"},"boot":"b66e7b8b36cd9ad1"}]}
      wal/log.json: |
        {"checksum":"48c189b988819c27d4f821ecc67d3410969911a09080b8adcad642531f317929","format":1,"system_identifier":"7728397732541353094","segment_bytes":16777216,"server_version":"15.20 (Debian 15.20-0+deb12u1)","from":"67108864","timeline":"4","ancestors":[{"timeline":"1","end":"24455704"},{"timeline":"2","end":"84078512"},{"timeline":"3","end":"117440608"}],"rules":{"text":"[{\"term\":\"3\",\"subterm\":0,\"state\":\"proposed\",\"ruleset\":\"{\\\"policy\\\":{\\\"kind\\\":\\\"majority\\\"},\\\"cohort\\\":[{\\\"id\\\":\\\"n1\\\",\\\"incarnation\\\":\\\"bc3fe293915a7216\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n1\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n2\\\",\\\"incarnation\\\":\\\"917e8bfbec72401b\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n2\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n3\\\",\\\"incarnation\\\":\\\"ee08b735688d8d27\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n3\\\"},\\\"eligible\\\":false,\\\"witness\\\":true}]}\",\"written_by\":\"n2\"},{\"term\":\"3\",\"subterm\":0,\"state\":\"decided\",\"ruleset\":null,\"written_by\":\"n2\"},{\"term\":\"4\",\"subterm\":0,\"state\":\"proposed\",\"ruleset\":\"{\\\"policy\\\":{\\\"kind\\\":\\\"majority\\\"},\\\"cohort\\\":[{\\\"id\\\":\\\"n1\\\",\\\"incarnation\\\":\\\"bc3fe293915a7216\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n1\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n2\\\",\\\"incarnation\\\":\\\"917e8bfbec72401b\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n2\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n3\\\",\\\"incarnation\\\":\\\"ee08b735688d8d27\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n3\\\"},\\\"eligible\\\":false,\\\"witness\\\":true}]}\",\"written_by\":\"n1\"},{\"term\":\"4\",\"subterm\":0,\"state\":\"decided\",\"ruleset\":null,\"written_by\":\"n1\"}]","at":"117445712","begun":[]}}
    segments:
      wal/000000030000000000000007: |
        G1cA+B8HuUnzliLK/WUUAXn73e622YbhLsCAUt+lAWeeBEkeV60pp4DBf0kiUwAQticRyACw33W8Vgg6C+DoErTCezyfAIxt/uED
      wal/000000040000000000000007: |
        G7egIxGC8wCSTl9fj0Y0sHEAgt5bCX+VwA0Z6BvYSLIOFl4gtmVTynRiIMonDt30C4/idRxH8Spex9mNkGQWAp427efJwrLYEgNibIi3Dkk/7dme55wzTz2p
        5DhPnTPnTNLPmXpNUtGcOsfO/3AYvs8Ph2EYDg8fhmEYhuHhMAzDMAzDMBwe5qfL3pdSAY+0qa2OXOb2W+cd+894r0UfkjASAgJgULZ9SKlKYzYjJ0/uOWl5
        yjwAKaAbWucvt+UAHaT/s6ld6XE01uZlAwTVAdXySCGQfUQVF431/+xstM6GUPaRA8BaSTNniwIM1QFhdVxUV7SA7VXYNXaOuCi5Kw+ef+5Vzc28mTzmo3xK
        UrFgqSIFGmNotfa1xxdRhRPs9GLJK16l+n1TE4/OGyuNh7Fz/spySkWGITRPZZQmKx2lA1Qfj0Zx5Kx0aY2QYzAYBJIdJjO/QyzsdMjGeLQVXNv/79WZ7pMb
        pR2bVgdi2ROYGBFLeDACJkGACNqNT/CCAKtQLCul/+7/WvtLDwoAvAAAABd/Ep730QfuTIDAgRQAcIuDB8A2YU1JvV2KMQCAeQv2bZOwTcJWCQAwDABoAy9A
        AdjwP+f2kk0jfrGv9Co0oAAAON8L2yR0gxcAC05/8mcDGw72jkAt8oABSBcASgog273FABjBYAxHOwA/DDg6PzBIz+1j9A+3/cC8xdHbJAAAABiYSDOGAQBo
        AACgvIleOSDnAQmOB/Ie4FRBNg7ZyWWtaGuK4VvAfE/xxSzI9oOsBkeu/jJMwA9IoBqywBgb6E7vlD3c2w65CUmCU1t/fDm7AAGOhrwX2JeAPpWefDt7Fc7f
        8bnWpl9eFsaiat/O3du5Zt5euZp4DvaoBl7BQDxv9TS6DeBwME42UeuSxPnSM5+/5TN1dVk9qm6u3JxLvsSEw1uoVtEO4b7dQ7Zrgy/lGmXRtfFWPrbDw3R+
        ALByz9/sMd4meRDdUvlu32tPZUeOx9PtEHmU0lUIAz7b9u3s9rh3A07HceRxzNM7IOPV9HpTev+GWRuIypCVUF+/yfIWkkn15/veZK2ypTyp9C7H8RzLiTlf
        wx9v3cQz+BNvCAqHC+cIL9nFmk0Dove8F9TpEhqigoqf36SmWB7VZ036rRuEeBO3TAsa/qbD6v9cjg6vhFiZIlPW3P63bFBM/JAYO/h/hy9G5A3yBCm2CWBg
        O5X45DYaYFlsVVxXYsvzuAU2gknIQI1BTBKlx0wtxwLy0cPSpa4xV58Shp9+drmCQ+/q8QCxJR2jFh0NehLL9y6vzjtL9A9e03veftIf/N8t/HcRAECtrpYO
        alS+5sL0Szr/Kw0YgDgaTABgvQKgLjfhxHn7krcuOCGZTo5Innm2nx4cY7WzXKAmLkwCMvLux20rNO+kfeciPX9MAxokEch5SthGHvouGGH4BUtgM3jiTa/e
        Qt++sSUghp+WcaGIFxm4FH9H568ILRNheCV8WLzPBwpciOYJ4Zv2noroYUihLVPe0xEPIikw08aHmzxtnNOIukz8ubFvRPKsfC7yy30Tkn2pT3J7liu4cxj8
        r9iZf67rsJOMsTOdDGB/VRrS5VOLWdnl+6ZnSyNLNNSxl3y6jHsIdI4eOy6dGUeSVe8JPigChuSGW0qmukHdPhYA7A5sl/BEsPqT5fZoOKDURE2GtnA1WQCS
        bMVWVNuETW0fbezxwpN+J9eQHXos9J5gwXXplYM4p3DlNquJMmPfe2oS7exG+dl99fMO/U/zYLv8stw2/XDez6t6Ykc9hY3yYDNW4GESG/1C8PfngMKiiz8v
        dX3V/Z/7WKlLWz+nhx0zdng1U4++9++/g/S/6eFae+CZwEPtZNsVHT1Wt+f9qvPiJ7x14iFuiB0zg+XNv59snbj8hMX/OdYRam0VXxeBtV/P/gEOOCCPyj+7
        QcOeAEChQRkAgwyCox2Are6ey6+56pyLjVRD34Paj7ZXlLnwEzNMm5wRsAaE0cP1TrLoRDRzTc1Prc6iXCMQcFiGpoA6KgHCiOF6JEG0HaDMf37iD6b9Oj9j
        uq+XAH+NPUlRjTCdUmkPBkDChck9o0wpRZSshlJoBBRKXdGbQ0NgkMgPjaX6tCV8xIJjAKf8qzSNsI3Zrcmz3QJ6VYd4/7aNnmX/uDbef7pHmWv+SRDvv9aR
        CdpHvP9ZR8ztrBRNzcUeSmeJ4eHs/MknMvHDRC4uldS09BtGl8B4HYuoGp1bJGzXrI6obZ2rNWcraYazBZrhbIZmOJugGc5GaAYlA7XyOrjLfFvurwoBWbj/
        6ImC4qUoo+P+4dx0cq3NWG9m0uM7OzvHZcTYGvL/HJgD+eWRor7YxDdPMSWHAc5f2V8aaAAHL8B5FSAyDxyYK7mGzSEJDSRSZB8dtST7Ki7A6ZVZnT72FNjq
        s1s7WhczbI9mq+ObYFp28v4GZo2tNrkU310AeElQ+0W2mvy2oO0ettKCauDLApbclIAiTr1fgRoNW2qdcSx9jr08hiU0s9IYFAvEaI8y5gxeAsH8jAyiE+Ya
        Rf0WGbBKExhGoMp1qoIIWKEIMmC5IsiAZYogA0YUQQa0FUEGDCvqxJEBQ4ogAwY1gWFAgXUqhwjoVwQZ0FIEGdCnCDKgqQgyoFcRZLg83m4C7p3Qsg7VO6fn
        0ulxqY4xnToMXYaY9GbI9v3tmcnlCWqPvfV2rWGWmIBL6RTg69ctdzZhT8w8l+oY15keZ5rF2GTa8+mjg7ABaBc28cbtA61iWFrr1BWgwkU1S5MNLmiqD1z5
        JK2OqpmF0kZZVGqx3c52SAJmETOmoO/errpG931b+3DTNYZLknb2vtQqGrS+qY61rWq69C0ZX7QRX1PWfnJG2kf0+kBdmbgK3P5u0O3qL2SQVDqsy0saRM8s
        m3pnXVlUp7x8K4QLORDVLgA4LgAAOI4jAMRoAQBUAqIk+FKRVVFByZJ1ksinB9jgIbN0Ap6TOwPPG6Dog3kBPOzNwy9v3nXr9yql66oQWVfdFLvISt5bDe7N
        HciYo2+zAYbag2FnGt2B857Q2NPNmNmPcA92qb11q79HH1/d36yxpSJBZmX41gaLL+AYg2Ex+Kd1YgpF3tO+F6abRsRaqzH3X796/4FFBlDCABMzDCV2Oyw6
        14Yja2WW+Sf65czluvGRyclkzAuYd7UWaMsYPvAHu3O64y5sYMpQwl0GrR4CkAyKRGjbbLevc7px9JX+ZBmz20Z/IyDnlvJkPNR8B4aaHV2FknIldC2Jh90/
        qb6tmgVa3q5idAm1aJngS/zGjV7Kx51EZbu2qOGOlJPevHgHq2oV8VmWSIPK260xANevLtnYvmAWSv0RDD5/7HzrT6dSOlYMc62FcibaHkKM4lj4KIzwntQ1
        xtrtI8WWwg4oYQe5FlrWTlqdSBKpZBVgrk42xwGGSnUSKB8NX14XvuotmjepruDhO6kFgSJkc60CAzILGlvrQAMPlEzL/Ogdx7btuEonwAlzktjePBggKtpj
        qaBso93igYpBmHfk/bsv7r77xrwS7QViBeBMbOS13rgfHfdh/Frj1p5QnKQqk7i9vIDhASyqnm+ldy/g2LTxgL6xEhgq9LJ3drB6WO3ODAZwuXqzHb09/tC6
        HetEaybDvBwo60lkNAHMLLO19xdYsHQllYEsExOI4xvGtNheTIMxQ22cirE/Zs49/kdmuJjfu3/7T6dhzlSjoiRFIZRBvzmtQRc+lf6j9ISVYcC7h9+CGb5g
        My4CTT3Dw3f3H354/YcW4ddcPgksbj1d10DTyuBLtjI3MOdGhdFwEw9Vncp5lSBmmjYjxsJGYAQfOjCuEuLIXjSOJ9xgoShJ9wrTtXR4nRJjsExpHuvYNJg6
        SxaoHtGjtC2WNWOTdf/hULNGdhs0GnxHi6qdHcJXrgbPg7+t0fc/FGGOfM/Q2pybAPckPzbLdWENnIv1uHNc2hNEi6wQuQ8S30xI4jJFmOlFsWXEUUghfL13
        uQcbXv/aLp7/HdDzMR9hkpQ97jx1JXYX1BbqKJSwHCikymFicTAFDgLnOvbDiRzWzgpWWI71fSvkplPMoalJOZNpv1+KLiAGgJGJksCkgX78UX1ZtHNbotH9
        vcGS+eKdxpsV8PIdVEKEpJi5RiZyNl3SrjZRzepj+b19G6eYUx6eObpR2r/XZ0OJZ/F1fSOeiG42P61+VauEWemqdrOhpkKyZrF8iYd4K5wQJChdg2DNZJle
        doI0MUZXXr5JxGrjMiW6rp+87ManxlhmNIPlTXoHb5PkySR6ijRYvSyPl+3prIe5CXvFCF0vyTcnSQ/LYGxTfniLvEnpWgfWdJZ2bRWx96AiAFFjhQX9CbMb
        XV7OmsZSri1mJDv0eC2K0qfY2vofwdX0e1DFqWJNZcl4m3mrHHeSIPqbNFhTWMK1CUMG9iXt4oXuZmvLWmuh60uDq+EZky/gswe+8sBOCcUOvABYcGZhvxA2
        3OFJGlS8PHlfIyi+UbUQ55PfLKF/cUBlF2fpHlgi/rjtE1249RO5U2su+K80Am/f2zcW0wALHCMZnu0roxbxkwAJk2F24jXfrwm2DVkTbJxWAhbYIfy0lyd7
        xGiMLy1JH7lxaDSYctAxNY6hK80FYO6wDBKGFI3yGZCMGIwWRRWFmWqiXoQvand/8TyEiYS43S8WII+U4ErIS6BvbF96sYEpWT7DW7IvBbNe1FYygMoLJiQq
        1XnAFlmmw+Ialb/OiaHMnpG6oA/8qXpNT9LkmLvD45AFHMv8edpqUTdLXTOojtgW/rXcjf9nqMJj93wRSXtMW2rCmNGXk1P77nfvTFjRAX2nJfMW4ZRhHFmN
        qKlPAQHuffCFBxxtYjSnaVKk52f7gAjYFtiAEwK71rzFDG5lW3nkVIsWxAik+RTHFHZYLCPkMFTR94bvgqWBNEaVq9PMVYrLxRqVqeqKZWPILitF4x18JZYZ
        r6o6wACwGZ16Q2oxRQTxgowM+zixms9GvMdmDeXvSmBH4jg3/xSBQPU8Zbu8lIxyjSw/xiJVJPADsjSFsekiLI8p+Rhh2jE8N4QyzreX2AlLrB1WSqJcDWFf
        fVhoA0ResLiKRt0r+9KzlppYZsEnD6rfomCgAeBW3JzuZjX8TQfeWn8/PUyhqWQsvNDA7lew4SbeSIYnkuB5aiI9FRHJyCR3WYqMydzpOlbLWrf7rxs3hQBO
        wSOlQXJ1+sLHQEBHZvZbJXP24bsjyTz0FPr2Y2/VNqHir32PSfpb95DkqCEy5N5Jz9Dt44g901eZI18rHRdREEF0OcELRwGgexHyCREdCG5v+YfuTACwOPlX
        7jruSiH1tHfI84069+7bPCjmiYh2McSqzD6kDyToHx+nCDzfMfIVbJiVeEVm2jZNIi8C4IW8Mt7cS/AKh8KNOYU3J7OvFHZdLNK8UMBvxlxjLjF6uD5DaXNR
        RbGP7kWXC8WZzxc9URs85QXENwfDXN0vBN+fAACYHgjpbhLOLlRNj43aOHS/oIZ22fNLk+doon8KPl9jF9Y19tDofI3Mz8DBG08JqCACvBga6N8WvGC2Zle8
        qAhl1KPanVIpnARgfcCbvT92kXwSp0tKqG2uQwls6zi4DeT3oI8/DQTnnAkNRIBis7WsBjSJ2xVlxE7UbqQZzKb5NJW2RSQ/GHeWScIcVGRp1yLXEFzTdbwR
        pYuI1D40WXm35MMlZs5NTE9xHBVAUZdNsoFd1uJZNqK3t4z3/q97xm8aA+w8nNxHXgFiv4eoTIvwPQeGgDDqVYHr+IUFQ0Boc84sEsOTA7fVe2ZMCqgxs0JL
        7htBgIwz2zN9RM4E42MQl9+xZOmBRi+Rq3CPx4raT9pOGGdRfPflt5UYVpv2p4bI8RbFmaehz9pZvipvxEVw/WRCreaPZCOX7XAzneEJOpygaZeq1bjiMQyd
        EIVa6Pf8ZSRDNFkFkO5hq2ERDDDqPhKM3wVL1csWDcbntifmUDNt2V97+9q5iZMMaCTCSlDOCKpcjRgmikBNo02Dv6BFjZpolAuokVYmR9n9NQXlnhfCTnKG
        NmW5ozvqjJPFoCRYsTG8rs1OJ5CBGmh58sQN1dY4EE/obYGcEr1ASU8N8c0JznCHmSzad6RhoiiUMMsUy6rZKs1A9TeWqlF55bk2mwoQtYI9ZEfcOJlQXblE
        TP5FY9YbmiNKMlCt+cx7dxC1wlREuYJq7q4Oivj/TpkayMnSCuFm0xE3TgaqPvKLtTf09olhagaKr6yyhnoZsWEyUOz+29oK+kWwLgNFF2/5NQ+ajhOe4izu
        0nTXIvF0s8xAGahqw7UhJuRMUlREhUlFxaS8Gn1Fc7eteF6jBNjNKooq6U3vxRmJ8ki6m4V1QxSK0BPctBsE8IMODcssWfSzKEgfSweB7KRK3kD9XEqbV9fR
        aJgsBoVff1zDxOkMQqOT88de7zXI6o+uZ0Kh8DFd7Ab2QrSJobuCuyTjRKDgcY+yF6gVfRp1URQK0CO1puSm8Y52WpTVuLGoWzMhP3iYG0Unxs2F3gxkofse
        DYneak8Qw5l0V5+xxolAPnTv3lCzxmgGMt33WEex6o5rsrqJQN5wcvjZ7P4UFdrAL+zwzE47qq3KDWsA8tAA74CnIqY/o4rkGoCM8jZvz2NsnXmGEzQra2HL
        mZGyGKTCsJE/K/oaPS3XW7+n712gu6qRLk6uoSwKyRNu1unLgbVqeHQBGVBMWLxRlcCddX2udlndTe74bvzAu+Lk5Ijj6l4QXmAVKu1afPvQAMjX3frmkMUK
        fbCz4c4FOw8f2RcIwO0TBBK3mWuO78WR5z8KaFCAj2sZPdfZ80AvsFG0lickVCuwapSaxy1QNReVSCq/1sAtWi7i2FMzFcA05nBFc3zdxVwy5qGA5JDHAiF5
        8hzjCwifazmiEgBuTksKY/PsS8nYssljEWdL16dBnqLPw+k9ifukkKzyGLX3g0PeBVlE4XQJkMOKPCIuXiDyT238UBnmGPYEN1akUeDYHWQpkgJA8vBouIBH
        SoiE5maHhISERS7QvjxoYUXH/ZYANcEEffzd/8tx7939kl3yffyY3Ho9L2CbwXp6bhR9b6ubbBzoZeE2PXI8WSg+qbb97D5Wiw2nbnmDcgzShc8kh/A36Wqs
        vgWGT7gFTqoQm9Ch/lOKecOv1aog7wmUhxiWJy9J/oJ2LCgxV05t+HAv4pPdIwhldVNsP6uPVpEtJUAWLP8oP04oqZDxQ9yuikRGTt4C1qRm5mjqUM5BXOwD
        cOqBLccWDNOuJXNAuWm6hD0rsrq/IjvA96P5mi8emy8NZqakTHacB9NFMIMBXHn9ySp5aYhqfdLi5nVVQoDdJ2/h4Bayw/QSuh4k5YFpy+aIPJ1Lg+OcDSBd
        DWlldPF2MY4WLrT5klV5uqMHbkWSZYUBMBQSz+4zl2Xm7OdG0ZUqsDEtVLNCArLNkyL4+eARu0xeB8o9hhusXlpc7iHcQ0vRuElgY1qIi+offeMoKvpi8hQl
        LPo3rLyMUvCyXnoXo+auyYq+SiiSNmc/54Ku1QDkyPLDIC56zjg0jkMaHKsBqH+iIKv4yoYDV5yXBej+EtdI62I1KNxYZHeqlJNgjRMmlWZeu40ksJ8aN5Lw
        YrGLebQ1YVtuJCGveb9H4yXDFl2EgIBnA6bSMY5MXE0FRNoaof2wIdZiU/Lg2Lgs57FyNnakm7lFDmVkVi1VAIt/CBdSHVHGI15Qv8TKYdaJHaZ/gMyml7GJ
        iOfXz1kSVNpk1jgWAzN2yafsUHxDpaLu8Sg8YOsrCeC+q8eRxGJmqPSqBNRME74prZhCWkCbjKmg3+MBvV2FOqjA0z50v2xsTtT7cO8XMkoZTcr1rmieDUsv
        yjJFTgWqDqfcYAXvvTclTk0NTJyNVQlKINYqzYdWGOtAJYRUXhSYJRQlppu9rsOyhJFUYmBjxdHHx8geMdKQAVOM8K6gzzPmQcIvR4Yn6c9rVtVQrDESa4CW
        xHIjcunf2FUu2R8Dtlx8ZOSYQgcTFeNoUf0st8ZAbGIP1hx8Q0C3j/P2o7ZMPJfGbHhidjHAvFRRy52IWNnxUio10MZlSfA0Bn3Dh2Slx9nPjUMXklyp7ZIi
        q5zkMFLM1ruOhkHJdlyGuDWSU7rgqcxb2LiTqDAjPi5CjTV8q4P+AilhPWcnUc6fwJcOqHJy0myiTUlAjAmndpl84EQWPeVQ2noT0wRwWXAc32GSBZdlBszh
        DZ+AYJNWREDrGoJ0Gfsf/8bD0OtUipfb3sDheFiNfk1BUQk/O+2mBPIF0J8jaYHA5q0c7pJVgLVHEunMDj+xL48C2MopW0enuCCVHeKcn38YVxk3YPMrI6PC
        Wbb0SCo69YHVh3JVgjhyrcRVoiL1sMgYPbNjlLlm446GhlPLIgY4Be9rsu4smOHsrtnXKHkvoWACii1UrKUfxf8RoKKjMXQEkvjnZscDA1LZkncITkwN6WC1
        IzAVKCzE4U3ZGEM1WLqRmVWIWulnQWxMlX5UswKMwE+8j1egTkZaV5LeJhD1GeFE1CLLwgy2HDlpNMuQJNNfSveqbK8J0Zm0PUFbdzeK6CMXeP2mX0OqJgLs
        SROBTz2lYnO6bXfuqdOz55PTiLvfFY/+VwoYaD+z+LQvMzAOGJLwxU14AbotGOhYMzPpi2UuO7OBB9iHRS8OEPe6DFNLFuCYodChIv4XZ+uHM8b1FoEhi54r
        6hw18c/MznwoioLsRTG9ZuIw8d5YVlA23iXL6vHDF123Un3lNYMBXEW9GWQqrlafqUJ1J8FWrO5yJJKEyqWcxUmG6vx4/YGdua0sj1Z2i1fgpalvGE25/ZW9
        v4GyPkOgMb2naLn9JBt+c+Ra
      wal/000000040000000000000008: |
        G2/lg22THnQH4HvRixZeodx2CncrF1Cs0chAboeUVLAHlb88oMdOzVRliGZCDN2S50difkf8mF3LUISdA3xeG+7pFEPljPI7Ysf9M8AdVsTo+vOkm+/fymVe
        Bglh5gig4CIbgpYGUMSJDAd2xBAOOAl34S5RkVJxjQ67GA6wa9q17VgTF9uBdjuKT5u+72/quCoksmNJrgr5ZceSyEhkJDISGYmMREYike1GIiPphgJ3920t
        CENJwEOIh8/bKuguKcARfojoJYEUzCiigBLuhgObpvufspMYkrb3n7IEQfCgeIZsaq3tL6oND9FiupTMVu2kFEphSI0QMWvNVabT2BoJQC5P90A5KtD/zZV2
        ZnF29y4FIllhkJzN/Nx7nfmT25dNKZsjWigkW2BfV4vOIOcKSJJA+Lq66ipb5Wr7fImqZUYvQ+qIAgOQmHGAKLiQQ2LQ2JUzSCHmmQA1DuqNpcgDCB4A8JbN
        +hcPKI3/DR+jpdqycS6GLGUmJwW7PV9qOe1cPICyIMgO6CC/nS2TUSqnylTzv1TTVktxRWqOjqELqbKLSrwHkFDKVzqkorS5AD4UQ8KSh0/heMEhxqILuXKl
        unDqaqyrpToVpeD9uPGHdw3yQL/gbjLMPIg5hkBHuBYoJxN9VeLbL8a8LYdgSFeFBcuCPxwo3XB0wwXhH0NV730qY056bNogbCamE0ahHbZVEAG+oALANuch
        8bxpKWsQVGOazdwHUKgCSxI+jFUgET9c/xUFBAAAAA3bvd/xy7T/xGgGAAELUAQAZyBA/5YWAACYAVK68kM9iwQAWg6eoQRwW+PyJohX6V3Uns55EAABfPyf
        cn3ybt2GfTMOoEsaC5VNN9YPfFu+142A0tT/0cvBEd90CCABwKEC4AAAAJCz/+rtb4CD8CgEluAAAB+u2JWHPngf04JfaA8jD0MOZx5n+hl1iL1DlMSYMInt
        QehBUsRFmgOcHaAGQqALXPTCesmewaN7ED2gJxMd1vHQDe9msnhL24XsgnRlfMmjoTcAANbcw94uE7qNWmdt6VtS6VfVcLQqc0xWZ1mxHBdtEKIlQCI/tly3
        iuIZYc0zG0qi2yNNNy0lpxWSl0gZ5UXzI24Oa3J2UtEBUCH7ap+ppkVKgBbH3D566PiWaeC1JJLHXk/ZS+mMjC2a1HIaZ6mNoHOBJdcGmoDEivWAZypPXyFk
        B7///TRQACitMLAPQAQAAADG9wGw2uKdAaT3BY4E1ADjec4NGWiPupOFI6C/DbTnAXjB4XvfbMaC56g0HN5mqfDsCc9UQvKh6cXT1uHgU7Plq37vAkGl8gF+
        qh9dqN47EwfJQOj5uZD8pDuP9o+62/iex/Z0KR6Ae0a+6kjA1d25gwBw11l4/AyecPh+5xSXSsp3BI+Mtct4f/XRz1HWfDs8dMLDFR7fVn14qhLzrd+QH+wP
        LCTf4o/u5/C8r/oAZcHeNly9j8pt5j3uvSqBd7tHlIl3uf3KyDvdPmXgHTh07u4cJLavTZWet1UPUgxvdQ8oHW9xe5WWN6PnrDvdROdaKQ1vqnYDDoSbN6MO
        92x6nbr749UdMNz01Pz8HM6NQLm9+C51p/qnt83E1D+8ge9Q+9WFvm6KqQsc59vVbWq8y1NMjbPEt6pb1GCPTjE1yCLvU3vVQG+ZYmqAI7zHaQaqNPdqN34C
        Bn5kaa36iZt4l9qJb4ChYViaqm+Y4x1qu/qsh6eY+ozreJvaqj7oa6aY+oCD7DC3qM3qrX7DFFNv8fXcqTapV/vqKaZe5Vq+WXWo5/vKKaae5xV8k2pXT/Wa
        Kaae4mreqNrUI71yiqlHeBlvUOvVfX3pFFP38RJe5zQDVRb3Ko5DwLBwZGmtOsQLOKbki676AvN/KICsuriMJdWq9ve5MzG1n0s5qkS1l4tdUe3lAAuqRW3v
        RVNMbedrOKKa1aY+e4qpTVzIaxWv2rjA5VUb53OTalRy904xJbOHGxSnWtjlcqqFnVyvwqqx500x1cizuE6FVKjPmGIqxNN5jQriOqCeO8WwGoCcYfyu7lzf
        O1PVDagBSlOuU2/gdvwHcDjsyVY8AFk/D/CL04/uuHBm1TVFJVC2++9oOQ8zKoLMjFiAzAoz24AzCwDbCFnSVYU4nadhakUIN9NiAXKqkNMGnFwAUkbIkq6W
        ipM5G/aKEG4mxQJkq5DZBpwsABJHyJKulogtzCKtIoSb5liAnCCktwHHBsgmVW26Wiw2cgqsFUGuIRQg64WkNuAkA8CMkCVdLRLr2AJTRQg3tbEAWSMktAHH
        DMhqVc26WihWsQG6iiBTGQuQaYFpA44ekBWq6nW1QEyxBsqKIJOMBciEoGoDXf1/A/qvSCAAAFigAQCeAACA0TJeVUeDcqCMxcE0yIoQbqLccL52J8N9u3ug
        v6WuO7quSv4RhfZbLjuFkbOPAvyIOhWGc4BrgGOAW4BTgEuAQ4A7gDOAK4AjYLgBOAG4ADgAlP+V/pX9lfyV+5X6R5lfiV95X2lfWV9J/1w5/x3o0E8tRDed
        SV5/swdgSw4kxOtwV2zghCCcIWC3WarfM3B4tAyeJusijlyka53cDNtaehWjuhYXZT5OleYCNyF5y1cBOQIa2wBS2sCd1OSgYYQsJRU/gWQuW9N/Jykc9SMY
        UqYhEDnMhYVnBsC4jhOThRg39AgBeE3RlMbX5CCc0M0L8I1Vc3LwLbT5hrxnpmGNrghyr3cV7nUu5a52SbfWJdxVLu6udDF3hYuc5U3jwp4axUOTqylqsvu1
        chWs7boFuPKuLlqoeBlUbdYdNagYIS/ToUJQYulJpgGmeCiw5CQraXTDVAiK6uLwRwhkXhTnXUU+DbkLXcJd0Egn5Ja7BM+X1KrulKFCINq8DZRthiIf0cDz
        3GAvNsilMK4IPACilWyg3jyqj5c9bfjjv56KgFO85z8nsOfSo2s3hQb/KA44isakvgpgfM3e/4B4jvuvOpJnW7y3vz3w8yiNcgS30CVdv0s4Be0PF/bkKx4A
        3wwCB1Is5U24w3Ed5TkCU+4jUHbx858A7vyVnOyk+ldS0QeUHenAhTPoDy8EOm+yzqNZI9uqCtyZLuXOcEl3uku401zczXUxJ6edc2HPVMUDMGWERHkYS2Xf
        IbMNcJXFHQLAVSZH4Mp+BKYyjkBg20A7D7gzkY5sozqRRhwGeipVFc/k7+tApQ3aF1UlbqpLuCku7ia7yEk6qQJ7rIoHIHGERPkUS1nuKNIIuDJzBKUSjiCV
        6QgCxjbQxgB3xpOaDVyPB5N/gYN8A/TAI+3XRlUEXMYlXZ2Lu1oXczUuctRt0IU9KsUDoBwhUV7EUnQiWUcpjiAUdQSuyCMwRRyBMg6GTirDADJGdTiNV71i
        VD3dnjyjA6DjPc0r4EO2LHXr/bM3+m8v/l3n1wPqAMrDL46MaU5+DtdDvGOf8r4zu2wLk2Y8TYqPqb1kOp9Hh0XZDCblbiJGJUqS0nR0X6gODMACotnJPmkD
        AICUAATXHp7NaxD3Ic5eMAoAqABgsoNizGYAAGRaATrSi+fgr52HAGuUgJASzBhxdOU3TJ+kHLTRI71IZWzEGXqUUmc/Jef4i8fgj2NQZzJMNAT6CTEioSm4
        0Tad4E+6R2a9kE6YORt6lZu8SJDfSg3S5rThpvIzefP5p155ADzS6YU0Qscpvco1g7SRCyAfKKXRfOmQOFILnGaJO2/j8pqQeE5VphQE58zrKcf6A89+eURC
        TllQXwN/fim/iNlchaRvnd4AdH0ybv760p9CtPiLU0QUUGdRkByGpKM+pIDnZ3M1Do/h1QTqQxSaoJlno3BOBQygw4jMjb2BoM4ynRGvxtFhRIhxzpnXUz7q
        xRg6iPDcUNjj0CzuUuihBwC8GkYHESaGOdFTPujFEOpFCJ+kJsqMV6fuBIDtDwNWzbY5t9ZemInxalIid81SAbB7BZZhs+TlrggwEvus6YvCsn0/O7zXzlFK
        kWiKfZxXep+KF2He4I9F0lNUbt5o+RNJv1OUf3QT3uiyu1LLhi9X+z6+U1NJ6/awPQ/CwAzJgCs7FESGtvFVsq7Umy1RALINzWyr/nMsyyIAAMpDCPNcdImi
        lGhIQgc+RFrY1dNGjt5cUUoVjL4E5eGRABDF/pM/bK/YjW+7j3eg/dWt0PR1VAfphoSyrg/8o1RPeYuYt83zbvW3fKFOxvu1Uvs3DfK9p8Kb5xP5p142c3T7
        T86b4djCcWwSqq4/dzyLFXfFz6iTdDCer0qK+FjgfTkLN0Zjb3R6tg23m+PJqCZPGnPEIY0kdOex2FCCU6+oVfugXdH7EdYzFJ5aUDj/NLor6mZutY3O+BW4
        1EI86EHpCxeWEZEHccacUIiarkfB2X5rIV71/PcmcJlVHpqzCZ1QjYKGkmmY5s929IED7rUwpvxMSbKZyZ8hyVMtq/xWqtKMUaar7UB0NlnJUW2VJAuGwZiT
        wu9SroqQYZKWEcAtsZlEdM8dUBeVTvQK0dHML7vUpwFw0r5C2wrxuuWh93WwU5MLoNPqTOx0rQu8Da+/a/pUK+7djlZxnr+6i2mmvVmNpCh0pXfNgqI0m2cV
        YXEaKTA0R32eBOqLF1ZJbYmOlsUHtIZIiE5R7Jyx53yxV/N0Jqfs8wpn5bncTvE5+k5tByD/JobRO1F+z4uxZshOp7wCKvZrD26vHvZX/cNXWNCNZqIqdwY3
        q4X5io/KTu/4ObW1VaT/T/LjGhb9uQyO+t11zuDJBsOfM3fFxhhWzKSHL1XIvLcFLyO7ubUbzfhIxnKUrsajZnLBzDsadbPB0z2h4NNbV5qK7EFUx6OVl19J
        9r2SonGjVNMRLwifxarTsRc5pmm335X34altnGOx3EoBSN5uqmAB8DZskEulicn9hYfx18+gPttmdY9axIeMD8PxaftdsvlfLvOMneoZ82Escrt++tpmVGNh
        Xc9PdTqW2GVmx3WrAXQzLSnBmdipWudXww1XA1L07IUri2BKqWC0nBWQMWPQ7DV8Rj0wy2fCMRHTS0N0Us/KWW1N0LipbDXswbzqtbfT9MJ5/X4vbWnpU190
        hGpbqOez/ouO5o5OWYaXWXzIqvXp/pnv8BZlY9Wov7L5TjYHEo8hnXhQeU7vKtqw5p6dZ3FFZ1r+JIjbB55zMdmuf2Uojrz8jCONL1ta1DMd/4fVc7Q8FVjs
        6PneUIUxwZPC03CB3ibTEz+D56pCFNIstWQ3i+enviraGKz0vX9Q4iJBWdrP5+tz7UMNv0fwFuD8IjXYzdL3iaMaTKxv5zZhgIA0MVqkcTinrlc9kzceoVYi
        Lr+t1ilJIAGpnc6miEnsPuVRebLb9r3UAhLSVFHmz9C+CEWLXUYnPypFI0Rc/tw3J07dgAOGIkjZ83i0CS5QOk7qq+OgZkQ7jKmM9CvjHxCMCoIcna/uBVLp
        ButYDlrRWqRodTTaREQiyRu7TYGPXAAlWDPwdTx6RDmM9GX0dR8dkT/KgYZFyCaKEpFwOOHXOx2J1Fe/gxoRkR+iHWGo62okOK10tHSUHkt7TKgB4fnBaNsS
        fht4RnC7GQmnufSv9iX6R1vUJY44hKWdjjZ+NkmR5N/dBtUjlD/lb8FD5sJ+QcvvfA9jbSuh501mffc5nqOjXDl9fNbGm4LyMt3A58SCafNes32aE0SNCUzo
        f9/Q+bbRTwFFuBXoK5llS5jhQKZrUdDLc6wuhqbcRRK4/RiKuBXuoZuyNyNFHscDuucpQ7ZL3+s6SXyLxzYQXSdXLibYsvRYoFho3FUrAnCcJsWsN5mugcVV
        RRR/vpxp1MnzM3HNnuR2KDbAlQiuvw5Bc9LiWrgKlpa/ZCgWW8dJ17g8Pq/b5/UBAEAcTjNWyPG6Xb14AqVEmJAArCsRH8WQmw6UdJwFmTARGpCs9xikSkzL
        ofy1QnVZyFwrGIpKKnK5ZbRQ7gg3xYXmvy1Zzwqt3OV0BV8PheTqIEmhqYL2P0TRjyI3AwCM9NJkJchpytMk3BLaAABQSKvuZadsLzcUUqt7peesJHU9L0B1
        rzpmKvip7v+O9i6L8fUyZUIKJscQHM6gvFfbFxsG0qBvVbsLZE0sigS0mYgkZqS3wmW5zZjL6GUIxbiyn8D02EboGb3b4y/wIPFcWoG+FAEr6hJHqe2IGYmj
        lHbCjDwiYUZy1pWpm/9wYQY7KvQ7PZJDPKqC5wooEiB+8y/gwL2c7nyH11E3jgqTwh1GVhvsxoyDtQn63hf8e0R/MD99LGEXMqgPJYpzwX/Azgx2tvc1nJ/x
        cOCTSto2Dj2211/g9Lm0xLOfIQ/cE+zCZkPymB2YYAj8YJPZNA46jIxidKUsrdv6bxqcTRih8Bwmw+HwQ0N28sBuCld6fuwmgUx2sJvASbc43vK//Lw2oBKc
        Wc5a2gCFgY4LeC33BmuFmeWkoVWGjNuwhIUOInVrg0XI2Dz+fI8z3++SKxW/7CZwq/TtZ7QYEpfduKmMDnb3PwzsxkxFCnoZJY9dyKBeRF18TtiYvW6XP9/n
        Ash3yvfqxwdJ8+1NferHAQlD8psfiBsCPxAznMZBPQjZ82v7tOsVAHe4XAWOgjsBwMkO+DHsBrj1cVXy+w8HFgC7EopneaZKsEt2fHmSbkpvRmrIoyfjHR5r
        IdokaxcJylmcRGNEyn5q3zGSaceJIgcOX0P2mYy9Yf9isIS+O7O4Do1pU7ZTeazJ+AqPLSG6SM7t0mwi/FqIYnB1oLaTrcNeGxVyWp4eefFuHHQYRA/mGUQP
        zjLoD1MPzjSIHpxhED043SB6cJpB9GCuQfRQTjsnn8XUqUyWOoXJUrOZLDWLyVIzmazZTnbokah2HWaHpOeqbQVuv9erngvicMoI9+DnbQ3WtTkcoDJbOLFh
        rT4ZdGhkCSdbUB/RywLA3KTI0xVZVEBdDVCP08nascdhN2Wc0mi/k5jzuGUSfnBq5BDmdjhDIluBU0p4EE4eg924cUoOaoSKva/BIoRlTDApow5tfuRPkkyz
        OszbyeqQp6gklpYoyxNN4/GgxSREImS23KJxMMEgetBkED1oNIgeNBhED+oNogcZg+hBnUH0oNYkRALStKPpLEpIVTORhFQVE8n6QuoOE0lIJUwkIXXDRBKa
        12rtXBLVA8hs8+biLoB8f8lAsNu/fdxun8vjmOvHB1fkAcpvvyvAuOOAywy333nTIL+VmtTFpsXZ2TQIURlCBT3N4/BrkOx3ZBEmAXhpmhEQ935mxS7CDIEU
        QOrl563geOUq6P3I2+o7bNfzGos6KFSxf7B+sgF9L4c1kHbkd60N3XaNnnuNlPeOorloWOJUsYlRzSqlhhJmCWWfynW/Zln5LD8WbbfeDoCxNAGltDbM4B+/
        YIvgvNTwAzgr2swpQrvWTAAXDdAHwKIGMOiF/R02AA2Y2gqOvMlrM/N6Adx7t4IOADnt32vbQig88M6FuPE1VXCwmyt6ClaLcZDCnK/VPiAkVHOxmlAjdGcV
        KA4xPsLH2qpj0BJj5xSxhRL03FVVxUX2wH8XyNUUArm4sVHOkg4bYwYE898PiOvL4kJYaamBkNTIxaqrypDSXB2vW8wLzUhpmsvLMV4I07EKgTZXceE4K8n8
        Oo5OWCJCPd/QxguNpUTNPDqxTJSWR+n6UEw5vUpcX21AJXysjbTwcpWei8UligvHOHoxLxODsVBdBDg2p72qeOn8znk1JYvnLa0xzIZQhA/JbHuxfvGC4mpC
        J4Ra+jlWjNQbVkWQFmR2TlEHW8iVS1wDM43JsSPaDqz9KzG4qcAJMTtr5+U1wSYxUo+24Lo6lhdCUhuukcN6SYxEiNSwxCHjjuDAmP25WzrQy1yzFw1dIHF+
        bu13rXLk52NazLoOU0eOieHmFrHeOImNBfZT9PDY5UggFOOkUMQyRdjSpFD3x6W1lEqBOlzPbhkntcj22U0chJuL5eUyJyHE9OXLhvq9OPfl1N2bi0rebKAy
        xo2PvEUb9iT05Exv0pa35YTXKuOhiGmNrdeyQeDWHxyzeloSk2m314YVtm6zMsd2z3x3RXSREBugNLngn7LlS3+y/gKezm3QV9bbECXMW7UMq8ITukW9CqfF
        iWurU2OVtS6X520/aY7JXKxmKTJAt+tLcPOTKKH3utx9hoNIZwEiGXaHoXtXNB5TMCGp0TCT7eZsg+pOjwfroDx11L71RT5Kb76eMqBeraFFTK9XmVALdp3C
        Eg1JWaEW40RHLm4UpYl6XgiFrOR7eYcMJgzlHVybyxauFXkBYhLHse1lVdsqliR8KIktkcrLhsT/quaVZaTxQv0ybgPrRv7WKScKqVjdR3Uzc9priqus8+fV
        ZJ3JtK8oruqsLFubsQqqymYrnd9clGame0lNi6M7uL3gyQnDTgfmwJgeacW+uDUGM7ZEbhOUy7IR48xRufMzvuRkG74WKUu+RyTSyaJ0LLY/pXlnQ8l2uDx5
        vjFWF1HSurBI6tbGheZHTG93sMzpJNdGAwcnilyK02VaZrQW12CjTt/4WY5mhq1ufIRbMVw+8iI/5mFGi/AQHtVo9TvU145PeWKwfF577QmvarjxMDNe+xY1
        wLFOZ4HlOHN2WqGPOUv4FGc3tjNnZ+ayUCiu4ySJr0dvPyMKpaLQENnHh9878vT3vND4wudvYQ2lkVBcvnMBple818A9hJl5obGaw2LhS3WkBvolNAdj1r/9
        LV1WTxTTJhx9QzP7u3rYikhDQ+skpS+VHlDYoui7fvnAIeYcGOEdMheriHIS2rD7k4n4XQoFeCE2l4vipvVRPtZU2lqEz8PNLcc5qZEr3vKxBWEJsFzmKuIx
        TqIXivz7f8qxlpguaHml9WbMwAmsDxwdubqiGtVP7Rnj5rJZ1j/k1VYTowsREcLNh0tey4J9IHJvGonUUkLQztqjoZJGZIzFoxFErwNeisVDkQ08Vo/MUkiQ
        Q+GtaBqmD0dCsoypdol1a0lajtdh6tuIQtqDbsRSWsR6dH3g094oRYYGCMmxfo+7wNrrtd2zHAuEpJg9t8OQxOlXzvIfh4QCOgvdl22CvkM1GUHjwloH43WT
        vGOKHNDsymSmLZWV2vWY7VLoErnU8VJfJPRv6u+H/CoBK5NXJYZWqteiNKs61ZCR684v+MJz0CSxySA0sHoBoIOdrYMOtuEKsQeyRf0LaXiLMezhcL/HhccQ
        Z4PB/PoHKXQANAlbsevpVNsrCdxaRaFWP/l+3v9k8byrFOBUJ87+yKG+NTXxEgKDpnP4sbF9JYUxaUxaClwe9yzJzMQpPVlLsaxiD0JFyMZhGTICVCdQ+TTg
        UZ92ezO+AvhdfbhnP2bEoVX2k5IxigXMDJbpfZznmREcesR3yNHMkNVVvMQbLsXQvMjg1OKaLuN37/Cfr9uGDy2fn3Ieeoi6iDNto8dfbMKjGArZmZO1vj3c
        46zLdy9zcpqXOUl4FSefqrvKnKqd0lfRVuBjBgmfYvCx9T8zY7X59FiB7TNXPjNCvJFv/Wz388x4LTVQ0ekrYMaJJwsU43fdzgzW+pnBorj/xDm/YvDeZuZU
        rRN/smKzH1VN3mbB8YfJoWcWMKOr+6CkD1Hd2KYvcoH5a3WPdlOxG1Uxf+DdTHTS9tP1PWpO19enI5GVHLq4mxmunezWfMXZPnH2afeMNHj6PWZktTB2rrfP
        VFl/5K/7mNHV3dZ/+5WSAWZ8el/S7gXj0NB0lWIx5szMXHZkQTZ15FBaGr5Iqg5dfPk/+ayYKjSefBgZ+xlBh8sp9J2XdCQ39teTQ43UpxVjJ86xhU1r8pkL
        pWH38+/bbNR7KGgTW1ORkzl8F5b3/qEYF2imImp0odOBYYeHecxSYwVuhLzGs4zvNN70WM9yczK4VedxFUQALi+Qf8nL8ro5LzpIk0C4MXJfj/YdfYYZqj2V
        rGcV8YOKANYxADl5maQe3VBt+9d2/vWAB8E7M8lMKrTtNE9epgtgtoP0RKNpW928nlYhyJtCUlKgbptcv/qrAa43kJAoVG2dq0X9qvftMIlE2VY6pR/K9KEO
        VSKg24QjVZQrh4FMOIqbJ0+uK7NAGTm6XQkkDKp9yf9RZL5GdeflWQlBtv/yi1pQr3QLfycYYrD2heMcMv+0AZaaAdr1s/QAcdnIIbWdRSq5TSb4elx9O6Gg
        w60jkh4l9wQycLXERSO4qq4NoiFZliKyPYG1I9V6NHtdKKKPCzGeyAyLQqCBb7TndqBvZtzjPF3r9Kg3QnqJ4WZrgz3JSISkZY3mCCxnBwSmHqcAJwlkOadY
        QAFOBQDTA9+Bq5CfdNzvK60aNtqesxDXHiBLntvbc/PRW7Y7yWhjIPizZM7f1tPmeMNr65lZHbV040xKl8vWpQO2gPWzTgcLTicDXazTHSDeVX22J2bnAjvh
        LQeuEh5aZ0vW6xDZwEpvZJFhOiA5juViIQVdlZTTiXMTrsIjDOChR2lIRYJ1Y8qce8SwKFaue81PatiWaxEbhEV7xHC731vEY4kj05UVdwS2sDwihsNfeFyG
        37miSbAnQ8hahRmEnbh8Rg+yA+Api0wlMWMtRIi5a8sTGbWYceprFeOuTMbJ6Nr0qPeSnxp1qVZPPjPG4vOyJ7sL15i+qyfjdtNj+fnU2Btu1dg8C3OWxcux
        sj06btFFD33WX0CdrctJ/KH4r5VnCy+HLfLSY84rTh81jj9Hjld+d0hG15Us6vd49D6fcsztpsaKfKqxhueZ8yy+gDmvK63YtbS6pjUsyLHS3Ye9Ch15HNMT
        J52OzYUGZIhwgiK9rm3d1sYzmPH++y8TZZqpOOMlQ603caH3rmNv9xSwDgzzuBicuHSDhc1PZOX3bck6hc5g+QTX5ZHZBTmks8A3nKeY9nVBUorfSQ0XKIa3
        3y/m4Vd/uWez193EGf7ctMfrH6XPuxyN9/qn/X3nLmaCxfEyemIsHNJbJy+prPTYRQ6Onki38kLjkAVbWxoJ3RSX73wX0w8+mf0JZubZzRUndt/bwqMy+69V
        czH1Gjb6AQKY8arSVKGIRf+6TQrEGIQOUp1x3VDTBD2LpVpHViYjZFSXMDIoSJwgcP+eI+eKCsurR7o2WFpcbsivz2ASFKfYXD47a/OxXvwvaI8FQDJkdofJ
        hNAUkufycmd7DmFPBUBhAAYYsJMB9QwKAWozYJ8GAAFAGhZCABQChAq6EmCnCoLFbZREqhgoRAK8HGuXo3tpU7SzDteSwVo0vYxfYq+xKJHEPmNSVor6V5Po
        8jiwFiys0WR9eQS0CJvikkPtidiM0P5et1bG93V22SK9bBGzrSEymR4JusgO9t9MvUd++uuisYSScAOuepppHcLVv8fq1u7HtWGJM6SIESJHievr6whdSIiI
        dCMv4DqJi0Y0fLgkiBvq2qIhdtAKQswSBYcQ4VvI61DqehGTiL0v7n+p8WVCjI/YvqF81q+loO1re+mjlq9wJuVLl+1LHRvo/nfeY/uhsyf7GjJOlX8R3Qwp
        ne1H/i2t2Lz2koqKxbgP6kQxIkZZAcTYw0vS8FA01ZmgzTc7K/X5mEYFW+qD8M6d6cR0YZFcmyOEadFVmpFNMIJDzJGlPfNZurC9mcC6HM6tqI/SO/35HR2G
        B/HQoqqj11QEEfOzPhlhfo67mccoF/2Yn3mM9nuZJ6xGF33I486QOFkoEjMWIqVzztz1wwRzNsZ39ZrSgxnq0Wop4LBVMu8ugMixslEsl9nR8STrNyMJ/xIb
        c9nudjvpkSv5TmoEf4AcqVrOjNpMMxAzqqteXvIjwp/MKrZQ3ura8qaPYhaEsM9inBzD8pyvio4oJy1FvUgrxzfWubeyfYp9ClMffZvo0Ac7P30gwFofEyLr
        /HiatC0kxESEVN97cAlB8f9o1ZXgMcruCB5rDb4uVaXXvE5ULMM9D6MpoX2OfKSKS2kz+Ao8SJf5/IrHkCFWLnMxc5oYnZ/ITwjXx35xEYfS8grB104vXSI4
        K1dWjMzBUytGGOdpr6u5w+sQO9KSsps6TtmyPXy70+EXb8Lc4eAdBhz3iO2KQWGaqrTeyzXFxX3L/BjP3DsGzPsqWywvXZJwmrpXXdtBvq+/N7FCU6oyvqMK
        UpsaS2404jRCMjXXPiAQALUF5xQn4aphLTZ1I8Jqtuu05HxF8LgcN8W1mIHN/rijw/ql33fV8oV7Y7hEa/tS2x7EdbbPJtsuFrucruHifXA1wVDTPfJ6sLTN
        mHzeBvCzAmB0jisAoab71Ovjkw+VlTV0ne6HZmDfOO4vbw/8/qvw23eO24755lfhhIdPr0Nffj56DDJgMNrHoqMmOEQdNcEh6qgJDlFHTXCIOmqCQ9RRExyi
        fUcXr+21x2677LLTDtttt81WW2zpbV7aHP4eL9FXhV7na/xL7rCprZuFuivrvhuvj/UUcVc58B6tc/j93mWmizQxDpQjWqPPq2hW8CNYCODxgoEaDh47P9/p
        K3CaupCXtw3C44ib+4zsVhsXU4I+jfieI+qQQliwW2VgNtXqEA5URD0n5FuTcB64VvLHUWkWKWHspk3lmUSi2K0wTvaojypNwUNJYShCdlPGKUP1l2VOcHZU
        vRrBQFeoOSSVBrtJ48QGxUctQTESD+wmjJONxSurDnbjxk06wRiH3Zhxl0awYRcyqAWliha1CvPpYBPPSZ8faL+1tSO6ngb4fJ83v8AjmBKgPqjin3zZAAK7
        FcYhuQk+3QH/NGFmK9A4MImlCPGIUa6s/LKbwFUiP3bjOFn8V3ETd5RJdmPGlXlci5JdyKBmlHDxaWoFPt/rLCgoGIImQ/CDRkPwgwZD8IN6Q/CDjCH4QZ0h
        +EGt4RqHeKQRYcWxK/3nloODVje+E/EDuN0ej5zU4Ufp4+4EtVuFkyrqq5x6P2sZJ0nBIruVxlE5W56F6C8xi+ymjROtSnpBgwKWht2KOKAiO7im+HFF8WM3
        iSuSnyFE5ALIHy8l4dmMr3UiP2gpM7h90bBax+OgwNygcbnHSOYqLslJTKAcyl8r6ozx5ekAyLe+Auh3XAO3bkx78t+JBBArSx54exFOAgCwndKf8/hhf/pr
        SwArKC8lYHc9ro0KoXay0QHwn60IAM5iAAWngAAAgBkgvm3s1Y8jKc7edPQ03Gzpubl5/A7t5pIfBkycntz9ks8cIia7AqRCQrDpIUUrrEWAknVwRmCjghWD
        NhM=
