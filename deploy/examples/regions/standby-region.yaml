# An asynchronous standby region. Commits and failovers stay in the east; the west is promoted manually.
cluster: shop
nodes:
  a1: { host: 10.1.0.1, labels: { region: east } }
  a2: { host: 10.1.0.2, labels: { region: east } }
  a3: { host: 10.1.0.3, labels: { region: east } }
  b1: { host: 10.2.0.1, labels: { region: west } }
  b2: { host: 10.2.0.2, labels: { region: west } }
policy: { at_least: 2, of: { same: region } }
regions: { home: east, failover: manual }
tls: { ca: tls/ca.crt, cert: tls/tls.crt, key: tls/tls.key }
