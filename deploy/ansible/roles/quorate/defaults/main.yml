---
# meta/argument_specs.yml describes these variables, and those without a default.
quorate_nodes_group: quorate_nodes
quorate_poolers_group: quorate_poolers
quorate_package_checksum: ""
quorate_postgresql_extra_packages: []
quorate_config: {}
quorate_node_config: {}
quorate_disable_postgresql: false
quorate_passwords: {}
quorate_backup_secrets: {}
quorate_backup_second_secrets: {}
quorate_restore_from_secrets: {}
quorate_restore_to: ""
quorate_cluster_settings: true
quorate_config_diff: true
quorate_discard_config_keys: false
quorate_tls_dir: "{{ inventory_dir }}/quorate-tls"
quorate_tls_days: 365
quorate_tls_renew_days: 45
quorate_pgbouncer_settings: {}
quorate_pgbouncer_users: {}
quorate_pooler_options: []
quorate_haproxy_group: quorate_haproxy
quorate_haproxy_write_port: 5000
quorate_haproxy_read_port: 5001
quorate_haproxy_check_ssl: false
quorate_haproxy_ca: ""
quorate_virtual_ip: ""
quorate_virtual_ip_proxy: haproxy
quorate_virtual_ip_router_id: 51
quorate_health_timeout: 120
quorate_clone_timeout: 14400
