---
# These nodes serve no client, so they are all set up at once.
- name: Install and configure the node
  ansible.builtin.import_tasks: configure.yml

- name: Set the node name
  ansible.builtin.lineinfile:
    path: /etc/default/quorate
    regexp: ^QUORATE_NODE=
    line: QUORATE_NODE={{ quorate_name }}
    create: true
    # The file may contain passwords.
    mode: "0600"
  diff: false

- name: Start the sidecar
  ansible.builtin.systemd:
    name: quorate
    state: "{{ 'restarted' if quorate_host.sidecar.running else 'started' }}"
    enabled: true
  when: not ansible_check_mode

- name: Record the start
  ansible.builtin.set_fact:
    quorate_started: true
