---
# Installs the packages and the configuration of a node. Restarts nothing.
- name: Install the node's packages
  ansible.builtin.include_tasks: packages.yml
  vars:
    quorate_unit: quorate.service
    quorate_wanted: "{{ quorate_postgresql_wanted if quorate_host.postgresql.outdated else [] }}"
  when: quorate_packages_pending

- name: Build, test and install the commit guard
  ansible.builtin.command:
    argv: [/usr/bin/quorate, commit-guard, install, --bin-dir, "{{ quorate_host_query.postgresql_bin_dir }}", --json]
  register: quorate_guard
  changed_when: quorate_guard.rc == 0 and (quorate_guard.stdout | from_json).changed
  when: quorate_builds_commit_guard and not ansible_check_mode

# Until then, the sidecar does not report that a restart is pending.
- name: Wait until a running sidecar has tested the commit guard
  quorate_cluster_info:
  register: quorate_guard_tested
  until: quorate_name not in quorate_guard_tested.lacks_commit_guard
  retries: 30
  delay: 2
  when: quorate_guard is changed and quorate_host.sidecar.running

# Otherwise the sidecar would run as nobody.
- name: Create the user postgres on a witness
  ansible.builtin.user:
    name: postgres
    system: true
    home: /var/lib/postgresql
    create_home: false
  when: not quorate_host.has_postgres_user and quorate_is_witness

- name: Install the certificate of a new node
  ansible.builtin.include_tasks: certificate.yml
  when: not quorate_host.sidecar.running and not quorate_started | default(false)

- name: Install the secrets of a new node
  ansible.builtin.include_tasks: secrets.yml
  when: quorate_host_secret_files | length > 0 and not quorate_host.sidecar.running

- name: Validate and write quorate.yaml
  ansible.builtin.copy:
    content: "{{ quorate_config_text }}"
    dest: /etc/quorate/quorate.yaml
    group: postgres
    mode: "0640"
    backup: "{{ not quorate_host.managed }}"
    validate: /usr/bin/quorate config check %s --node {{ quorate_name }}
  diff: "{{ ansible_diff_mode and quorate_config_diff }}"
