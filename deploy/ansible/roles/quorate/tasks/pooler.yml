---
- name: Set up PgBouncer and the pooler agent
  vars:
    quorate_dir: "{{ quorate_pooler_dir }}"
    quorate_user: "{{ quorate_platform.pgbouncer_user }}"
  block:
    - name: Install the pooler's packages
      ansible.builtin.include_tasks: packages.yml
      vars:
        quorate_unit: quorate-pooler.service
        quorate_wanted: "{{ [] if quorate_host.pooler.has_pgbouncer else ['pgbouncer'] }}"
      when: quorate_packages_pending or not quorate_host.pooler.has_pgbouncer

    # In check mode, PgBouncer's user and files may not exist yet.
    - name: Configure PgBouncer and the agent
      ansible.builtin.include_tasks: pooler_files.yml
      when: quorate_host.pooler.has_pgbouncer or not ansible_check_mode

    - name: Inspect the pooler
      quorate_host_info:
        inventory: "{{ quorate_host_query }}"
      register: quorate_pooler_host

    # The agent's start time shows whether PgBouncer was reloaded after the last change of its files. PgBouncer keeps
    # its clients and its route meanwhile.
    - name: Reload PgBouncer and restart the agent
      when: not ansible_check_mode and (quorate_pooler_host.pooler.stale or not quorate_pooler_host.pooler.running)
      block:
        - name: Start or reload PgBouncer
          ansible.builtin.systemd:
            name: pgbouncer
            state: reloaded
            enabled: true

        - name: Check PgBouncer's configuration
          ansible.builtin.command:
            argv: "{{ ['runuser', '-u', quorate_user, '--', '/usr/bin/quorate', 'pooler', '--check'] + quorate_pooler_arguments }}"
            chdir: /
          changed_when: false

        - name: Restart the pooler agent
          ansible.builtin.systemd:
            name: quorate-pooler
            state: restarted
            daemon_reload: true
            enabled: true

    - name: Report that the agent would restart
      ansible.builtin.debug:
        msg: install the packages if necessary, reload PgBouncer, and restart the pooler agent
      changed_when: true
      when:
        - ansible_check_mode
        - quorate_package_pending or quorate_pooler_host.pooler.stale or not quorate_pooler_host.pooler.running
