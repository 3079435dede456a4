# Generated: see README.md. Never edit this file.
reported:
  system_identifier: "7728398662276615706"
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
  ALTER ROLE postgres WITH SUPERUSER INHERIT CREATEROLE CREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:2HacNw+p7idNlETyHLSkcQ==$yk5ReIaPejSoGbJPOfLeZV83yklTj/zX/klON1gmunE=:/H8ulztoC/HyQh611zRN6LPVZUyDEolxkgh8Ck/uz5U=';
  CREATE ROLE quorate_feed;
  ALTER ROLE quorate_feed WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$1:F0zluvYtBcD86WjMrtYqdg==$YFcZRaNMq0twOOPVKt0xqC5EmwzE9rl9cjPvLRpu0+4=:Ex0bHWKxwpOHo+pFjpLP3aKeF/eCkJFL9oFy+6QNFXY=';
  COMMENT ON ROLE quorate_feed IS 'quorate feed logs in by it; the leader sets its password';
  CREATE ROLE quorate_replication;
  ALTER ROLE quorate_replication WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$1:jd2oa9fQ1hwGiofPX2N47g==$f/95R80Qiy2i15GkrflJosfal5rhd0pDwTN+/HhsqYE=:uYbHETnybQ2dhCi3rqSb9+bgeFMxP/lGkZpggrSImo4=';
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

  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (2, 'n1', '{"cause": "all nodes are reachable and none is the leader", "chosen": "all nodes are empty, and its name sorts first", "founding": true, "detect_ms": 357, "recruited": ["n1", "n2", "n3"], "promote_ms": 14034, "recruit_ms": 496, "coordinator": "n3", "establish_ms": 4881, "started_unix_ms": 1799408032934}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (3, 'n2', '{"cause": "no heartbeat from n1, leader of term 2, for 5051 ms", "chosen": "it has the newest WAL position (2:0/502CFE8), which no other eligible node has reached", "outages": [{"term": 3, "reason": "no_leader", "to_unix_ms": 1799408090882, "served_term": 2, "upper_bound": false, "from_unix_ms": 1799408083667}], "founding": false, "detect_ms": 122, "recruited": ["n2", "n3"], "promote_ms": 905, "recruit_ms": 604, "coordinator": "n2", "establish_ms": 294, "started_unix_ms": 1799408088839}');
  INSERT INTO quorate.leadership_history (term, leader, evidence) VALUES (4, 'n1', '{"cause": "switchover by an operator: no reason given", "chosen": "an operator requested this node", "outages": [{"term": 4, "reason": "no_leader", "to_unix_ms": 1799408107559, "served_term": 3, "upper_bound": false, "from_unix_ms": 1799408104564}], "founding": false, "detect_ms": 243, "recruited": ["n1", "n3"], "promote_ms": 889, "recruit_ms": 673, "coordinator": "n2", "establish_ms": 200, "started_unix_ms": 1799408105685}');


  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (1, 2, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "340db3a695de21d6"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "942a311cf0bf7a2e"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "5955fb8c5b658538"}], "policy": {"kind": "majority"}}', 'n1', 'all nodes are reachable and none is the leader', '2027-01-08 11:34:07.918387+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (2, 2, 0, 'decided', NULL, 'n1', 'all nodes are reachable and none is the leader', '2027-01-08 11:34:13.115634+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (3, 3, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "340db3a695de21d6"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "942a311cf0bf7a2e"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "5955fb8c5b658538"}], "policy": {"kind": "majority"}}', 'n2', 'no heartbeat from n1, leader of term 2, for 5051 ms', '2027-01-08 11:34:50.514109+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (4, 3, 0, 'decided', NULL, 'n2', 'no heartbeat from n1, leader of term 2, for 5051 ms', '2027-01-08 11:34:50.978043+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (5, 4, 0, 'proposed', '{"cohort": [{"id": "n1", "labels": {"zone": "zone-n1"}, "eligible": true, "incarnation": "340db3a695de21d6"}, {"id": "n2", "labels": {"zone": "zone-n2"}, "eligible": true, "incarnation": "942a311cf0bf7a2e"}, {"id": "n3", "labels": {"zone": "zone-n3"}, "witness": true, "eligible": false, "incarnation": "5955fb8c5b658538"}], "policy": {"kind": "majority"}}', 'n1', 'switchover by an operator: no reason given', '2027-01-08 11:35:07.395806+00');
  INSERT INTO quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause, written_at) VALUES (6, 4, 0, 'decided', NULL, 'n1', 'switchover by an operator: no reason given', '2027-01-08 11:35:07.587821+00');


  INSERT INTO quorate.settings_history (seq, system_identifier, version, term, document, author, reason, created_at, confirm_by, previous) VALUES (1, 7728398662276615706, 1, 2, '{"hba": ["host template1 all 127.0.0.1/32 scram-sha-256", "host all all 127.0.0.1/32 trust"], "ident": null, "settings": {"jit": "off", "max_wal_size": "256MB", "shared_buffers": "32MB", "autovacuum_naptime": "1h", "dynamic_shared_memory_type": "mmap"}}', 'vm', 'the settings of the configuration files', '2027-01-08 11:34:37.938+00', NULL, NULL);
  INSERT INTO quorate.settings_history (seq, system_identifier, version, term, document, author, reason, created_at, confirm_by, previous) VALUES (2, 7728398662276615706, 2, 2, '{"hba": ["host template1 all 127.0.0.1/32 scram-sha-256", "host all all 127.0.0.1/32 trust"], "ident": null, "settings": {"jit": "off", "work_mem": "7MB", "max_wal_size": "256MB", "shared_buffers": "32MB", "autovacuum_naptime": "1h", "dynamic_shared_memory_type": "mmap"}}', 'vm', '', '2027-01-08 11:34:40.532+00', NULL, NULL);


  ALTER TABLE ONLY quorate.leadership_history
      ADD CONSTRAINT leadership_history_pkey PRIMARY KEY (term);


  ALTER TABLE ONLY quorate.ruleset_history
      ADD CONSTRAINT ruleset_history_pkey PRIMARY KEY (seq);


  ALTER TABLE ONLY quorate.settings_history
      ADD CONSTRAINT settings_history_pkey PRIMARY KEY (seq);


  CREATE RULE deleted_by_superuser AS
      ON DELETE TO quorate.settings_history DO  UPDATE quorate.settings_history AS kept SET seq = kept.seq
    WHERE (kept.seq = old.seq);
