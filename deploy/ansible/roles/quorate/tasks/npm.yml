---
# The running process still needs npm's directory, so rolling.yml deletes that after the restart.
- name: Delete the links of the npm installation
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: "{{ quorate_host.npm.links }}"

- name: Rename the copied unit, which overrides the packaged one
  ansible.builtin.shell:
    cmd: mv {{ quorate_copy }} {{ quorate_copy }}.replaced && systemctl reenable {{ quorate_unit }}
    removes: "{{ quorate_copy }}"
  vars:
    quorate_copy: /etc/systemd/system/{{ quorate_unit }}
  when: quorate_unit in quorate_host.npm.units
