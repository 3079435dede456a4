---
- name: Check that the running nodes accept HAProxy's health checks
  quorate_health_port_info:
    servers: "{{ quorate_haproxy_servers }}"
    ca: "{{ quorate_haproxy_all_cas if quorate_haproxy_check_ssl | bool else omit }}"

- name: Install the CA for health checks
  when: quorate_haproxy_check_ssl | bool
  block:
    - name: Create HAProxy's directory
      ansible.builtin.file:
        path: /etc/haproxy
        state: directory
        mode: "0755"

    - name: Write the CA certificates
      ansible.builtin.copy:
        content: "{{ quorate_haproxy_all_cas }}"
        dest: "{{ quorate_haproxy_ca_file }}"
        mode: "0644"

- name: Install and configure HAProxy
  ansible.builtin.include_tasks: proxy_service.yml
  vars:
    quorate_service: haproxy
