---
# Values derived from the inventory. None depends on another host's facts, so --limit does not change them.
quorate_node_hosts: "{{ groups[quorate_nodes_group] | default([]) }}"
quorate_pooler_hosts: "{{ groups[quorate_poolers_group] | default([]) }}"
quorate_is_node: "{{ inventory_hostname in quorate_node_hosts }}"
quorate_is_pooler: "{{ inventory_hostname in quorate_pooler_hosts }}"
quorate_is_witness: "{{ quorate_node_config.witness | default(false) | bool }}"
quorate_has_postgresql: "{{ quorate_is_node and not quorate_is_witness }}"
quorate_name: "{{ quorate_node_name | default(inventory_hostname) }}"
quorate_play_nodes: "{{ quorate_node_hosts | select('in', ansible_play_batch) | list }}"
quorate_play_poolers: "{{ quorate_pooler_hosts | select('in', ansible_play_batch) | list }}"

quorate_package_is_url: "{{ '://' in quorate_package }}"
quorate_format: "{{ (quorate_package | urlsplit('path') | splitext)[1][1:] }}"
quorate_staged_package: /var/cache/quorate.{{ quorate_format }}
quorate_major: "{{ (quorate_postgresql_version | string).partition('.')[0] }}"
quorate_platform: "{{ quorate_platforms[quorate_format] }}"
quorate_platforms:
  deb:
    bin_dir: /usr/lib/postgresql/{{ quorate_major }}/bin
    packages: ["postgresql-{{ quorate_major }}", "postgresql-client-{{ quorate_major }}"]
    headers: postgresql-server-dev-{{ quorate_major }}
    compiler: [gcc, libc6-dev, make]
    version_suffix: "={{ quorate_postgresql_version }}-*"
    pgbouncer_user: postgres
    pgbouncer_socket_dir: /var/run/postgresql
  rpm:
    bin_dir: /usr/pgsql-{{ quorate_major }}/bin
    packages: ["postgresql{{ quorate_major }}-server", "postgresql{{ quorate_major }}-contrib"]
    headers: postgresql{{ quorate_major }}-devel
    compiler: [gcc, make, redhat-rpm-config]
    version_suffix: "-{{ quorate_postgresql_version }}"
    pgbouncer_user: pgbouncer
    pgbouncer_socket_dir: /run/pgbouncer

# On a node, the agent needs a directory of its own, because it must not use the node's certificate.
quorate_pooler_dir: /etc/quorate{{ '/pooler' if quorate_is_node else '' }}
quorate_pgbouncer_all_settings: >-
  {{ quorate_pgbouncer_required_settings
     | combine({'ignore_startup_parameters': quorate_pgbouncer_ignored | unique | join(',')},
               quorate_pgbouncer_tls_settings if quorate_pgbouncer_verifies else {}, quorate_pgbouncer_settings) }}
quorate_pgbouncer_tls_settings:
  server_tls_sslmode: verify-full
  server_tls_ca_file: "{{ quorate_pooler_dir }}/tls/ca.crt"
# These settings apply to all servers, so they could lock out the clients of a PgBouncer that is already in use.
quorate_pgbouncer_verifies: >-
  {{ not quorate_host.pooler.running and not quorate_host.pooler.has_server_settings
     and quorate_pooler_options | join(' ') is not search('--from|--target-config')
     and quorate_config.postgres | default({}) | to_json is not search('"ssl(_cert_file)?"|hostnossl') }}
# Clients may depend on the parameters that pgbouncer.ini already lists.
quorate_pgbouncer_ignored: >-
  {{ quorate_host.pooler.ignored_parameters + [quorate_pgbouncer_required_settings.ignore_startup_parameters] }}
quorate_pgbouncer_required_settings:
  # BEGIN generate:reference
  pool_mode: transaction
  server_check_delay: 0
  server_login_retry: 0.1
  server_connect_timeout: 3
  query_wait_timeout: 60
  tcp_keepalive: 1
  tcp_keepidle: 2
  tcp_keepintvl: 1
  tcp_keepcnt: 3
  ignore_startup_parameters: extra_float_digits
  # END generate:reference
  unix_socket_dir: "{{ quorate_platform.pgbouncer_socket_dir }}"
