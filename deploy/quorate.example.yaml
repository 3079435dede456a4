# An example of /etc/quorate/quorate.yaml. Every host has the same file. Check it with `quorate config check FILE`.
# docs/reference/configuration.md in the manual describes all keys.

cluster: shop

# Automatic failover needs at least three nodes. With `witness: true`, one of them stores WAL but no data.
nodes:
  n1: { host: 10.0.0.1, labels: { zone: a } }
  n2: { host: 10.0.0.2, labels: { zone: b } }
  n3: { host: 10.0.0.3, labels: { zone: c } }

# The durability policy: a commit is acknowledged once a majority of the nodes has flushed it.
policy: majority

# `quorate tls init` creates the certificates. Paths are relative to this file.
tls: { ca: tls/ca.crt, cert: tls/tls.crt, key: tls/tls.key }

postgres:
  port: 5432
  # Parameters, as in postgresql.conf.
  settings:
    max_connections: 100
    shared_buffers: 128MB
  # Client authentication, as in pg_hba.conf.
  hba:
    - host all all 10.0.0.0/24 scram-sha-256
