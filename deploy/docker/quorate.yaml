# The cluster of docker-compose.yml. All keys: docs/reference/configuration.md
cluster: compose
nodes:
  n1: { host: n1, labels: { zone: a } }
  n2: { host: n2, labels: { zone: b } }
  n3: { host: n3, labels: { zone: c } }
  # In the place of that line, a third node that keeps the end of the WAL and no copy of the data (docs/concepts/witness.md):
  # n3: { host: n3, labels: { zone: c }, witness: true }
policy: majority
tls: { ca: tls/ca.crt, cert: tls/tls.crt, key: tls/tls.key }
# The `certificates` of docker-compose.yml make it. PgBouncer logs in with it as well.
postgres: { superuser: { password_file: tls/superuser.password } }