quorate_pooler_arguments: >-
  {{ ['--config', quorate_pooler_dir ~ '/quorate.yaml', '--name', inventory_hostname,
      '--console', quorate_pgbouncer_all_settings.unix_socket_dir,
      '--port', quorate_pgbouncer_all_settings.listen_port | default(6432) | string] + quorate_pooler_options }}

quorate_managed_header: "# Managed by Ansible. The next run of the role quorate overwrites changes."
quorate_proxy_services:
  haproxy: { config: /etc/haproxy/haproxy.cfg, deb: [haproxy], validate: /usr/sbin/haproxy -c -f %s }
  # keepalived 2.2.7 ends its --config-test with SIGTERM for this valid file.
  keepalived: { config: /etc/keepalived/keepalived.conf, deb: [keepalived, curl] }
quorate_endpoints: >-
  {%- set endpoints = [] -%}
  {%- for id, keys in quorate_members.items() -%}
  {%- set node = quorate_config | combine(keys, recursive=true) -%}
  {%- set _ = endpoints.append({
        'id': id, 'host': '[' ~ node.host ~ ']' if ':' in node.host else node.host,
        'port': node.postgres.port | default(5432), 'http_port': node.http.port | default(8008),
        'https': node.http.https | default('disabled'), 'has_http_cert': node.http.cert is defined,
        'region': node.labels.region | default(''), 'detect': node.timings.detect | default('1500ms', true),
        'witness': node.witness | default(false) | bool, 'observer': node.observer | default(false) | bool}) -%}
  {%- endfor -%}
  {{ endpoints }}
quorate_haproxy_hosts: "{{ groups[quorate_haproxy_group] | default([]) }}"
quorate_is_haproxy: "{{ inventory_hostname in quorate_haproxy_hosts }}"
quorate_haproxy_servers: "{{ quorate_endpoints | rejectattr('witness') | list }}"
quorate_haproxy_connects_slowly: >-
  {{ quorate_haproxy_check_ssl | bool or quorate_haproxy_servers | map(attribute='region') | unique | list | length > 1 }}
# The longest of all members. Only the nodes can resolve ${NAME}, so it counts as 5 s, unless it names a default.
quorate_detect_ms: >-
  {%- set unit_ms = {'ms': 1, 'mil': 1, 's': 1000, 'm': 60000, 'h': 3600000} -%}
  {%- set values = [] -%}
  {%- for node in quorate_endpoints -%}
  {%- set found = node.detect | lower | regex_findall('(?:^|:-) *([0-9.]+) *(ms|mil|s|m|h)') -%}
  {%- set _ = values.append(found[0][0] | float * unit_ms[found[0][1]] if found | length > 0 else 5000) -%}
  {%- endfor -%}
  {{ values | max | round | int }}
# With --check, the CA of a new cluster does not exist.
quorate_haproxy_all_cas: |
  {{ lookup('ansible.builtin.file', quorate_issued.dir ~ '/ca.crt', errors='ignore' if ansible_check_mode else 'strict') or '' }}
  {{ quorate_haproxy_ca }}
# The name changes haproxy.cfg whenever the content changes, which causes a reload.
quorate_haproxy_ca_file: /etc/haproxy/quorate-ca-{{ (quorate_haproxy_all_cas | hash('sha256'))[:12] }}.crt
quorate_virtual_ip_hosts: "{{ quorate_haproxy_hosts if quorate_virtual_ip_proxy == 'haproxy' else quorate_pooler_hosts }}"
quorate_has_virtual_ip: "{{ quorate_virtual_ip != '' and inventory_hostname in quorate_virtual_ip_hosts }}"
quorate_virtual_ip_bare: "{{ quorate_virtual_ip.partition('/')[0] }}"
quorate_virtual_ip_port: >-
  {{ quorate_haproxy_write_port if quorate_virtual_ip_proxy == 'haproxy' else quorate_pgbouncer_settings.listen_port | default(6432) }}
