#!/usr/bin/python
"""Compares what is installed and running on a host with what the inventory describes."""

import glob
import hashlib
import json
import os
import pwd
import re
import time

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = """
module: quorate_host_info
short_description: Inspect the Quorate installation of a host
description:
  - Changes nothing. Fails if the host has data or a configuration that the role must not replace.
  - A package is I(outdated) if it must be installed. A process is I(stale) if it does not use the installed files.
options:
  inventory:
    description: What the inventory describes for this host.
    type: dict
    required: true
    suboptions:
      cluster: {description: Name of the cluster., required: true}
      node: {description: Name of this host's node. Empty if it has none., required: true}
      witness: {description: Whether the node is a witness., type: bool, required: true}
      data_dir: {description: The node's data_dir., required: true}
      pooler_dir: {description: Configuration directory of the pooler agent. Empty if the host has none., required: true}
      staged_package: {description: Path of the .deb or .rpm on this host., required: true}
      postgresql_version: {description: Major version or minor release., required: true}
      postgresql_bin_dir: {description: The node's postgres.bin_dir., required: true}
      postgresql_data_dir: {description: The node's postgres.data_dir. Empty for the default., required: true}
      postgresql_port: {description: The node's postgres.port., type: int, required: true}
      postgresql_packages: {description: Packages of a data node., type: list, elements: str, required: true}
      disable_postgresql: {description: Accept an empty PostgreSQL service on the port., type: bool, required: true}
      managed_roles: {description: The keys of quorate_passwords., type: list, elements: str, required: true}
      repository_paths: {description: Directories of backup repositories., type: list, elements: str, required: true}
  require_current: {description: Fail if a package is outdated or a process is stale., type: bool, default: false}
"""

CONFIG = "/etc/quorate/quorate.yaml"
CURRENT_VERSION = "/usr/lib/quorate/current"
UNTRUSTED_SIZE_MAX = 1 << 20
FIRST_NUMBER = r"\A\d{1,10}\b"
CERTIFICATE = r"-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----"
PROXY_CONFIGS = ("/etc/haproxy/haproxy.cfg", "/etc/keepalived/keepalived.conf")
NPM_PREFIXES = ("/usr", "/usr/local")
SIDECAR, AGENT, PGBOUNCER = "quorate.service", "quorate-pooler.service", "pgbouncer.service"
# As in quorate setup, which is not installed yet: the postmaster's PID, and whether the cluster is as initdb left it.
INSPECT_SQL = """SELECT split_part(pg_read_file('postmaster.pid'), chr(10), 1), NOT (pg_is_in_recovery()
  OR EXISTS (SELECT FROM pg_database WHERE oid >= 16384) OR EXISTS (SELECT FROM pg_roles WHERE oid >= 16384)
  OR EXISTS (SELECT FROM pg_class WHERE oid >= 16384) OR EXISTS (SELECT FROM pg_proc WHERE oid >= 16384)
  OR EXISTS (SELECT FROM pg_largeobject_metadata) OR EXISTS (SELECT FROM pg_replication_slots)
  OR EXISTS (SELECT FROM pg_stat_activity WHERE client_port IS NOT NULL AND pid <> pg_backend_pid()))"""


def read(path):
    """Returns an empty string if the file, or the process that it describes, does not exist."""
    try:
        with open(path, encoding="utf-8", errors="replace") as file:
            return file.read()
    except (FileNotFoundError, NotADirectoryError, ProcessLookupError):
        return ""


def extract(path, pattern):
    """For a file that another user can replace with a link or a FIFO. Returns only the text that matches."""
    if not os.path.isfile(path):
        return ""
    with open(os.open(path, os.O_RDONLY | os.O_NONBLOCK), encoding="utf-8", errors="replace") as file:
        return "\n".join(re.findall(pattern, file.read(UNTRUSTED_SIZE_MAX)))


def started_before(pid, paths):
    """Whether one of the files changed after the process started. Packages preserve mtime, so this compares ctime."""
    stat = read("/proc/%d/stat" % pid)
    if not stat:
        return False
    ticks = int(stat.rpartition(")")[2].split()[19])
    # Both values are truncated to a tick. Rounding up keeps a file written just before the start from looking newer.
    age = float(read("/proc/uptime").split()[0]) - (ticks + 1) / os.sysconf("SC_CLK_TCK")
    started = time.time() - age
    return any(os.stat(path).st_ctime > started for path in paths if os.path.exists(path))


