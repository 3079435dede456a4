---
galaxy_info:
  role_name: quorate
  namespace: quorate
  author: The Quorate authors
  description: High availability for PostgreSQL, with optional witness and PgBouncer
  license: Apache-2.0
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
    - name: Ubuntu
    - name: EL
dependencies: []
