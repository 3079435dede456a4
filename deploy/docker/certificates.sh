#!/bin/sh
# Creates the certificates and the superuser password for docker-compose.yml, unless they exist.
# Each container receives only its own certificate.
set -eu
umask 077
cd /authority
cp /etc/quorate/quorate.yaml .
[ -e quorate-tls/ca.key ] || quorate tls init -c quorate.yaml
[ -e quorate-tls/pooler ] || quorate tls init -c quorate.yaml --pooler
[ -s superuser.password ] || head -c 24 /dev/urandom | base64 | tr +/ -_ > superuser.password
for node in n1 n2 n3; do
  install -o postgres -g postgres -m 600 "quorate-tls/nodes/$node"/* superuser.password "/tls/$node/"
done
install -o postgres -g postgres -m 600 quorate-tls/pooler/* superuser.password /tls/pooler/
