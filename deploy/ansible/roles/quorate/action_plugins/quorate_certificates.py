"""Maintains the directory of `quorate tls init` on the controller, which therefore needs no Quorate.

The files are interchangeable with those of that command. The library cryptography is a dependency of Ansible.
"""

import base64
import hmac
import ipaddress
import json
import math
import os
import textwrap
from datetime import datetime, timedelta, timezone

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

CA_DAYS = 7305
SUCCESSORS_MAX = 250
PEM = serialization.Encoding.PEM
ARGUMENTS = {
    "dir": {"type": "path", "required": True},
    "cluster": {"type": "str", "required": True},
    # Maps the node names to their keys in quorate.yaml.
    "nodes": {"type": "dict", "default": {}},
    "virtual_ip": {"type": "str", "default": ""},
    "pooler": {"type": "bool", "default": False},
    "days": {"type": "int"},
    "renew_days": {"type": "int"},
    # If true, no CA is created.
    "cluster_exists": {"type": "bool", "default": True},
    # The contents of ca.crt on the hosts. Each must include the CA.
    "installed_cas": {"type": "list", "elements": "str", "default": []},
    # If true, only records that the cluster is bootstrapped.
    "founded": {"type": "bool", "default": False},
}


def refuse(code, text):
    raise AnsibleActionFail("%s error code: %s" % (text, code))


def expiry(cert):
    # cryptography 42 added the first attribute and deprecated the second.
    return getattr(cert, "not_valid_after_utc", None) or cert.not_valid_after.replace(tzinfo=timezone.utc)


def key_usage(*allowed):
    names = "digital_signature content_commitment key_encipherment data_encipherment key_agreement key_cert_sign crl_sign"
    return x509.KeyUsage(encipher_only=False, decipher_only=False, **{name: name in allowed for name in names.split()})


def host_name(host):
    try:
        return x509.IPAddress(ipaddress.ip_address(host.strip("[]")))
    except ValueError:
        return x509.DNSName(host)


def new_certificate(subject, key, until, since=None):
    return (
        x509.CertificateBuilder()
        .subject_name(subject)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        # Backdated, so that a host with a slow clock accepts it.
        .not_valid_before(since or datetime.now(timezone.utc) - timedelta(hours=1))
        .not_valid_after(until)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
    )


def private_pem(key):
    return key.private_bytes(PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())


def encode(data):
    return base64.b64encode(data).decode()


def derive(key, label):
    return hmac.digest(key, label.encode(), "sha256")


def seal(key, data):
    nonce = os.urandom(12)
    return encode(nonce + AESGCM(key).encrypt(nonce, data, None))


def is_encrypted_file(path):
    if not os.path.exists(path):
        return False
    with open(path, "rb") as file:
        return file.read().startswith(b"$ANSIBLE_VAULT")