def is_listening(port):
    sockets = [line.split() for name in ("tcp", "tcp6") for line in read("/proc/net/" + name).splitlines()[1:]]
    return any(fields[3] == "0A" and int(fields[1].rpartition(":")[2], 16) == port for fields in sockets)


def is_foreign_proxy_config(path):
    """Whether the file configures a service, unlike Debian's default, and this role did not write it."""
    text = read(path)
    is_used = re.search(r"(?m)^\s*(listen|frontend|vrrp_instance|virtual_server|include)\s", text)
    return is_used and not re.match(r"# Managed by Ansible.* role quorate ", text)


class Host:
    def __init__(self, module):
        self.module = module
        self.params = module.params["inventory"]
        self.name = self.params["node"]
        self.is_deb = self.params["staged_package"].endswith(".deb")
        self.is_witness = self.params["witness"]
        self.data_dir = self.path(self.params["data_dir"])
        self.pgdata = self.path(self.params["postgresql_data_dir"] or self.data_dir + "/pgdata")
        self.port = self.params["postgresql_port"]
        self.bin_dir = self.path(self.params["postgresql_bin_dir"])
        self.units = {name: self.unit(name) for name in self.unit_names()}
        self.service_to_disable = ""

    @staticmethod
    def path(value):
        return os.path.normpath(os.path.join(os.path.dirname(CONFIG), value))

    def refuse(self, code, text):
        self.module.fail_json(msg="%s error code: %s" % (text, code))

    def output(self, *command):
        """Returns None if the command fails."""
        code, out, _ = self.module.run_command(list(command))
        return out.strip() if code == 0 else None

    def unit_names(self):
        return ([SIDECAR] if self.name else []) + ([AGENT, PGBOUNCER] if self.params["pooler_dir"] else [])

    def unit(self, name):
        command = ["systemctl", "show", "--property=ActiveState,MainPID,UnitFileState", name]
        return dict(line.split("=", 1) for line in self.module.run_command(command, check_rc=True)[1].splitlines())

    def is_running(self, unit):
        return unit in self.units and self.units[unit]["ActiveState"] == "active"

    def service(self, unit, files):
        if not self.is_running(unit):
            return {"running": False, "stale": False}
        pid = int(self.units[unit]["MainPID"])
        is_current = read("/proc/%d/cmdline" % pid).startswith(os.path.realpath(CURRENT_VERSION) + "/")
        return {"running": True, "stale": not is_current or started_before(pid, files)}

    def installed_version(self, package):
        if not self.is_deb:
            return self.output("rpm", "--query", "--queryformat=%{VERSION}-%{RELEASE}", package)
        status, _, version = (self.output("dpkg-query", "-Wf", "${db:Status-Status} ${Version}", package) or "").partition(" ")
        return version if status == "installed" else None

    def is_package_outdated(self):
        path = self.params["staged_package"]
        rpm = ("rpm", "--query", "--queryformat=%{VERSION}-%{RELEASE}", "--package", path)
        staged = self.output(*(("dpkg-deb", "--field", path, "Version") if self.is_deb else rpm))
        return staged is None or staged != self.installed_version("quorate")

    def postgresql(self):
        if not self.name or self.is_witness:
            return {"outdated": False, "stale": False}
        versions = [self.installed_version(package) for package in self.params["postgresql_packages"]]
        wanted = re.escape(self.params["postgresql_version"]) + r"\b"
        pid = extract(self.pgdata + "/postmaster.pid", FIRST_NUMBER)
        return {
            "outdated": None in versions or not all(re.match(wanted, version) for version in versions[:2]),
            "stale": pid.isdigit() and started_before(int(pid), [self.bin_dir + "/postgres"]),
        }

    def pooler(self):
        directory = self.params["pooler_dir"]
        if not directory:
            return {}
        files = [directory + "/quorate.yaml", "/etc/default/quorate-pooler"] + glob.glob(directory + "/tls/*")
        agent = self.service(AGENT, files + ["/etc/pgbouncer/pgbouncer.ini", "/etc/pgbouncer/userlist.txt"])
        ignored = extract("/etc/pgbouncer/pgbouncer.ini", r"(?m)^[ \t]*ignore_startup_parameters[ \t]*=(.*)")
        auth = extract("/etc/pgbouncer/pgbouncer.ini", r"(?m)^[ \t]*(auth_user|auth_query|auth_dbname)[ \t]*=")
        own_servers = extract("/etc/pgbouncer/pgbouncer.ini", r"(?m)^[ \t]*(server_tls_|[^;#\s].*=.*\bhost[ \t]*=)")
        return {
            "auth_settings": auth.split(),
            "has_server_settings": own_servers != "",
            "ignored_parameters": re.findall(r"[\w.]+", ignored),
            "has_pgbouncer": os.path.exists("/etc/pgbouncer/pgbouncer.ini"),
            "running": agent["running"] and self.is_running(PGBOUNCER),
            "stale": agent["stale"],
        }

    def npm(self):
        """What remains of an installation from npm. The package replaces /usr/bin/quorate itself."""
        links = ["/usr/local/bin/quorate"] + [prefix + "/share/man/man1/quorate.1" for prefix in NPM_PREFIXES]
        copies = [unit for unit in (SIDECAR, AGENT) if unit in self.units and os.path.isfile("/etc/systemd/system/" + unit)]
        dirs = [path for path in (prefix + "/lib/node_modules/quorate" for prefix in NPM_PREFIXES) if os.path.isdir(path)]
        if dirs:
            # The role does not restart other services, such as the sidecars of other clusters, which may use the files.
            running = self.output("systemctl", "list-units", "--plain", "--no-legend", "--state=active", "quorate*.service")
            if any(line.split()[0] not in self.units for line in (running or "").splitlines()):
                dirs = []
        return {
            "links": [path for path in links if os.path.islink(path) and os.path.realpath(path) != "/usr/bin/quorate"],
            "units": copies,
            "dirs": dirs,
        }

    def installed_identity(self):
        """A node with another name or directory would start empty, and abandon its data."""
        quorate = self.module.get_bin_path("quorate")
        if quorate is None:
            self.refuse("unknown_installation", "%s exists, but quorate is not in PATH. Hint: install the package." % CONFIG)
        # These replace the password files, of which a witness has only one.
        unused = {"QUORATE_SUPERUSER_PASSWORD": "unused", "QUORATE_REPLICATION_PASSWORD": "unused"}
        code, out, err = self.module.run_command([quorate, "config", "check", CONFIG, "--json"], environ_update=unused)
        installed = json.loads(out) if out.strip() else {}
        paths = [problem["path"] for problem in installed.get("problems", [])]
        # An expired or missing certificate must not prevent its own replacement. The state confirms the directory.
        if paths and all(re.search(r"(^|\.)tls\.\w+$", path) for path in paths) and self.has_state():
            return self.identity()
        if code != 0:
            self.refuse("invalid_config", "could not read the existing configuration: %s Hint: fix the file." % err)
        node = next((each for each in installed["nodes"] if each["id"] == self.name), None)
        if node is None:
            self.refuse("node_differs", "%s does not list node %s. Hint: set quorate_node_name." % (CONFIG, self.name))
        return {
            "cluster": installed["cluster"],
            "data_dir": node["data_dir"],
            "postgres.data_dir": node["postgres"].get("data_dir") or node["data_dir"] + "/pgdata",
            "witness": node.get("witness", False),
            "tls": node["tls"] is not None,
        }

    def identity(self):
        return {
            "cluster": self.params["cluster"],
            "data_dir": self.data_dir,
            "postgres.data_dir": self.pgdata,
            "witness": self.is_witness,
            "tls": True,
        }

    def empty_service(self):
        """The unit of the server on the port, if that has no databases, tables, roles or clients."""
        psql = self.module.get_bin_path("psql", opt_dirs=[self.bin_dir])
        # Only the distribution's socket directory: any user could have created a socket in /tmp.
        server = "host=/var/run/postgresql port=%d dbname=postgres connect_timeout=10 options=-csearch_path=" % self.port
        row = psql and self.output("runuser", "-u", "postgres", "--", psql, "-XAtw", "-c", INSPECT_SQL, server)
        listed = self.output("systemctl", "list-units", "--type=service", "--state=running", "--plain", "--no-legend", "postgresql*")
        units = re.findall(r"(?m)^postgresql\S*", listed or "")
        return next((unit for unit in units if row == self.unit(unit)["MainPID"] + "|t"), "")

    def check_port(self):
        hint = (
            "Hint: to keep its data, convert it (docs/installation/converting.md). Otherwise run "
            "systemctl disable --now postgresql, or set postgres.port in quorate_config."
        )
        if is_listening(self.port):
            self.service_to_disable = self.empty_service()
            if not self.service_to_disable:
                self.refuse("port_in_use", "another server is listening on port %d. %s" % (self.port, hint))
            if not self.params["disable_postgresql"]:
                self.refuse(
                    "port_in_use",
                    "port %d is already in use by %s, an empty PostgreSQL cluster. Hint: set quorate_disable_postgresql to "
                    "stop and mask that service; its files are kept." % (self.port, self.service_to_disable),
                )
        if not self.module.get_bin_path("pg_lsclusters") or self.unit("postgresql.service")["UnitFileState"] != "enabled":
            return
        for line in self.module.run_command(["pg_lsclusters", "--no-header"], check_rc=True)[1].splitlines():
            version, name, port = line.split()[:3]
            unit = "postgresql@%s-%s.service" % (version, name)
            if unit == self.service_to_disable or self.unit(unit)["UnitFileState"] == "masked":
                continue
            start = read("/etc/postgresql/%s/%s/start.conf" % (version, name))
            if port == str(self.port) and not re.search(r"^\s*(manual|disabled)", start, re.M):
                self.refuse("port_in_use", "PostgreSQL cluster %s/%s starts on port %s at boot. %s" % (version, name, port, hint))

    def has_state(self):
        return os.path.isdir(self.data_dir + "/state")

    def check_node(self):
        named = re.findall(r"^QUORATE_NODE=[\"']?([\w.-]+)", read("/etc/default/quorate"), re.M)
        if named and named[-1] != self.name:
            self.refuse("node_differs", "this host is node %s, not %s. Hint: set quorate_node_name." % (named[-1], self.name))
        if os.path.exists(CONFIG):
            installed = self.installed_identity()
            for key, value in self.identity().items():
                if installed[key] != value:
                    self.refuse(
                        "node_differs",
                        "%s has %s: %s, but the inventory results in %s. The role does not change this key. Hint: correct "
                        "the inventory, or change the node by hand first." % (CONFIG, key, installed[key], value),
                    )
        major = extract(self.pgdata + "/PG_VERSION", FIRST_NUMBER)
        if major and major != self.params["postgresql_version"].partition(".")[0]:
            self.refuse(
                "major_version_differs",
                "%s contains data of PostgreSQL %s. Hint: set quorate_postgresql_version to that version. For a major "
                "version upgrade, see docs/operations/major-upgrade.md." % (self.pgdata, major),
            )
        if major and not self.has_state():
            self.refuse(
                "foreign_data",
                "%s contains data that Quorate does not manage. Hint: convert it first "
                "(docs/installation/converting.md)." % self.pgdata,
            )
        if not self.has_state() and not self.is_running(SIDECAR):
            self.check_port()

    def check_repositories(self):
        """The role creates no directory, which would give each host a repository of its own."""
        # A repository that is in use is not accessed, so that its outage does not block other changes.
        configured = re.findall(r"^ +path: (.*)", read(CONFIG), re.M)
        for path in self.params["repository_paths"]:
            if path not in configured and not os.path.isdir(self.path(path)):
                self.refuse(
                    "repository_missing",
                    "the backup repository %s does not exist. Hint: mount the same directory on all data nodes, with "
                    "access for the user postgres." % path,
                )

    def check_pgbouncer(self):
        """The role would change the pool mode and the user list of a PgBouncer that serves other clients."""
        lines = extract("/etc/pgbouncer/pgbouncer.ini", r"(?m)^[ \t]*[^;#\s].*")
        databases = re.search(r"(?ms)^\s*\[databases\][^\n]*\n(.*?)(?=^\s*\[|\Z)", lines)
        if databases and databases.group(1).strip() and "/etc/pgbouncer/quorate.ini" not in lines:
            self.refuse(
                "pgbouncer_in_use",
                "pgbouncer.ini already has database entries. Hint: set up the agent by hand first "
                "(docs/connecting/pgbouncer.md#existing-database-entries).",
            )

    def pending_passwords(self):
        """The roles whose file differs from the password in effect, which the sidecar stores once the leader has set it."""
        roles = self.params["managed_roles"] if self.name and not self.is_witness else []
        stored = json.loads(roles and extract(self.data_dir + "/state/credentials.json", r"(?s)\A.+") or "{}")
        return [role for role in roles if stored.get(role + "Password") != read("/etc/quorate/secrets/postgres." + role)]

    def describe(self):
        config = read(CONFIG)
        directories = {"/etc/quorate", self.params["pooler_dir"] or "/etc/quorate"}
        tls_dir = "/etc/quorate/tls"
        return {
            "founded": re.search(r"^founded:\s*[\"']?(true|yes|on)\b", config, re.M | re.I) is not None,
            "has_config": os.path.exists(CONFIG),
            "managed": config.startswith("# Managed by Ansible"),
            "config_sha1": hashlib.sha1(config.encode()).hexdigest(),
            "has_data": bool(self.name) and os.path.exists(self.pgdata + "/PG_VERSION"),
            "has_postgres_user": any(user.pw_name == "postgres" for user in pwd.getpwall()),
            "cas": [text for text in (extract(each + "/tls/ca.crt", CERTIFICATE) for each in sorted(directories)) if text],
            "tls_owner": pwd.getpwuid(os.stat(tls_dir).st_uid if os.path.isdir(tls_dir) else 0).pw_name,
            "package_outdated": self.is_package_outdated(),
            "sidecar": self.service(SIDECAR, [CONFIG]),
            "postgresql": self.postgresql(),
            "pooler": self.pooler(),
            "proxy_packages": [name for name in ("haproxy", "keepalived", "curl") if self.installed_version(name)],
            "foreign_proxy_configs": [path for path in PROXY_CONFIGS if is_foreign_proxy_config(path)],
            "disabled_units": [name for name, unit in self.units.items() if unit["UnitFileState"] == "disabled"],
            "npm": self.npm(),
            "service_to_disable": self.service_to_disable,
            "pending_passwords": self.pending_passwords(),
        }


