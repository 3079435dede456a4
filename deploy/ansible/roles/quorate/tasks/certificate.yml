---
# Installs the node's certificate, or with quorate_for_pooler the agent's.
- name: Install the certificate
  vars:
    quorate_source: "{{ 'pooler' if quorate_for_pooler | default(false) else 'nodes/' ~ quorate_name }}"
    # A sidecar with User=postgres must remain able to read its files.
    quorate_owner: "{{ quorate_platform.pgbouncer_user if quorate_source == 'pooler' else quorate_host.tls_owner }}"
  block:
    - name: Create the certificate directory
      ansible.builtin.file:
        path: "{{ quorate_dir }}/tls"
        state: directory
        # Root writes into the directory, so PgBouncer's user must not own it.
        owner: "{{ 'root' if quorate_source == 'pooler' else quorate_owner }}"
        mode: "{{ '0755' if quorate_source == 'pooler' else '0700' }}"

    - name: Copy the certificate and its key
      ansible.builtin.copy:
        src: "{{ quorate_issued.dir }}/{{ quorate_source }}/{{ item }}"
        dest: "{{ quorate_dir }}/tls/{{ item }}"
        owner: "{{ quorate_owner }}"
        mode: "0600"
      loop: [ca.crt, tls.key, tls.crt]
      diff: false
      when: not (ansible_check_mode and quorate_source in quorate_issued.written)
