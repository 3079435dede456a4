# The defaults of pgbouncer.ini, which pooler.settings overrides. See docs/connecting/pgbouncer.md.
listen_addr: "*"
listen_port: 6432
unix_socket_dir: /var/run/postgresql
# BEGIN generate:reference
pool_mode: transaction
server_check_delay: 0
server_login_retry: 0.1
server_connect_timeout: 3
query_wait_timeout: 60
tcp_keepalive: 1
tcp_keepidle: 2
tcp_keepintvl: 1
tcp_keepcnt: 3
ignore_startup_parameters: extra_float_digits
# END generate:reference
server_check_query: select 1
dns_nxdomain_ttl: 1
log_connections: 0
log_disconnections: 0

auth_type: scram-sha-256
auth_file: /run/quorate/auth/userlist.txt
auth_user: quorate_pooler
auth_query: select * from quorate_pooler.credentials($1)

client_tls_sslmode: require
client_tls_cert_file: /run/quorate/tls/tls.crt
client_tls_key_file: /run/quorate/tls/tls.key
server_tls_sslmode: verify-ca
server_tls_ca_file: /run/quorate/tls/ca.crt
