# Generated: see README.md. Never edit this file.
reported:
  system_identifier: "7729050754253724007"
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
  ALTER ROLE postgres WITH SUPERUSER INHERIT CREATEROLE CREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:1ILiLHzhjSL1X3D4SVER0A==$8uvpujyWYjfGNbN51wJJC0SJfc8sG/ZLtli6MuWDaSc=:it99SFaef9zUi8jLMdKsTDXva+zXH1rX61LFnVOkcQM=';
  CREATE ROLE quorate_feed;
  ALTER ROLE quorate_feed WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$1:ME4Srsro6vvmYX9wXgGVpQ==$d4A7pNOJJ/9zfpcS+cxUHiQRAXWI+6enFTolocE9//s=:biVpRkZ1G8QzE5lW48E2Gj49tmKHoC/CP7ZocWUEcqo=';
  COMMENT ON ROLE quorate_feed IS 'quorate feed logs in by it; the leader sets its password';
  CREATE ROLE quorate_replication;
  ALTER ROLE quorate_replication WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$1:Ri0EHYt9yQqvfZUPe93tig==$yCQrCCBZrwmj4WASfnY7I5pZD/o2zlYyGY1FmsYx/5A=:BVIShP6I0yQ1RRpcrMd4pIKcGhtWok9I8+6zU+NADdE=';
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

  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (2, 'n1', '{"cause": "all nodes are reachable and none is the leader", "chosen": "all nodes are empty, and its name sorts first", "founding": true, "detect_ms": 46, "recruited": ["n1", "n2", "n3"], "promote_ms": 2571, "recruit_ms": 85, "coordinator": "n3", "establish_ms": 1412, "started_unix_ms": 1799559861486}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (3, 'n2', '{"cause": "no heartbeat from n1, leader of term 2, for 5002 ms", "chosen": "it has the newest WAL position (2:0/502CFC0), which no other eligible node has reached", "outages": [{"term": 3, "reason": "no_leader", "to_unix_ms": 1799559882234, "served_term": 2, "upper_bound": false, "from_unix_ms": 1799559876668}], "founding": false, "detect_ms": 15, "recruited": ["n2", "n3"], "promote_ms": 275, "recruit_ms": 94, "coordinator": "n2", "establish_ms": 150, "started_unix_ms": 1799559881683}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (4, 'n1', '{"cause": "switchover by an operator: quorate switchover (root on vm)", "chosen": "an operator requested this node", "outages": [{"term": 4, "reason": "no_leader", "to_unix_ms": 1799559889038, "served_term": 3, "upper_bound": false, "from_unix_ms": 1799559887801}], "founding": false, "detect_ms": 207, "recruited": ["n1", "n3"], "promote_ms": 255, "recruit_ms": 162, "coordinator": "n2", "establish_ms": 100, "started_unix_ms": 1799559888463}');


  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (1, 2, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "6639e07860391f0c"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "072433d7916778ca"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "95d6153d2bcb05f2"}], "policy": {"kind": "majority"}}', 'n1', 'all nodes are reachable and none is the leader', '2027-01-10 05:44:24.316248+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (2, 2, 0, 'decided', NULL, 'n1', 'all nodes are reachable and none is the leader', '2027-01-10 05:44:25.943877+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (3, 3, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "6639e07860391f0c"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "072433d7916778ca"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "95d6153d2bcb05f2"}], "policy": {"kind": "majority"}}', 'n2', 'no heartbeat from n1, leader of term 2, for 5002 ms', '2027-01-10 05:44:42.133822+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (4, 3, 0, 'decided', NULL, 'n2', 'no heartbeat from n1, leader of term 2, for 5002 ms', '2027-01-10 05:44:42.248383+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (5, 4, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "6639e07860391f0c"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "072433d7916778ca"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "95d6153d2bcb05f2"}], "policy": {"kind": "majority"}}', 'n1', 'switchover by an operator: quorate switchover (root on vm)', '2027-01-10 05:44:48.946198+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (6, 4, 0, 'decided', NULL, 'n1', 'switchover by an operator: quorate switchover (root on vm)', '2027-01-10 05:44:49.054126+00');


  INSERT INTO quorate.settings_history (seq, system_identifier, version, term, document, author, reason, created_at, confirm_by, previous) VALUES (1, 7729050754253724007, 1, 2, '{"hba": ["host template1 all 127.0.0.1/32 scram-sha-256", "host all all 127.0.0.1/32 trust"], "ident": null, "settings": {"jit": "off", "max_wal_size": "256MB", "shared_buffers": "32MB", "autovacuum_naptime": "1h", "dynamic_shared_memory_type": "mmap"}}', 'root on vm', 'the settings of the configuration files', '2027-01-10 05:44:34.272+00', NULL, NULL);
  INSERT INTO quorate.settings_history (seq, system_identifier, version, term, document, author, reason, created_at, confirm_by, previous) VALUES (2, 7729050754253724007, 2, 2, '{"hba": ["host template1 all 127.0.0.1/32 scram-sha-256", "host all all 127.0.0.1/32 trust"], "ident": null, "settings": {"jit": "off", "work_mem": "7MB", "max_wal_size": "256MB", "shared_buffers": "32MB", "autovacuum_naptime": "1h", "dynamic_shared_memory_type": "mmap"}}', 'root on vm', '', '2027-01-10 05:44:35.758+00', NULL, NULL);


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
backups: '[{"archive":[{"database":{"id":1,"repo-key":1},"id":"15-1","max":"000000040000000000000007","min":"000000020000000000000001"}],"backup":[{"annotation":{"quorate-cluster":"sample","quorate-configuration":"eJzNk81u2zAQhF_FmDPtmlRspTzmnicwDIGWVhFT_qgkFdcx9O4B5dhpYaDwwUB7EsldzuqbkY5ofbAqQXKG2gwxUYBEVLY3BIbeG10fIGHVqw86HcDgfEMRcnOEbiDhOBhU0wSKEfKIzscECS7KxXKxXPBJJSRI8V2seN7E9BIoVqdT_lAsy5EheEN5DtkdBTAYUg1kCgMx9EGfhks3GMNg1I7MNOzdu3wrP-aOY_ySz9VIKWn3ktcjQ7dTZwHdkEvnzV6nriPTQG6248jOWOJGLC6W5eMVluBlKe6DJe6KVdyallg-rq_TWglefGHtdXJZ6MzVKhNvByvuAbZliENPYYjTl3uRYwjUG12rpL2rPqs_Bx9Uouq3EhhanWH-GA81JP-m6mGwlVN90ja_Nu_A0BycsrquYqcCNZUl68OhSod-ytmqHgyvOpvq2xYMVv2q9spUUb_nDrFaPz-B4fP6bmhbChEShXh-whl7MwUzS2R7oxLxmTJmdgnpWyFmsQ7KzmOn5mK1Bjv1566rzhSGmLD9m4uXf7_a62byIlGwkILhjULMNuX1f2AQw96HH1kUEuW_c2z8ADDotaQ","quorate-node":"n1","quorate-term":"2"},"archive":{"start":"000000020000000000000004","stop":"000000020000000000000004"},"backrest":{"format":5,"version":"2.45"},"database":{"id":1,"repo-key":1},"error":false,"info":{"delta":23337116,"repository":{"delta":4565909,"size":4565909},"size":23337116},"label":"20270110-054429F","lsn":{"start":"0/4000028","stop":"0/4000430"},"prior":null,"reference":null,"timestamp":{"start":1799559869,"stop":1799559871},"type":"full"}],"cipher":"none","db":[{"id":1,"repo-key":1,"system-id":7729050754253724007,"version":"15"}],"name":"sample","repo":[{"cipher":"none","key":1,"status":{"code":0,"message":"ok"}}],"status":{"code":0,"lock":{"backup":{"held":false}},"message":"ok"}}]'
nodes:
  n1:
    witness: false
    files:
      pgdata/pg_wal/00000002.history: |
        1	0/1752A18	no recovery target specified
      pgdata/pg_wal/00000003.history: |
        1	0/1752A18	no recovery target specified

        2	0/502CFC0	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A18	no recovery target specified

        2	0/502CFC0	no recovery target specified

        3	0/7000090	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        primary_slot_name = 'quorate_n1_6639e05f8d9cf9'
        synchronous_standby_names = 'ANY 1 ("n2@4", "n3@4")'
        primary_conninfo = ''
        archive_command = 'test -e {{home}}/n1/state/backup/owned.df88cb08c4e8 && pgbackrest --config={{home}}/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path={{home}}/n1/pgdata archive-push %p'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n1/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n1}}" "-c" "unix_socket_directories={{home}}/n1/state/socket" "-c" "hba_file={{home}}/n1/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n1/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "full_page_writes=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=on" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/quorate_baseline.json: |
        {"hba":"befd4639eb8673da","settings":{"max_connections":"ad57366865126e55","shared_buffers":"af737df2f76df49e","dynamic_shared_memory_type":"270dfabe9df986d6","max_wal_size":"2156f7ed7818ad66","min_wal_size":"39bbd16f6c008f27","log_timezone":"81ccd71aca3037cf","datestyle":"c395180dc749c374","timezone":"81ccd71aca3037cf","lc_messages":"6b23c0d5f35d1b11","lc_monetary":"6b23c0d5f35d1b11","lc_numeric":"6b23c0d5f35d1b11","lc_time":"6b23c0d5f35d1b11","default_text_search_config":"4b5f7b1fca472c93"},"altered":{}}
      pgdata/quorate_cluster_name: |
        sample
      pgdata/standby.signal: ""
      state/backup/initialized.df88cb08c4e8: |
        stanza sample in {{home}}/repository
      state/backup/owned.df88cb08c4e8: |
        stanza sample in {{home}}/repository
      state/cluster_settings.json: |
        {
          "format": 1,
          "incarnation": "6639e07860391f0c",
          "sha256": "8c7fb477c36a0406a656a030eb92cb78ffe0ebeae49a9a7f6bbd404e6090fbdb",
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
            "author": "root on vm",
            "reason": "",
            "created_at": "2027-01-10T05:44:35.758Z",
            "confirm_by": null,
            "previous": null
          }
        }
      state/credentials.json: |
        {"superuserPassword":"_WeFZd1jfcObWbRPeqg0d9mHbtytj2Eq","replicationPassword":"B-Nb2N12T4iuLrlZwhj5qXLDoR9gPhpo"}
      state/founded: |
        7729050754253724007
      state/outages.json: |
        {"checksum":"715fa5e5c31760a19f3782d29b2f97a47f9ef649f09cc5610a43fe84566539c8","format":1,"system_identifier":"7729050754253724007","served":{"term":4,"unix_ms":1799559889034.9326,"fault":null},"pending":[{"served_term":3,"term":4,"reason":"no_leader","from_unix_ms":1799559887801,"to_unix_ms":1799559889038,"upper_bound":false}]}
      state/positions.json: |
        {"checksum":"310b0ebe5a4513833358defbd8ce560ebc68dbc3b800c52e8c745587783c765d","format":1,"incarnation":"6639e07860391f0c","systemIdentifier":"7729050754253724007","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134217944"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"117456080"}}}
      state/postgres/accepted.json: |
        {"checksum":"7ad8c4b2579fce4f59da013e5b1975d8faed75a009fed4b65ae109ce4eb084da",
         "format": 1,
         "digest": "e12579f92f9cf0a1ab78dac7303aa70586f8cd214627d37cd34c9ee3efc9d23a",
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
           "text": "ssl_cert_file = '/tmp/sample-0.9.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.9.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 734"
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
           "text": "test -e /tmp/sample-0.9.0/n1/state/backup/owned.df88cb08c4e8 && pgbackrest --config=/tmp/sample-0.9.0/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.9.0/n1/pgdata archive-push %p",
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
           "text": "ssl_cert_file = '/tmp/sample-0.9.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.9.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.9.0/n1/pgdata/postgresql.conf line 734"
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
           "text": "test -e /tmp/sample-0.9.0/n1/state/backup/owned.df88cb08c4e8 && pgbackrest --config=/tmp/sample-0.9.0/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.9.0/n1/pgdata archive-push %p",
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
        QUORATE-STATE 3 941 182ce6a78a9be9509523e948eba6b5c926ed18a53a22f15e7bdbd5f5211d883e
        {"cluster":"sample","node":"n1","incarnation":"6639e07860391f0c","system_identifier":"7729050754253724007"}
        {"cluster":"sample","node":"n1","incarnation":"6639e07860391f0c","systemIdentifier":"7729050754253724007","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"fa30a655a80eda32-32"}},"nonVoter":false,"promotionStarted":{"$bigint":"4"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"2293834.1799559877584930596","moved":{"number":1,"place":"2293834.1799559877584930596","term":{"$bigint":"2"},"sidecarStart":"752a6291c20603da-1","hasOwnSlot":true},"discardedTerm":{"$bigint":"3"},"leaseMs":4674,"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"1e1691f935cb1c0b"},{"term":{"$bigint":"2"},"boot":"752a6291c20603da-1"},{"term":{"$bigint":"3"},"boot":"752a6291c20603da"},{"term":{"$bigint":"4"},"boot":"752a6291c20603da"}]}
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

        2	0/502CFC0	no recovery target specified
      pgdata/pg_wal/00000004.history: |
        1	0/1752A18	no recovery target specified

        2	0/502CFC0	no recovery target specified

        3	0/7000090	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        synchronous_standby_names = 'ANY 1 ("quorate_nobody")'
        archive_command = ''
        wal_receiver_timeout = '5s'
        wal_retrieve_retry_interval = '100ms'
        primary_conninfo = 'host=''127.0.0.1'' port=''{{n1}}'' sslmode=''verify-ca'' sslrootcert=''{{home}}/n2/state/postgres/cluster_ca.crt'' sslcrl=''/dev/null/none'' channel_binding=''require'' gssencmode=''disable'' user=''quorate_replication'' passfile=''{{home}}/n2/state/postgres/replication.pgpass'' application_name=''n2@4'' connect_timeout=''3'' options=''-c wal_sender_timeout=5s -c tcp_keepalives_idle=10 -c tcp_keepalives_interval=3 -c tcp_keepalives_count=3 -c tcp_user_timeout=10s -c statement_timeout=0 -c idle_session_timeout=0'' keepalives_idle=''5'' keepalives_interval=''2'' keepalives_count=''3'' tcp_user_timeout=''10000'''
        primary_slot_name = 'quorate_n2_072433d7916778'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n2/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n2}}" "-c" "unix_socket_directories={{home}}/n2/state/socket" "-c" "hba_file={{home}}/n2/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n2/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "full_page_writes=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=on" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/quorate_baseline.json: |
        {"hba":"befd4639eb8673da","settings":{"max_connections":"ad57366865126e55","shared_buffers":"af737df2f76df49e","dynamic_shared_memory_type":"270dfabe9df986d6","max_wal_size":"2156f7ed7818ad66","min_wal_size":"39bbd16f6c008f27","log_timezone":"81ccd71aca3037cf","datestyle":"c395180dc749c374","timezone":"81ccd71aca3037cf","lc_messages":"6b23c0d5f35d1b11","lc_monetary":"6b23c0d5f35d1b11","lc_numeric":"6b23c0d5f35d1b11","lc_time":"6b23c0d5f35d1b11","default_text_search_config":"4b5f7b1fca472c93"},"altered":{}}
      pgdata/quorate_cluster_name: |
        sample
      pgdata/standby.signal: ""
      state/backup/initialized.df88cb08c4e8: |
        stanza sample in {{home}}/repository
      state/backup/owned.df88cb08c4e8: |
        stanza sample in {{home}}/repository
      state/cluster_settings.json: |
        {
          "format": 1,
          "incarnation": "072433d7916778ca",
          "sha256": "ea797cbceddeee19132ee7473a1b33ff4b35ed90d6410844debf7cf9ce551f8d",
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
            "author": "root on vm",
            "reason": "",
            "created_at": "2027-01-10T05:44:35.758Z",
            "confirm_by": null,
            "previous": null
          }
        }
      state/credentials.json: |
        {"superuserPassword":"_WeFZd1jfcObWbRPeqg0d9mHbtytj2Eq","replicationPassword":"B-Nb2N12T4iuLrlZwhj5qXLDoR9gPhpo"}
      state/outages.json: |
        {"checksum":"706c90d60fbda340449905dbe5d0f2a2d6b416f4e45889b045c7185db1c9a0e7","format":1,"system_identifier":"7729050754253724007","served":{"term":4,"unix_ms":1799559889662,"fault":null},"pending":[{"served_term":3,"term":4,"reason":"no_leader","from_unix_ms":1799559887797,"to_unix_ms":1799559889662,"upper_bound":false}]}
      state/positions.json: |
        {"checksum":"6d9fc4f993346208e1beac451434b199d42951c9228c3d62530893f488937e91","format":1,"incarnation":"072433d7916778ca","systemIdentifier":"7729050754253724007","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134218048"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"117456080"}}}
      state/postgres/accepted.json: |
        {"checksum":"e2789db93f0347ca74ed1c1c5e7cec1436cd865075a94f341a3bf97d7d62d5a9",
         "format": 1,
         "digest": "d396843bef70d41e210a40479af308be4cada7f39ab06fb35ff3da016645f765",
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
           "text": "ssl_cert_file = '/tmp/sample-0.9.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.9.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 734"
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
           "text": "test -e /tmp/sample-0.9.0/n2/state/backup/owned.df88cb08c4e8 && pgbackrest --config=/tmp/sample-0.9.0/n2/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.9.0/n2/pgdata archive-push %p",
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
           "text": "ssl_cert_file = '/tmp/sample-0.9.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.9.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.9.0/n2/pgdata/postgresql.conf line 734"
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
           "text": "test -e /tmp/sample-0.9.0/n2/state/backup/owned.df88cb08c4e8 && pgbackrest --config=/tmp/sample-0.9.0/n2/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.9.0/n2/pgdata archive-push %p",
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
        QUORATE-STATE 3 921 6f5232cf24da5cb584926773eaf35bf8a88bcaf65f86813d6e96e94fc4a90642
        {"cluster":"sample","node":"n2","incarnation":"072433d7916778ca","system_identifier":"7729050754253724007"}
        {"cluster":"sample","node":"n2","incarnation":"072433d7916778ca","systemIdentifier":"7729050754253724007","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"fa30a655a80eda32-32"}},"nonVoter":false,"promotionStarted":{"$bigint":"3"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"2279053.1799559860468931404","leaseMs":4674,"sawCluster":true,"moves":[{"node":"n1","incarnation":"6639e07860391f0c","number":1,"place":"2293834.1799559877584930596","term":{"$bigint":"2"},"sidecarStart":"752a6291c20603da-1","hasOwnSlot":true}],"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"fa30a655a80eda32"},{"term":{"$bigint":"3"},"boot":"fa30a655a80eda32"},{"term":{"$bigint":"4"},"boot":"fa30a655a80eda32"}]}
      state/settings_baseline.json: |
        [["autovacuum_naptime","0f04c2712cc57f337295549488732c45714efa0b6a1e74624ef219f0887fd30b"],["dynamic_shared_memory_type","da212edb8f2f0ed9f78b44f0b59a261181c6d4e823b3594fb55fb171dc0a656a"],["hba","d37d98ce66668a806449725857b60cb7ebf8dc6267fbd5ab3e82cff1706c5ebf"],["ident","4f53cda18c2baa0c0354bb5f9a3ecbe5ed12ab4d8e11ba873c2f11161202b945"],["jit","9f3becba6e4b1583b3e19441dde4d59622537d9bd54a94d22262785e485384d0"],["max_wal_size","991b1ad9219c82a11099960dd861d911898946f901150e4140e91161ae1a4254"],["shared_buffers","947ea779f6ebef16d5a80ac33def38a21b923ead9a329d07fcafa9ed146e820a"]]
    segments: {}
  n3:
    witness: true
    files:
      state/credentials.json: |
        {"superuserPassword":"(set before Quorate adopted this Postgres)","replicationPassword":"B-Nb2N12T4iuLrlZwhj5qXLDoR9gPhpo"}
      state/outages.json: |
        {"checksum":"45ec075decdeab4864385d5727292ab0c8a67dbff1948ec5dcdae6e8d2bf4da0","format":1,"system_identifier":"7729050754253724007","served":{"term":4,"unix_ms":1799559890661,"fault":null},"pending":[{"served_term":2,"term":3,"reason":"no_leader","from_unix_ms":1799559876671,"to_unix_ms":1799559882791,"upper_bound":false},{"served_term":3,"term":4,"reason":"no_leader","from_unix_ms":1799559887806,"to_unix_ms":1799559889657,"upper_bound":false}]}
      state/positions.json: |
        {"checksum":"959674799a38e8bf3e78a09a8d0956f0de8b19f8fc2dccdf0a49927612995b70","format":1,"incarnation":"95d6153d2bcb05f2","systemIdentifier":"7729050754253724007","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134218048"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"117456080"}}}
      state/quorate.state: |-
        QUORATE-STATE 3 903 af5a0f46a8574dc9849e8b1e3b39c57dc7a322240c306f6a2e7800dd9668918c
        {"cluster":"sample","node":"n3","incarnation":"95d6153d2bcb05f2","system_identifier":"7729050754253724007"}
        {"cluster":"sample","node":"n3","incarnation":"95d6153d2bcb05f2","systemIdentifier":"7729050754253724007","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"fa30a655a80eda32-32"}},"nonVoter":false,"promotionStarted":{"$bigint":"0"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"2278943.1799559860448931405","leaseMs":4674,"moves":[{"node":"n1","incarnation":"6639e07860391f0c","number":1,"place":"2293834.1799559877584930596","term":{"$bigint":"2"},"sidecarStart":"752a6291c20603da-1","hasOwnSlot":true}],"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"a047c47c6fbb8de2"},{"term":{"$bigint":"3"},"boot":"a047c47c6fbb8de2"},{"term":{"$bigint":"4"},"boot":"a047c47c6fbb8de2"}]}
      wal/log.json: |
        {"checksum":"4924286d907c051ba30a0e4b4039e51dfd5f75d9d5128bc222c00eb9d0c90e8b","format":1,"system_identifier":"7729050754253724007","segment_bytes":16777216,"server_version":"15.20 (Debian 15.20-0+deb12u1)","from":"33554432","timeline":"4","ancestors":[{"timeline":"1","end":"24455704"},{"timeline":"2","end":"84070336"},{"timeline":"3","end":"117440656"}],"rules":{"text":"[{\"term\":\"3\",\"subterm\":0,\"state\":\"proposed\",\"ruleset\":\"{\\\"policy\\\":{\\\"kind\\\":\\\"majority\\\"},\\\"cohort\\\":[{\\\"id\\\":\\\"n1\\\",\\\"incarnation\\\":\\\"6639e07860391f0c\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n1\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n2\\\",\\\"incarnation\\\":\\\"072433d7916778ca\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n2\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n3\\\",\\\"incarnation\\\":\\\"95d6153d2bcb05f2\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n3\\\"},\\\"eligible\\\":false,\\\"witness\\\":true}]}\",\"written_by\":\"n2\"},{\"term\":\"3\",\"subterm\":0,\"state\":\"decided\",\"ruleset\":null,\"written_by\":\"n2\"},{\"term\":\"4\",\"subterm\":0,\"state\":\"proposed\",\"ruleset\":\"{\\\"policy\\\":{\\\"kind\\\":\\\"majority\\\"},\\\"cohort\\\":[{\\\"id\\\":\\\"n1\\\",\\\"incarnation\\\":\\\"6639e07860391f0c\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n1\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n2\\\",\\\"incarnation\\\":\\\"072433d7916778ca\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n2\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n3\\\",\\\"incarnation\\\":\\\"95d6153d2bcb05f2\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n3\\\"},\\\"eligible\\\":false,\\\"witness\\\":true}]}\",\"written_by\":\"n1\"},{\"term\":\"4\",\"subterm\":0,\"state\":\"decided\",\"ruleset\":null,\"written_by\":\"n1\"}]","at":"117445856","begun":[]}}
    segments:
      wal/000000030000000000000007: |
        G4gA+B+HcYyyKVHqtvFA3Lv3RwPXoDGFNoedt3FM7TzyqEACSqj8l1/Lg9b5FAginQoASwaZX1IEpABgV538rk1DoM4A/5DHWBIUmX2eaicQzEkDYsDxuj8t
        LhslmviH9EmBgO+z71Z6/ezyEgE=
      wal/000000040000000000000007: |
        G58/AB6Dbevlr1MG87Dcsq7eOsxbPMB/57+/9h5kkhzMkadybsXciqmcQk75AJ3XZ37Rp08s5Pik7vUlKRD4VCJZNpdxQ+dkTKuC7P+/fpnWjr29E/HEeHvW
        MsMDf7l3YwIleoFsDCShAhx7gASYj2n5pkXZ/7+1Mjt/3qvkiwrwhFHY6fwKot7n48JT3V3BDg6EFRDNq4VeIBVUK9TaAKEClBEO0PGhP2WnDtieMwdPjM33
        yTIE+6jJbT+fg/KOnASoAcAZM1M+fWd2t9UgqNgZD0T0VpODCQ747ufd+mtnCIejAKSAiy7Ly5HKMEizYc1uPNv1qYHAFQdcP71fpKVjatk8AWwIOJMavBO3
        H3J5a788u8U5t5BWSwgsMh9Wgxb2/Oq2zP8Ud7qx/ij07NOTqUoQYOeGD0bc6Y5bUweeub9TRx8hTTGB0H+3faze54X1d/HdNXwo8nZ4rTVY++TRR5QcVxtJ
        coMOGZIuoJ8AP/p31GBjK9OqtAJPfqxKe+NGZ36Epk8OnrTywbb6UgYAZAqxmCYDpAAYE7d7BxfmEKlyejlODOjMQOeUfGVeVmJ1Z3XQPgdWzqVzJXRSqGI7
        d1GgiYhZOmiV4KxThXVCJfhYKmQSlT3txaUOAlVKrwZfIe+PP0rqtm14GXVcmz4uVb2BJuhfh7GNGXWYaRips9uv7ThuEiEjt1o/2VQJVP11g850e58PY7ey
        4VmprVvr7VmcxNRqYHALhQyqVBg8t7l01ntg+bW7xSO5uDXma7KYXXM2duhXOH66dWuHAUzee8ntHhmBtGlSn36n1sQbiWnWaC7dQubLQeWXs1ZS6iM1rRSZ
        1MiFfdD0pSxKmba2Avjh1xf1m7obkkAsT/Lrm2z6JBtVdn7qQOqfXpRJFsUx5vBvEUCmT5ZUtKicLc2XZd5ltiAqKj9az9VgjweOvKSf7C9swguyyMK/b7HK
        YpmoctTIRJ6Z5cfiZnYmata6+7T/T3T5VtAMhmAs7z91lpeeXFp05ycqK/fwI/g6LLcMmbIaKqXKaqiUKKuhUlRWQ6WgTGeHiXIZ7+Rx4ep4oa1+8vLln/X3
        XnwXDag4w047XgxM3/uxHww6Aq782/eeeFylmrvCH5zgb5y99IUHad/7NwDMp/rFfvV+TXDop53a6yKBZFPf/0+Ycew15L1pt/aJQUaSSjVuMoZuUEURO5U8
        iTixh3VSpphLNgckNTI9IP5zKQeR08g7JQxrBWTryIAkWyKWY5a7Gy82k6R+jlgnR822lTapYTt0InWnN1Icbdy0iXNQMX3kLJPZIxsn90zMtOmMTNGRTGxo
        PU6mIA035xYLSKpG9X5Z/VYykmQ4NuHxRuITyVrP3My0w23NQeYtM969f+tMwQjo69QDe4VFiVYjjFjfn47rfe5vsmNDfdUYxzOoZ8BWmzHTcjys2S3eGXon
        gW3OeTzSL9Jv3go/AR6u8MGhQ/Hvv+36TlTnI1t1CC0kxfQ7J2OkEhq+J7yrfPVNFzHntYeR/Qg1Q1On3jubldroZX6udJ6dO7kbie5w2N7Al9KZ88A///Hv
        V2nNXY2+OPGYf3BWA5wJD1dYHh4C+UnNvf/2S/8zvVFa6SJpHyJ8FU94M8M0XpRHuQm+9ZMffyKOgIe7uHA89I/sFenz6OIirqoQ/v3xqy9j652GnlGiIgbE
        j/euFKsBnw9JBne6kyqtQPsTm6Qdk03SlfHVEu5x0gh3DBt+GFShiyt9aOPXe1DhO7sAL+zgnW3o4I9a0MLlJpTYa+CTdei2sFzbJDVWA9rIZljZBGUoQQmK
        UAjkV1qU18KPckALl7NQYi+DT6ahiyspaOPXk1DhOxMAL4zjnbF2/i+DnxqrbW5WKCrR9wBVF045sypXc5Fih7OgX0tFwPp1JBFF+UA7TNQqWLJnfxHmhKCb
        L/c7JohapXXKedEGmPgCOu0ros0655Vl5zvtq3lvOo16v5C91mvCTRT+0mlfF26cVpeKFGyu71y/J6nQGyk/L5cKhYGN9C2E0rHkb8M6DSpZCROmwqBei0hu
        YHKYSK3/V56rcl2vNplc18Vkcl0Hk8l1bUwm17UwGVgzmCRWUMvtwxL/1xCUTV9Z7tgAM164h6N+wBeewSOl1mXl8a7hWSY13XEQreEWXhg4Hm/8kSnvyEih
        UoORCYDocjo+JU3UzftAmlLjJqrc8gsDwSOVyXGgCyKEV7TklBlJA4DP6FsIo2/ElZ37VNGiU7wk7H9uvRItqJI4PvvtfGv4j2heZr5LF5A2ItPUMqI5t2hS
        uP/cSRWcJepOuanc+ftgdMpyfFwY9OeOVV4z+JOq1kOEcLO/sDGYhqDSCt6UH0jJmqKGiZXBKUvxF5rMq+ghJ01CwYapib/QBHrIcYPQQ44ZhB5y1CD0kCMG
        oYcsDUIPOWzQazd6yCGD0EMOmoSCDVEDf6FR9JBNg9BDNgxCD1k3CD1kYRB6yJpB6MktT+NKlI6Ez4ZWOnFog5kOtZh+HESZXVLR/zx2R8h+12Sayml0IvgD
        G8gtMTCoFln7/BoTme90MINsmw7zbFG09a+KHNAawV9EIanIgK8QariVLk8o45E+3Dle+9UzzhxqzdobradsJMHZ7/4aceXHmySdySK6H3sR/oPfpcdBh0eq
        KUHRWglLT1o732mN6r6Ie86OqaTX0KaRuH1fbhR1mlSZXotXr1kDmjAAw7AFHPFUvkYHVYOyhE4BZUEZ0aAcopQ4RwduRl5VmnG2otqdCbkizVSWKL62Us6S
        clWoLNXpG9VYOkj6eJ1EXlaAjFi52mljucJlpFFWaxskf+t87v8czZzFk+dpu59zKPPpGIuyqTOmUsW/qTLXuVcKz3Jnd8vVbDwDAu3PwkpeJh1yNQ3VdLzp
        BmUdI5QNSlRDlEPqvAIcV/nYOdqNY7m1rSU4jqsaytFUrs4NFfQS51/AI4irbIukJ9lhKe1+uThnj3b1ku5tZtccFmlHsxbnby4NomPhNOaE5hxyvr/7eDjP
        415Z69aPZJxOIEBNyo4rED+v0yzKOFvvDSR9t2XYfhD+o/GtzsYSZ+DKzCiTSf8Hm34ZmwCtBuUkdBp+L+U8XRaqVWjasLVm3S+jVKqnS2XjcZX3mlTTf/dN
        JXJpy+bYVVvlJtpsnIsdTvNitzQlFHd/lLUJmTT6IWEzb22FmrUu+WS+7uNUa+ecKnAbfTBj32v7kS6H0uGwphCtCYT8RB2NMgm04BH+q+3fe6cBH3lH8INo
        Y2lsqhna4WfuAO1BqY3Xnlf98f/NUGtJT17fBf/YYWn5BQNyJnZ3uLHf64iMCnJgzWnIP7jD2wt8/uY+m/wvfoZ+UuYPt4aPRv75HQ+524APff30nWk9tnC9
        VS7HEbFdtgLtwV74yS+nVbO1saE2Ue5O3ruIZmH7v4+lyqcy78nuPe0XzixV1u2A4edU9JRdLn+MNsus4n3W29s/Ndp+Damaonrs1WS33Ucjip1o4HuXBN0+
        D4U33jTR7i6MbYcTM35y1z0=
      wal/000000040000000000000008: |
        G2fFUQQbBxCI8O4Kbgz1boeQEr0PjKgkBQm+PLDBmHrQvwgHbEoeX1omRt/rMCzaphjk+wPx3BF67JzU4GnOft5aNroREoJmgQrU2N1stD2aitlBCCmkJVIC
        NT5Xelo5caRCe6Y9M6UCXuHEKh//8bSHwY/FGwuLxeCNhcFgMVgMFoM9CxaDxWLwxsJgMJjDd1o/st3G5SRLuVuokiNqjzBpFjjdpAeoVWzV1UaRXElum8Mc
        IXzdF/EXET1oAQQMneYvghpWOGQ31kpCrMVA6vQSfX+Imp3kZQ6+p1AHDHDDmPWK3SJamiUas4yXJhShsAYAAt/b/D5xg6OZ3c0HLkAhvFRTNkABKARaq5s/
        BSP3k668bcBCYQhyB9QWJ21xKpkcpfJJn6l2/Fxv9s92X/e1BwgKhEon2U2JVx6QkNedZCdFoCxklgqM8hxbIC1Oqp9T79dVyP4192k3ucJ+Sm9KLElWGCRn
        sy9/bnbf5v4kW0pyTEkK7OtI15ljUHdVTJJA6BOuuspWuRpTeP//xg/uaZAH+gV3JsPMg5hjCDVwiihtaMbsYRCiwhAaon4ehecZOv85N6NrpWukcSPGlJdf
        UdDg+AVpklkkp7f/4fAWnNYXM5f83vwFBwYAAB67P1i92dRfn8me1gCAQAQUAACwZzI0AGDmgbcWPTh12AkAAIAN5756hgJwep5WBxvFdZhf2lha8MqwGAEN
        ADAisNm3ijuv3+RjZFFY/3yUj4H4ospmS7RZMb+37MDCPb68eXjBAiArp73YhDNsSdQgXIXeeAgoXE19/48FAa6/rWLrLP8490P94xoaAADkiQAAOAl4ADgC
        oG9I/ggEnHYdpOhdnQALQNIBNAAAWLQNe/yP/XEf/P0mL4B/mAfxMHnEm7tpbvgNuy/3ozvIw+ZIm2GjN9sNbf/FLupFueTJOLWT66SYwtAP1KAacLv4znRE
        Z9LFxjWaBm+wdnGQe9VVAEBWNlcllTYUurao/XNsrlrZcsqYqnWtIiG2PlJVQXzYN4EVoSaJvjmvKY61u0vnStq0ZDPY0rZF+ZtmjVp5kPUc6NJ0aarUjKqg
        eRkjiZXJmCg4DY7lznWkTRIz0LYof8qqlcnEqHVVJGA9pYJ4xBAmiXDj/VTaMO3oo++PgQbQOtHJAGwFAAAGGYAuB4jZ8qnFlawefX2H3mCediM6vYcfHnIn
        CY6MzvEM4Nkk9uj4PVJjeNflcfg5QcdTBzy5EqYfqnvxBPNw8C3y9On+bYGEy9UD+vjj2EShvZySbAhtfwb1x7jzUPxV6xjc8vCWFhcD3Fl+aJ7g6g7vEAC3
        HwmPHMKjSYzbiqnisvqt8mCNdxq9ZfWh9jhnvxnuP+CBlRh60+oDdV1mv/F5qPc97p2w38D37iGJ6fWr9+Ic7B+9q3fj7Lovvctl6N70qLPpnvSIs+p1aYez
        6LUcOu67cxBzzVxdZ9arVw/iBL0qPeBMemXa7oy6m7YjudOKaZ4rzqC7VluBhnDF02rizt8ym4A7frhEoPjfW+TPpyWXQ3pj0dvdbe4fdpRTuH90u97qbnG/
        sbWYwv2mDXqzu8kNki6mcINapze6G1w3qWIK161Jvd7td53Eiylcp9bqvmQzZGVz3O3lByhi5dR43Q9ao3vcdXwFxcZiqq77SqN6rbvGfUKkmMJ9opV6tbvK
        vUdFMYV7T8v1SrfbvcGGYgr3hq7XZrfLvcTaYgr3kq7RK1yTe4ZVxRTuGV2p/3ON7nGWF1O4x3WZ7nQ73IMsKaZwD+pi3e62ubtZWEzh7tYFujXZDFmZH3cN
        HIJibjk1XndI52i9S1+0lJ8x69cCadeiM7XObXG36PR0i7tFp2nKJd1+nZIm3X4NacLF3TValsbdNXqZ1rrNbpdOTDe7XRrUTS7mdqg/jbkd6tMaV+3S6kmr
        XVpV3eiiLq5KGnVxlbXKRVy1lqYRV60TtNKFXVjHpWEX1rFa4cqv1tFLSMtZCyiuSH2/urM+nox2G1gO6aOWp766Jfx3SQJbRroYYMQvnQwgH9xR0KJVpS5L
        IL1wvFrKuJWEYcG5oIsyfnQmEwCuikx5tUjN1zGMXknEw7xzQc+V4tGZlAByKjLl1UI1W0dSuJKIx1lngu6UotGZjABkVmTKqwWqQ0XyVhLx0H4u6BmSPzoT
        F+g2V11ezVetmoNzJWFoORd0s2SNziQbIFRkyqt5qkkd2FYS8dx4IugGyRidiR10vat2r+aqOrVgWkmYak8FnRdhdCZm0DVemPkf5i9YMAAgggeADYj31TIH
        0rl5qAHtSsItrIuBzoBudN7Ro/Sqvi6zIZ0ar/KwKwm3EBlMAHuzcyg/MOLz/3Gvqzf/nhTjt3z/LYqdeAz4njRrNmQH5AZkBuQFZAXkBGQE5ANkA+QCZAJC
        HkAWQA5ABkD/X+9f31/PX79frz/0+fX49ff19vX19fTv9fPfziX9ZkRq84+lXlQBNaciEc5xlk6TA0mYxPEaCp4TdP8WksSIv1F1U6K1Fy7n6ZtRcbhWKVY3
        kZIem6fLT6E15Dx9OqgkQfXoJHd03slrDxsrMtVWvsam0Z55/99xxqmqUjpribVHuLDzToFZK9XR7JyThl8RTFqxYL0fz+nlqO2RMYFefjejPRj7hue9mgc9
        +JWE6fpUk65LuXRtyqZrUiZdndLpqpRKV6YkWTGMKcLl52DQZXeNj++yL0VNiVDokrvCeNHpYvRjwh0DLPoWObk/XBgtCw+6FmgXQ8OCg65jRfv6hGZxfvwc
        2D5vnnf551OVdG7KpHMGm4TT2Smjs6xm1jszcWGYMeMJ7RjnuFc8dJ9ettJFn4YyjuVemDH1Cf1T1f1wQR29P/yrriRIpmz5LwltOf9q8lNj4B8Xhaasan0I
        KL1s638QnZT+6472id/xvv6t4s9+g0sSaTBl00DKJP7xR4otPhcDeL+V8wzSuc7T6IzjPE7dg3LuPUhX+PNP4M5f7UGuyFRb6YB06f7gtyN5PDARt6XFR3g1
        oR5vqxrS8SmXjkvZdGzKpGNSOi1JqaR4nE2xZbSLAUZV5Ox5eK4beYd9vIGrEdxhAFdF7EG7wj0oV7AHQRyd4xy4M3R/dBerQ/cjhyFvvaqV08/f0+LyivHZ
        qpY0N2XSnJROs1OSZB2sgi1OFwNkVuTs+XSuc9zR3I/gys4enMvYg3W2PRiso3MMgDuDbe0WvjdYiquDqFn7xs+DW0mQCimbmlI6NaZUakhJoh/dKbboXAyg
        rcjZ8+JcxzeWeZxmD8Zxe9CO3YNyzB6k09BzsNIL6BSrvffjVbtKVrs+T+4pPQQ89I7hMGzP96VebDYXkNduN6wHbzkoiV/t2wd2+FNYD+/bWG72jTXk5sOj
        /v4QiLrmOn3sgP63HUJ6T5v+vBWcuuJK/cCdeugO8Ovm2/X7txVY6v63JlgggvDi8PCwCwCQWwEoX9t5CFnjeSfCKbLbQfdbw8OoLAEZBwBFTiyl/9ZZCjhH
        ARVdQLgLDuxz6UrODBhmRcHxY2bIE9wM0yZS5uV+bs+Gv/PAHzxQ2VSEKQn1tTJhAtgqytcz5z35truQUVzMBBlFNgW1Wt20KQNmTJjyv+0fRH7v/+0zCwAi
        BDmAZOihT3iB+0MZMAMIRaYliNXopknRmB4YHrj08zbsrmYf/4pO6CxaYIsMXxAr7QajjioktCn9E/hTpfAWQ8jfpuxcw3Ggxc0h+Ette9HxYzz8JVmYoPBy
        kd8eAbEOTIOeG0L+PsRlcGsI68A4bIiHL0bqLCUCYIcxNjFwdBJHj3Vp3BrEDmMMDBZd7+uLYe13YwA7iNGJnnyApMHEA9KnDwDc6sUOYhT0FkEQa7cbPVg7
        RvCTrKHCuHXqbQDX5OzGT7JzXnxn7F3J7pYvrH1ngg6g3sdXOeyCwXdqwcliuYobQ+T1w+MPOw9PJ9uvD5HvD4aI/6VbDwwfav+kF18z/IG2q+bbdMVVw59v
        8Tu+v+NVOnXxx3zN+WZ+aG8ft/jsbx4/tid0V9f0sc5rQnbPxyjYkQ1a+5AGUFgwvZkkbrAWc1MAYjewy9cnAEAURTKFlBLAPozc5HIq0jrjIZqC/Lxnqlmk
        3iI+sMhk7EzAGukIwPypI1qgsTK67LDRKg4mY6lwwF/AcZvODLHXV+iHu6LAfqNl7wOzrGHWU2cu4Z1wyf2pvxQvVFa+eIQs9Z8L68jg4sblB68vf1j+E2Yr
        ks9XuP2njFE8D4Uv6JS7D3pEyIMjP1TnYOne4MNLLc38cmV9baxxDKH8wQGrNVWIx8tHoTfxzw4TTD5rcb01RcVXyp+N5CbcGz8UeMWb4g4oF57PMOqNq6zD
        XlWUboyXJU9vkgcGTgjwDVB+B3mIen/Kc8SGE7b7iAfM523CFetRlSVKU0obWa4llfjqquRvAhe4o1Gw6We1084UuGBR1kxlqq+Vrpa1nBUGeyDyy7AoOtN6
        xaYsrSg73vOAl0GwRnoOoAO4FfW9GbAAQj1mpR3ZLSnIm/2Ui/ZewCbBrVRLheWCCdTatZXKGufD53QROs9tfijGJ5IYe296hGnJE5IqdeLWXnfcplcd8cmg
        PKr6c803S0PkywrZPHVUktp4A3TwC2hfEVN/bQjnFs95uv2SQkS049F+78BgxcdY1kcHyV/sWtxoNT3VrqFWaE+/23wpNmVuRdXT6J8XKDKkheIUS4ifOmIE
        Gmvl0tpS9ZAblKEl5GuUiv2+e1iCRecLGwyraL/X/yf68YTsk71K+rnnXXQg+Vz/3YcGHgp9YN7HJz99nOKR+M0VHELZr20tDX/1jgTcCVmp9Cn0NUcGAvM0
        VBzjUveoSOoAfx51K1r2N8l0HBgvz/ft2ULeNO9JpQibhKvJPl/TYvsiIVTom+8U+nDzHcwQpYlUJiB6e5OSkUBowxK5X2oGdH9UddnhcqAD8UyP0SBebVm1
        vGys8se3efvDeWBwWA9c9Q6jVXfhgHVtoC8dJUTfpPNQvx3vdjdN4Z8BQTGPKHyx3Rmdef578z8DqpWBx8bC/6JsMhqOTEiXyR7+diVf0DOb80X+g5gBvrRW
        NvEHRG9A9Ls1MHZfslGPfTDc5z/uaEDz8n36XDOxxiMf7ZsJalrQ0Cw+1nHl+Mw0aTQLvTHVP+Vf3EVEMR2wtLixuSt3oAmQeYSZ4D4Kkb2YSypIIOrBxAc1
        T30ixOm9e53f0aw/3KN4skMve7LSpywNKgM6PMuq76l70nCH8mo1JdMY4SmotaQbPJfMr7yK3AQpGM7KyPamPjf6iFREfJOvSDQTxOjLCB723JMcL4B5A3Bt
        tB725sPfZnaqO7O4PTebAgG1kuXFDDZnqZACqZdUxuICDerrTJ1SDJbA9HZnaqj+WD7WlDpZtv1eK15OTJc8zZETBYNdxb0f6zgAGtSPO+fE2TM0KKwW09Yf
        LG+EvZSPWXbWcbDNGG8zQOOk58t/JRJLaeK+6lyyPLwh1/XKc4EbQLLikbingVqbqoFpnPaX3bcZa0pdXnZ/xmIYZ9O3M+PJPmDI92eqs8xy9oxCDcbivdFO
        7pwFsrN+BavGmGQPr7uDCnIiLCnnDx/ju9I+G7YRo5PdwYYwvCbwQLKRj4iH88P/Gg/SP0azrmgsilG1usobvoxSWNTfZYNVYSR5ylvjSL9Lv3jzviNtywhF
        2z/VNwfjab6c/vnoMy5265v9O92LV/D513X3sutjfYJRofe979yOnu1652MQwXKhG3eS5sOjfv0QYETouns4AO3QDldDpEODBhUKZMiQIEKAAB4cWLBgmvSC
        pCrpuxxB8pMWAQfexAZw2lGYaEMAWmEdEFzfZ+DfAVABN6qJ3OsK44cTMfg1BhiJuE8x+kfToOFrg2gZMszLiM3AowRPr0OozBpco1bDyPKfpNZOMX2AonpV
        nxLwAgCqYTduYjqpb5rGFXg4Ez0yoLJJYjGOxFhEK3ZMqIye8CCqymUoHYxJkORk0D8QaTYJisulNIkSCw+6hZGJRDZqlmY8XhQXZ8XZ4CGksjNDFIeNBq23
        GMUuVDwPAB09P5wOsRv1HYk06QwASOVl9oLdSDe3p3Ize7H+iP6UfS4hs5fsiwhxMvt/28KsWR6qnB45DHch0ngB6z1tDC3zoCxF6tUyQcU4mkUGd8UQxQzM
        r4ctJZW0m9EhoJZHjzA437UJ+QKP2yPJik7kpfj7EbRZVzSW2xJppWgspyXRSh1VGJg93ln0lX+4YfrrVvTaN6IDHqJkbyGYCSRy4s/SYLrs9klVX61Gmln5
        dVxmGsymlJ1zux0F9P89Urj7QTtZYxZRWAeWCWf9BWAHkfb2nQ3XBj2QELVZu01AvtwT8MteZ47w+C+hB44ZeUHtMdFjedCMuCAOaos5pYMdxqzQPymtp9ZW
        XAuuRYwRGtUbkhRALc1HD8zmcGSWx2wWVGg+mM1gZxrT0HTkl7UD0qGFxd7Iy6AI8NBvdK7vCFUPC4udgX8yNHM7LGLBDmJ6c7rNUPZZ4Nqq7AsoONLJYzaD
        U61nfwaDIXIxm1bp8X58ApkHsymVloZHo+gxiyjVXgk3gGSzavCqh3H3nhP2zctuJeDD2muySUyQB2Viot/yoHRMkAelYk7pYG0YMefn5mn2NcBbiuKX/G8D
        eCF/tz1V7gAvzvqZn9bdnvyKcIK6QvxPxnJnTwV8f76nYwg0Po+2DEPo0q36928dwvWV/y1k4s1U8k00FnOj4pVfy17XY1h8yhHd97uHwnB7gHWpAqd1pnb5
        /y3zNYFrwmgW5EVIM6mMWJ1FQCkPWCoADj0gkL76SwYs4EHpnZBKP98YX9o5cJcNUEwAihv/NJfjCHbt4zgsXw1Jojsdp9ZUAnUBc0PtBsKyxuwYjWDh03AD
        1HPB7eOwhbjFk8pytA4cbauqTOBRrh2k1FBIl6LI7MIv5Qhdjv3vF9X08kQGXY7lENYRs7XqcqS1L0vqa7lsIK1tOjeWy8Cvr0jfvpQFCa4zfIr5GQsUVPHx
        FpdR2Vu+zM+cqfTBsV9FbdfYpWq6liFTuW11OGKmmo7aRHdGA8v8+dx43fXhuoAoLm6sltavaM9YPrJ22fqxzESEBacGN5bS81eVap4pQZs3RcWkCDOrBTIi
        jSeVNeFgdKVm4wNjhOJCwhdCLNzlxqcOUWkLYmHMbCQTSoToStpUiWOS6pZrSAfpOiWElxvRDFmvLa/nTVYoubKJvBDdzGWYaUEdc7+eurJ6yOejjJRzq6Ov
        fSIZaTRVmB2mBkJRkAzsXKgNUcs0FfNHJU6p0eijfa0td+YgzpcBFjPdNIWJNQwijZKJE7YUESFScAVVnUSLFFfeUkKmfnFJt7Uh++AbvKWjImOb8xrveDOd
        8fKSBirmVAy2O7ZLNn327PoxMx+eO5wcSbla7dpi152z3Msw87l1CcpL7/3PzBXr/xLfRjc/OpNeFP5SlDHjsFFnqZuxFNPAskOmjcsW1W84fFdFfTPA2h2t
        W8fWIwuWkm527Y+RDGfz+lstB4lpmoTIF0qW1j2pBpsSwjrKjBcXSr6k1lZVqqlTjdPmgy/zcmb7+k4LaTda4mpJVbeNxJ11KUeK6i3DzexQUwltTeqfq2KS
        0hz7Tukhi40ipQc3lYjBTYpLqNeM4cbl1dMWLZj7fl2yKTb8x5L539IZy/N5MRmOshnsJoEtW58IcvX1FyvHFzeOlaq5WcvGtjxdVLiyVG0vC1aaXw3Lgfkb
        hr96F98i38Ma4kMLb3dBZ2f0yhIlUcIKZPy8ujsZO7XAtGTX4q2IIBfr3L6Cz6PpQXoT0k59k7DElFb6ifpoTRqGN46cjvdj55Gtiy7eFFEdpk2JbNxte7NJ
        FLqylFEL9c2UKZqumUahfw1toPpl7+BNPS/0Ot0ijFvTO7vvgTOgbqKshRhV17/srVa+ZnDUo7vr9Tx91z263urDwuCaN7jOqCjLfsdx4cyYoFc4w3g1Z3Y2
        DpwZXyIimJxiWvMQvflkMlFWclycF4s8e/SJb2OJ6OFP36A2lgVNzKVzKLPmnY3ROyl7TEY15tQH/8apMqn3wpMoYdtTX/MzQ2+Kb6PJV7wQTcuAFTE+PjnL
        mafp2zWuFPom6l/owG7viG4yzFZiptH2s7d89E+JFrm0S1ns2rbF3E6UJw+kZ7j2+MfRuoiVTvnQQagMrDCsklim/bmKP/dnur5p+8vnv7jlCscSldgLqWk7
        k1mda97T47YuoROcf8lrc2qe31irINLYGrNSEYVdnX/fOoi+bm55QSxM0ZEIWeuTWCB+K8S0TaiY4U4VstdRaWhwKhlDmSOCGuPo9iQrN3Xw6aTu6G9igrxK
        Lndy4ipE64tbkxtHlo0QNjaqGjDkEA/OemOLVJ9S0pTJiqaNs/gnEjAdd1/gCvINWZ4vz869XJBdt9PX7pYDRkGb3MKVGpG7+HXXef08OZ9/vqNW/zf19/3R
        7oQz0xy2IEY5bcQ+rX5WUVDi9i2RyP5kWBTLgveioQRwCLWVCRxCZS7Cz0GulP+CPHgDmxUiwU2qgk9A5AqL/ZX3Sj8AVCVOpdZjKi4s8WDOOzA8uQ/7bun/
        +XTpJRIwsg2jPpAon1yUeR53aPkMfsiWe07dt15/W7cQmAZXXbBFEUamEWtIjFPaHe+muxicCekDZBug8AmAkL7L7Sn4AhBVOmj1FsqKwRz+R1MHSAxg53Hm
        vMt7Rujj8X3ecz0v9DiVJcy8qmh6ZtTu3hrasLkB94foucqr6Z4Vs6pe5Xu433ljdu4+vd6MqukJFwon13j3RR8RFe9dwskxHuEk49GcfLzyknBqzaiORTv2
        9grdjFfT/fC2H4WBNT5+wO/6RPEJfcyrPucne58RBtdwnYuavX5hkHnMrxm8/Wahe01A6C7Lo2fOBjTdd20WTq2R6ccW7Q6QpbM3OWj6AbbnyTlC/9oOTL2R
        cK3UrpdKIPy1ts24q7QbWTrwB90qpGZdP6xv05uot8PEEifb8/teoXfNcKvhi6jrI7nD+NgG3V3vCH1ruXULPB2284v7/rpb6F/b6vx3phLrFAbHdmQ9fGwQ
        mmYm7tQPnB5fItYtiLN8hvJy0OXpMvT7C7vhf+qiRPTpA8Q6k+F+BSxlNl5iqAL7x2OzGpGuU+0nZ8VgzcYj95dpUTfF4nmyrpaleBvdWKk3zN1D9a5fSDZI
        X1gUZxXSFZrtsNhP0JJd5FpxZHBMedvqSpLZxcllEVR/osnCi5gG2fFXenE3m/ecxDYBuJuVa8F41z8jDNcezYjLjnghZcDWAaC4VCX9mIZrFz5dn7/cqxK8
        NZ6ipMPYzvPsxfYbMFEiP/EY2k63L0/oCEpHkZU06Ns2Ny9HlgHrM2QkDl3b5HpxP+vdQoTEom1rndN3M/W+CV1i4NuMEy1aqWIBNtFoTh6ecFycABUU62Yt
        SBRc+7z/o9oV6jftFyYkAtv+y3/XnFD5Dv5OGGao9m/b2V8bWDgPaEw307/YYLJRpC8UiS7dMl4sdPURzaj1o2Hdy2qImc7T+joWC1dX2YIUNUYLU8gQC4lu
        G5q4lYp0g7TcK4ooWRznUaGkCX3V5LYnmKlUVvUtIStU0MhVFLKsTITPz9pr4UpUSGKnYSTACA9ZwUgMIAFGFgHs3cG3wMMgP5iCb5c4qdg5+LQDP+gMQp7u
        6ulZ5A3XbWwqKpKtMZ/4YNsO6VWPq238snh+Ky3ktCiuFhNEv+hfpFyELLf1iii7Q8Rzptf16MQSiA3eDEQLwcuc0rl2CL946B7xkWUsQER5838Pauxfqrdt
        hgnmXkLAAfBSlIOsyRPdlDYPbrbMS0+vPxJgDWK8LeKSiCrUZm4OeE7wiYwhY2UOZhAxOFuoIHhJVSy/RssawaGCxJarHUuwDdOQbyOFAISWi21Yyro2Cm/6
        ppUZ6XeEQeVrUoNKJ4Ok/3y+33M+wPUrumPIJwyI9IweGtlCG2zfrGNxu/kBn48beNWtG5jhEM6I9GzOSDUjlv2u8mcCfu5MZXHmd1P+WvV67jFgmYcfkC/K
        Xm6QfpodXPLNU1xTSzncr/X0vV7tgNvNDZR5dQMbnxHOifScgXOmaZWzFi4bmwykseWzD3s0JvY4ZWZOytLuoIVYaplM5Ve2pk6tPk1ZV5d/kzpt4zWnPWx4
        8nhGn10n3qz6RYmiVEWgmfMbHKIvU0w/58o2aUwWx0e0qZQd6S9mZb+3t1Qz5kt/Vk5A5nr9mt5r7kmW0l//ds+M3Ho8y/y5a58n0M+fU6TqWwJj/r5tjzAk
        0vRMf2hOWE87n55PuvzENL/oP5HvjMnoSwe1qSzo8Ym59G3K3P3YyI8oewy3rnj21jeDD+FePFnJr7mXoch3IABNXlnOsjQ5qT9uqkvRwYL3I8tcZcOPIdPU
        LnJuXjVbqYgtCpBFQsZwT/DnpHTelHK8dLSlhaVGccN3tZ9haLRGHeEzE64eMOP/QPscQF1GdeSkvcQENUu5aU/NIVWjASAdACxigW0s0IyFRADyZADVBQAE
        APTBIAgAEgHwbtoqAJvJwkVBtVbIKQCNtUVu7FR57n6tZm67jDayKW32rsh+Tr1MYy/pfEL1lqnOfw3tZxKgTSfPYJh0RoAhcIptrjcm7I76LStuXNJw3kLF
        VbtisHaeq6J2Nr822jxFbvpFq1O+wytJ69TOOtdC6/yPliFaf/AtpncxbYxolslJCq9YS5ur6p4pLIXyq7l0TTOsTntjwQhxLZWtmOJaazLehKQcSgje7FiH
        crcpp87b3zHAmSaj0nIx+BXndX5ZVz74ZeG0exxf0ELO54rrc5MYmv7fuur6ztiT8yryp2Z/liWZnGYzU71yCzXjuJFKZa3rRaVSQsU4AUnrbSQHXsxkcwZT
        fLv5vNxHGXTo+j0hDU/fSaZMEaV+x1DYMTITz49khMRQMicLl/tEPqi2QEiP0a8iHZxZDviaTsjcR4fXVB9yA5hzJD3Hzba1cK+ObvlR3XPeHcLDnMI/HDjP
        Bh/wCI86rQp/SHUX1DEjD0zm5yKtPGn69OyDDlfP37Ni6zbKEkVrdZGZTesd3KLphAdEYSCL/pwaUFx3uGW+76JP5vroe9m+pSsG+l22cUToNy07eGRPhz6f
        w3Awfapy5WteTphDnU/qo8Y6pfJLSSnF9HrUTozp5Nj6bleJHZrrNbYO/qakZC5vR1Y4iU17CuGOyn3ovLrTwgmrENHFkzgDov6fWvrf8te5Qqn8iS3lj9Yt
        XbL8UWbRqKt6j4nxXslHdOlMWhmvXyWmomdWPkws9SsNs/PykvGKBbGfE+1jv3nSxbSVFblno79wnRxecmjl60l07qKvBbnLo2w+YQ8pecLirJE1J3zmGqnG
        jhuWAsnjHXeEXGKhaTV5XKpW2Ku6eOXBvVNKq5fvQ8Xobteum/HKyGSmvC4xbFtaPaiJfFt+V+ai3qUo/w13LPqqcuSYLI3h1dm9bR+QIgDIU2C80mZ0ClLR
        /59QIKINqD6EfJxOG6ascSxiG7vUlPs84L3k+My9Mxjpc31ubCSuyfXJ8LFmviIrs4ub4VKWEoUb77673XbG2HMu4EcN0D/FRSC48T519/jnhxuRCr+6utAs
        4oObr/59u/9U14uPPXHc9fpq7t3Bga6tJC85+joCMJi6USTHDJGkHDNEknLMEEnKMUMkKccMkaQcM0SS6jw2c2+/c+y1xx5nutY1rnGaq1zpyo6Tt483u2DV
        nzvBVZMX+UurTt7fwnRBlNj6ZENoHTtug/EnJ1Ig4BnWFNZVK1kNrBi2BAfDYDCJ8RJAxkULNUjw5T6f7PXbjR4VM4E8ZBaAHfakmK1XDkb5EZN6LkLUYVER
        zNYpdCRvWiPfFVIaIuxmFrEeONbKVyPdESwRYzav0i5iosVsjbIrDCJgrSAdVRUwQ2Zzyq6AonEdSr4NbV7G70ora0NUw8FsVtmJvvmhEShE5InZjLJzCbi2
        FsVsWjnKLx15F1d5cZBXRGIqYcHiWC7E6SfMlWSCM31wwnZZqxmRfR64ttfj86vVQHN8aFEV7/SQARKzNcoue7utR/TOmXjWA6WDZ5VvhsRFXhw55cVsBkeZ
        8phNY+fwJuIKlguJ2ZRyZO/WSptFFLYZy7j31NQD4z2y/1BcUFtMRB7UGhPkQS1xQRzUHBPkwYWYIA5qignyoMbYUypYDDNAhELf792Q7WKLfTviebjdqip2
        +nys/tLtoGbrsNMFkdDTP7PGM61LRMzWKlvtEPMNghmxiJjNKzueftPzU05EUrM11UA1zQfHnDyOOHnMZkmygRtA8nW1o0j15OtnsxkaZ/SDR7L4Ni9Kl8bp
        anAS36R0cU7xyBRfCYuKKgpIgiQnQ2VsQrTyf1sn0W41t7oNvPjRz5du6kkIiWrqR0WaZgFAbCf/aMcPi5uaPtpUoH6Xb0kFocILlgsjLUnkIWBwgMPQ+tbu
        Q3zomWTjulkXQGkU/FUCWZRztPkdGRhaN8vElUdtDQ==
