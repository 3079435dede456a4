---
- name: Create the agent's directories
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    mode: "0755"
  loop: "{{ [quorate_dir] + (['/etc/systemd/system/quorate-pooler.service.d'] if quorate_user != 'postgres' else []) }}"

- name: Install the agent's certificate
  ansible.builtin.import_tasks: certificate.yml
  vars:
    quorate_for_pooler: true

- name: Write the agent's quorate.yaml
  ansible.builtin.copy:
    content: "{{ quorate_config_text }}"
    dest: "{{ quorate_dir }}/quorate.yaml"
    group: "{{ quorate_user }}"
    mode: "0640"
    backup: "{{ not quorate_host.managed }}"
    # This only loads the file. `config check` would also need a node's certificate and passwords.
    validate: /usr/bin/quorate uri --driver libpq --pgbouncer localhost:6432 --user any --config %s
  diff: "{{ ansible_diff_mode and quorate_config_diff }}"

- name: Set the agent's options
  ansible.builtin.lineinfile:
    path: /etc/default/quorate-pooler
    regexp: ^OPTIONS=
    line: OPTIONS="{{ quorate_pooler_arguments | join(' ') }}"
    create: true
    mode: "0600"
    backup: "{{ not quorate_host.managed }}"

- name: Run the agent as PgBouncer's user
  ansible.builtin.copy:
    content: "[Service]\nUser={{ quorate_user }}\n"
    dest: /etc/systemd/system/quorate-pooler.service.d/user.conf
    mode: "0644"
  when: quorate_user != 'postgres'

- name: Create the file that the agent writes
  ansible.builtin.copy:
    content: ""
    dest: /etc/pgbouncer/quorate.ini
    force: false
    owner: "{{ quorate_user }}"
    mode: "0640"

- name: Include that file in pgbouncer.ini
  ansible.builtin.lineinfile:
    path: /etc/pgbouncer/pgbouncer.ini
    line: "%include /etc/pgbouncer/quorate.ini"
    insertafter: ^\[databases\]
  diff: false

# Without auth_dbname, a role with CREATEDB can have auth_query run its own code as auth_user.
- name: Look up passwords only in the database postgres
  vars:
    quorate_auth_settings: "{{ quorate_host.pooler.auth_settings + quorate_pgbouncer_settings | list }}"
    # The user's function, or list of databases, may be without that database.
    quorate_auth_is_custom: "{{ 'auth_query' in quorate_auth_settings or '--databases' in quorate_pooler_options | join(' ') }}"
  when: "'auth_user' in quorate_auth_settings and 'auth_dbname' not in quorate_auth_settings"
  block:
    - name: Read PgBouncer's version
      ansible.builtin.command: pgbouncer --version
      environment: { PATH: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin" }
      register: quorate_pgbouncer_version
      changed_when: false
      check_mode: false

    - name: Require a PgBouncer that has auth_dbname
      ansible.builtin.assert:
        that: quorate_pgbouncer_version.stdout.split()[1] is version('1.20', '>=')
        fail_msg: >-
          With auth_user, a PgBouncer before 1.20 runs auth_query in each client's database, whose owner may run code as
          auth_user. Hint: upgrade PgBouncer, or remove auth_user and list the roles in quorate_pgbouncer_users.
        quiet: true

    - name: Require auth_dbname for a custom lookup
      ansible.builtin.assert:
        that: not quorate_auth_is_custom
        fail_msg: >-
          With your own auth_query or --databases, the lookup may not work in the database postgres. Hint: set auth_dbname
          in quorate_pgbouncer_settings to a database that a superuser owns.
        quiet: true

    - name: Set auth_dbname
      ansible.builtin.lineinfile:
        path: /etc/pgbouncer/pgbouncer.ini
        line: auth_dbname = postgres
        insertafter: ^\[pgbouncer\]
      diff: false

- name: Set PgBouncer's settings
  ansible.builtin.lineinfile:
    path: /etc/pgbouncer/pgbouncer.ini
    regexp: ^\s*{{ item }}\s*=
    line: "{{ item }} = {{ quorate_pgbouncer_all_settings[item] }}"
    insertafter: ^\[pgbouncer\]
  loop: "{{ quorate_pgbouncer_all_settings | list }}"
  # The surrounding lines may contain a password.
  diff: false

- name: Write PgBouncer's user list
  ansible.builtin.copy:
    content: |
      {% for name, secret in quorate_pgbouncer_users | dictsort %}
      "{{ name | replace('"', '""') }}" "{{ secret | replace('"', '""') }}"
      {% endfor %}
    dest: /etc/pgbouncer/userlist.txt
    owner: "{{ quorate_user }}"
    mode: "0600"
    backup: "{{ not quorate_host.managed }}"
  no_log: true
  diff: false
  when: quorate_pgbouncer_users | length > 0
