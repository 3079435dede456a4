---
# Updates one running node. A problem that existed before does not stop the update, which may be its fix.
- name: Wait until all members are streaming
  quorate_cluster_info:
    wait_for: streaming
    poolers: "{{ quorate_play_poolers }}"
    timeout: "{{ quorate_health_timeout }}"
    clone_timeout: "{{ quorate_clone_timeout }}"
  register: quorate_gate

- name: Install and configure the node
  ansible.builtin.import_tasks: configure.yml

- name: Inspect the updated node
  quorate_host_info:
    inventory: "{{ quorate_host_query }}"
  register: quorate_updated

# A sidecar restart would also start the new binaries, but this command first switches over and drains the poolers.
- name: Restart PostgreSQL with the new binaries
  ansible.builtin.command: "{{ quorate_restart }}"
  changed_when: true
  when: quorate_updated.postgresql.stale

- name: Restart the sidecar
  when: quorate_updated.sidecar.stale
  block:
    - name: Reload the node
      ansible.builtin.command: "{{ quorate_reload }}"
      register: quorate_reloaded
      # On a busy host, the status query that precedes the reload can time out.
      until: quorate_reloaded.rc != 3
      retries: 3
      delay: 2
      changed_when: quorate_reloaded.rc == 0
      failed_when: >-
        quorate_reloaded.rc != 0 and (quorate_reloaded.rc != 4 or (quorate_reloaded.stdout | from_json).refusal.code != 'starts_anew')

    - name: Switch over, because the reload restarts PostgreSQL on the leader
      ansible.builtin.command: /usr/bin/quorate switchover --reason Ansible --config /etc/quorate/quorate.yaml --json
      changed_when: true
      when: quorate_reloaded.rc == 4

    - name: Reload the former leader
      ansible.builtin.command: "{{ quorate_reload }}"
      changed_when: true
      when: quorate_reloaded.rc == 4

- name: Restart PostgreSQL if a parameter requires it
  ansible.builtin.command: "{{ quorate_restart }} --pending"
  register: quorate_restarted
  # A new sidecar needs a moment to check the parameters.
  until: quorate_restarted.rc != 4 or (quorate_restarted.stdout | from_json).refusal.code != 'not_looked'
  retries: 15
  delay: 2
  changed_when: quorate_restarted.rc == 0 and (quorate_restarted.stdout | from_json).restarted is true
  when: quorate_has_postgresql

- name: Wait until the node is back in service
  quorate_cluster_info:
    wait_for: "{{ 'healthy' if quorate_gate.healthy else 'streaming' }}"
    timeout: "{{ quorate_health_timeout }}"
    clone_timeout: "{{ quorate_clone_timeout }}"
  register: quorate_back
  failed_when: quorate_back is failed or quorate_name in quorate_back.pending_restart

- name: Verify that the node runs the installed files
  quorate_host_info:
    inventory: "{{ quorate_host_query }}"
    require_current: true
