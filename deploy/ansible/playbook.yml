---
# Installs, extends, reconfigures or upgrades one cluster. See docs/installation/ansible.md
- name: Set up a Quorate cluster
  hosts: quorate_nodes:quorate_poolers:quorate_haproxy
  become: true
  gather_facts: false
  roles:
    - quorate
