---
argument_specs:
  main:
    short_description: Install, extend, reconfigure or upgrade a Quorate cluster
    description: Run the role as root on all nodes, pooler hosts and HAProxy hosts of one cluster, in one play without C(serial).
    options:
      quorate_cluster:
        description: Name of the cluster.
        type: str
        required: true
      quorate_package:
        description: Quorate's .deb or .rpm, as a path on the controller or a URL. A higher version starts a rolling upgrade.
        type: str
        required: true
      quorate_package_checksum:
        description: Required with a URL. C(sha256:HEX), or C(sha256:URL) with the URL of a checksum file.
        type: str
        default: ""
      quorate_postgresql_version:
        description:
          - PostgreSQL version, in quotes. The hosts' package repositories must offer it. The RHEL family needs PGDG's.
          - With C("15"), a new host gets the newest minor release, and other hosts keep theirs.
          - With C("15.14"), all hosts get that release, in a rolling upgrade.
        type: str
        required: true
      quorate_postgresql_extra_packages:
        description: Further packages for the data nodes, such as extensions. They are installed but not upgraded.
        type: list
        elements: str
        default: []
      quorate_config:
        description:
          - Top-level keys of quorate.yaml; see docs/reference/configuration.md. C(policy) defaults to C(majority).
          - The role sets C(cluster), C(nodes), C(tls) and C(founded). C(--diff) and C(-v) print values of the file.
          - If C(backup) or C(restore_from) uses pgBackRest, the data nodes get it. Mount a C(repository.path) on them first.
          - C(masking) may be a list of maps with one key each, which run in that order. In a map, the entries without a
            role run first.
          - The nodes use the package's commit guard. With PostgreSQL 19, or if C(postgres.commit_guard) is C(true), the data
            nodes get a C compiler and the server headers, and build the module.
        type: dict
        default: {}
      quorate_node_config:
        description:
          - This host's keys under C(nodes) in quorate.yaml, such as C(labels), C(witness) or C(observer). Set it in the inventory.
          - C(host) defaults to C(ansible_host), or else to the inventory name.
        type: dict
        default: {}
      quorate_disable_postgresql:
        description:
          - Stop and mask an empty PostgreSQL service on a new node's port, such as Debian's cluster C(main). Its files are kept.
          - A server that has databases, tables, roles or clients is refused.
        type: bool
        default: false
      quorate_passwords:
        description:
          - Passwords under the keys C(superuser) and C(replication). Encrypt them with Ansible Vault.
          - A changed password is applied without restarting PostgreSQL. An omitted one is generated at bootstrap, or stays as it is.
        type: dict
        default: {}
      quorate_backup_secrets:
        description:
          - Contents of the files that C(backup) in I(quorate_config) needs. Encrypt them with Ansible Vault.
          - The keys are C(s3_key), C(s3_secret), C(s3_ca), C(passphrase), and C(config) for your own pgbackrest.conf.
          - The role writes them to /etc/quorate/secrets on the data nodes, and sets their paths in quorate.yaml.
        type: dict
        default: {}
      quorate_backup_second_secrets:
        description: The same for C(backup.second).
        type: dict
        default: {}
      quorate_restore_from_secrets:
        description: The same for C(restore_from).
        type: dict
        default: {}
      quorate_restore_to:
        description:
          - If no node has data, restores the cluster to this target, which is C(latest), a time with its zone, or an LSN.
          - It has no effect otherwise. Pass it with C(-e), because disks that are not mounted also look empty.
        type: str
        default: ""
      quorate_cluster_settings:
        description:
          - Store C(postgres.settings), C(hba) and C(ident) of I(quorate_config) as the cluster-wide settings.
          - Disable it to manage them with C(quorate config). Once a version is stored, the file's values have no effect.
        type: bool
        default: true
      quorate_config_diff:
        description: Whether C(--diff) prints quorate.yaml. Disable it if the file, which pooler hosts also get, has secrets.
        type: bool
        default: true
      quorate_discard_config_keys:
        description: Replace a hand-written quorate.yaml, and changes made with C(quorate config), even if the inventory lacks their values.
        type: bool
        default: false
      quorate_node_name:
        description: Name of this host's node. Set it in the inventory. Defaults to the inventory name.
        type: str
      quorate_nodes_group:
        description: Inventory group of the nodes.
        type: str
        default: quorate_nodes
      quorate_poolers_group:
        description: Inventory group of the hosts that get PgBouncer and the pooler agent.
        type: str
        default: quorate_poolers
      quorate_tls_dir:
        description:
          - Directory on the controller with the CA and all certificates, as C(quorate tls init) writes it.
          - Defaults to C(quorate-tls) next to the inventory. Its keys may be encrypted with Ansible Vault.
          - A renewal writes new keys unencrypted, and warns.
        type: path
      quorate_tls_days:
        description: Validity of new certificates, in days.
        type: int
        default: 365
      quorate_tls_renew_days:
        description: Renew a certificate that expires within this number of days.
        type: int
        default: 45
      quorate_pgbouncer_settings:
        description:
          - Settings for the section C([pgbouncer]), besides those that the agent needs. Other lines of the file are kept.
          - C(auth_user) needs PgBouncer 1.20 or later. C(auth_dbname) then defaults to C(postgres). With your own
            C(auth_query) or C(--databases), you must set it.
          - A new PgBouncer gets C(server_tls_sslmode = verify-full) and the cluster's CA, unless C(quorate_config) sets C(ssl)
            or C(ssl_cert_file). For one that is already in use, set that and C(server_tls_ca_file) here.
          - The role only reloads PgBouncer. After changing C(listen_addr) or C(listen_port), restart it yourself.
        type: dict
        default: {}
      quorate_pgbouncer_users:
        description:
          - Maps role names to passwords or SCRAM secrets. Unless empty, it replaces userlist.txt.
          - The roles are not created in PostgreSQL.
        type: dict
        default: {}
      quorate_pooler_options:
        description: Further arguments of C(quorate pooler), without spaces, such as C([--reads, shop_ro=shop]).
        type: list
        elements: str
        default: []
      quorate_haproxy_group:
        description: Inventory group of the hosts that get HAProxy. The role writes all of haproxy.cfg.
        type: str
        default: quorate_haproxy
      quorate_haproxy_write_port:
        description: HAProxy's port for the primary.
        type: int
        default: 5000
      quorate_haproxy_read_port:
        description: HAProxy's port for the standbys.
        type: int
        default: 5001
      quorate_haproxy_check_ssl:
        description: Whether HAProxy's health checks use HTTPS. Running nodes must serve it already, see docs/security/tls.md#https-on-the-health-port.
        type: bool
        default: false
      quorate_haproxy_ca:
        description: CA certificates in PEM format that HAProxy trusts besides the cluster's. Needed with C(http.cert).
        type: str
        default: ""
      quorate_virtual_ip:
        description:
          - An unused IPv4 address with its subnet's prefix length, such as C(10.0.0.100/24), for keepalived to assign.
          - The role writes all of keepalived.conf. See docs/connecting/haproxy.md#virtual-ip-address-with-keepalived.
        type: str
        default: ""
      quorate_virtual_ip_proxy:
        description: Which hosts share the address. At least two are needed. PgBouncer's C(listen_addr) must be C(*).
        type: str
        choices: [haproxy, pooler]
        default: haproxy
      quorate_virtual_ip_router_id:
        description: VRRP router ID, from 1 to 255. It must be unique in the subnet.
        type: int
        default: 51
      quorate_virtual_ip_host_address:
        description: This host's own IP address in that subnet. Set it in the inventory. Defaults to the node's C(host), or C(ansible_host).
        type: str
      quorate_health_timeout:
        description: Time to wait for a healthy cluster after each step, in seconds.
        type: int
        default: 120
      quorate_clone_timeout:
        description: Time to wait while a node is cloning, and for a restore, in seconds.
        type: int
        default: 14400
