/**
 * The copy of a cluster's configuration that goes into its backups. It has no secrets, and no commands, which may
 * contain some: design/backups.md#recovery-from-an-empty-cluster
 */

import { deflateSync, inflateSync } from "node:zlib";
import * as z from "zod";
import type { SettingsDocument, SettingsVersion } from "../core/messages/cluster_settings.js";
import { hasOwnEligibility, regionSettingsOf } from "../core/ruleset/home.js";
import type { Ruleset } from "../core/ruleset/ruleset.js";
import type { ClusterConfig, NodeConfig } from "./cluster_config.js";
import { isFileOnly } from "./cluster_settings.js";
import { hasSecretOption, isSecretSetting } from "./secrets.js";

const DECODED_BYTES_MAX = 16 * 1024 * 1024;

const lines = z.array(z.string()).readonly().nullable();
const block = z.object({
  settings: z.record(z.string(), z.string()),
  hba: lines,
  ident: lines,
  /** The parameters, and `hba`, that were set but are not stored. */
  withheld: z.array(z.string()),
});

const storedNode = z.object({
  id: z.string(),
  /** Null for a member that the file does not list. */
  address: z.object({ host: z.string(), port: z.number(), postgres_port: z.number() }).nullable(),
  role: z.enum(["member", "witness", "observer"]),
  lead: z.boolean(),
  priority: z.number().nullable(),
  labels: z.record(z.string(), z.string()),
  /** What the node's own block sets. */
  postgres: block,
});

/** Later versions may add keys. */
export const storedConfigurationSchema = z.object({
  format: z.literal(1),
  cluster: z.string(),
  policy: z.unknown(),
  regions: z.object({ home: z.string(), failover: z.string() }).optional(),
  nodes: z.array(storedNode),
  superuser: z.string(),
  replication_user: z.string(),
  /** The top-level block of the leader's file. */
  file: block,
  cluster_wide: block.extend({ term: z.number(), version: z.number() }).nullable(),
});

export type StoredConfiguration = z.output<typeof storedConfigurationSchema>;
export type StoredBlock = z.output<typeof block>;
export type StoredNode = z.output<typeof storedNode>;
export type StoredVersion = NonNullable<StoredConfiguration["cluster_wide"]>;

export function storedConfigurationOf(
  config: ClusterConfig,
  leader: NodeConfig,
  ruleset: Ruleset,
  version: SettingsVersion | null,
): StoredConfiguration {
  const ids = new Set([...ruleset.members, ...config.nodes.filter(({ observer }) => observer)].map(({ id }) => id));
  return {
    format: 1,
    cluster: config.cluster,
    policy: ruleset.policy,
    regions: regionSettingsOf(ruleset) ?? undefined,
    nodes: [...ids].sort().map((id) => storedNodeOf(id, config, ruleset)),
    superuser: leader.postgres.superuser.user,
    replication_user: leader.postgres.replication.user,
    file: blockOf(config.shared),
    cluster_wide: version && storedVersionOf(version),
  };
}

/** An unconfirmed version may be the one that locked everybody out, and would have been rolled back. */
export function storedVersionOf({ term, version, document, previous }: SettingsVersion): StoredVersion {
  return { term, version, ...blockOf(previous ?? document) };
}

function storedNodeOf(id: string, { nodes }: ClusterConfig, { members }: Ruleset): StoredNode {
  const node = nodes.find((each) => each.id === id);
  const member = members.find((each) => each.id === id);
  return {
    id,
    address: node === undefined ? null : { host: node.host, port: node.port, postgres_port: node.postgres.port },
    role: member === undefined ? "observer" : member.witness === true ? "witness" : "member",
    lead: member !== undefined && hasOwnEligibility(member),
    priority: member?.priority ?? null,
    labels: member?.labels ?? node?.labels ?? {},
    postgres: blockOf(node === undefined ? { settings: {}, hba: null, ident: null } : ownBlockOf(node)),
  };
}