quorate_virtual_ip_addresses: >-
  {%- set addresses = {} -%}
  {%- for host in quorate_virtual_ip_hosts -%}
  {%- set _ = addresses.update({host: hostvars[host].quorate_virtual_ip_host_address
        | default(hostvars[host].quorate_node_config.host) | default(hostvars[host].ansible_host) | default(host)}) -%}
  {%- endfor -%}
  {{ addresses }}
quorate_virtual_ip_peers: >-
  {{ quorate_virtual_ip_hosts | reject('eq', inventory_hostname) | map('extract', quorate_virtual_ip_addresses) | list }}
quorate_virtual_ip_sidecars: >-
  {%- set members = quorate_endpoints | rejectattr('observer') | list -%}
  {{ members | map(attribute='host') | zip(members | map(attribute='http_port')) | map('join', ':') | list }}

quorate_repositories: >-
  {{ ['backup', 'restore_from'] | select('in', quorate_config) | map('extract', quorate_config) | list
     + ([quorate_config.backup.second] if quorate_config.backup.second is defined else []) }}
quorate_commit_guard: "{{ quorate_merged_config.postgres.commit_guard | default('auto') | lower }}"
# The default and `auto` use the package's module, which exists up to PostgreSQL 18.
quorate_builds_commit_guard: >-
  {{ quorate_has_postgresql and (quorate_postgresql_version | string | regex_replace('[.].*', '') | int > 18
     if quorate_commit_guard == 'auto' else quorate_commit_guard | bool) }}
quorate_versioned_packages: "{{ quorate_platform.packages + ([quorate_platform.headers] if quorate_builds_commit_guard else []) }}"
quorate_extra_packages: >-
  {{ quorate_postgresql_extra_packages + (quorate_platform.compiler if quorate_builds_commit_guard else [])
     + (['pgbackrest'] if 'pgbackrest' in quorate_repositories | map(attribute='tool', default='') else []) }}
quorate_secrets:
  backup: "{{ quorate_backup_secrets }}"
  backup.second: "{{ quorate_backup_second_secrets }}"
  restore_from: "{{ quorate_restore_from_secrets }}"
  postgres: "{{ quorate_passwords }}"
quorate_password_keys:
  superuser: superuser.password_file
  replication: replication.password_file
# The key in a repository's section that names the file of each secret.
quorate_secret_keys:
  s3_key: repository.s3.key_file
  s3_secret: repository.s3.secret_file
  s3_ca: repository.s3.ca_file
  passphrase: passphrase_file
  config: config_file
# File names such as backup.passphrase.
quorate_secret_files: >-
  {{ (['backup'] | product(quorate_backup_secrets) | list + ['restore_from'] | product(quorate_restore_from_secrets) | list
      + ['backup.second'] | product(quorate_backup_second_secrets) | list
      + ['postgres'] | product(quorate_passwords) | list) | map('join', '.') | list }}
quorate_host_secret_files: >-
  {{ quorate_secret_files if quorate_has_postgresql
     else quorate_secret_files | select('eq', 'postgres.replication') | list if quorate_is_node else [] }}
quorate_secret_paths: >-
  {%- set sections = {} -%}
  {%- for file in quorate_secret_files -%}
  {%- set section, name = file.rsplit('.', 1) -%}
  {%- set entry = namespace(value='/etc/quorate/secrets/' ~ file) -%}
  {%- for key in (section ~ '.' ~ (quorate_secret_keys | combine(quorate_password_keys))[name]).split('.') | reverse -%}
  {%- set entry.value = {key: entry.value} -%}
  {%- endfor -%}
  {%- set _ = sections.update(sections | combine(entry.value, recursive=true)) -%}
  {%- endfor -%}
  {{ sections }}

