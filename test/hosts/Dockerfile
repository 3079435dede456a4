# A host that is ready for the commands of docs/installation/install.md: Debian with systemd, the distribution's Postgres, Node and git.
# run.ts makes the build context: this machine's node and npm (`node/`), and its own certificate authorities (`ca/`).
FROM debian:bookworm-slim
RUN apt-get update -qq \
  && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
    systemd systemd-sysv dbus procps iproute2 iptables ca-certificates curl git jq sudo libatomic1 postgresql postgresql-client \
  && rm -rf /var/lib/apt/lists/* \
  && systemctl mask systemd-udevd.service systemd-udev-trigger.service systemd-logind.service getty.target console-getty.service \
    systemd-resolved.service systemd-networkd.service e2scrub_all.timer apt-daily.timer apt-daily-upgrade.timer fstrim.timer
COPY ca /usr/local/share/ca-certificates
RUN update-ca-certificates >/dev/null 2>&1
COPY node/bin /usr/bin
COPY node/lib /usr/lib
COPY quorate.bundle /srv/
# npm needs the machine's own authorities, if it has any.
ENV NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt
STOPSIGNAL SIGRTMIN+3
# systemd writes into the cgroup files. Docker mounts them read-only unless the container is privileged, which it must not be.
CMD ["/bin/sh", "-c", "for m in $(awk '$3 ~ /^cgroup/ {print $2}' /proc/mounts); do mount -o remount,bind,rw $m; done; exec /sbin/init"]
