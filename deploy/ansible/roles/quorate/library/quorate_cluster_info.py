#!/usr/bin/python
"""Reads `quorate status`, and optionally waits for a state."""

import json
import os
import time

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = """
module: quorate_cluster_info
short_description: Read the status of a Quorate cluster on one of its nodes
description: Changes nothing. Without I(wait_for), a cluster that cannot be reached has no leader and no members.
options:
  wait_for:
    description:
      - C(nodes) needs only that all sidecars are reachable.
      - C(streaming) needs a leader from which all other members stream. C(healthy) also needs exit code 0.
    choices: [nothing, nodes, leader, streaming, healthy]
    default: nothing
  poolers:
    description: Names of the pooler agents that must be connected.
    type: list
    elements: str
    default: []
  timeout:
    description: Seconds to wait while no node is cloning.
    type: int
    default: 120
  clone_timeout:
    description: Seconds to wait in total.
    type: int
    default: 14400
"""

CONFIG = "/etc/quorate/quorate.yaml"


def read_status(module):
    """Returns the exit code, the status (empty if the command printed none), and the error output."""
    quorate = module.get_bin_path("quorate")
    if quorate is None or not os.path.exists(CONFIG):
        return None, {}, "Quorate is not installed on this host"
    code, out, err = module.run_command([quorate, "status", "--json", "--config", CONFIG])
    return code, json.loads(out) if out.strip() else {}, err.strip()


def members_of(status):
    ruleset = status.get("ruleset")
    return ruleset["cohort"] if ruleset else []


def is_serving(status, node):
    follows = node.get("streaming") is True and node["term"] == status["term"]
    return node["reachable"] and node["voter"] and (node["id"] == status["leader"] or follows)


def missing(params, code, status):
    """Describes what the wanted state still lacks."""
    if params["wait_for"] == "nothing":
        return []
    if params["wait_for"] == "nodes":
        nodes = status.get("nodes") or [{"id": "this node", "reachable": False}]
        return ["%s is not reachable" % node["id"] for node in nodes if not node["reachable"]]
    if not status.get("established"):
        return ["there is no leader that accepts writes"]
    if params["wait_for"] == "leader":
        return []
    serving = [node["id"] for node in status["nodes"] if is_serving(status, node)]
    connected = [pooler["name"] for pooler in status.get("poolers", [])]
    return (
        ["%s is not streaming" % name for name in members_of(status) if name not in serving]
        + ["pooler %s is not connected" % name for name in params["poolers"] if name not in connected]
        + (["a membership or policy change is in progress"] if status.get("change") else [])
        + (["the cluster is degraded"] if params["wait_for"] == "healthy" and code != 0 else [])
    )


def notes_of(status):
    """The problems and warnings in the status, for the operator to read."""
    notes = list(status.get("warnings", []))
    if status.get("paused"):
        notes.append("automatic failover is paused")
    if status.get("blocked"):
        notes.append("{reason}. Hint: {next_step}".format(**status["blocked"]))
    for each in status.get("nodes", []) + status.get("poolers", []):
        name = each.get("id") or each["name"]
        if each.get("why_not"):
            notes.append("%s: %s" % (name, each["why_not"]))
        if each.get("pending_restart"):
            notes.append("%s: a restart is pending. Hint: run the playbook again" % name)
        for held in each.get("held_settings") or []:
            notes.append("{0} is running with {name} = {runs} instead of the configured {wanted}: {why}".format(name, **held))
        for problem in each.get("troubles") or each.get("problems") or []:
            notes.append("%s: %s. Hint: %s" % (name, problem["text"], problem["next"]))
    return notes


def main():
    module = AnsibleModule(
        argument_spec={
            "wait_for": {"choices": ["nothing", "nodes", "leader", "streaming", "healthy"], "default": "nothing"},
            "poolers": {"type": "list", "elements": "str", "default": []},
            "timeout": {"type": "int", "default": 120},
            "clone_timeout": {"type": "int", "default": 14400},
        },
        supports_check_mode=True,
    )
    params = module.params
    started = progressed = time.monotonic()
    while True:
        code, status, error = read_status(module)
        lacks = missing(params, code, status)
        if not lacks:
            break
        now = time.monotonic()
        is_cloning = any(node["postgres"] in ("cloning", "rewinding") for node in status.get("nodes", []))
        if is_cloning and now - started < params["clone_timeout"]:
            progressed = now
        if now - progressed > params["timeout"]:
            module.fail_json(
                msg="timed out waiting for the cluster: %s. Hint: run quorate status, fix the cause, and run the "
                "playbook again. The role rewrites the configuration of a node whose sidecar you stop. error code: cluster_not_ready" % "; ".join(lacks),
                notes=notes_of(status) + ([error] if error else []),
            )
        time.sleep(1)
    module.exit_json(
        changed=False,
        healthy=code == 0,
        leader=status.get("leader") or "",
        # The first ruleset is only a proposal until the bootstrap is complete.
        members=members_of(status) if status.get("established") or (status.get("ruleset") or {}).get("decided") else [],
        lacks_commit_guard=[
            node["id"]
            for node in status.get("nodes", [])
            if any(each["code"] in ("commit_guard_missing", "commit_guard_failed") for each in node.get("troubles") or [])
        ],
        pending_restart=[node["id"] for node in status.get("nodes", []) if node.get("pending_restart")],
        notes=notes_of(status),
    )


if __name__ == "__main__":
    main()
