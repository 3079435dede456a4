/** Translates a Patroni cluster to a Quorate configuration, and reports what became of each key. */

import { isDeepStrictEqual } from "node:util";
import { Document } from "yaml";
import { DETECT_DEFAULT_MS, walSendersNeeded } from "../../../../config/derive.js";
import { isLoopback, sameAddress } from "../../../../config/hosts.js";
import { DEFAULT_PORT } from "../../../../config/resolve.js";
import { Failure } from "../../../../core/failure.js";
import { REJECT_ALL } from "../../../../postgres/hba_lines.js";
import { translateAccess } from "./access.js";
import { displayName, type EffectiveConfig, type Source } from "./effective.js";
import { isSynchronous } from "./keys.js";
import { pathKey, type TranslatedNode, translateNode, type Values } from "./node.js";
import { type DynamicSource, readSources, type SourceRequest } from "./sources.js";
import type { Status, Warning } from "./verdict.js";

/** A node without a Patroni file. Unless it is a witness, it is configured like the first node that has one. */
export interface AddedNode {
  readonly id: string;
  readonly host: string;
  readonly witness: boolean;
}

export interface ImportRequest extends SourceRequest {
  readonly added: readonly AddedNode[];
}

export interface KeyReport {
  readonly key: string;
  readonly source: Source;
  readonly status: Status;
  /** The key in quorate.yaml. */
  readonly to: string | null;
  readonly reason: string | null;
  /** The nodes to which this entry applies. */
  readonly nodes: string[];
}

export interface ClusterNode extends Pick<TranslatedNode, "id" | "host" | "own" | "shared"> {
  readonly witness: boolean;
}

export interface ImportedCluster {
  readonly cluster: string;
  readonly nodes: readonly ClusterNode[];
  readonly policy: "majority" | { readonly at_least: number };
  readonly dynamic: DynamicSource;
  /** The keys or files that `postgres.hba` comes from. */
  readonly hbaSources: readonly string[];
  readonly keys: readonly KeyReport[];
  readonly warnings: readonly Warning[];
}

const CLUSTER_NAME_MAX = 63;
const HBA = pathKey("postgres", "hba");
const HTTP_HOST = pathKey("http", "host");

/** @throws Failure if the input is invalid. */
export async function importCluster(request: ImportRequest): Promise<ImportedCluster> {
  const { dynamic, nodes: sources } = await readSources(request);
  const walSenders = walSendersNeeded(sources.length + request.added.length);
  const hbaSources = new Set<string>();
  const translated = sources.map(({ config, dataDir, configDir, files }) => {
    const hba = translateAccess("hba", config, configDir, files.hba);
    const ident = translateAccess("ident", config, configDir, files.ident);
    if (hba.origin !== null) hbaSources.add(hba.origin);
    return translateNode({ config, dataDir, walSenders }, { hba, ident });
  });
  const [first, template] = [sources[0]?.config, translated[0]];
  if (first === undefined || template === undefined) throw new Error("no Patroni configuration to import");
  const scope = first.text("scope") ?? "";
  const other = sources.find(({ config }) => config.text("scope") !== scope);
  if (other !== undefined)
    throw other.config.invalid("scope", `differs from that in ${first.origin}`, "specify the files of one cluster");
  const nodes: ClusterNode[] = [
    ...translated.map((node) => ({ ...node, witness: false })),
    ...request.added.map((node) => ({
      ...node,
      own: httpAddressLike(template, node),
      shared: new Map(node.witness ? [] : template.shared),
    })),
  ];
  const twice = nodes.find(({ id }, i) => nodes.findIndex((node) => node.id === id) < i);
  if (twice !== undefined)
    throw new Failure("duplicate_node_id", `duplicate node name ${twice.id}`, { hint: "specify each node once" });

  const members = nodes.filter(({ own }) => !own.has(pathKey("observer"))).length;
  const warnings: Warning[] = [];
  for (const { versionProblem } of sources)
    if (versionProblem !== null)
      warnings.push({ code: "unsupported_version", text: `Quorate cannot adopt this cluster: ${versionProblem}.` });
  const policy = choosePolicy(first, members, warnings);
  const cluster = scope
    .replace(/[^\w.-]/g, "-")
    .replace(/^[_.-]/, "c$&")
    .slice(0, CLUSTER_NAME_MAX);
  if (cluster !== scope)
    warnings.push({ code: "renamed", text: `The scope is not a valid cluster name, and becomes ${cluster}.` });
  warnings.push(...clusterWarnings(first, dynamic, members), ...nodes.flatMap(nodeWarnings));
  warnings.push(...translated.flatMap((node) => node.warnings));
  const restHost = String(template.own.get(HTTP_HOST) ?? template.host);
  if (request.added.length > 0 && !isLoopback(restHost) && !sameAddress(restHost, template.host))
    warnings.push({
      code: "http_host_assumed",
      text: `restapi.listen of ${template.id} is not that node's \`host\`. Check http.host of ${request.added.map(({ id }) => id).join(", ")}, which is set to each node's \`host\`.`,
    });
  const distinct = [...new Map(warnings.map((warning) => [warning.text, warning])).values()];
  return {
    cluster,
    nodes,
    policy,
    dynamic,
    hbaSources: [...hbaSources],
    keys: reportKeys(translated),
    warnings: distinct,
  };
}