# The arguments of the module quorate_host_info. They are logged, so they omit keys that may contain a password.
quorate_merged_config: "{{ quorate_config | combine(quorate_node_config, recursive=true) }}"
quorate_host_query:
  cluster: "{{ quorate_cluster }}"
  node: "{{ quorate_name if quorate_is_node else '' }}"
  witness: "{{ quorate_is_witness }}"
  data_dir: "{{ quorate_merged_config.data_dir | default('/var/lib/quorate/' ~ quorate_cluster ~ '/' ~ quorate_name) }}"
  pooler_dir: "{{ quorate_pooler_dir if quorate_is_pooler else '' }}"
  staged_package: "{{ quorate_staged_package }}"
  postgresql_version: "{{ quorate_postgresql_version | string }}"
  postgresql_bin_dir: "{{ quorate_merged_config.postgres.bin_dir | default(quorate_platform.bin_dir) }}"
  postgresql_data_dir: "{{ quorate_merged_config.postgres.data_dir | default('') }}"
  postgresql_port: "{{ quorate_merged_config.postgres.port | default(5432) }}"
  postgresql_packages: "{{ quorate_versioned_packages + quorate_extra_packages }}"
  disable_postgresql: "{{ quorate_disable_postgresql }}"
  managed_roles: "{{ quorate_passwords | list }}"
  repository_paths: "{{ quorate_repositories | map(attribute='repository.path', default='') | select | list }}"

# The text of quorate.yaml in the directory quorate_dir. Converting to JSON first decrypts values from Ansible Vault.
quorate_dir: /etc/quorate
quorate_config_text: |
  {{ quorate_managed_header }}
  {{ {'policy': 'majority', 'postgres': {'bin_dir': quorate_platform.bin_dir}}
     | combine(quorate_config, quorate_secret_paths, quorate_config_keys,
               {'founded': true} if quorate_founded or quorate_restoring else {}, recursive=true)
     | dict2items | rejectattr('key', 'eq', 'masking') | items2dict
     | to_json | from_json | to_nice_yaml(indent=2, width=1000) | trim }}
  {% if quorate_config.masking | default([]) %}
  masking:
  {% for line in quorate_config.masking | to_json | from_json | quorate_masking_lines %}
    {{ line }}
  {% endfor %}
  {% endif %}
quorate_config_keys:
  cluster: "{{ quorate_cluster }}"
  nodes: "{{ quorate_members }}"
  tls:
    ca: "{{ quorate_dir }}/tls/ca.crt"
    cert: "{{ quorate_dir }}/tls/tls.crt"
    key: "{{ quorate_dir }}/tls/tls.key"

# Values that depend on what the tasks have found.
quorate_virtual_ip_interface: >-
  {{ quorate_subnet.stdout | regex_findall('([^ ]+) +inet ' ~ quorate_virtual_ip_addresses[inventory_hostname] | regex_escape ~ '/')
     | first | default('') }}
quorate_host_of: "{{ dict(quorate_members | list | zip(quorate_node_hosts)) }}"
quorate_witnesses: >-
  {{ quorate_members | dict2items | selectattr('value.witness', 'defined') | selectattr('value.witness') | map(attribute='key') | list }}
quorate_first_data_node: "{{ quorate_members | reject('in', quorate_witnesses) | first }}"
quorate_must_join: >-
  {{ quorate_is_node and quorate_status.members | length > 0 and quorate_name not in quorate_status.members
     and not quorate_node_config.observer | default(false) | bool }}
quorate_package_pending: >-
  {{ quorate_host.package_outdated
     or ((quorate_copied is changed or quorate_downloaded is changed) and not quorate_started | default(false)) }}
quorate_packages_pending: >-
  {{ quorate_package_pending or quorate_host.postgresql.outdated or (quorate_host.npm.links + quorate_host.npm.units) | length > 0 }}
quorate_postgresql_wanted: >-
  {{ quorate_versioned_packages | product([quorate_platform.version_suffix if '.' in quorate_postgresql_version | string else ''])
     | map('join') | list + quorate_extra_packages }}

quorate_restart: /usr/bin/quorate restart {{ quorate_name }} --reason Ansible --config /etc/quorate/quorate.yaml --json
quorate_reload: /usr/bin/quorate reload --config /etc/quorate/quorate.yaml --json --node {{ quorate_name }}
