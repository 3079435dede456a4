# A witness at a third site, near the east. Every majority spans two sites, so a site or any two nodes can fail.
cluster: shop
nodes:
  a1: { host: 10.1.0.1, labels: { region: east } }
  a2: { host: 10.1.0.2, labels: { region: east } }
  b1: { host: 10.2.0.1, labels: { region: west } }
  b2: { host: 10.2.0.2, labels: { region: west } }
  w1: { host: 10.3.0.1, labels: { region: third }, witness: true }
policy: majority
regions: { home: east }
tls: { ca: tls/ca.crt, cert: tls/tls.crt, key: tls/tls.key }
