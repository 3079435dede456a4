---
# Changes nothing.
- name: Check that no configuration of HAProxy or keepalived is lost
  ansible.builtin.fail:
    msg: >-
      {{ quorate_proxy_services[item].config }} is in use, and the role would replace it. Hint: move the file away, or
      configure {{ item }} by hand. error code: proxy_in_use
  loop: "{{ (['haproxy'] if quorate_is_haproxy else []) + (['keepalived'] if quorate_has_virtual_ip else []) }}"
  when: quorate_proxy_services[item].config in quorate_host.foreign_proxy_configs

- name: Find the interface for the virtual IP address
  when: quorate_has_virtual_ip
  block:
    - name: List this host's addresses in the subnet
      ansible.builtin.command:
        argv: [ip, -oneline, address, show, to, "{{ quorate_virtual_ip }}"]
      changed_when: false
      check_mode: false
      register: quorate_subnet

    - name: Check that this host is in the subnet
      ansible.builtin.fail:
        msg: >-
          {{ quorate_virtual_ip_addresses[inventory_hostname] }} is not an IP address of this host in the subnet of
          {{ quorate_virtual_ip }}. Hint: correct quorate_virtual_ip, or set quorate_virtual_ip_host_address.
          error code: virtual_ip_not_local
      when: quorate_virtual_ip_interface == ''
