---
- name: Wait for a leader
  quorate_cluster_info:
    wait_for: "{{ 'nothing' if ansible_check_mode else 'leader' }}"
    timeout: "{{ quorate_health_timeout }}"
    clone_timeout: "{{ quorate_clone_timeout }}"
  delegate_to: "{{ quorate_contact }}"
  run_once: true # noqa: run-once[task]
  register: quorate_status

- name: Record the bootstrap on the controller
  quorate_certificates:
    dir: "{{ quorate_tls_dir }}"
    cluster: "{{ quorate_cluster }}"
    founded: true
  run_once: true # noqa: run-once[task]

- name: Prevent a second bootstrap
  ansible.builtin.set_fact:
    quorate_founded: true
  run_once: true # noqa: run-once[task]

# Only a data node's certificate permits this, so the command runs on the leader, even if --limit excludes it.
- name: Add the node to the cluster
  ansible.builtin.command:
    argv: [/usr/bin/env, quorate, join, "{{ quorate_name }}", --wait, "{{ quorate_clone_timeout }}s", --reason, Ansible,
           --config, /etc/quorate/quorate.yaml, --json]
  delegate_to: "{{ quorate_host_of[quorate_status.leader] | default(quorate_contact) }}"
  throttle: 1
  changed_when: true
  when: quorate_must_join
