#!/usr/bin/python
"""Stores the settings of quorate.yaml as the cluster-wide settings."""

import itertools
import json

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = """
module: quorate_settings
short_description: Apply quorate.yaml with C(quorate config apply), on a data node
description: Performs the rolling restart if a parameter requires it.
options:
  discard_changes:
    description: Also overwrite settings that were changed with C(quorate config) since the role last stored a version.
    type: bool
    default: false
  timeout:
    description: Seconds to wait for a leader, for the nodes, and for each restart.
    type: int
    default: 120
"""

CONFIG = "/etc/quorate/quorate.yaml"
REASON = "Ansible"
HISTORY_LIMIT = "1000"


def config(module, *arguments):
    quorate = module.get_bin_path("quorate", required=True)
    code, out, err = module.run_command([quorate, "config", *arguments, "--json", "--config", CONFIG])
    if code != 0:
        module.fail_json(msg="quorate config %s failed" % arguments[0], rc=code, stdout=out, stderr=err)
    return json.loads(out)


def names_of(changes):
    if changes is None:
        return set()
    return {each["name"] for each in changes["settings"]} | {name for name in ("hba", "ident") if changes[name]}


def changed_by_hand(module):
    versions = config(module, "history", "--limit", HISTORY_LIMIT)["versions"]
    recent = itertools.takewhile(lambda each: each["reason"] != REASON, versions)
    # Version 1 is the content of the files.
    return {name for each in recent if each["version"] > 1 for name in names_of(each["changes"])}


def main():
    module = AnsibleModule(
        argument_spec={
            "discard_changes": {"type": "bool", "default": False},
            "timeout": {"type": "int", "default": 120},
        }
    )
    apply = ["apply", CONFIG, "--reason", REASON, "--deadline", "%ds" % module.params["timeout"]]
    plan = config(module, *apply, "--dry-run")
    overwritten = names_of(plan["changes"])
    if overwritten and not module.params["discard_changes"]:
        overwritten &= changed_by_hand(module)
        if overwritten:
            module.fail_json(
                msg="the inventory would overwrite changes made with quorate config: %s. Hint: copy the values from "
                "quorate config show to quorate_config, or set quorate_discard_config_keys. "
                "error code: settings_changed_by_hand" % ", ".join(sorted(overwritten))
            )
    result = config(module, *apply, "--yes", "--restart", "--if-version", str(plan["version"]))
    for warning in result["warnings"]:
        module.warn(warning)
    module.exit_json(changed=result["changed"] or len(result["pending_restart"]) > 0, version=result["version"])


if __name__ == "__main__":
    main()
