---
# The sidecar reads these files as postgres, and notices a change without a reload.
- name: Create the directory for the secrets
  ansible.builtin.file:
    path: /etc/quorate/secrets
    state: directory
    group: postgres
    mode: "0750"

- name: Write the secrets
  ansible.builtin.copy:
    content: "{{ quorate_secrets[item.rpartition('.')[0]][item.rpartition('.')[2]] | string }}"
    dest: /etc/quorate/secrets/{{ item }}
    group: postgres
    mode: "0640"
    # Without the previous passphrase, the existing backups cannot be read.
    backup: "{{ item.endswith(('.passphrase', '.config')) }}"
  loop: "{{ quorate_host_secret_files }}"
  no_log: true
  diff: false