/** The default, all addresses, would expose a REST API that Patroni has restricted. */
function httpAddressLike(template: TranslatedNode, { host }: AddedNode): Values {
  const address = template.own.get(HTTP_HOST);
  if (typeof address !== "string") return new Map();
  return new Map([[HTTP_HOST, isLoopback(address) && !isLoopback(host) ? address : host]]);
}

function choosePolicy(config: EffectiveConfig, members: number, warnings: Warning[]): ImportedCluster["policy"] {
  if (!isSynchronous(config)) {
    const text =
      "Replication was asynchronous. With `policy: majority`, each commit waits until a majority of the nodes have " +
      "flushed it. That adds a network round trip, and commits block while no majority is available.";
    warnings.push({ code: "asynchronous_replication", text });
    return "majority";
  }
  if (config.text("synchronous_mode_strict") !== "on") {
    const text =
      "Commits block while too few standbys are available. Quorate never falls back to asynchronous replication.";
    warnings.push({ code: "always_strict", text });
  }
  // Policies count the primary.
  const copies = Math.max(config.integer("synchronous_node_count") ?? 1, 1) + 1;
  if (members < 2 || copies <= Math.max(members - 1, 2)) return { at_least: copies };
  const lowered = Math.max(members - 1, 2);
  const text =
    `The policy requires ${lowered} copies, including the primary's, instead of ${copies}. Patroni lowers ` +
    "synchronous_node_count when a standby fails, whereas a policy that needs every node would block commits.";
  warnings.push({ code: "policy_lowered", text });
  return { at_least: lowered };
}

function clusterWarnings(config: EffectiveConfig, { source }: DynamicSource, members: number): readonly Warning[] {
  const has = (prefix: string) => [...config.keys.values()].some(({ name, value }) => name.startsWith(prefix) && value);
  const candidates: readonly (readonly [boolean, string, string])[] = [
    [
      members < 2,
      "too_few_nodes",
      "The file is not valid until it lists the other nodes. Specify their Patroni files too, or --member NAME=HOST. If there is no other node, add `single_node: true`.",
    ],
    [
      members === 2,
      "witness_needed",
      "Two nodes cannot fail over, and the loss of either blocks commits. Add a witness, for example on a host of the DCS, with --witness NAME=HOST.",
    ],
    [
      has("standby_cluster."),
      "standby_cluster",
      "This is a standby cluster, which Quorate does not support. Promote it with Patroni first.",
    ],
    [
      has("citus."),
      "citus",
      "After a failover, nothing updates the address of this node's group on the Citus coordinator.",
    ],
    [
      source === "bootstrap" || source === "none",
      "dynamic_outdated",
      "The current dynamic configuration was not found, so changes made with patronictl edit-config are missing. Specify the output of patronictl show-config with --dynamic.",
    ],
    [
      true,
      "failure_detection",
      `A failover starts after timings.detect, ${DETECT_DEFAULT_MS} ms, instead of ttl, ${config.integer("ttl") ?? 30} s. Raise timings.detect if your network or hosts stall for that long.`,
    ],
  ];
  return candidates.filter(([applies]) => applies).map(([, code, text]) => ({ code, text }));
}

