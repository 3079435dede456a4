---
# Installs Quorate and the packages in quorate_wanted. Restarts nothing.
- name: Install the packages
  when: not ansible_check_mode
  # Ubuntu's needrestart would restart the sidecar.
  environment: { NEEDRESTART_SUSPEND: "1" }
  block:
    - name: Disable Debian's default PostgreSQL cluster
      ansible.builtin.copy:
        src: quorate.conf
        dest: /etc/postgresql-common/createcluster.d/
        mode: "0644"
        directory_mode: "0755"
      when: quorate_format == 'deb' and quorate_has_postgresql and quorate_wanted | length > 0

    - name: Install packages with apt
      ansible.builtin.apt:
        name: "{{ quorate_wanted }}"
        update_cache: true
        install_recommends: false
        # Keeps the maintainer scripts from starting or stopping a service.
        policy_rc_d: 101
      when: quorate_format == 'deb' and quorate_wanted | length > 0

    - name: Install Quorate with apt
      ansible.builtin.apt:
        deb: "{{ quorate_staged_package }}"
      when: quorate_format == 'deb' and quorate_package_pending

    - name: Install packages with dnf
      ansible.builtin.dnf:
        name: "{{ quorate_wanted }}"
      when: quorate_format == 'rpm' and quorate_wanted | length > 0

    - name: Install Quorate with dnf
      ansible.builtin.dnf:
        name: "{{ quorate_staged_package }}"
        # The package is not signed. It comes from the controller, or its checksum was verified.
        disable_gpg_check: true
      when: quorate_format == 'rpm' and quorate_package_pending

- name: Replace an installation from npm
  ansible.builtin.include_tasks: npm.yml
  when: quorate_host.npm.links | length > 0 or quorate_unit in quorate_host.npm.units
