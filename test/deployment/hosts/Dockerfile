# The images of the test hosts; see images.ts. None of them has Node.js.
FROM debian:bookworm-slim AS base
ENV DEBIAN_FRONTEND=noninteractive
# With the security repository, apt usually offers two minor releases of PostgreSQL. The package lists and downloads are kept.
RUN rm -f /etc/apt/apt.conf.d/docker-* /usr/sbin/policy-rc.d \
  && { grep -rqs bookworm-security /etc/apt/sources.list* \
    || sed -i -E 's|^deb (\S+/debian)/? bookworm main$|&\ndeb \1-security bookworm-security main|' /etc/apt/sources.list; } \
  && echo force-unsafe-io >/etc/dpkg/dpkg.cfg.d/unsafe-io \
  && apt-get update -qq \
  && apt-get install -y -qq --no-install-recommends python3 openssh-client openssl procps \
  && apt-get clean

# A server as a provider delivers it: systemd, SSH and Python, but no PostgreSQL.
FROM base AS empty
RUN apt-get install -y -qq --no-install-recommends \
    systemd systemd-sysv dbus iproute2 iptables ca-certificates curl jq sudo openssh-server python3-apt \
  && systemctl mask systemd-udevd.service systemd-udev-trigger.service systemd-logind.service getty.target console-getty.service \
    systemd-resolved.service systemd-networkd.service e2scrub_all.timer apt-daily.timer apt-daily-upgrade.timer fstrim.timer \
  && sed -i /pam_systemd/d /etc/pam.d/common-session \
  && useradd --create-home --shell /bin/bash deploy \
  && echo 'deploy ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/deploy
# To save time in the tests, PostgreSQL's large dependencies are installed, and its own packages are in apt's cache.
RUN apt-get install -y -qq --no-install-recommends \
    libllvm14 libicu72 libxml2 libxslt1.1 libldap-2.5-0 libatomic1 locales perl libjson-perl ssl-cert ucf netbase \
  && apt-get clean \
  && for version in $(apt-cache madison postgresql-15 | awk '{print $3}'); do \
    apt-get install -y -qq --no-install-recommends --download-only \
      postgresql-15=$version postgresql-client-15=$version pgbouncer || exit 1; \
  done
STOPSIGNAL SIGRTMIN+3
# systemd writes into the cgroup files. Docker mounts them read-only unless the container is privileged, which it must not be.
CMD ["/bin/sh", "-c", "for m in $(awk '$3 ~ /^cgroup/ {print $2}' /proc/mounts); do mount -o remount,bind,rw $m; done; exec /sbin/init"]

# The same after `apt-get install postgresql-15`, with Debian's default cluster on port 5432.
FROM empty AS postgres
RUN apt-get install -y -qq --no-install-recommends postgresql-15

# An administrator's machine with Debian's Ansible.
FROM base AS controller
RUN apt-get install -y -qq --no-install-recommends ansible-core && apt-get clean
ENV LANG=C.UTF-8
CMD ["sleep", "infinity"]
