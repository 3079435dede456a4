---
# Installs, configures and starts quorate_service, which is haproxy or keepalived.
- name: Set up {{ quorate_service }}
  vars:
    quorate_proxy: "{{ quorate_proxy_services[quorate_service] }}"
  block:
    - name: Install the service with apt
      ansible.builtin.apt:
        name: "{{ quorate_proxy.deb }}"
        update_cache: true
        install_recommends: false
        policy_rc_d: 101
      environment: { NEEDRESTART_SUSPEND: "1" }
      when: quorate_format == 'deb' and quorate_proxy.deb is not subset(quorate_host.proxy_packages) and not ansible_check_mode

    - name: Install the service with dnf
      ansible.builtin.dnf:
        name: "{{ quorate_service }}"
      when: quorate_format == 'rpm'

    - name: Write the service's configuration
      ansible.builtin.template:
        src: "{{ quorate_proxy.config | basename }}.j2"
        dest: "{{ quorate_proxy.config }}"
        mode: "0644"
        backup: true
        validate: "{{ quorate_proxy.validate | default(omit) }}"
      register: quorate_proxy_config

    # Unlike a handler, this also completes a run that was interrupted before the reload.
    - name: Load the configuration
      when: not ansible_check_mode
      block:
        - name: Inspect the configuration that was loaded last
          ansible.builtin.stat:
            path: "{{ quorate_proxy.config }}.loaded"
          register: quorate_proxy_loaded

        - name: Start or reload the service
          ansible.builtin.systemd:
            name: "{{ quorate_service }}"
            state: "{{ 'started' if quorate_is_loaded else 'reloaded' }}"
            enabled: true
          throttle: 1
          vars:
            quorate_is_loaded: >-
              {{ not quorate_proxy_config.changed and quorate_proxy_loaded.stat.checksum | default('') == quorate_proxy_config.checksum }}

        - name: Record the loaded configuration
          ansible.builtin.copy:
            src: "{{ quorate_proxy.config }}"
            dest: "{{ quorate_proxy.config }}.loaded"
            remote_src: true
            mode: "0644"
          diff: false
