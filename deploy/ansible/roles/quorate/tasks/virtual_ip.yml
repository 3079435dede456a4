---
- name: Install keepalived's check script
  ansible.builtin.copy:
    src: quorate-vip-check
    dest: /usr/libexec/keepalived/
    mode: "0755"
    directory_mode: "0755"

- name: Install and configure keepalived
  ansible.builtin.include_tasks: proxy_service.yml
  vars:
    quorate_service: keepalived