backups: '[{"archive":[{"database":{"id":1,"repo-key":1},"id":"15-1","max":"000000040000000000000007","min":"000000020000000000000001"}],"backup":[{"annotation":{"quorate-cluster":"sample","quorate-configuration":"eJzNk8tu2zAQRX_FuGvaFaXYbrjMPl9gGAItjSKmfKh8xHUM_XtAOXZapCi8MJCu-JjhHZ475BGd80ZGCM7Q6BQieQgEaQZNYBicVs0BAkY-O6_iAQzWtRQgNkeoFgKWg0G2racQII7oXYgQ4OV6USyKBZ9UfIQo1-VqnRchPnkK9WmXf78r-MjgnaZch8yOPBg0yRYi-kQMg1en4sImrRm03JGeir06m0_lYW45xg_5HA0Uo7JPeT4y9Dt5FlAt2Xhe7FXse9ItxGY7juyMVV6JxZer5f0nrKqoivvbYJU3xaqu7RbnxfIvWKty_YG1V9FmoTNXJ3W4Hqy6BdiWIaSBfArTy73IMXgatGpkVM7W79GfyXkZqf4tBIZOZZg_ykOm6F5kk5KprRyiMvnavAdDe7DSqKYOvfTU1oaM84c6Hoapz0YOYHhW2VTXdWAw8le9l7oO6jVnlMvV4wMY3o_vUteRDxCoyscHnLE3U2NmkcygZSQ-k1rPLk36VpWz0Hhp5qGX83K5Ajvl56xPmdGnELH9l4uXv1_vVTt5EckbiJLhhXzINuX5f2AQw975H1kUAuuvc2x8A0p5tak","quorate-node":"n1","quorate-term":"2"},"archive":{"start":"000000020000000000000004","stop":"000000020000000000000004"},"backrest":{"format":5,"version":"2.45"},"database":{"id":1,"repo-key":1},"error":false,"info":{"delta":23312533,"repository":{"delta":4565499,"size":4565499},"size":23312533},"label":"20270108-113419F","lsn":{"start":"0/4000028","stop":"0/40004D0"},"prior":null,"reference":null,"timestamp":{"start":1799408059,"stop":1799408069},"type":"full"}],"cipher":"none","db":[{"id":1,"repo-key":1,"system-id":7728398662276615706,"version":"15"}],"name":"sample","repo":[{"cipher":"none","key":1,"status":{"code":0,"message":"ok"}}],"status":{"code":0,"lock":{"backup":{"held":false}},"message":"ok"}}]'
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

        3	0/7000060	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        primary_slot_name = 'quorate_n1_340db3a695de21'
        synchronous_standby_names = 'ANY 1 ("n2@4", "n3@4")'
        primary_conninfo = ''
        archive_command = 'test -e {{home}}/n1/state/backup/owned.98a81791c685 && pgbackrest --config={{home}}/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path={{home}}/n1/pgdata archive-push %p'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n1/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n1}}" "-c" "unix_socket_directories={{home}}/n1/state/socket" "-c" "hba_file={{home}}/n1/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n1/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "full_page_writes=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=on" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/quorate_baseline.json: |
        {"hba":"befd4639eb8673da","settings":{"max_connections":"ad57366865126e55","shared_buffers":"af737df2f76df49e","dynamic_shared_memory_type":"270dfabe9df986d6","max_wal_size":"2156f7ed7818ad66","min_wal_size":"39bbd16f6c008f27","log_timezone":"81ccd71aca3037cf","datestyle":"c395180dc749c374","timezone":"81ccd71aca3037cf","lc_messages":"6b23c0d5f35d1b11","lc_monetary":"6b23c0d5f35d1b11","lc_numeric":"6b23c0d5f35d1b11","lc_time":"6b23c0d5f35d1b11","default_text_search_config":"4b5f7b1fca472c93"},"altered":{}}
      pgdata/standby.signal: ""
      state/backup/initialized.98a81791c685: |
        stanza sample in {{home}}/repository
      state/backup/owned.98a81791c685: |
        stanza sample in {{home}}/repository
      state/cluster_settings.json: |
        {
          "format": 1,
          "incarnation": "340db3a695de21d6",
          "sha256": "a5aa72aa63aa43431b2d8f3c07683ad803efbd839ebf075ceab22a5992d1e39d",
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
            "created_at": "2027-01-08T11:34:40.532Z",
            "confirm_by": null,
            "previous": null
          }
        }
      state/credentials.json: |
        {"superuserPassword":"nWzVJTQgZcLMVpxMiYDx4R7bkvJNvo-j","replicationPassword":"L8sVzo0_uqOzQ_YpfjeZ4w1aBVSrLa7J"}
      state/founded: |
        7728398662276615706
      state/outages.json: |
        {"checksum":"aa0d61bf954b610862117f866fa9f197acd09f662d4cff4d95a83bd1314860df","format":1,"system_identifier":"7728398662276615706","served":{"term":4,"unix_ms":1799408107558.1287,"fault":null},"pending":[{"served_term":3,"term":4,"reason":"no_leader","from_unix_ms":1799408104564,"to_unix_ms":1799408107559,"upper_bound":false}]}
      state/positions.json: |
        {"checksum":"50071dfcc6ba1f2fe37063ae13dd2eb7845a9605059671e9e01ce179d3352ef9","format":1,"incarnation":"340db3a695de21d6","systemIdentifier":"7728398662276615706","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134218048"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134218048"}}}
      state/postgres/accepted.json: |
        {"checksum":"663e74f4e342e66d7f712db9bed4565d11ebfe89c5030c9920cbf707fefc3968",
         "format": 1,
         "digest": "58538bd9e21e613615a321617be0182026de5bcc89e4fa870842372da7d2c172",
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
           "text": "ssl_cert_file = '/tmp/sample-0.6.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.6.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 734"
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
           "text": "test -e /tmp/sample-0.6.0/n1/state/backup/owned.98a81791c685 && pgbackrest --config=/tmp/sample-0.6.0/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.6.0/n1/pgdata archive-push %p",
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
           "text": "ssl_cert_file = '/tmp/sample-0.6.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.6.0/n1/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.6.0/n1/pgdata/postgresql.conf line 734"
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
           "text": "test -e /tmp/sample-0.6.0/n1/state/backup/owned.98a81791c685 && pgbackrest --config=/tmp/sample-0.6.0/n1/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.6.0/n1/pgdata archive-push %p",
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
        QUORATE-STATE 3 891 29075158ee13432f65f60e2ebeb530ce6a75218319453818d4fdec13888c7487
        {"cluster":"sample","node":"n1","incarnation":"340db3a695de21d6","system_identifier":"7728398662276615706"}
        {"cluster":"sample","node":"n1","incarnation":"340db3a695de21d6","systemIdentifier":"7728398662276615706","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"37880a1845202967-30"}},"nonVoter":false,"promotionStarted":{"$bigint":"4"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"2392177.1799408085464536811","moved":{"number":1,"place":"2392177.1799408085464536811","term":{"$bigint":"2"},"sidecarStart":"e2c4b56425628a99-1"},"leaseMs":4674,"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"d5114eb138b58782"},{"term":{"$bigint":"2"},"boot":"e2c4b56425628a99-1"},{"term":{"$bigint":"3"},"boot":"e2c4b56425628a99"},{"term":{"$bigint":"4"},"boot":"e2c4b56425628a99"}]}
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

        3	0/7000060	no recovery target specified
      pgdata/postgresql.auto.conf: |
        # Do not edit this file manually!
        # It will be overwritten by the ALTER SYSTEM command.
        synchronous_standby_names = 'ANY 1 ("quorate_nobody")'
        archive_command = ''
        wal_receiver_timeout = '5s'
        wal_retrieve_retry_interval = '100ms'
        primary_conninfo = 'host=''127.0.0.1'' port=''{{n1}}'' sslmode=''verify-ca'' sslrootcert=''{{home}}/n2/state/postgres/cluster_ca.crt'' sslcrl=''/dev/null/none'' channel_binding=''require'' gssencmode=''disable'' user=''quorate_replication'' passfile=''{{home}}/n2/state/postgres/replication.pgpass'' application_name=''n2@4'' connect_timeout=''3'' options=''-c wal_sender_timeout=5s -c tcp_keepalives_idle=10 -c tcp_keepalives_interval=3 -c tcp_keepalives_count=3 -c tcp_user_timeout=10s -c statement_timeout=0 -c idle_session_timeout=0'' keepalives_idle=''5'' keepalives_interval=''2'' keepalives_count=''3'' tcp_user_timeout=''10000'''
        primary_slot_name = 'quorate_n2_942a311cf0bf7a'
      pgdata/postmaster.opts: |
        /usr/lib/postgresql/15/bin/postgres "-D" "{{home}}/n2/pgdata" "-c" "wal_level=replica" "-c" "synchronous_commit=on" "-c" "max_connections=100" "-c" "superuser_reserved_connections=5" "-c" "max_wal_senders=10" "-c" "max_replication_slots=20" "-c" "max_worker_processes=8" "-c" "max_prepared_transactions=0" "-c" "max_locks_per_transaction=64" "-c" "listen_addresses=127.0.0.1" "-c" "port={{n2}}" "-c" "unix_socket_directories={{home}}/n2/state/socket" "-c" "hba_file={{home}}/n2/state/postgres/pg_hba.conf" "-c" "config_file={{home}}/n2/state/postgres/postgresql.conf" "-c" "hot_standby=on" "-c" "wal_log_hints=on" "-c" "fsync=on" "-c" "full_page_writes=on" "-c" "restart_after_crash=off" "-c" "recovery_target_timeline=latest" "-c" "recovery_target=" "-c" "recovery_target_lsn=" "-c" "recovery_target_name=" "-c" "recovery_target_time=" "-c" "recovery_target_xid=" "-c" "recovery_target_action=pause" "-c" "promote_trigger_file=" "-c" "restore_command=" "-c" "recovery_min_apply_delay=0" "-c" "data_sync_retry=off" "-c" "wal_receiver_status_interval=1s" "-c" "archive_mode=on" "-c" "logging_collector=off" "-c" "log_destination=stderr" "-c" "lc_messages=C" "-c" "recovery_init_sync_method=syncfs"
      pgdata/quorate_baseline.json: |
        {"hba":"befd4639eb8673da","settings":{"max_connections":"ad57366865126e55","shared_buffers":"af737df2f76df49e","dynamic_shared_memory_type":"270dfabe9df986d6","max_wal_size":"2156f7ed7818ad66","min_wal_size":"39bbd16f6c008f27","log_timezone":"81ccd71aca3037cf","datestyle":"c395180dc749c374","timezone":"81ccd71aca3037cf","lc_messages":"6b23c0d5f35d1b11","lc_monetary":"6b23c0d5f35d1b11","lc_numeric":"6b23c0d5f35d1b11","lc_time":"6b23c0d5f35d1b11","default_text_search_config":"4b5f7b1fca472c93"},"altered":{}}
      pgdata/standby.signal: ""
      state/backup/initialized.98a81791c685: |
        stanza sample in {{home}}/repository
      state/backup/owned.98a81791c685: |
        stanza sample in {{home}}/repository
      state/cluster_settings.json: |
        {
          "format": 1,
          "incarnation": "942a311cf0bf7a2e",
          "sha256": "0680ebf6aa497fad2d17ddf1b7e5bd3f0a97b83416b86a5f523b48932a8b49c1",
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
            "created_at": "2027-01-08T11:34:40.532Z",
            "confirm_by": null,
            "previous": null
          }
        }
      state/credentials.json: |
        {"superuserPassword":"nWzVJTQgZcLMVpxMiYDx4R7bkvJNvo-j","replicationPassword":"L8sVzo0_uqOzQ_YpfjeZ4w1aBVSrLa7J"}
      state/outages.json: |
        {"checksum":"c05a1523b84479ae7697e67856c8cbc4aa13cf13eced3de4fe0c337ce710ce4e","format":1,"system_identifier":"7728398662276615706","served":{"term":4,"unix_ms":1799408109536,"fault":null},"pending":[{"served_term":3,"term":4,"reason":"no_leader","from_unix_ms":1799408104548,"to_unix_ms":1799408108457,"upper_bound":false}]}
      state/positions.json: |
        {"checksum":"d0885a2eea15e7f99a6e1d2fdd37c5288f485eb3e08c4d3b927d4996bf2070fc","format":1,"incarnation":"942a311cf0bf7a2e","systemIdentifier":"7728398662276615706","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134218048"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134218048"}}}
      state/postgres/accepted.json: |
        {"checksum":"c909f8dee7bab7ab7bd3906b85e5d62eb8e8b6123bd5d24bc80f45349fec8cc6",
         "format": 1,
         "digest": "02fe45ae5039a80d06c418639c7d180512249f327d77be5be65c0b61f087859e",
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
           "text": "ssl_cert_file = '/tmp/sample-0.6.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.6.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 734"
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
           "text": "test -e /tmp/sample-0.6.0/n2/state/backup/owned.98a81791c685 && pgbackrest --config=/tmp/sample-0.6.0/n2/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.6.0/n2/pgdata archive-push %p",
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
           "text": "ssl_cert_file = '/tmp/sample-0.6.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "ssl_key_file",
           "text": "ssl_key_file = '/tmp/sample-0.6.0/n2/state/postgres/node.pem'",
           "at": "Quorate's defaults"
          },
          {
           "from": "own",
           "name": "max_connections",
           "text": "max_connections = 100\t\t\t# (change requires restart)",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 65"
          },
          {
           "from": "own",
           "name": "shared_buffers",
           "text": "shared_buffers = 128MB\t\t\t# min 128kB",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 127"
          },
          {
           "from": "own",
           "name": "dynamic_shared_memory_type",
           "text": "dynamic_shared_memory_type = posix\t# the default is usually the first option",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 150"
          },
          {
           "from": "own",
           "name": "max_wal_size",
           "text": "max_wal_size = 1GB",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 241"
          },
          {
           "from": "own",
           "name": "min_wal_size",
           "text": "min_wal_size = 80MB",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 242"
          },
          {
           "from": "own",
           "name": "log_timezone",
           "text": "log_timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 597"
          },
          {
           "from": "own",
           "name": "datestyle",
           "text": "datestyle = 'iso, mdy'",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 711"
          },
          {
           "from": "own",
           "name": "timezone",
           "text": "timezone = 'Etc/UTC'",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 713"
          },
          {
           "from": "own",
           "name": "lc_messages",
           "text": "lc_messages = 'C'\t\t\t# locale for system error message",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 727"
          },
          {
           "from": "own",
           "name": "lc_monetary",
           "text": "lc_monetary = 'C'\t\t\t# locale for monetary formatting",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 729"
          },
          {
           "from": "own",
           "name": "lc_numeric",
           "text": "lc_numeric = 'C'\t\t\t# locale for number formatting",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 730"
          },
          {
           "from": "own",
           "name": "lc_time",
           "text": "lc_time = 'C'\t\t\t\t# locale for time formatting",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 731"
          },
          {
           "from": "own",
           "name": "default_text_search_config",
           "text": "default_text_search_config = 'pg_catalog.english'",
           "at": "/tmp/sample-0.6.0/n2/pgdata/postgresql.conf line 734"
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
           "text": "test -e /tmp/sample-0.6.0/n2/state/backup/owned.98a81791c685 && pgbackrest --config=/tmp/sample-0.6.0/n2/state/backup/pgbackrest.conf --stanza=sample --pg1-path=/tmp/sample-0.6.0/n2/pgdata archive-push %p",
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
        QUORATE-STATE 3 903 5ee4d7c4bb27b9d4f84b7c9254950fede2f37e98aff1b37cf4f05ca148dd9d33
        {"cluster":"sample","node":"n2","incarnation":"942a311cf0bf7a2e","system_identifier":"7728398662276615706"}
        {"cluster":"sample","node":"n2","incarnation":"942a311cf0bf7a2e","systemIdentifier":"7728398662276615706","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"37880a1845202967-30"}},"nonVoter":false,"promotionStarted":{"$bigint":"3"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"2312639.1799408030320535143","leaseMs":4674,"sawCluster":true,"moves":[{"node":"n1","incarnation":"340db3a695de21d6","number":1,"place":"2392177.1799408085464536811","term":{"$bigint":"2"},"sidecarStart":"e2c4b56425628a99-1"}],"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"37880a1845202967"},{"term":{"$bigint":"3"},"boot":"37880a1845202967"},{"term":{"$bigint":"4"},"boot":"37880a1845202967"}]}
      state/settings_baseline.json: |
        [["autovacuum_naptime","0f04c2712cc57f337295549488732c45714efa0b6a1e74624ef219f0887fd30b"],["dynamic_shared_memory_type","da212edb8f2f0ed9f78b44f0b59a261181c6d4e823b3594fb55fb171dc0a656a"],["hba","d37d98ce66668a806449725857b60cb7ebf8dc6267fbd5ab3e82cff1706c5ebf"],["ident","4f53cda18c2baa0c0354bb5f9a3ecbe5ed12ab4d8e11ba873c2f11161202b945"],["jit","9f3becba6e4b1583b3e19441dde4d59622537d9bd54a94d22262785e485384d0"],["max_wal_size","991b1ad9219c82a11099960dd861d911898946f901150e4140e91161ae1a4254"],["shared_buffers","947ea779f6ebef16d5a80ac33def38a21b923ead9a329d07fcafa9ed146e820a"]]
    segments: {}
  n3:
    witness: true
    files:
      state/credentials.json: |
        {"superuserPassword":"(set before Quorate adopted this Postgres)","replicationPassword":"L8sVzo0_uqOzQ_YpfjeZ4w1aBVSrLa7J"}
      state/outages.json: |
        {"checksum":"3d56e28de95b48d4b638527755505351634211468c8f426fd91ad0d1a04fd899","format":1,"system_identifier":"7728398662276615706","served":{"term":4,"unix_ms":1799408108442,"fault":null},"pending":[{"served_term":2,"term":3,"reason":"no_leader","from_unix_ms":1799408083759,"to_unix_ms":1799408091535,"upper_bound":false},{"served_term":3,"term":4,"reason":"no_leader","from_unix_ms":1799408104551,"to_unix_ms":1799408108442,"upper_bound":false}]}
      state/positions.json: |
        {"checksum":"ca805e3bf0261bab202ab23e87d6cc3904c3ae789bdf21f5fd3bc38c0b79adc2","format":1,"incarnation":"5955fb8c5b658538","systemIdentifier":"7728398662276615706","flushed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134218048"}},"committed":{"timeline":{"$bigint":"4"},"lsn":{"$bigint":"134218048"}}}
      state/quorate.state: |-
        QUORATE-STATE 3 885 db44cdccffd3c5dc7c5b0773c012783bdb00db47b2a80d4216de18cf7f42b460
        {"cluster":"sample","node":"n3","incarnation":"5955fb8c5b658538","system_identifier":"7728398662276615706"}
        {"cluster":"sample","node":"n3","incarnation":"5955fb8c5b658538","systemIdentifier":"7728398662276615706","promise":{"term":{"$bigint":"4"},"attempt":{"node":"n2","nonce":"37880a1845202967-30"}},"nonVoter":false,"promotionStarted":{"$bigint":"0"},"founding":{"$bigint":"0"},"joining":{"$bigint":"0"},"pause":{"paused":true,"number":1,"by":"n1"},"place":"2312628.1799408028796535097","leaseMs":4674,"moves":[{"node":"n1","incarnation":"340db3a695de21d6","number":1,"place":"2392177.1799408085464536811","term":{"$bigint":"2"},"sidecarStart":"e2c4b56425628a99-1"}],"held":true,"promises":[{"term":{"$bigint":"0"},"boot":"-"},{"term":{"$bigint":"2"},"boot":"22918371cfb26a62"},{"term":{"$bigint":"3"},"boot":"22918371cfb26a62"},{"term":{"$bigint":"4"},"boot":"22918371cfb26a62"}]}
      wal/log.json: |
        {"checksum":"b0f7a91952257311014257bdb32716a1766608656fbeedc1c264f1702823f798","format":1,"system_identifier":"7728398662276615706","segment_bytes":16777216,"server_version":"15.20 (Debian 15.20-0+deb12u1)","from":"33554432","timeline":"4","ancestors":[{"timeline":"1","end":"24455704"},{"timeline":"2","end":"84070376"},{"timeline":"3","end":"117440608"}],"rules":{"text":"[{\"term\":\"3\",\"subterm\":0,\"state\":\"proposed\",\"ruleset\":\"{\\\"policy\\\":{\\\"kind\\\":\\\"majority\\\"},\\\"cohort\\\":[{\\\"id\\\":\\\"n1\\\",\\\"incarnation\\\":\\\"340db3a695de21d6\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n1\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n2\\\",\\\"incarnation\\\":\\\"942a311cf0bf7a2e\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n2\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n3\\\",\\\"incarnation\\\":\\\"5955fb8c5b658538\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n3\\\"},\\\"eligible\\\":false,\\\"witness\\\":true}]}\",\"written_by\":\"n2\"},{\"term\":\"3\",\"subterm\":0,\"state\":\"decided\",\"ruleset\":null,\"written_by\":\"n2\"},{\"term\":\"4\",\"subterm\":0,\"state\":\"proposed\",\"ruleset\":\"{\\\"policy\\\":{\\\"kind\\\":\\\"majority\\\"},\\\"cohort\\\":[{\\\"id\\\":\\\"n1\\\",\\\"incarnation\\\":\\\"340db3a695de21d6\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n1\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n2\\\",\\\"incarnation\\\":\\\"942a311cf0bf7a2e\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n2\\\"},\\\"eligible\\\":true},{\\\"id\\\":\\\"n3\\\",\\\"incarnation\\\":\\\"5955fb8c5b658538\\\",\\\"labels\\\":{\\\"zone\\\":\\\"zone-n3\\\"},\\\"eligible\\\":false,\\\"witness\\\":true}]}\",\"written_by\":\"n1\"},{\"term\":\"4\",\"subterm\":0,\"state\":\"decided\",\"ruleset\":null,\"written_by\":\"n1\"}]","at":"117445776","begun":[]}}
    segments:
      wal/000000030000000000000007: |
        G1cA+I/EOEbxkVAWEQCXu5+7TQWaUOShhRkVJrB8aSkAxFWSyBQAhP0tFQEZAGza0/t87YjAlj3gsJNCn/O9/Kb/CkD1+gF3
      wal/000000040000000000000007: |
        G49BID4M8GDIjV4eamMVEbFFLdYYh4/1p7pRTtaHrp4yEQ/w/2d5HoJJBm/luxWXyFRM5RRyCnm6BfEFaEHA87K2988d8TvMNkohVEJotEwpYusQ2O5v18bD
        YWAcUBpaPljX+/pTCGkqJYNVYcyKmcVsJd6gU6//WplDBJ05l3cvQDFLKGD1ArWAPaGatlLyit16+xUlKVpXqhQYNpuNC74btUiRzm17aNRMqKQOgQDDzaJT
        Nw0lCLk4wpENgANJOw8CDjNOPicsOP7/tW/134W3ezlndj9inuj7uW8X1cjpNHzezDx0MJe3MuwgYh2yiCSSaCqcrZgnUt2HeKXRMqFmIGTM5LBrulaEoORn
        +/+e/VgSoAAA3Zsf/PtPdUkAkcAAwE59kYesyJL9zt4BlP/yvICpMVNigM0Am1CA27H2Tocd3f8X6q0sQaRIAPQG1FCAfnjmuDdsDeOB3oDbO8n6wi5RfC6I
        MMZEuK9yb3Ti4DODy+06Ed1AEZACzjzXXGttsOT6gfUGwX44uYjWddcEO+XPm2Twj+HKAkyLySIFUGLIBpcfmt0KrZG8ikMOyR3AOhUI/0TCFsZ3RUgDMD+p
        Vj8PEX2Ia/PlIx7eT7VpAAByiuIMcoAUAB2k58aBM/IQE/LU8+CICNVuUD3ajJpZS0p6E1i1l/nhFFC9AFRTCHEv11FEGTG6U4V+GTjxGNlrnwsNxsZkwJfd
        Bi8sBYgIKfUCEHJReittI4Wq8aBf9TncejCkiKADo4uZ8iwVt6b4VCECYe4PO31KCLrzK4ySddkFYbROSBjn2JdCfbm6qrt1Pex3BXS/Q3fpqmsSoShCHhmk
        Di0hxejtUVwUt+4+efR0qIdKc4+iFYIgGMN/I67Knd9EkYC0UFLnwwpN3HYRxRQlpBKT5mFMcWnUdpWiNTUqEZqCj3I+0RfUuS5oKgewam7VLagJkATiKCSf
        30TRI9HI8NG4y9SfbiySLPhxN2Fcwn+hXozJUV82dDBeZFkXWr3iLIDsiZkMLPxVu2C/sE4sYtHvt9glskhkGPhSHyOnr89ExWwYKmfvceXWsRXeDMphEShB
        tZxtfX4aNf4xyg8l+BRehbZiISfLhHSpLBPSJbJMSBfLMiFdJIvjBROROe5Rs2J8WsQzzPXVi38e2H2G9IgFHFXFyvlxIaDr3S/n3R8JTvh/49LKDK6+0/ji
        MuOEqy5Zfetk8q8A6JmOyri+IXl14vrhi2b/IaAlVeL/pPflYnbSsnN7mMpas1ze36A1f0LLZ7aS2ojZhTWpHUMWQ9mMCUz56DWBeWqFGJgf3ScwWWhBx1mt
        S7aWYrZrPb6zdrGnjlJ8mm0XjomtNkrNwurOjsPtsQhptHBUEftNRuzmp9CSWzRdeFx8RalWJIhYKnxVud0kCFJ1El7dJjAlRo593MRZrDVLL8xi+KcxD5NK
        3wlbl1awrXgTScP4D+53nSYXATHNRMCOQdHi84OI6e6//fxl2ryw5poKtDXSl6fDaWtF051urCeJxJofOOL/D99F7Kzzt6QU3gamBw9sPhgLqlhlhMORinpY
        JSWZDwVI9YxE17MzzNnkBua5lUlidVTOuv+J2z6wTBmbDM/LfPbLO2oQPbKWoDyvFe1I6ly2u1Gvrp+2Ek6A6cFqS2M4alzV838u+sf05qlTxMlexO8yWnB7
        B2ns3SNcJ1qeBbWiBJgeDB3zmt6Odarxu7uB/QNinNDxym248tnHJ9AIxOHw3Z2Q0gpQayAJ4z2EkAag8th0mXunS+GbLihhl504d+f7KFRq+MOBCr7KEPD2
        BfCMzTh+QhU/HdAP2yZkWCecP6BWVFufLg97gLZohKunQ4MGK2EF1EBONGQZlU8D6IdtBTKsZ5yfoIY/OFTw1QgBbw8Az5iH4620/wAfGq2Ououy7X4AoQaO
        PiEvE0YsiBfsDtZlnxBh63KWWBpREeUkUQfoY639FWiSFSq5ktgIb9+cHH2qbyogole5XcXblc8LInqW29VL3i6i+h+TKLdruBuJt5Tbtdx1fTsnFmQ9as5b
        V5Vy9Epu8uIgTjSwdjX3PsbW0i19A8iFMmjfJQiqtojJhc5BIjX/kXs435nXGd8pOuPboDO+NTrjO0FnYByW9PhAHmaPlu5/NUNt9AWRh0TQzY1KcOBLfMbx
        hs+yJoeyHV2qW9cE12aBN3LyGtQHwz/NaEtrDhrqqgTTb8rZjymFoACfdQTMGm/oZDeor4bPoouxkMSFN7D3Fnkk6t27mWz/VbRCpXwfw+vbuUE8n4Xve3G8
        nsw44/GmvdQz3sPrirT3vgVQjcg0ZRW8jpOTKLq/78SFtYlqZ3PyN062olxmu3cUBH3fsVtSC2+UajXfV+TYL6wDVBBJVcHtsgmkSE8hJ4llYWVIfqDOSRU1
        ZKETEtZC5T9QJ9SQmUaoIVONUEMmGqGGjDVCDRlphBoy1GjXjRoy0Ag1pK8TEtZMeT9Qe9SQrkaoIR2NUEPaGqGGtDRCDWlqhBo/Q8UVSJMGjwtyTHQ/UtGc
        XC8v2TULPN3KmOh9EjsWg9ee1FKyik6IN7BGP7WAJnnE2uNdTHQeSNyioR2aU3E7eIplLrXCAT0TeAtPFsox4Cnf1eQy4P18VWBGzO0dKYAS477cI4m421Sn
        7PZR06enuv8cT4MLHi1L/h2gNt9R2n/hPlv08hDuFIishbB0ysJDlMEghDdYMJU0ohWSTpNLQbFSJuTMVtwGz0pQhkZogYGw/315hSqEElkG1SJkRbIYJbJm
        MoGzTdZ6m3nLkM2yK7u2mIwEQ1YoYBmpXDYUyOZjVihogteyqWi/0Lnh9DCz9opmG8eYrI1hH2k2SWzjgoWv6Z7zL0LTf3TXAcbpZ22ueHg7nSvde/V02el1
        kaaJvLRPFi/WoBxDxNNAqDwNP+SzoENeLkK5GE9YImtAO7JaATSLCbV3AHe3zJmzjRHbGG0to762hmWgmEvZ0dlBgHqC00434ocrDEPSECP6tCBnkc/F41a5
        m5N9yk95EQqVuJiK0wZIla43kI+OhyqNDVhlIxnMnq6zELVKfpF7oZRYYrYXEIoi9ukiW56vKmpSIPnLdBbAwd+KQN5+Csa2I67Pedgq9ZZp+pWgMzSaaEMi
        Wt8oerCMo51LyyqskMVJyrbNnaSoXKQbHytk8VuroE3/5zPCJoga4vMWP3x+EanWrtQuXRVlNiLnlYGctOsDonRj/CBUzv7gvldawzHqpF3yaXf9Ygpb3sCn
        Jj/S1Cc0hTg0gWhpYlOe8AT6wQzj1VHJXi1B+a2PAbSNsUox5dKLUR0NlYbJ/34I399EUEbSVPOa0DUhIhSovwLVOF3XaC8mae6W5DqTNGnV+Rea9wvnCJAH
        1rNIMlF/cBGv3vqpoZ2h3sdZRXEInBkbt4/BWmnPk5Z+YFG3sTqeKy+PHeJe2btQaeSZjy2uTCjF3YKymtp6LkY7g81+Hn1cnKYRMguAoWIMieJhMrGwOYVL
        719ocQolInz4mEqgbOWzKJYI788uDH086ReD6Tq4unB1FirdggjDzOB859X+2RlmjR/qrduVrtVWsGLwT+HgSg==
      wal/000000040000000000000008: |
        G2fFIxHCxgGAJLy5gB17wd0iyoeVyVGUL9KpBH+RYB4yXhfRBAM6lE6hywSc//fcuERdYn+EJLOtD8/P6Z/7PPoiJATNI1SgRkRpx1K3rVQGIU0hLZESqH5q
        OqGKVKjMhJkpXYunQuurfBR2DsMwDMMwDMPwGIZhGB7DMDyG4fEYhscw7PCd1o9sN3G7FGcph1FyRO0RJnXxIOmmPUCtYquuNorkSnLbLOYI4BF+0QF+PUKo
        2cZC7tyGPmqarabsSgxJ2/lPWYIgeBwYMjxPf/ip/8zu27nwZqmmFpAAlUZrWOr7WwvYt0wA06lVs65roWjGAxbgAAX+31/9N33Fyn/NOGkwfmf/XU8oRouR
        lc5htuJRt8Oh+lZCPFaipALer5P4w5sG1gu6gplIsOaFCtb4GA71wOn+by21s8EJbfPKCcuCAmEYnLr5c7cZuKR7m+QdhOmoGCyiQtU6QOGCZVRMkkDoyrrq
        CtUK2Vflakz9/9b61NW/3zI7litk/1s13QsBHhkgIXOmqud1gEgBOqD+DW9okVzCbmVshFFxbiqqZl2EXKK0oRmzh0GICkNoiPp5FJ5P1vzPuUG77LNsqUJK
        49IYKaV8jEKFLv/9veZ7DgwAAAIO/7t0ddPlE5/7OwAQSEARgCQFrKoDDwAwAMX//d7uO5QFQOY+D2aKg+WZek26kK2JrVhW8p7w6wS4l6wNrgqvXLyedT9P
        AwAAOwAAqIDkRxoBqIxuy+8zQd+r+mXjWQo4kpyhVsFKnfm3ALy10P1W37wMy5cZjcBKxySeeu8+XyFzAktJZ7wMmM/JRpbEHwt8BggAcAzA+fX9LmiAs+bD
        FL0+B7AArHKABgAAE+6tIVOmEA5TLRQkRgKAz5rLUNdchnlPl0FqLkPX0TJEbUQayfgKR2Q/XWLQzKvyZM7xulks//YIFORbsgvPmppII2kiYyg9AHDXZXFb
        dq+9S8WgdbZWLXvIemp7Ld+wheUv9SlCUZAvtzz2AOBSeFaqLYlFI3XEVqZlB1F3aN1ygik009fqeXL7IA9QAAVccZOKgvrZlqd2aVyWSTMijWToFM0R2Spd
        SQyaKVMlT+ZwXnazWH7KQwLFAEA+25y6zeaR0rXp9/1EAQBAAwBoDAIPyExoZQC2FAAASQag2QoDNZuam0j3uHlHIZmXHIjW+qTDv06iHBut42XAK0n4qfkn
        k7LhUVwWR2/D5Ly4wwsrAfqRdE+eZx4OP5jcPPI/6iHqMvWQPvfUMqFpKpkS0iE0/lKoP8uVJ82faxjJLU9tqXdhwMGSV8onODsgVwiA/bvm6V14Jgmzr5jS
        Lq3vFZ4oe6fRPatPuseZeh08tsPjK2H0odXH03Wp/UE/1EefHpmQ/gCve5gkrPevPoIzsnt0rp7EGXRXesKl6M70uNPrjvSY0+n2tNlpdRtH9tuuHMZsnUvX
        aXTL6mGcqJvTQ06tm9Imp9KNNO76SgNmw5x2Sl2/2gA0hHU3nZqDP6ZRAwfeukOg+N+DyS8vSe6D9LVa97t97jqrS6Zw13WV7nV73EVWFFO4i1qjde4hlyRR
        TOGSWqUPugdcO/FiCteuMb3f7XatRIopXKtW6q5kGWRlmbnbye9QhEum7HW/a4XucNv5EYolxVS67kcN6Ta31X1NsJjCfa1lusVtdp9SWkzhPtUS3eQ2uvdZ
        VEzh3teFusGtd28yv5jCvanFus7Vupe5t5jCvaz36P/cWvccc4op3HM6W9e41e4JZhZTuCd0hq5yK91JphVTuJM6VVckyyArU8xdDUegmFQyZa87ohO12iVO
        6vW7GP91gYSr13Fa5Za7PTomXe726GiNu5jbrSPTmNutfo26iNuqRWnEbdW7tNItc+t1eLrMrddCXerCbrV607BbrR6tcOUuoa603CXUqUtcyEXUnoZcRG26
        2AVduRakQVeuw7TMBVxAh6QBF9DBWupKzhbQ80lLmA/IK5OqXl1ZaJ4MdIuYA+kD6qc+dVjx761WsKW/CwP6fdXKALadK3Y0d9WeLjMh3WKvFjBkJSphzrGA
        LglDR2syDGAukyk5my6arYMYuBI1D7OOBfRMIW+0JvmAjDKZkrNpounaH8tK1DxMOxbQTULuaE36AVLLZErOpooaVSJrJWoeGo4F9BQhe7QmZtD1smqWsymi
        Os3AtBKVUHssoGuEtNGapAPEMpmSs8miajWiX4mah6pjAV0ppIzWxAC6QlYNcjZJVK5a1CtRCWXHArogiKM10YDOy4mG/6D5ngUDABIEAFiEeJwsEyGdy4cq
        ka1EZQvrwqAzIB+tVxQovapIlwmQTtmrAuxKVELyyJcAdqb/w4/iB77IaD955Yfz9v+NoPrfEh9R7PAW4DeygVcVO1BxAxUzUPECFStQcQIVI1DxARUbUHEB
        FRPwEA9QsQAVB1AxANX8X03/1exfTf7V3F9N/Q/N/NXEX8371bRfzfrVpP/XNef//Z86/Q9UiP8uLEuf5pbCLaO0Ef7cPI0NJAGiuwk5t2HyPywkYSLFQ7op
        0coTs8zTl6HSMK9SrC4lJT2cT5edQivIuHnkUEmU8tFK5mi9kuUelpTJlFv5Cb2Geur8v2IyZ3HpEqcrQdeDnBgoHkGjZWpsBo5JA88R1Fq6oJuPx/QSVP+U
        MoHedzXFPaj6Ir9XzaCHsBKVdGHKpwtSLp2fsmlxyqTzUjq9N6XSe1KSzB2qFOGcY1Dq7Kuq5bukz0LViVjozKuivch1Boox7IoSpr80OZgfLoCMaTtdBrQL
        wzN1p8tZkYUn+MUp5sfA9sn5vCr4U+l0UsqkEwebBNIJKaPjLT8rV8bhAjBj7A2yMcRxzwnQfYzeShd9NMo4lkdgtGaUoJBTvm45p3PdcLJvJUoycst/iX/L
        zefuvvFKrrsQNEWV1isBpXdt/Q+iI9Ib7ngfXsX79JoTv3QbXBJNC1M29aVM4h2XU2zxuDDA/VIfxyAdi3M1OsZxHue8B+Uc9yDdzi9XgCtX3YOtTKbcSjOk
        W+cHF3f99PiEuS0oXoXnhtXytsqTDk25dEjKpoNTJh2U0ml+SiV543yKLQNdGDCgTI788Fhc/yvs8gbO+nGFAZzlcg/aWe5BuZx7EKTROi6AK73zo5tZ7Z2P
        HIU8NFUtnPXfY+2yivHtqow0M2XSjJRO01OSpO2sgi0mFwaklsmRPx2LM17h5yM4M3APzqXcg3X6ezDoRuvoAVeSbu1aXpfUxdlhVKNd46/BrURJxZRN1Smd
        qlIqVaYkUYz2FFvkLgyQlcmRXxyLExrLPI6/B+O4e9COvQflmHuQTkPHzkonoFOsds7HsyZRstpWnpwTAUR8rNwIqyrNUrEnXk3dmLRfuRBofVAQupR2g+37
        BlgIn+lxm/B0Bak7OiaT346QUvFEWg7lRhN/djTmuwamlD6cxw+m9wBvNuzPZ/vuU9f9s2poIYEIUl9fnxkAkFkKKNnaeZls8fwM4Xyq2k5+WF8f2nUgQwAg
        14S69MPOU8AFCigdBAKDkG5XTFf/SuvzrkksaD/SqCzBpMzSKOT6fnbP1y8JgMsCoKxRkKkF/URqJCr9QMl25nwk7/YMUqoFqVVKRSIoSV2WelIiVaTu79r/
        BNnd/+FnFgAgFnEAsX/514LA/CAlUipR6mVVk1RlqSYaKRTDGZf227Ica3b5JzqSJ2SKlcp+NUk6C4aOEyLZYsVaXHHa7i2eIu2mHF3DZaDewTm46nR7pf1I
        UFcldQFrri/K3SMgqBnx8MJTpP2QjCGrXtSMONTL2Rdj8XmrBUBHERv1XJykybIuTVZJdBQxKimV/WqS3Vn0oMOIjjr6HSQ9SVpAuvsBQFad6DCiVKcU1STb
        s+hATYjg0+yhwmR1ZheArRnHCSOqOdvWPu7+/BZzDqjcPUwOUPugP81OLe+uBBOLsdxKn/aT946OrZuOjiGrnvST3w77ifeFGw7pvU2f8IzH9Mcbr1hoxKWP
        6K/VO4XfDrxDx+/9Sqi4UyP07uziZtz6TXTLDv8Bbe1iTVv91Z5BKBiQDloWwUOxLDDZkyTtsB6lcQCpNmgxX4MBgCRJJIcUEBTDDHJVszOYhKRE0JSSbWmZ
        qoi0e6QNLAgZaxIYOjh9AHQGKrIjNWfGL5tp4cJYKtVpePoGbdimhTHOutHc3RV07JfBvKPIGmZb6iSZ/0e4kD8xhHaVZbnZRvSOXjox+PafuLgRTs2SQrFQ
        dWPLVDIVd81/Bsda/0E3iXl0YO6q04pbU6a+qNaUh83G7FzThhCqTTkFv66K8Z0H8z2L+WQjweSjqtu9JSqyZDkxuOnuTbsrpVW8HBud0TbD4HX0eeD0gysO
        IjqimCNAKa7fbaL4lN++OC547jlqGtdZ5eKc3doJmyzWUnIULP5zRy/EwF2Mgt4/h03VTIEzFtKllUo/kXyUzs4BZXWg9fOyEJ22gtjF2jlKJ7gW8FKEZPC2
        ARwEB1F/mwELwK8IK/OYFYrx1K+47K8X8K3rR7VUmDe8Rq1d55w9LodP7VnptLflXTGuzVLsnvUC05NHVob8zb0kzbfV1SGKSqu8ey0PS0/xfIDh6ZDA0hz7
        5xfY34rYunUiPE7Ez7SGaIl5saTz8SvnL1nm0CeYsb/iRqvllfYIz9GJbeGL2MWaOWoc73+uo8iSF4pTpS3/dEwFrJ0d1i+st/5ygwZeYtsatTfnzj3vw5LT
        j76GNXW71/8l/rGWRZfLfOxaF32cpJtP/Om5qzTFfhuf/YfbDLL2713BOWR726zhrB9iLCI5QEgFsmnMvKeBm39jq6cVnHdUE2Yjaoc0eNG2b7cV866ZJFgx
        f0jYEav2oOpFgLiMovwOXR82XB0yRGkiVQhY8tVN0AbQteEi8qdUiL6f3hr/uxzgj3iG+2AW+423wvG55j++jf4ezuKa12J6AhluN/KLmqgkXQhnwul8rnWY
        7TT/xwDt5pQFxXI23wnZaPu9lo8By2vmacHCnFEtZKxyEkImjaG9uEU+g0f+ymeWKWnwSojq9Zyc0+aBv10mVzWqB3r1cXXH8yyO3t5KqvHCB7/NBJQtYG46
        rHqp49zxSWBYzMrPbIuf5mdX8VZMRyypDjZXZbOA1AOkVo/aLrI/4ZIK0hH1k6QNal75tIjpIyedwpbrzw/F6NwzRvVXLBNqRpfXWeOj6OnASuNhT2xobPFY
        +Shc4XfJbPgnXA8zxGE+k4qrm0suDLwgnpC2yb9MNBPE6MtzPO69Jz2uA/MJ4NKLClQ3V/ySerj21Orq3IcUCBgVsxcpNeftjbYj9Vo2VouqoZ/SOkMMiiKF
        7twI5cbmJON0unH1fVTETiSPz/LAiYrZTukdT3VaoGroj6Pz78lGGhSqRLLxSXtbfE35kOVonQItQ4Kmxy6Tri3/r5BUSpM61VyyrFhUuulKSkUcQFy6MuIt
        AUYtzQfiTbsbO5tJxum+xm5GYcRpuo5m+rYveOq3E2ptaOdtUahALOhs/e3Oo0KO1j+gcsTEHfzVHfaGHra0xfGKFuEm2qVHSxAdtxd7wnBl4MfJXj5ans8r
        bqjO0nVVWCcahRA1qs3e8nmbwkLXGoMWIxKfcV84EvjEZSLT7303bC8IPV53lp/fxUuCnTOnW+fMvNA1oZnu6Dq+Zfu4t8xf5V+m+C/7zLQKvdJ24StoCO7y
        P72GbDg65r0jsO5/4t4hTZo8qkG9eg85YL/97rfXHnvc4yEPetCdnft7vbslUirf7VrX7PqUnZIdbulsb35p2UZK3VZI/Iac2mzGZXWb1pDvNtLcJ47qwA9D
        59MUS+/SVJ5I/NQc+UO92HdpkZblPo6Dr8AgwdAChKfTZtfmPFhY/klq7RLT59idbqfH7nMDAPJxtSEHiay9b5qbAjUVKN2aAdVNEk4xosFAJnZooZTbEEAC
        WaxIrgZFJL5bKa6LBFsExXYRH+UnBCX/KLiQyU7BMs3LRaWY5XWDx7A4PR1CHBqoZG4zimOo2AIAh7zZ1wnRDXiEBLt0BQAszkr3lq5/lqsWZ6Z7e3w/N3Wf
        S0j3jjbXIk+6/9daumZ5TBm35tB3I2FwDvu93Rta+kDaimK1IVDyMSwy0OwjxDyeXQwn8gfpOKNzQC2rjjFYuKkJuQ+Xw2W1ER1lLRb+j6DDOtEocxZpRTTK
        mCVa0XHC4+nLXUIxeDkOM/9qRVe/0R7qSatP5keYANGVv0KDd20Oj7XGO/PRYVr/Ky7ThrAppTP95IcC5p+PLNz/oKOsCYso1IxS1fl8A9gnSH370YZLTzyu
        LSPZapuE3L/L57W5zYzl5V/CD4wZeYEGX/xYHJziCeJAvefUBx1FOtX9RkIvfVnxKDhvmSB4dQesVh/UTo8fhM1hpJEnbBYoTg9hM+jUL9V0I/llqwGd0MKi
        V/E2KAIsv0j3+pFQxbCw6JT8kWHKq2EtCzqMFOG0h6Hus8BfO20enx0juTxhM5jKXPWzmA2tS9i06kzIhyeQPoRNqY54XozaJyyiqGkQcQDxBqpx+UPcteff
        6s0Oh93nQU0jWe0J8kDGE/+WHwikPUEeSHlOfVAjIuH8VT7tPg/stNu9Vu8uAK9nE3phx+J4gKPj/+iH43Zkl6ZQXhDvC9EeHC2F33o7mntBx8+jMUXpv3+F
        4rO9vbCvzD1cVp2Q85CEJD+ITfJD1e0dyhnXHZP/trG3G24HoFuKwMlMibXk/5Z5rcAlrvINbNMRP6KI6Ey5QIEAaEsBRgUgEqd+lQEtBFAKE6wF6atDC9oH
        TugBuxpA3tp/mksmCvv2kQlzdkOS6E+H76zKoCpicaidQEDOMjtHE9j41L0Gqrng9rG7hYjFI4qSXgWRtkUtJvAi1wqyV1BI1JPE7NwvwxH7HPvfr6nliUxG
        g8Y5ENAJs7OtCSQzzM7aF3LZQTL9GG4sl5Ff3ZS+YRaLMlxl+BLzU6YqWMzne1wmoTdn3E8dp/TFqb+Y2sHBs9TybEBGcdsbMIZNqxCymc6FIsv8Kdx47dW0
        LSCE89a26o3J/tg5oxeON+aC4QgITg1eWy9Mma7Peuoo7T4TkmIiDuYJpEICjyiqxYWhKc3mNwwS8yxEsECy/OTGBw4haauSJWy2kwUlYrSJVpfhsKS65yoT
        UaFKCeFlBjVDum0l1bzLqvmbasnroWVcxkE9qlj89bnb5w17PJSKMq1wFJWvxqJOV8XFPqrHPwiSIzu3KmvUMk3FlgHR6yp4xWBfS8NcBob5coQZTHdNdXgF
        g2CnboYJm4uIOFBwAxb3Es0jr+y5fDLqi3pDupriE+8L2p6KnNrGdwXjB4lNb82soWJjabnJuEqy5bPDoBg0s765zbuDeXODQZZnPjjesQ0z21T1UFbi9Ovj
        Lm78S3wr3ezQSmFT+PooZexlM84sN2UrpiPbjDZaNfvA6m2Xn2h3fuBjDZHWtXMNpMVW0tWu4VmSEm1e/rz2MFFPZyEqFqu2YUe8xubFgE6CodJGyfVm+04n
        VZtzDtPmtS9ycxrDwpyWNKm0EXXw4iE9iTgL8sY41YcGusXe2qNoXUz/MeaS0hL7ccERrZ4iBYeX5kuFSxWXUK0Zw2snWjdMn7rpsyrVFdv+E6T+N2t8opIV
        lvEMW8EO4lt++L+FXHX7vbLj8tbO1Vul8eNzh57NtdxTb/W3BcutzIPtwJzbRn58531ItotVRoY33u6ATk/ptFkpKyXuQMbuqBsTGKippicHZxxGRFue3OHJ
        +S5kyvRSJBv1dcISdULpV6sHa1IxsmT0Rrw/dZ7YthgU1EE1oF6ayc779B/UYrEtzT4q/kMzRXa+bdw6sbvYVVLdNnfyplwQO00OHoyD75zwywf6r50bL2pu
        jFPePfuNll/8mwHP7Da36+nL7pJ3lj8lJotf41pD2GbzGk+J5wYVusVzjJs/t2bXhnND8yUUxpaY1jxGH7wQi4ZKzos7wsG3jj//S1gmn/7mfWpJKGhm7p9I
        afiPl7CXKUNYJrPMqY7+PUyVs/pO4GxKXPn6T8K42Bvp62nyoyAOpuWITTE/v7jKaUbrF3lzHP086F/owe7BEV1rmG2mTKNVt37z0Z8lWuPSjrHU1a9MuV0I
        F8+lx7qGyA9DOmH1674wEioFcw1rZpZpf5Lib19J2K5dX7LljeXrHG1IYjestUepw2qwZkwPGTofDzP9Jc8vqRC/slJBsPNtzHIlWPo6/6oNEEXVppKqZInT
        0QTpqrNUIGEFhLXNqFjhzmJkqKLS0Oh6MojSBAU1xpHviJXtGBASWdtRPMQUCk5yn5MRUTFaWPs2ud5IuwQCxg6qBgI5DAcn2dga1T75tUFaqBCc+fVIwCTT
        cYtG5Gcyp1JSnHTerbhgpLeNlkNqVRZ+iDni0Mye75lvBtxEN6NvNlcG3Ii49pjnUNQZZy7bGjUsqKmPWz8pyMl3eBaP4NmkT5KKwtbCsQTEMMZhasQwRnAb
        dhu0Sd5ACIgHGKgajJ5x2sWrIFuB1vD2pxVwCCiKXk8txCS7OtODmOPcwOIZ7CcF/+ekC+6QgJB9CONzK/mLB6bexBxKNiG+YMhTR51ZrX9d1QCiwnVOPSQX
        IQvwYhKj10/GhgSYCTEO1AXIPkDq8wBuijaHK+d7gKe9mXbuoXQIUcL55ahfkxjAWkHf+AnHy2IXh9DlPpcLYofJvrgz79j5jrFidxS7ys3mc3zwvFB2A90x
        d7LKTxY6uEscg9acPD3bjJPvCFTF08Wn7go9LdndJ8TTg1ziacbFn36u7M6GnxQf3jx99elusZ1x8+1PrfxD7Ck+Tejxmr+2e8Qu5h2P6eudL4vJ4lzr9L7b
        KyaZZ718cn+d2F58hthelLvPnPfx7SeWiWeKR+hnp2/0kVmrDxlp+nG244WJYvf8pzHqacI1UOu/kA/x6vxHVevrJ5FZGy7Tj4jxVfPvCx9VOFN3s5olJrbj
        0k6xs3i1Qfl9qPylrVl1Xz/tbR+LXfOZbnO5mvWn83ZdPSl2z3/EdGOt4tUqJgc3p92dkYSnmeLtVG84OzRfKloEHkUzlJUGfZ7OQ5de/xn+vgdGkx8/TnRr
        GeaXi+U1wYsPl8v+7cPrGl4oX/uj81JhxfYD25/CGM+Eh/NEL/rkBT3e3iw3zN1B9Y7fjWXSF6enRTtp8693SKyvUlOc7upwoHKMeZ/2JcnU+bVFcbX+QGOG
        1RAVcuBqYqabmuNVK9s4YA50XA6qp/gZcbj2QPrd1YgvpAhYsQHIK1BJMerh2pZPc/rbI06CD4eSm+So2lmevukvAsOtZCcBZdvkhu15OUHBANISj6Ktd812
        bDawMCAlccjbaleI+0ufWBATi6wtc06/jtNnauSJQWgzTjR9SnkibKLhL+4bdt4eBuXkqU4GEgXXvunXVTmpbvW6NSwR2PZVv6SJsbKNXEsYZqj2xeP8XxuY
        thlYWyin/2KNKYaQwiIReaJnvHDsKoKaUeuH4raXVpMyXaEVVSwVrrysB3FqjBammiJZiHwlGr6CikKNtNzLDSpZm+dJNb8W/Vjmtudfm1NRE+JFMSrqlAqq
        aTom3OcsGiqJKQy/xFqAkADBPWguITGABAhZA7CejPgQcRnodxPXLzNLFKwpv2TEzjuDoJc6emk8ed+8j40nNfJtzC+93Lja+o7L3Dh0drqlgRYz6u3mejUk
        r+STbFYJNptku2Rz+JFrZrf5meH5kEq8URBKhVbmDF2qh3DWLj0lTqQdDOAhji2XClWun6WP3ADh2nQHHQ5AK0VpMKryJAclG7ue1U5O/Nuf8bFKKVIXUS+o
        qpVBnc91JF4dEWiwLEEcRSqcIFQUfcFp1/4TOrcU7JYTPXSeo43oQ1RUGokFALcJcQRL6dZK4Y3ZMTVC3bqYlF+cT9o7SqLuOYVu100f122XH908Yo9Ej+1u
        /etppf7n9VQcDqHH4+F63nHIe8ZuEc9J9AR6f2dOWHTJKZzzeblzZUem/jryb5eaM5cjFrmEHtttm5tL0i+xyZlfe4hNXV869089eLdb1uNwcD1FbnnPkk+J
        FyR64oYL6tHNW6bNnluMpLHhrUddvJo9RWmY0zbrxkIt0VYymc8u6y1dX36W0u0u/zzl9EP5sy42sLib0bcW4DqnV7JSlNMu0szNRVskT6qUeNucrubVWuOX
        tLqA7e/NY21ed2cBP+gHb1qGz8Z1evnOrQ/HCujsX+u5/it2s+DK+ttcvm7hgt1a/pxv0LV9O8ReiabH+b3vhAMK+o9vJjJ89Qp/1v1vtiksk58bqaWhoLsz
        c/9HlKb92f5fUoYwrl1x2Oc/iPgotnvvlvPnA+/CIL8iACjzynBkpsqJ/+3uqkQ4UNh6aLbNvuhHlQVsD9SfvXemCU/1iJBWwohgHtffz06Mq/LGN4/X17CU
        2B3wXIynDwqtUFP43LBle8L4P9AuI1AVqLachBddoGaMm/7KHBJjIACkAyBqUEQfitBAkQhAXgtgtAFAAIDwEYUIAJAIgA1R7gXEBswwiatcK+RIgMrKGjeW
        tlIO3q1UBPfzaBWb4O7amOJ31Fs49cKdr7E+NCJ3Q9V+VAa46wQqVVOIEqAKHMH2D1gbZo8N2BPz4MyaO7rbzZUx5crN5oLK1ezKKJMN8kyDVrv8mLdjulG5
        KldLy9sfzUO04s+3uLJ7aVVQsyAjJrw8Ga1Z3PbUASmUX86lq15jtbs2HI0SV1vWSykutM7GGxaTw1HBuwMLUOZK5VR5u3sGeLXZjLRclH/k3KYfqkj5B8vo
        9xu/p8WM7+zm79SSf/W/9U7zr8Ee3VFQOTPhC+kVZGww5Vw3LafG7hptNi903ShTSqgURyFmWxtJg1bM5IYRrPCtG07zPZRSDjdOhcR9zHE2Sh1UylcPBxwV
        U7wr/RkxOhwbo2l9PZJQaByCLj1Ovpk0cxqbz1O7J3iUDlzQ+mgcQNCxyImuua6FeZV+6JdFz/dxQHyKswtP+cSnBJ9LfMakswtHnI6cKmbkubHKJCSzjRiz
        vP7AI+WhO2IOb6S0+Wi+rk3wGcp1PKR2z4clsSeN/o7qsZsPOGxC122PjeuiH2G7Zl28odusH0LEbvXsi0d/6dBHcxkuTFxv3/SumxMnUuframasU2B7M2aN
        M91ATUSVyHa2T9osNfP38/pm4aGYVVPSH1jhWew4VQwMlJ1BZ1XdEIhahYh8OIlXQdT/09Z/yaucxVry6nLy2apZB8/5LDN9xnW2HuMluK0eIk+uphe4vU6i
        zn35nqeItnrKMLs5K5ZObg3/UdaP/eAxF6OnmvLUtf60i+TIzEubvxxBZ07/pWhrc9mX7TnFGttzUFr/ij0/Mfd3hneNWH2x3Y4jSO7T0rQztitfKIzVOij2
        4rUj6/ETZ1BhfNK2pLFf6h+LCi8KG9H3bp1Xi37JP5E6fe2SVfmZO+TrqnD0miKN6lVZ19Z9QCIAQF4H4ajvR0dL+Pr/BE14H1B8CflhIqkYWexopXbq1trS
        dz73HeO3jjXR6Drzd6q1xFWbv+4jY8mUE2329cWGcGeUehTuZnc93V7NuPKCGfiDB7rvcBsI7mafefpU+uH6pdQvbf2oWumFui3N20fPtL3x7CdOmd/bzX2g
        8HTbCpQVu/AeTgFn4k9LpEUvq7gWvaziWvSyimvRyyquRS+ruBa9rOJ9LZP3drvNTjvscLNtttrqBpttsqlz7dqpDe6z689ThbsmX5HxadfJ4eXcViHy1YqL
        1sQ2skOC7Mm7Vp/PNTxhZ1QsHyhPLS/+DIMnyRAvFcjEaEGlBPfv8djcXt3AF8KmIw+ZDWCfeUHCViiDAfmASV2MkO2xqAhhyxXsz/vW6PeF1M4RjjNr2Q+M
        ZfL56LQfS8uELaiOc5l2CZtXOksxANYB0lNVgTAUNqd0OXYwrk+TF2P3L5P3pZW9oa35EDardFIefuwCVKJ1HTajdGaB2NZKwqaVUXZ95GNc5cUgq1K8lLKg
        CMpUEfsR5o9kgTP954Qds145ovsC8Ndul8frzAfMyLGbqrjjcwbQYfNKl/6Tb4/oThk/i4H6wLTmYUhe5MXIJC9hMxilyhM2jc7o3sQDbCwkYVPKyHBzKx0W
        UWgZSrn2VBQDr7ps3kO1QL0nIg/UeYI8UOsN0kCNN0gDRX8QBqq9QRqo8p3aoDBSqqDt+v7khnwvNu/rEX+Gw+F0ik7RH6q/dD1o2HJ08mIg9PbTrFeZ1iUi
        YcuUVvaUeQHFmlhEwhaUTrBNennCWiQJm88H5KcHY04eI06esFlitogDiN+j1RX5ky+ew2aYnPEPXsj8LV/Ul8npfLD2WdcVc4oXJn+lLBQiSpGIxHerMm+6
        aOX/to7RcRXPxw1sa8hY+eJt+JFEo/avuNplAUCal32xU0elfU1fbBRQzfKzlNNV+IJ2ITJLEsuBJ338y2j4EAIAwABs/3rynX1mFgDmAniAfJdAhkzbNB9D
        eNz/1SyvT111OA==
