import { sep } from "node:path";
import { MEMBERS_MAX } from "../core/limits.js";
import { lookUp } from "../core/lookup.js";
import { findConflictingName, isNodeName, NAME_CONFLICT_HINT, NODE_NAME_HINT } from "../core/ruleset/node_names.js";
import { inKubernetes } from "../platform/deployment.js";
import { checkSetting, hasSeveralDots, rejectionMessage, type SettingRejection } from "../postgres/managed_settings.js";
import { APPLY_DELAY, applyDelayError } from "./apply_delay.js";
import { checkBackup } from "./backup_checks.js";
import { LEASES_DISABLED_WARNING } from "./bounds.js";
import { type CheckInput, isNodeKeyRejected, isRejected } from "./check_input.js";
import { membersOf, type NodeConfig } from "./cluster_config.js";
import { walSendersNeeded } from "./derive.js";
import { isLoopback, sameAddress, sameMachine } from "./hosts.js";
import { implausibleSettings } from "./implausible_settings.js";
import type { Problem } from "./problems.js";
import { checkRegions } from "./region_checks.js";
import { DEFAULT_HTTP_PORT, settingText } from "./resolve.js";
import type { FileConfig } from "./schema.js";
import { isSecretSetting } from "./secrets.js";
import { type ConfigSource, nodeKeyPath, type Path } from "./source.js";
import { checkHttps, checkTls, configuresTls } from "./tls_checks.js";
import { checkWitnesses, witnessWarnings } from "./witness_checks.js";

/** Runs all checks that involve more than one value, except the policy check in `checkPolicy`. */
export function crossCheck(input: CheckInput): readonly Problem[] {
  return [
    checkRequired,
    checkNodes,
    checkWitnesses,
    checkRegions,
    checkTls,
    checkHttps,
    checkHosts,
    checkPorts,
    checkDataDirs,
    checkSettings,
    checkRoles,
    checkAutomaticZone,
    checkBackup,
  ].flatMap((check) => check(input));
}

const KUBERNETES_KEYS = ["config_map", "bootstrap_config_map"] as const;

function checkRequired(input: CheckInput): readonly Problem[] {
  const { source, file } = input;
  const required: [Path, unknown, string][] = [
    [["cluster"], file.cluster, "required key is missing; set the cluster name, for example `cluster: shop`"],
    [
      ["nodes"],
      file.nodes,
      "required key is missing; list the nodes, for example `nodes: { n1: { host: 10.0.0.1 }, ... }`",
    ],
    [
      ["policy"],
      file.policy,
      "required key is missing; set `policy: majority`, `policy: { at_least: N }` or `policy: { zones: N }`",
    ],
    ...(file.kubernetes === undefined ? [] : KUBERNETES_KEYS).map((name): [Path, unknown, string] => [
      ["kubernetes", name],
      file.kubernetes?.[name],
      "required key is missing; set the name of the ConfigMap",
    ]),
    ...Object.entries(file.nodes ?? {}).map(([id, { host }]): [Path, unknown, string] => [
      ["nodes", id, "host"],
      host,
      "required key is missing; set the host name or IP address at which the other nodes reach this node",
    ]),
  ];
  return required
    .filter(([path, value]) => value === undefined && !isRejected(input, path))
    .map(([path, , message]) => source.problem(path, message));
}

function checkAutomaticZone(input: CheckInput): readonly Problem[] {
  const { zone, membership } = input.file.automatic ?? {};
  if (zone !== true || membership === true || isRejected(input, ["automatic", "membership"])) return [];
  const message = "requires automatic.membership, which applies the reported zones; set `membership: true` too";
  return [input.source.problem(["automatic", "zone"], message)];
}

function checkNodes({ source, file, nodes }: CheckInput): readonly Problem[] {
  if (file.nodes === undefined) return [];
  const ids = nodes.map(({ id }) => id);
  const problems = ids.flatMap((id, i) => {
    if (!isNodeName(id)) return [source.problem(["nodes", id], `invalid node name; ${NODE_NAME_HINT}`)];
    const other = findConflictingName(id, ids.slice(0, i));
    if (other === undefined) return [];
    return [
      source.problem(
        ["nodes", id],
        `node names ${id} and ${other} are equivalent in PostgreSQL; ${NAME_CONFLICT_HINT}`,
      ),
    ];
  });
  const members = membersOf(nodes).length;
  // A file that has lost its other nodes by mistake must not bootstrap a cluster of its own.
  if (members < (file.single_node === true ? 1 : 2)) {
    const message = `too few members for failover (${members}); list 3 or more, or list one and set \`single_node: true\``;
    problems.push(source.problem(["nodes"], message));
  }
  if (members > 1 && file.single_node === true)
    problems.push(source.problem(["single_node"], `the file lists ${members} members; remove this key`));
  return [...problems, ...tooManyNodes(source, nodes.length)];
}

