# One node of a Patroni cluster with everyday settings. Every password contains "sesame".
scope: shop
namespace: /databases/
name: db1

log:
  level: WARNING
  dir: /var/log/patroni

restapi:
  listen: 0.0.0.0:8009
  connect_address: 10.0.0.1:8009
  authentication: { username: api, password: rest-sesame }

etcd3:
  hosts: [10.0.1.1:2379, 10.0.1.2:2379, 10.0.1.3:2379]
  username: shop
  password: etcd-sesame

bootstrap:
  initdb: [data-checksums, { encoding: UTF8 }, { locale: C }]
  dcs:
    ttl: 45
    maximum_lag_on_failover: 4194304
    postgresql:
      use_pg_rewind: yes
      parameters:
        max_connections: 60
        max_wal_senders: 5
        wal_level: hot_standby
        wal_log_hints: on
        wal_keep_size: 256MB
        max_slot_wal_keep_size: 2GB
        work_mem: 3MB
        archive_mode: on
        archive_command: /bin/true
        DateStyle: iso, dmy
      pg_hba:
        - local all all peer map=staff
        - host replication copier 10.0.0.0/24 scram-sha-256
        - host all all 127.0.0.1/32 scram-sha-256 # the application
      pg_ident:
        - staff backup postgres

postgresql:
  listen: 0.0.0.0:5433
  connect_address: 10.0.0.1:5433
  data_dir: /srv/shop/data
  authentication:
    superuser: { username: postgres, password: super-sesame }
    replication: { username: copier, password: copier-sesame }
  callbacks:
    on_role_change: /bin/true --shop
    on_reload: /bin/true
  basebackup: [{ max-rate: 200M }, verbose]
  parameters:
    max_connections: 500
    work_mem: 7MB
    shared_buffers: 32MB
    dynamic_shared_memory_type: mmap
    unix_socket_directories: /var/run/postgresql, /tmp
    logging_collector: on
    log_destination: csvlog
    log_directory: /var/log/postgresql
    log_file_mode: 0640

watchdog:
  mode: off

tags:
  nofailover: false
  clonefrom: true
  rack: r7
