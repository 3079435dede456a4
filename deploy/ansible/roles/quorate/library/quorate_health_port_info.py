#!/usr/bin/python
"""Tries HAProxy's health check before HAProxy is configured with it."""

import contextlib
import http.client
import ssl

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = """
module: quorate_health_port_info
short_description: Fail if a running sidecar rejects the protocol, or has an untrusted certificate
description: An unreachable sidecar is only reported, because it may be new or about to change its port.
options:
  servers:
    description: The C(id), C(host) and C(http_port) of each node.
    type: list
    elements: dict
    required: true
  ca:
    description: CA certificates in PEM format. Without them, the check uses plain HTTP.
    type: str
"""

TIMEOUT_S = 10
HINT = (
    "Hint: run the playbook with http.https set to optional before you change quorate_haproxy_check_ssl, and check "
    "quorate_haproxy_ca. error code: https_mismatch"
)


def status_of(server, ca=None):
    address = "%s:%s" % (server["host"], server["http_port"])
    if ca is None:
        connection = http.client.HTTPConnection(address, timeout=TIMEOUT_S)
    else:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        # Like HAProxy without verifyhost.
        context.check_hostname = False
        context.load_verify_locations(cadata=ca)
        connection = http.client.HTTPSConnection(address, timeout=TIMEOUT_S, context=context)
    with contextlib.closing(connection):
        connection.request("OPTIONS", "/primary")
        return connection.getresponse().status


def main():
    arguments = {"servers": {"type": "list", "elements": "dict", "required": True}, "ca": {"type": "str"}}
    module = AnsibleModule(argument_spec=arguments, supports_check_mode=True)
    for server in module.params["servers"]:
        # A sidecar responds to plain HTTP in every mode.
        try:
            status = status_of(server)
        except (OSError, http.client.HTTPException) as error:
            module.warn("could not reach the health port of %s: %s" % (server["id"], error))
            continue
        if module.params["ca"] is not None:
            try:
                status_of(server, module.params["ca"])
            except (OSError, http.client.HTTPException) as error:
                module.fail_json(msg="could not check %s over HTTPS: %s. %s" % (server["id"], error, HINT))
        elif status == http.client.FORBIDDEN:
            module.fail_json(msg="%s still requires HTTPS. %s" % (server["id"], HINT))
    module.exit_json(changed=False)


if __name__ == "__main__":
    main()
