---
- name: Set up the cluster, and stop on all hosts at the first failure
  any_errors_fatal: true
  block:
    - name: Inspect the hosts and check the inventory
      ansible.builtin.import_tasks: inspect.yml

    - name: Prepare the certificates and the package
      ansible.builtin.import_tasks: prepare.yml

    - name: Set up the nodes that are not running
      ansible.builtin.include_tasks: start.yml
      when: quorate_is_node and not quorate_host.sidecar.running

    - name: Complete the bootstrap and add new members
      ansible.builtin.import_tasks: members.yml

    # Before the nodes, so that the agents can pause their clients during a switchover.
    - name: Set up the poolers
      ansible.builtin.include_tasks: pooler.yml
      when: quorate_is_pooler

    - name: Update the running nodes
      ansible.builtin.import_tasks: rolling.yml
