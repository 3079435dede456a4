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

- name: Verify the virtual IP address
  when: not ansible_check_mode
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
