---
- name: Install and configure HAProxy
  ansible.builtin.include_tasks: proxy_service.yml
  vars:
    quorate_service: haproxy

# HAProxy accepts a connection even without a server, so this sends an SSLRequest and expects PostgreSQL's response.
- name: Check that HAProxy reaches PostgreSQL
  ansible.builtin.command:
    argv:
      - bash
      - -c
      - exec 3<>"/dev/tcp/127.0.0.1/$0" && printf '\0\0\0\10\4\322\26\57' >&3 && read -r -t 3 -n 1 <&3 && [[ $REPLY == [SN] ]]
      - "{{ quorate_haproxy_write_port }}"
  changed_when: false
  register: quorate_haproxy_probe
  until: quorate_haproxy_probe.rc == 0
  retries: 10
  delay: 2
  when: not ansible_check_mode