def write(path, content):
    os.makedirs(os.path.dirname(path), mode=0o700, exist_ok=True)
    with open(os.open(path + ".new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "wb") as file:
        file.write(content)
        file.flush()
        os.fsync(file.fileno())
    os.replace(path + ".new", path)


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp=None, task_vars=None):
        super().run(tmp, task_vars)
        _, self.args = self.validate_argument_spec(ARGUMENTS)
        self.dir = os.path.abspath(self.args["dir"])
        self.warnings = []
        written = self.record_bootstrap() if self.args["founded"] else self.maintain()
        return {"changed": bool(written), "written": written, "dir": self.dir, "warnings": self.warnings}

    def path(self, *names):
        return os.path.join(self.dir, *names)

    def read(self, *names):
        """Decrypts a file that is encrypted with Ansible Vault."""
        return self._loader._get_file_contents(self.path(*names))[0]

    def record_bootstrap(self):
        if os.path.exists(self.path("founded")):
            return []
        if not self._task.check_mode:
            text = "Cluster %s is bootstrapped. While this file exists, Ansible does not bootstrap it again.\n"
            write(self.path("founded"), (text % self.args["cluster"]).encode())
        return ["founded"]

    def maintain(self):
        """Returns the directories that were written, or in check mode would be."""
        proxies = ["localhost", "127.0.0.1", "::1"] + ([self.args["virtual_ip"]] if self.args["virtual_ip"] else [])
        hosts = {
            "nodes/" + name: [str(node["host"])] + ([] if node.get("witness") else proxies)
            for name, node in self.args["nodes"].items()
        }
        hosts.update({name: [] for name in ["admin"] + (["pooler"] if self.args["pooler"] else [])})
        if not os.path.exists(self.path("ca.crt")):
            if self.args["cluster_exists"] or self.args["installed_cas"] or os.path.exists(self.path("ca.key")):
                refuse(
                    "ca_missing",
                    "could not find %s on the controller. The cluster already has a CA, and would reject a second one. "
                    "Hint: restore the directory, or set quorate_tls_dir." % self.path("ca.crt"),
                )
            if self._task.check_mode:
                return list(hosts)
            self.create_ca()
        ca = x509.load_pem_x509_certificate(self.read("ca.crt"))
        body = "".join(ca.public_bytes(PEM).decode().split())
        if not all(body in "".join(installed.split()) for installed in self.args["installed_cas"]):
            refuse(
                "ca_differs",
                "a host does not trust the CA in %s. Hint: set quorate_tls_dir to this cluster's directory." % self.dir,
            )
        due = [name for name in hosts if self.is_due(name, hosts[name], ca)]
        if due and not os.path.exists(self.path("ca.key")):
            refuse(
                "ca_key_missing",
                "could not issue certificates for %s: %s does not exist. Hint: restore the key, or provide the "
                "certificates." % (", ".join(due), self.path("ca.key")),
            )
        if not self._task.check_mode:
            for name in due:
                self.issue(name, hosts[name], ca)
        return due

    def uri(self, name):
        return "quorate://%s/%s" % (self.args["cluster"], name.replace("nodes/", "node/", 1))

    def is_due(self, name, hosts, ca):
        if not all(os.path.exists(self.path(name, file)) for file in ("ca.crt", "tls.crt", "tls.key")):
            return True
        cert = x509.load_pem_x509_certificate(self.read(name, "tls.crt"))
        names = cert.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
        if self.uri(name) not in names.get_values_for_type(x509.UniformResourceIdentifier):
            refuse(
                "ca_differs",
                "%s is not a certificate for %s. Hint: give each cluster its own quorate_tls_dir."
                % (self.path(name, "tls.crt"), self.uri(name)),
            )
        # A certificate of another CA is not replaced for its names.
        if hosts and host_name(hosts[0]) not in list(names) and self.is_issued_here(cert, ca):
            return True
        # An interrupted renewal leaves a new key next to the old certificate.
        key = serialization.load_pem_private_key(self.read(name, "tls.key"), None)
        if key.public_key().public_numbers() != cert.public_key().public_numbers():
            return True
        # No certificate outlasts the CA, so renewing one that expires with the CA would not extend it.
        renew_before = datetime.now(timezone.utc) + timedelta(days=self.args["renew_days"])
        return expiry(cert) < min(renew_before, expiry(ca))

    def is_issued_here(self, cert, ca):
        return cert.issuer == ca.subject and os.path.exists(self.path("ca.key"))

    def create_ca(self):
        key = ec.generate_private_key(ec.SECP256R1())
        name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, ("Quorate CA of " + self.args["cluster"])[:64])])
        cert = (
            new_certificate(name, key, datetime.now(timezone.utc) + timedelta(days=CA_DAYS))
            .issuer_name(name)
            .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
            .add_extension(key_usage("key_cert_sign", "crl_sign"), critical=True)
        )
        write(self.path("ca.key"), private_pem(key))
        write(self.path("ca.crt"), cert.sign(key, hashes.SHA256()).public_bytes(PEM))

    def issue(self, name, hosts, ca):
        ca_key = serialization.load_pem_private_key(self.read("ca.key"), None)
        if ca_key.public_key().public_numbers() != ca.public_key().public_numbers():
            refuse("ca_differs", "%s is not the key of ca.crt. Hint: restore both files." % self.path("ca.key"))
        subject = {NameOID.COMMON_NAME: os.path.basename(name), NameOID.ORGANIZATION_NAME: self.args["cluster"]}
        usages = [ExtendedKeyUsageOID.CLIENT_AUTH] + ([ExtendedKeyUsageOID.SERVER_AUTH] if hosts else [])
        names = [x509.UniformResourceIdentifier(self.uri(name))] + [host_name(host) for host in hosts]
        if os.path.exists(self.path(name, "tls.crt")):
            previous = x509.load_pem_x509_certificate(self.read(name, "tls.crt"))
            kept = previous.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
            names += [each for each in kept if isinstance(each, (x509.DNSName, x509.IPAddress)) and each not in names]
        now, lifetime = datetime.now(timezone.utc), timedelta(days=self.args["days"])

        def sign(start, backdated):
            key = ec.generate_private_key(ec.SECP256R1())
            holder = x509.Name([x509.NameAttribute(*each) for each in subject.items()])
            cert = (
                new_certificate(holder, key, min(start + lifetime, expiry(ca)), start - backdated)
                .issuer_name(ca.subject)
                .add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
                .add_extension(key_usage("digital_signature"), critical=True)
                .add_extension(x509.ExtendedKeyUsage(usages), critical=False)
                .add_extension(x509.SubjectAlternativeName(names), critical=False)
            )
            for extension in ca.extensions:
                if isinstance(extension.value, x509.SubjectKeyIdentifier):
                    identifier = x509.AuthorityKeyIdentifier.from_issuer_subject_key_identifier(extension.value)
                    cert = cert.add_extension(identifier, critical=False)
            return cert.sign(ca_key, hashes.SHA256()), private_pem(key)

        cert, key = sign(now, timedelta(hours=1))
        if name != "admin":
            step = lifetime / 2
            count = min(SUCCESSORS_MAX, math.ceil((expiry(ca) - now) / step) - 2)
            starts = [now + step * (i + 1) for i in range(count)]
            successors = {int(start.timestamp() * 1000): sign(start, min(timedelta(days=1), step / 4)) for start in starts}
            key += self.seal_renewals(name, ca_key, cert, successors)
        if is_encrypted_file(self.path(name, "tls.key")):
            self.warnings.append("the renewed %s is not encrypted. Hint: run ansible-vault encrypt." % self.path(name, "tls.key"))
        write(self.path(name, "ca.crt"), self.read("ca.crt"))
        write(self.path(name, "tls.key"), key)
        write(self.path(name, "tls.crt"), cert.public_bytes(PEM))

    def seal_renewals(self, name, ca_key, cert, successors):
        """Returns the PEM block with which the holder renews its certificate, as in src/platform/tls/renewals.ts."""
        root = ca_key.private_numbers().private_value.to_bytes(32, "big")
        nodes = {self.uri("nodes/" + each): keys for each, keys in self.args["nodes"].items()}
        holder = self.uri(name)
        own = nodes.pop(holder, None)
        secret = derive(root, "secret " + holder)
        is_alone = all(keys.get("witness") or keys.get("observer") for keys in nodes.values())
        holders = list(nodes) + [self.uri("pooler")] + ([holder] if is_alone else [])
        releases = {
            "wrappingKey": encode(derive(root, "wrapping " + holder)),
            "secrets": {uri: encode(derive(root, "secret " + uri)) for uri in holders},
        }
        renewals = {
            "serial": "%x" % cert.serial_number,
            "successors": [
                {"dueMs": due, "sealed": seal(derive(secret, str(due)), each.public_bytes(PEM) + key)}
                for due, (each, key) in successors.items()
            ],
            "wrapped": {uri: seal(derive(derive(root, "wrapping " + uri), holder), encode(secret).encode()) for uri in nodes},
            "releases": None if own is None or own.get("witness") else releases,
        }
        body = "\n".join(textwrap.wrap(encode(json.dumps(renewals).encode()), 64)).encode()
        return b"-----BEGIN QUORATE RENEWALS-----\n" + body + b"\n-----END QUORATE RENEWALS-----\n"