export function ownBlockOf({ postgres: { settings, hba, ident, node_keys } }: NodeConfig): SettingsDocument {
  return {
    settings: Object.fromEntries(Object.entries(settings).filter(([name]) => node_keys.includes(`settings.${name}`))),
    hba: node_keys.includes("hba") ? hba : null,
    ident: node_keys.includes("ident") ? ident : null,
  };
}

function blockOf({ settings, hba, ident }: SettingsDocument): StoredBlock {
  const entries = Object.entries(settings).sort(([a], [b]) => (a < b ? -1 : 1));
  const isWithheld = ([name, value]: [string, string]) =>
    isSecretSetting(name, value) || /[._](command|program|script)$/i.test(name);
  // The order of the lines matters, so none can be stored without the others.
  const hidesHba = hba?.some(hasSecretOption) === true;
  return {
    settings: Object.fromEntries(entries.filter((entry) => !isWithheld(entry))),
    hba: hidesHba ? null : hba,
    ident,
    withheld: [...entries.filter(isWithheld).map(([name]) => name), ...(hidesHba ? ["hba"] : [])],
  };
}

/** The result needs no quoting in a tool's option. */
export function encodeStored(stored: StoredConfiguration): string {
  return deflateSync(JSON.stringify(stored)).toString("base64url");
}

/** Returns null if the text is damaged, or has a format that this version cannot read. */
export function decodeStored(text: string): StoredConfiguration | null {
  try {
    const json = inflateSync(Buffer.from(text, "base64url"), { maxOutputLength: DECODED_BYTES_MAX }).toString();
    return storedConfigurationSchema.parse(JSON.parse(json), { jitless: true });
  } catch {
    return null;
  }
}

/** The top-level parameters and rules that were in effect. */
export function effectiveBlockOf(file: StoredBlock, clusterWide: StoredBlock | null): StoredBlock {
  if (clusterWide === null) return file;
  const fileOnly = Object.entries(file.settings).filter(([name]) => isFileOnly(name));
  const stillWithheld = file.withheld.filter((name) => name !== "hba" || clusterWide.hba === null);
  return {
    settings: { ...Object.fromEntries(fileOnly), ...clusterWide.settings },
    hba: clusterWide.hba ?? file.hba,
    ident: clusterWide.ident ?? file.ident,
    withheld: [...new Set([...stillWithheld, ...clusterWide.withheld])],
  };
}

/** Returns the keys of a configuration file with the same effect, and the paths of those that were not stored. */
export function asFileKeys(stored: StoredConfiguration): {
  configuration: Record<string, unknown>;
  withheld: string[];
} {
  const withheld: string[] = [];
  const postgres = (path: string, { settings, hba, ident, ...block }: StoredBlock) => {
    withheld.push(...block.withheld.map((name) => `${path}.${name === "hba" ? "" : "settings."}${name}`));
    return { settings, hba, ident };
  };
  const nodes = stored.nodes.map(({ id, address, role, lead, priority, labels, postgres: own }) => [
    id,
    withoutUnset({
      host: address?.host,
      port: address?.port,
      witness: role === "witness" || null,
      observer: role === "observer" || null,
      lead: role === "member" && !lead ? false : null,
      priority,
      labels,
      postgres: withoutUnset({ port: address?.postgres_port, ...postgres(`nodes.${id}.postgres`, own) }),
    }),
  ]);
  const shared = withoutUnset({
    superuser: { user: stored.superuser },
    replication: { user: stored.replication_user },
    ...postgres("postgres", effectiveBlockOf(stored.file, stored.cluster_wide)),
  });
  const { cluster, policy, regions } = stored;
  return {
    configuration: {
      cluster,
      policy,
      ...withoutUnset({ regions }),
      nodes: Object.fromEntries(nodes),
      postgres: shared,
    },
    withheld,
  };
}

function withoutUnset(keys: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(keys).filter(([, value]) => value != null && JSON.stringify(value) !== "{}"),
  );
}
