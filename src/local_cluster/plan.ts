import { join } from "node:path";
import { Document } from "yaml";
import { type Policy, plainCopyCount, policyText } from "../core/ruleset/policy.js";
import { readPolicy } from "../core/ruleset/read_policy.js";
import type { ClusterPaths } from "./cluster_dir.js";

/** With such a policy the nodes are spread over three zones, and the demo kills one zone. */
export function hasZones(policy: Policy): boolean {
  return typeof policy === "object" && "spread" in policy && policy.spread === "zone";
}

export interface NodePlan {
  readonly id: string;
  readonly pgPort: number;
  readonly port: number;
  readonly httpPort: number;
  readonly dataDir: string;
  readonly zone?: string;
  readonly region?: string;
  /** Further keys of the node's entry, such as `lead` or `observer`. */
  readonly keys?: Readonly<Record<string, unknown>>;
  /** A witness runs no PostgreSQL server. */
  readonly witness?: true;
}

/** The nodes that run PostgreSQL. */
export function dataNodes(nodes: readonly NodePlan[]): readonly NodePlan[] {
  return nodes.filter(({ witness }) => witness !== true);
}

/** Turns the last node into a witness. */
export function withLastAsWitness(nodes: readonly NodePlan[]): readonly NodePlan[] {
  return nodes.map((node, index) => (index === nodes.length - 1 ? { ...node, witness: true } : node));
}

export function startingText(nodes: readonly NodePlan[]): string {
  const ids = dataNodes(nodes).map(({ id, pgPort }) => `${id} on port ${pgPort}`);
  const witness = nodes.find((node) => node.witness === true);
  if (witness === undefined)
    return `starting ${nodes.length} sidecars, each with its own PostgreSQL server: ${ids.join(", ")}`;
  return (
    `starting ${nodes.length} sidecars: ${ids.join(ids.length > 2 ? ", " : " and ")}, each with its own PostgreSQL server, and the witness ` +
    `${witness.id}, which stores only WAL`
  );
}

/** Everything needed to write the quorate.yaml of a local cluster. */
export interface ClusterPlan {
  readonly cluster: string;
  /** Writes `founded: false`, so that the cluster bootstraps regardless of data in neighboring directories. */
  readonly declaredNew?: boolean;
  readonly nodes: readonly NodePlan[];
  readonly policy: Policy;
  /** PostgreSQL settings for all nodes. */
  readonly settings: Readonly<Record<string, string | number>>;
  /** `timings.detect`, if not the default. */
  readonly detect?: string;
  /** `postgres.wal_segment_size`, if not the default. */
  readonly walSegment?: string;
  readonly commitGuard?: boolean | undefined;
  /** `rejoin.max_rate`, if not the default. */
  readonly maxRate?: string;
  /** Gives each node the certificate that `quorate tls init` creates for it beside the file. */
  readonly tls?: boolean;
  /** Further top-level sections, such as `backup`. */
  readonly sections?: Readonly<Record<string, unknown>>;
  /** Null selects the first PostgreSQL installation found. */
  readonly binDir: string | null;
  readonly upgradeBinDir?: string | undefined;
  /** The superuser password. Null selects trust authentication for all local clients. */
  readonly password: string | null;
}

/** In the same directory as quorate.yaml. */
export const PASSWORD_FILE = "superuser.password";

export const HOST = "127.0.0.1";
const PORTS_PER_NODE = 3;

/**
 * Reduces memory use without affecting durability. Dynamic shared memory uses files, which are removed with the
 * directory.
 */
export const LOW_MEMORY_SETTINGS: Readonly<Record<string, string | number>> = {
  shared_buffers: "32MB",
  max_wal_size: "256MB",
  jit: "off",
  dynamic_shared_memory_type: "mmap",
  autovacuum_naptime: "1h",
};

export function portsNeeded(nodes: number): number {
  return nodes * PORTS_PER_NODE;
}

export function planNodes(
  paths: ClusterPaths,
  count: number,
  ports: readonly number[],
  policy: Policy = "majority",
): readonly NodePlan[] {
  return Array.from({ length: count }, (_, index) => {
    const [pgPort, port, httpPort] = ports.slice(index * PORTS_PER_NODE, (index + 1) * PORTS_PER_NODE);
    if (pgPort === undefined || port === undefined || httpPort === undefined)
      throw new Error(`not enough ports for ${count} nodes: got ${ports.length}, need ${portsNeeded(count)}`);
    const id = `n${index + 1}`;
    const zone = hasZones(policy) ? { zone: "abc".charAt(index % 3) } : {};
    return { id, pgPort, port, httpPort, dataDir: join(paths.dir, id), ...zone };
  });
}

/** Renders quorate.yaml. Data directories are relative to the file. */
export function configText(plan: ClusterPlan): string {
  const nodes = plan.nodes.map(({ id, pgPort, port, httpPort, zone, region, witness, keys }) => [
    id,
    {
      host: HOST,
      port,
      data_dir: id,
      postgres: { port: pgPort },
      http: { port: httpPort },
      // The YAML library omits undefined values.
      labels: zone === undefined && region === undefined ? undefined : { zone, region },
      witness,
      tls: plan.tls ? certificateOf(id) : undefined,
      ...keys,
    },
  ]);
  const document = new Document({
    cluster: plan.cluster,
    nodes: Object.fromEntries(nodes),
    policy: plan.policy,
    ...(plan.nodes.length === 1 ? { single_node: true } : {}),
    ...(plan.declaredNew ? { founded: false } : {}),
    ...(plan.detect === undefined ? {} : { timings: { detect: plan.detect } }),
    ...(plan.maxRate === undefined ? {} : { rejoin: { max_rate: plan.maxRate } }),
    ...plan.sections,
    postgres: {
      ...(plan.binDir === null ? {} : { bin_dir: plan.binDir }),
      upgrade_bin_dir: plan.upgradeBinDir,
      ...(plan.walSegment === undefined ? {} : { wal_segment_size: plan.walSegment }),
      ...(plan.commitGuard === undefined ? {} : { commit_guard: plan.commitGuard }),
      settings: plan.settings,
      ...(plan.password === null
        ? { hba: [`host all all ${HOST}/32 trust`] }
        : { superuser: { password_file: PASSWORD_FILE } }),
    },
  });
  document.commentBefore =
    " Generated by `quorate demo`. All nodes run on one host: do not use this configuration in production.";
  return document.toString();
}

const ZONES = policyText({ spread: "zone", at_least: 2 });

/** Parses the policies that a local cluster supports, such as `at_least:2` or `zones:2`. Null for any other. */
export function parsePolicy(text: string): Policy | null {
  const read = readPolicy(text);
  if (!read.ok) return null;
  const { policy } = read;
  return policy === "majority" || plainCopyCount(policy) !== null || policyText(policy) === ZONES ? policy : null;
}

function certificateOf(id: string) {
  const dir = join("quorate-tls", "nodes", id);
  return { ca: join(dir, "ca.crt"), cert: join(dir, "tls.crt"), key: join(dir, "tls.key") };
}