def main():
    strings = "cluster node data_dir pooler_dir staged_package postgresql_version postgresql_bin_dir postgresql_data_dir"
    spec = {name: {"required": True} for name in strings.split()}
    for name in ("witness", "disable_postgresql"):
        spec[name] = {"type": "bool", "required": True}
    spec["postgresql_port"] = {"type": "int", "required": True}
    for name in ("postgresql_packages", "repository_paths", "managed_roles"):
        spec[name] = {"type": "list", "elements": "str", "required": True}
    module = AnsibleModule(
        argument_spec={
            "inventory": {"type": "dict", "required": True, "options": spec},
            "require_current": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    host = Host(module)
    if not module.get_bin_path("apt-get" if host.is_deb else "dnf"):
        host.refuse("wrong_package_format", "this host cannot install quorate_package. Hint: use a .deb with apt, an .rpm with dnf.")
    if host.name:
        host.check_node()
    if host.name and not host.is_witness:
        host.check_repositories()
    if host.params["pooler_dir"]:
        host.check_pgbouncer()
    result = host.describe()
    if module.params["require_current"] and (result["package_outdated"] or result["postgresql"]["outdated"]):
        host.refuse(
            "not_installed",
            "the package manager did not install the requested version of Quorate or PostgreSQL. Hint: the role does "
            "not downgrade packages.",
        )
    if module.params["require_current"] and (result["sidecar"]["stale"] or result["postgresql"]["stale"]):
        host.refuse(
            "still_stale",
            "the sidecar or PostgreSQL does not use the installed files after its restart. Hint: check the host's "
            "clock, and look for another ExecStart with systemctl cat quorate.",
        )
    module.exit_json(changed=False, **result)


if __name__ == "__main__":
    main()
