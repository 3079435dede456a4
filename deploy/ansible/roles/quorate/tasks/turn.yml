---
- name: Update {{ quorate_turn }}
  ansible.builtin.include_tasks: "{{ 'configure.yml' if ansible_check_mode else 'update.yml' }}"
  when: inventory_hostname == quorate_turn
