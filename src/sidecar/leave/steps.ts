/** What an administrator does once the data of a node is that of a plain Postgres. */

import { join } from "node:path";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import type { HeardNode, LeaveRefusal } from "../../core/proposal/last_leader.js";
import { shellWord } from "../../platform/shell_word.js";
import { usualConfig } from "../../postgres/adoption/usual_config.js";
import type { PlainFiles } from "../../postgres/leaving/plain_files.js";
import { letsStandbysIn } from "../../postgres/leaving/plain_text.js";
import type { Ended } from "../../postgres/leaving/settle_data.js";
import type { SafeStartOptions } from "../../postgres/server/start_options.js";

export interface LeaveOrder {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  /** What the node becomes. `conninfo`: how it finds its primary; null: the administrator writes that. */
  readonly as:
    | { readonly kind: "primary"; readonly heard: readonly HeardNode[] }
    | { readonly kind: "standby"; readonly conninfo: string | null };
  /** Only looks for what stands in the way. */
  readonly dryRun: boolean;
  readonly warn: (text: string) => void;
}

export interface Left {
  readonly timeline: bigint;
  readonly kept: readonly string[];
  readonly next: readonly string[];
}

export type LeaveOutcome =
  | { readonly left: Left; readonly refusal: null }
  | { readonly left: null; readonly refusal: LeaveRefusal }
  /** The answer to a dry run: what the order would do, in this order. */
  | { readonly left: null; readonly refusal: null; readonly would: readonly string[] };

/** Without lines of the operator, Quorate lets all clients in that know a password. */
const DEFAULT_HBA = "host all all all scram-sha-256";

/** The lines that were in force for clients, and one for each standby if there is none. */
export function hbaLines({ nodes }: ClusterConfig, { id, postgres }: NodeConfig): readonly string[] {
  const lines = postgres.hba.length > 0 ? postgres.hba : [DEFAULT_HBA];
  if (letsStandbysIn(lines)) return lines;
  const others = new Set(othersWithData(nodes, id).map(({ host }) => addressOf(host)));
  return [...lines, ...[...others].map((address) => `host replication all ${address} scram-sha-256`)];
}

/** Those that can become standbys. */
function othersWithData(nodes: ClusterConfig["nodes"], self: string): readonly NodeConfig[] {
  return nodes.filter(({ id, witness }) => id !== self && !witness);
}

function addressOf(host: string): string {
  return /^\d+(\.\d+){3}$/.test(host) ? `${host}/32` : host.includes(":") ? `${host}/128` : host;
}

/** What the order does, for a dry run. */
export async function stepsOf({ node, as }: LeaveOrder, dataDir: string): Promise<readonly string[]> {
  const { folder } = await usualConfig(dataDir);
  return [
    `put the state of the sidecar aside, as ${join(node.data_dir, "state.left-...")}: ${node.id} belongs to no cluster then`,
    ...(as.kind === "standby"
      ? []
      : [
          "begin a timeline of its own",
          "remove the schema, the roles and the slots of the sidecars from the database",
        ]),
    `write the settings and the lines for clients that were in force into the files in ${folder}, and keep a copy of each`,
  ];
}

interface Done {
  readonly order: LeaveOrder;
  readonly start: SafeStartOptions;
  readonly files: PlainFiles;
  readonly ended: Pick<Ended, "roles" | "refused">;
}

export function nextSteps({ order, start, files, ended: { roles, refused: undone } }: Done): readonly string[] {
  const { node, config, as } = order;
  const { config: place, refused, revived } = files;
  const conf = join(place.folder, "postgresql.conf");
  const role = roles[0] ?? "standby";
  const others = othersWithData(config.nodes, node.id).map(({ id }) => id);
  const witnesses = config.nodes.filter(({ witness }) => witness).map(({ id }) => id);
  const conninfo = `host=${node.host} port=${node.postgres.port} user=${role} passfile=FILE`;
  return [
    ...(refused === null ? [] : [`mend ${conf}, which Postgres refuses: ${refused}`]),
    ...(revived.length === 0
      ? []
      : [`look at ${conf}: Quorate did not use its lines for ${revived.join(", ")}, and Postgres does again`]),
    ...(as.kind === "standby" && as.conninfo === null
      ? [`write primary_conninfo = 'host=... user=... passfile=FILE' into ${conf}`]
      : []),
    "let no sidecar start here again: systemctl disable quorate",
    `start Postgres: ${startCommand(place.debian, start)}`,
    ...undone.map(
      ({ database, statement, reason }) =>
        `remove what the sidecars made in database ${database}, which Postgres refused (${reason}): mend that, then run in psql: ${statement}`,
    ),
    ...(as.kind === "standby" || others.length === 0
      ? []
      : [
          ...(roles.length > 0
            ? []
            : [
                `make a role for the standbys, in psql: create role ${role} login replication; then \\password ${role}`,
              ]),
          `on the hosts of ${others.join(" and ")}, write ${node.host}:${node.postgres.port}:*:${role}:PASSWORD into a FILE that Postgres' user owns (mode 600), stop the sidecar and run: quorate leave --standby '${conninfo}'`,
        ]),
    ...(as.kind === "standby" || witnesses.length === 0
      ? []
      : [`on the hosts of ${witnesses.join(" and ")}, which have no data, stop the sidecar for good`]),
  ];
}

/** It is pasted into a shell. */
export function startCommand(
  debian: string | null,
  { binaries, dataDir, user }: Pick<SafeStartOptions, "binaries" | "dataDir" | "user">,
): string {
  if (debian !== null) return `pg_ctlcluster ${debian} start`;
  return `sudo -u ${user.name} ${shellWord(join(binaries.binDir, "pg_ctl"))} -D ${shellWord(dataDir)} -l ${shellWord(`${dataDir}.log`)} start`;
}
