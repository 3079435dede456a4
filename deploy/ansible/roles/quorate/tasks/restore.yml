---
# Runs only if no node has data.
- name: Wait until all nodes are reachable
  quorate_cluster_info:
    wait_for: nodes
    timeout: "{{ quorate_health_timeout }}"

# Asynchronous, so that no SSH connection has to last for hours.
- name: Restore the cluster from its repository
  ansible.builtin.command:
    argv: [/usr/bin/quorate, restore, --to, "{{ quorate_restore_to }}", --commit, --yes, --reason, Ansible,
           --config, /etc/quorate/quorate.yaml, --json]
  async: "{{ quorate_clone_timeout }}"
  poll: 5
  changed_when: true
