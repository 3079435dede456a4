---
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
  when: quorate_is_haproxy

- name: Verify the virtual IP address
  when: quorate_has_virtual_ip
  block:
    - name: Check that this host can hold the address
      ansible.builtin.command:
        argv: >-
          {{ ['runuser', '-u', 'nobody', '--', '/usr/libexec/keepalived/quorate-vip-check', 'eligible', quorate_virtual_ip_port | string]
             + quorate_virtual_ip_sidecars }}
      changed_when: false
      register: quorate_eligible
      until: quorate_eligible.rc == 0

    - name: Wait until the address accepts connections
      ansible.builtin.wait_for:
        host: "{{ quorate_virtual_ip_bare }}"
        port: "{{ quorate_virtual_ip_port }}"
        timeout: "{{ quorate_health_timeout }}"

    # A host that receives no advertisements takes the address 2 s after its first check.
    - name: Let the VRRP election finish
      ansible.builtin.wait_for:
        timeout: 5

    - name: Find the holder
      ansible.builtin.command:
        argv: [ip, -oneline, address, show, to, "{{ quorate_virtual_ip_bare }}"]
      changed_when: false
      register: quorate_held

    - name: Check that one host holds the address
      ansible.builtin.fail:
        msg: >-
          {{ quorate_holders | length }} hosts hold {{ quorate_virtual_ip }}. Hint: allow VRRP (IP protocol 112) between
          them, and check that no other machine uses the address. error code: virtual_ip_conflict
      when: quorate_holders | length > 1 or (quorate_holders | length == 0 and quorate_virtual_ip_hosts is subset(ansible_play_batch))
      vars:
        quorate_holders: >-
          {{ quorate_virtual_ip_hosts | select('in', ansible_play_batch) | map('extract', hostvars, ['quorate_held', 'stdout']) | select | list }}
