---
# Changes nothing.
- name: Check the variables
  ansible.builtin.assert:
    quiet: true
    that:
      - quorate_is_node or quorate_is_pooler or quorate_is_haproxy
      - quorate_haproxy_write_port | int != quorate_haproxy_read_port | int
      - quorate_virtual_ip is match('(([0-9]{1,3}[.]){3}[0-9]{1,3}/[0-9]{1,2})?$')
      - quorate_virtual_ip == '' or quorate_virtual_ip_hosts | length >= 2
      - quorate_virtual_ip_bare not in quorate_virtual_ip_addresses.values()
      - quorate_virtual_ip_bare not in groups.all | map('extract', hostvars) | map(attribute='ansible_host', default='none')
      - quorate_virtual_ip_router_id | int in range(1, 256)
      - quorate_node_hosts | length >= (1 if quorate_config.single_node | default(false) else 2)
      - quorate_format in quorate_platforms
      - quorate_package_checksum != '' or not quorate_package_is_url
      # Without quotes, YAML reads 15.10 as 15.1.
      - quorate_postgresql_version is not float
      - quorate_postgresql_version | string is match('[0-9]+([.][0-9]+)?$')
      - quorate_config.keys() | intersect(['cluster', 'nodes', 'tls', 'founded', 'insecure']) | length == 0
      - (quorate_backup_secrets | list + quorate_restore_from_secrets | list) | reject('in', quorate_secret_keys) | list | length == 0
      - quorate_backup_secrets | length == 0 or 'backup' in quorate_config
      - quorate_backup_second_secrets | reject('in', quorate_secret_keys) | list | length == 0
      - quorate_backup_second_secrets | length == 0 or quorate_config.backup.second is defined
      - quorate_restore_from_secrets | length == 0 or 'restore_from' in quorate_config
      - quorate_passwords | reject('in', quorate_password_keys) | list | length == 0
      # Each password is one line of text. Converting to JSON decrypts values from Ansible Vault.
      - (quorate_passwords | to_json | from_json).values() | select('string') | select | map('urlencode')
        | reject('search', '%0[0AD]') | list | length == quorate_passwords | length
      - quorate_restore_to == '' or quorate_repositories | length > 0
      - quorate_tls_days | int > quorate_tls_renew_days | int
      - quorate_pooler_options | select('search', '[ "]') | list | length == 0
      - ansible_play_batch | length == ansible_play_hosts_all | length
    fail_msg: >-
      invalid inventory: the assertion shown is false. Hint: see meta/argument_specs.yml in the role.
      error code: invalid_inventory

- name: Inspect the host
  quorate_host_info:
    inventory: "{{ quorate_host_query }}"
  register: quorate_host

- name: Collect the nodes of the inventory
  ansible.builtin.set_fact:
    quorate_members: >-
      {%- set nodes = {} -%}
      {%- for host in quorate_node_hosts -%}
      {%- set node = {'host': hostvars[host].ansible_host | default(host)} | combine(hostvars[host].quorate_node_config | default({})) -%}
      {%- set _ = nodes.update({hostvars[host].quorate_node_name | default(host): node}) -%}
      {%- endfor -%}
      {{ nodes }}
    quorate_hosts: "{{ ansible_play_batch | map('extract', hostvars, 'quorate_host') | list }}"
    # The host on which the role runs `quorate status`.
    quorate_contact: >-
      {{ (quorate_play_nodes | zip(quorate_play_nodes | map('extract', hostvars, 'quorate_host'))
          | selectattr('1.sidecar.running') | map('first') | list + quorate_play_nodes + quorate_node_hosts) | first }}
  run_once: true # noqa: run-once[task]

- name: Read the cluster status
  quorate_cluster_info:
  delegate_to: "{{ quorate_contact }}"
  run_once: true # noqa: run-once[task]
  register: quorate_before

# Any evidence suffices. The file on the controller remains even if all hosts are wiped.
- name: Determine whether the cluster is bootstrapped
  ansible.builtin.set_fact:
    quorate_founded: >-
      {{ quorate_before.members | length > 0 or quorate_hosts | map(attribute='founded') is any
         or ((quorate_tls_dir | expandvars | expanduser) ~ '/founded') is exists }}
    quorate_restoring: >-
      {{ quorate_restore_to != '' and quorate_play_nodes == quorate_node_hosts and not quorate_before.leader
         and quorate_hosts | map(attribute='has_data') is not any }}
  run_once: true # noqa: run-once[task]

- name: Check that the inventory matches the cluster
  ansible.builtin.fail:
    msg: "{{ quorate_refusals[quorate_refusal] }} error code: {{ quorate_refusal }}"
  when: quorate_refusal != ''
  run_once: true # noqa: run-once[task]
  vars:
    quorate_unlisted: "{{ quorate_before.members | reject('in', quorate_members) | list }}"
    quorate_all_in_play: "{{ quorate_play_nodes == quorate_node_hosts }}"
    quorate_refusal: >-
      {{ 'duplicate_node' if quorate_members | length != quorate_node_hosts | length
         else 'member_not_in_inventory' if quorate_unlisted
         else 'bootstrap_needs_all_nodes' if not quorate_founded and not quorate_all_in_play
         else '' if quorate_restoring
         else 'restore_target_missing' if not quorate_founded and 'restore_from' in quorate_config
         else 'no_node_has_data' if quorate_founded and quorate_all_in_play and quorate_hosts | map(attribute='has_data') is not any
         else '' }}
    quorate_refusals:
      duplicate_node: "two hosts have the same node name. Hint: check quorate_node_name."
      member_not_in_inventory: >-
        the inventory does not list these members: {{ quorate_unlisted | join(', ') }}. The role never removes a member.
        Hint: list them, or run quorate remove first.
      bootstrap_needs_all_nodes: >-
        could not confirm that the cluster is bootstrapped, and a bootstrap needs all nodes. Hint: run without --limit.
      restore_target_missing: "a new cluster with restore_from needs a recovery target. Hint: add -e quorate_restore_to=latest."
      no_node_has_data: >-
        cluster {{ quorate_cluster }} was bootstrapped before, but no node has data. Hint: mount the disks, or restore a
        backup with -e quorate_restore_to=latest. To bootstrap an empty cluster instead, stop the sidecars, and delete
        {{ quorate_tls_dir }}/founded on the controller, and /etc/quorate/quorate.yaml, /etc/quorate/bootstrapped and the
        data_dir on each host.

- name: Check that no key of a hand-written configuration is lost
  when: quorate_is_node and quorate_host.has_config and not quorate_host.managed and not quorate_discard_config_keys
  block:
    - name: Read the hand-written configuration
      ansible.builtin.slurp:
        src: /etc/quorate/quorate.yaml
      register: quorate_handwritten
      no_log: true

    - name: Refuse to discard keys
      ansible.builtin.fail:
        msg: >-
          /etc/quorate/quorate.yaml has keys that the inventory lacks: {{ quorate_lost_keys | join(', ') }}. Hint: add
          them to quorate_config or quorate_node_config, or set quorate_discard_config_keys. error code: config_keys_missing
      when: quorate_lost_keys | length > 0
      vars:
        quorate_lost_keys: >-
          {{ quorate_handwritten.content | b64decode | from_yaml | quorate_missing_keys(quorate_config_text | from_yaml)
             | reject('eq', 'founded') | list }}