export function tooManyNodes(source: ConfigSource, count: number): readonly Problem[] {
  return count > MEMBERS_MAX
    ? [source.problem(["nodes"], `too many nodes (${count}); use at most ${MEMBERS_MAX}`)]
    : [];
}

function checkHosts(input: CheckInput): readonly Problem[] {
  const { source, file, nodes } = input;
  const problems: Problem[] = [];
  for (const { id, host } of nodes) {
    if (["0.0.0.0", "::"].includes(host)) {
      problems.push(
        source.problem(
          ["nodes", id, "host"],
          `${host} is a wildcard address; use an address that the other nodes can reach`,
        ),
      );
    }
  }
  const remote = nodes.filter(({ host }) => host !== "" && !isLoopback(host));
  const first = remote[0];
  const isUnprotected = file.insecure !== true && !isRejected(input, ["insecure"]) && !configuresTls({ source, nodes });
  if (first !== undefined && isUnprotected) {
    const ids = remote.map(({ id }) => id).join(", ");
    const origin = inKubernetes() ? "mount these files from a Secret" : "`quorate tls init` creates these files";
    const message =
      `sidecars would communicate over the network without TLS (${ids}); add \`tls: { ca: tls/ca.crt, cert: ` +
      `tls/tls.crt, key: tls/tls.key }\` at the top level (${origin}), or ` +
      `\`insecure: true\` if the network is trusted`;
    problems.push(source.problem(["nodes", first.id, "host"], message));
  }
  return problems;
}

interface Listener {
  readonly id: string;
  readonly host: string;
  readonly port: number;
  readonly key: Path;
}

function checkPorts(input: CheckInput): readonly Problem[] {
  const { source, nodes } = input;
  const listeners: readonly Listener[] = nodes.flatMap(({ id, host, port, postgres, http }) => [
    { id, host, port, key: ["port"] },
    { id, host, port: postgres.port, key: ["postgres", "port"] },
    ...(http.port === null ? [] : [{ id, host, port: http.port, key: ["http", "port"] }]),
  ]);
  const known = listeners.filter(({ id, host, key }) => host !== "" && !isNodeKeyRejected(input, id, key));
  return portConflicts(source, known);
}

/** Finds listeners with the same address and port. */
function portConflicts(source: ConfigSource, listeners: readonly Listener[]): readonly Problem[] {
  return listeners.flatMap(({ id, host, port, key }, i) => {
    const other = listeners.slice(0, i).find((entry) => entry.port === port && sameAddress(entry.host, host));
    if (other === undefined) return [];
    const message =
      `port ${port} on ${host} is already used as ${other.key.join(".")} of ${other.id}; set a different ` +
      `${key.join(".")} for ${id}`;
    return [source.problem(nodeKeyPath(source, id, key), message)];
  });
}

function checkDataDirs(input: CheckInput): readonly Problem[] {
  const { source } = input;
  const nodes = input.nodes.filter(({ id, host }) => host !== "" && !isNodeKeyRejected(input, id, ["data_dir"]));
  return nodes.flatMap((node, i) => {
    const pgdata = node.postgres.data_dir;
    if (pgdata !== null && (pgdata === node.data_dir || node.data_dir.startsWith(pgdata + sep))) {
      const message =
        `data_dir ${node.data_dir} of ${node.id} is inside its PostgreSQL data directory ${pgdata}; use another ` +
        `directory, such as /var/lib/quorate/CLUSTER/${node.id}`;
      return [source.problem(nodeKeyPath(source, node.id, ["postgres", "data_dir"]), message)];
    }
    const others = nodes.slice(0, i).filter(({ host }) => sameMachine(host, node.host));
    for (const other of others) {
      const conflict = configuredDirectories(node).find((a) => configuredDirectories(other).some((b) => overlap(a, b)));
      if (conflict === undefined) continue;
      const key = conflict === node.data_dir ? ["data_dir"] : ["postgres", "data_dir"];
      const message =
        `${conflict} on ${node.host} overlaps with a data directory of ${other.id}; use a separate directory for ` +
        `${node.id}`;
      return [source.problem(nodeKeyPath(source, node.id, key), message)];
    }
    return [];
  });
}

function configuredDirectories({ data_dir, postgres }: NodeConfig): readonly string[] {
  return postgres.data_dir === null ? [data_dir] : [data_dir, postgres.data_dir];
}

