# The cluster of docker-compose.yml. For all keys, see docs/reference/configuration.md
cluster: compose
nodes:
  n1: { host: n1, labels: { zone: a } }
  n2: { host: n2, labels: { zone: b } }
  n3: { host: n3, labels: { zone: c } }
  # To make n3 a witness, which stores only recent WAL (docs/concepts/durability.md#witness-nodes), use this line instead:
  # n3: { host: n3, labels: { zone: c }, witness: true }
policy: majority
tls: { ca: tls/ca.crt, cert: tls/tls.crt, key: tls/tls.key }
# The `certificates` service of docker-compose.yml creates this password. PgBouncer uses it too.
postgres: { superuser: { password_file: tls/superuser.password } }