function nodeWarnings({ shared }: ClusterNode): readonly Warning[] {
  const warnings: Warning[] = [];
  if ([...shared.keys()].some((path) => path.startsWith('["callbacks"'))) {
    const text =
      "Callbacks receive the role `primary`, never `master`, and are terminated after 30 s. Remove any use of Patroni or the DCS from them.";
    warnings.push({ code: "callbacks", text });
  }
  const hasLocalLines = [shared.get(HBA)].flat().some((line) => String(line).startsWith("local"));
  if (hasLocalLines && !shared.has(pathKey("postgres", "socket_dirs"))) {
    const text =
      "The `local` lines of postgres.hba need a Unix socket. Set postgres.socket_dirs, usually to /var/run/postgresql.";
    warnings.push({ code: "socket_missing", text });
  }
  return warnings;
}

/** Nodes whose key has the same outcome share an entry. */
function reportKeys(nodes: readonly TranslatedNode[]): readonly KeyReport[] {
  const entries = new Map<string, KeyReport>();
  for (const { id, verdicts } of nodes)
    for (const { key, verdict } of verdicts) {
      const { status, to, reason } = verdict;
      const entry = { key: displayName(key), source: key.source, status, to: to && displayName({ path: to }), reason };
      const identity = JSON.stringify(entry);
      entries.set(identity, { ...entry, nodes: [...(entries.get(identity)?.nodes ?? []), id] });
    }
  return [...entries.values()];
}

/** Builds quorate.yaml. A key that is equal on all data nodes is written once, at the top level. */
export function configDocument({
  cluster,
  nodes,
  policy,
}: Pick<ImportedCluster, "cluster" | "nodes" | "policy">): Document {
  const dataNodes = nodes.filter(({ witness }) => !witness);
  const isCommon = ([path, value]: [string, unknown]) =>
    dataNodes.every(({ shared }) => isDeepStrictEqual(shared.get(path), value));
  const common: Values = new Map([...(dataNodes[0]?.shared ?? [])].filter(isCommon));
  const document = new Document({ cluster, nodes: {}, policy }, { aliasDuplicateObjects: false });
  const write = (prefix: readonly string[], values: Iterable<readonly [string, unknown]>) => {
    // Short keys first, so that they precede the long lists of parameters and rules.
    const rank = ([path]: readonly [string, unknown]) => ["settings", "hba", "ident"].indexOf(JSON.parse(path)[1]);
    for (const [path, value] of [...values].sort((a, b) => rank(a) - rank(b)))
      document.setIn([...prefix, ...JSON.parse(path)], document.createNode(value));
  };
  for (const [i, { id, host, witness, own, shared }] of nodes.entries()) {
    document.setIn(["nodes", id, "host"], host);
    if (witness) document.setIn(["nodes", id, "witness"], true);
    const earlier = nodes.slice(0, i).filter((node) => sameAddress(node.host, host)).length;
    if (earlier > 0) document.setIn(["nodes", id, "port"], DEFAULT_PORT + earlier);
    write(["nodes", id], [...own, ...[...shared].filter(([path]) => !common.has(path))]);
  }
  if (!nodes.every(({ host }) => isLoopback(host)))
    document.set("tls", { ca: "tls/ca.crt", cert: "tls/tls.crt", key: "tls/tls.key" });
  // A node that is added later must not get the default rule.
  write([], common.has(HBA) ? common : [...common, [HBA, [REJECT_ALL]]]);
  return document;
}