function overlap(a: string, b: string): boolean {
  return a === b || a.startsWith(b.endsWith(sep) ? b : b + sep) || b.startsWith(a.endsWith(sep) ? a : a + sep);
}

function checkSettings({ source, file, nodes }: CheckInput): readonly Problem[] {
  const blocks: [Path, FileConfig["postgres"]][] = [
    [["postgres", "settings"], file.postgres],
    ...nodes.map(({ id }): [Path, FileConfig["postgres"]] => [
      ["nodes", id, "postgres", "settings"],
      lookUp(file.nodes, id)?.postgres,
    ]),
  ];
  return blocks.flatMap(([path, postgres]) =>
    Object.entries(postgres?.settings ?? {}).flatMap(([name, value]) => {
      const refusal =
        checkSetting(name, settingText(value), walSendersNeeded(nodes.length)) ??
        checkCommandLineSecret(name, settingText(value));
      const isObserver = path[0] === "nodes" && nodes.some(({ id, observer }) => observer && id === path[1]);
      const message =
        name === APPLY_DELAY && isObserver ? applyDelayError(settingText(value)) : refusal && rejectionMessage(refusal);
      return message === undefined ? [] : [source.problem([...path, name], message)];
    }),
  );
}

/**
 * Roles are replicated, so their names must be the same on all nodes. The superuser and the replication role must
 * differ.
 */
function checkRoles(input: CheckInput): readonly Problem[] {
  const { source } = input;
  const nodes = input.nodes.filter(
    ({ id }) => !["superuser", "replication"].some((role) => isNodeKeyRejected(input, id, ["postgres", role, "user"])),
  );
  const first = nodes[0];
  if (first === undefined) return [];
  const problems: Problem[] = [];
  for (const { id, postgres } of nodes) {
    for (const role of ["superuser", "replication"] as const) {
      const expected = first.postgres[role].user;
      if (postgres[role].user === expected) continue;
      const message = `role ${postgres[role].user} differs from ${expected} on ${first.id}; use the same ${role} role on all nodes`;
      problems.push(source.problem(nodeKeyPath(source, id, ["postgres", role, "user"]), message));
    }
  }
  if (first.postgres.superuser.user === first.postgres.replication.user) {
    const message =
      `role ${first.postgres.superuser.user} is already the superuser; use another role for replication, or remove ` +
      "this key";
    problems.push(source.problem(nodeKeyPath(source, first.id, ["postgres", "replication", "user"]), message));
  }
  return problems;
}

/** Warns about configurations that are valid but probably unintended. */
export function findWarnings({ source, nodes }: CheckInput): readonly Problem[] {
  const warnings: Problem[] = [];
  const withoutHttp = nodes.find(({ http }) => http.port === null);
  if (withoutHttp !== undefined) {
    const message =
      `HTTP is disabled on ${withoutHttp.id}, because several nodes at ${withoutHttp.host} cannot share the default ` +
      `http.port ${DEFAULT_HTTP_PORT}; set a separate http.port for each of them`;
    warnings.push(source.problem(["nodes", withoutHttp.id], message));
  }
  const detect = nodes.find(({ timings }) => timings.detect_ms !== nodes[0]?.timings.detect_ms);
  if (detect !== undefined) {
    const message =
      "nodes with different failure detection timeouts compete for leadership; set timings.detect once, at the top " +
      "level";
    warnings.push(source.problem(nodeKeyPath(source, detect.id, ["timings", "detect"]), message));
  }
  const withoutLease = nodes.find(({ timings }) => timings.lease_ms === 0);
  if (withoutLease !== undefined)
    warnings.push(source.problem(nodeKeyPath(source, withoutLease.id, ["timings", "detect"]), LEASES_DISABLED_WARNING));
  const local = nodes.find(({ host }) => isLoopback(host));
  if (local !== undefined && nodes.some(({ host }) => !isLoopback(host))) {
    const message =
      `${local.host} is a loopback address and is unreachable from other hosts; use an address that the other ` +
      "nodes can reach";
    warnings.push(source.problem(["nodes", local.id, "host"], message));
  }
  for (const { id, postgres } of nodes)
    for (const { name, message } of implausibleSettings(postgres.settings))
      warnings.push(source.problem(nodeKeyPath(source, id, ["postgres", "settings", name]), message));
  return [...warnings, ...witnessWarnings({ source, nodes })];
}

function checkCommandLineSecret(name: string, value: string): SettingRejection | undefined {
  if (!hasSeveralDots(name) || !isSecretSetting(name, value)) return undefined;
  const reason =
    "PostgreSQL accepts a name with several dots only on its command line, where every local user could read the " +
    "secret; use ALTER DATABASE ... SET, or a name with one dot";
  return { kind: "correct", reason };
}
