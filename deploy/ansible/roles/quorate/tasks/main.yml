---
- name: Set up the cluster, and stop on all hosts at the first failure
  any_errors_fatal: true
  block:
    - name: Inspect the hosts and check the inventory
      ansible.builtin.import_tasks: inspect.yml

    # Also if --limit excludes the hosts of HAProxy.
    - name: Check that HAProxy and the nodes agree on HTTPS
      ansible.builtin.fail:
        msg: >-
          HAProxy's health checks would fail. Hint: quorate_haproxy_check_ssl must be false if http.https is disabled, and
          true if it is required. With http.cert, it also needs quorate_haproxy_ca. error code: https_mismatch
      run_once: true # noqa: run-once[task]
      loop: "{{ quorate_haproxy_hosts }}"
      vars:
        quorate_checks_ssl: "{{ hostvars[item].quorate_haproxy_check_ssl | default(quorate_haproxy_check_ssl) | bool }}"
        quorate_has_own_ca: "{{ hostvars[item].quorate_haproxy_ca | default(quorate_haproxy_ca) != '' }}"
      when:
        - ('disabled' if quorate_checks_ssl else 'required') in quorate_haproxy_servers | map(attribute='https')
          or (quorate_checks_ssl and not quorate_has_own_ca and quorate_haproxy_servers | map(attribute='has_http_cert') is any)

    - name: Check the hosts of HAProxy and keepalived
      ansible.builtin.include_tasks: proxy_checks.yml
      when: quorate_is_haproxy or quorate_has_virtual_ip

    # Directly after the inspection, which has found it empty.
    - name: Stop and mask the empty PostgreSQL service on the node's port
      ansible.builtin.systemd:
        name: "{{ quorate_host.service_to_disable }}"
        state: stopped
        masked: true
      when: quorate_host.service_to_disable != ''

    - name: Prepare the certificates and the package
      ansible.builtin.import_tasks: prepare.yml

    # Sidecars that could not bootstrap or restore are restarted, because the inventory may have been corrected.
    - name: Set up the nodes that are not in service
      ansible.builtin.include_tasks: start.yml
      when:
        - quorate_is_node
        - not quorate_host.sidecar.running or quorate_restoring
          or not (quorate_founded or quorate_hosts | map(attribute='has_data') is any)

    # A witness's certificate does not permit this.
    - name: Restore a cluster that has no data
      ansible.builtin.include_tasks: restore.yml
      when:
        - quorate_restoring and not ansible_check_mode
        - quorate_is_node and quorate_name == quorate_first_data_node

    - name: Complete the bootstrap and add new members
      ansible.builtin.import_tasks: members.yml

    # Before the nodes, so that the agents can pause their clients during a switchover.
    - name: Set up the poolers
      ansible.builtin.include_tasks: pooler.yml
      when: quorate_is_pooler

    # Also before the nodes, because a new member may become the leader.
    - name: Set up HAProxy
      ansible.builtin.include_tasks: haproxy.yml
      when: quorate_is_haproxy

    - name: Set up the virtual IP address
      ansible.builtin.include_tasks: virtual_ip.yml
      when: quorate_has_virtual_ip

    - name: Update the running nodes
      ansible.builtin.import_tasks: rolling.yml

    # After the nodes, whose ports may have changed.
    - name: Verify HAProxy and the virtual IP address
      ansible.builtin.include_tasks: proxy_verify.yml
      when: (quorate_is_haproxy or quorate_has_virtual_ip) and not ansible_check_mode
