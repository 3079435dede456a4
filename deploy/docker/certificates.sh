#!/bin/sh
# Issues the certificates for docker-compose.yml, and creates the CA and the superuser password unless they exist.
# Each container receives only its own certificate.
set -eu
umask 077
cd /authority
cp /etc/quorate/quorate.yaml .
# A container that is recreated has lost the key of its renewed certificate.
quorate tls init -c quorate.yaml --renew
[ -e quorate-tls/pooler ] || quorate tls init -c quorate.yaml --pooler
[ -s superuser.password ] || head -c 24 /dev/urandom | base64 | tr +/ -_ > superuser.password
for node in n1 n2 n3; do
  install -o postgres -g postgres -m 600 "quorate-tls/nodes/$node"/* superuser.password "/tls/$node/"
done
install -o postgres -g postgres -m 600 quorate-tls/pooler/* superuser.password /tls/pooler/
