/**
 * Collects the contents of a support bundle. A part that cannot be collected is listed with the reason and does not
 * fail the command.
 */

import type { ExplainJson } from "../../api/inspection_schemas.js";
import type { StatusJson } from "../../api/schemas.js";
import type { Missing } from "../../api/support_bundle_schemas.js";
import { type ClusterConfig, foldersOf, type NodeConfig } from "../../config/cluster_config.js";
import { isOnThisHost } from "../../config/hosts.js";
import { loadConfig } from "../../config/load.js";
import { shownConfiguration, textsIn } from "../../config/shown.js";
import { type Machine, machineOf } from "../../telemetry/machine.js";
import { blotted, blotter } from "../../telemetry/redact.js";
import type { TlsMaterial } from "../../tls/material.js";
import { explain } from "../analysis/explanation.js";
import { shownOf, startAdvice } from "../analysis/warnings.js";
import type { AdminContext } from "../context.js";
import { CommandFailed } from "../errors.js";
import { requireMaterial } from "../sidecars/certificates.js";
import type { Answer } from "../sidecars/status_query.js";
import { type OwnLog, ownLog, type WhereLogged } from "./local_log.js";
import { askAll, type NodeTold } from "./node_reports.js";

export interface Gathered {
  readonly atMs: number;
  readonly version: string;
  /** Null if the configuration file is invalid, in which case no nodes are known. */
  readonly cluster: string | null;
  readonly status: StatusJson | null;
  readonly explanation: ExplainJson | null;
  /** The local configuration, redacted. */
  readonly configuration: unknown;
  readonly nodes: readonly NodeTold[];
  readonly here: { readonly machine: Machine; readonly nodes: readonly string[]; readonly log: OwnLog };
  readonly missing: readonly Missing[];
}

export interface Wanted {
  readonly config: ClusterConfig | null;
  /** The node whose certificate to use, or undefined for any usable one. */
  readonly node: string | undefined;
  readonly logged: WhereLogged;
  readonly missing: readonly Missing[];
}

export async function gather(context: AdminContext, { config, node, logged, missing }: Wanted): Promise<Gathered> {
  const atMs = Date.now();
  const here = (config?.nodes ?? []).filter(
    // In a container, the host name differs from the node's host.
    ({ id, host }) => id === context.env.QUORATE_NODE || isOnThisHost(host, context.hosts),
  );
  const [told, log, machine, passwords] = await Promise.all([
    config === null ? NOT_ASKED : askSidecars(context, config, node),
    config === null ? UNREAD : ownLog(logged, config, atMs),
    machineOf(here.length === 0 ? [process.cwd()] : here.flatMap(foldersOf)),
    config === null ? [] : passwordsOf(context, config, here),
  ]);
  const all = {
    atMs,
    version: context.version,
    cluster: config?.cluster ?? null,
    status: told.status,
    explanation: told.explanation,
    configuration: null,
    nodes: told.nodes,
    here: { machine, nodes: here.map(({ id }) => id), log },
    missing: [
      ...missing,
      ...told.missing,
      ...told.nodes.flatMap((one) => one.missing),
      ...logsMissing({ config, told: told.nodes, here, log }),
    ],
  };
  return withoutSecrets(all, config, passwords);
}

interface Told extends Pick<Gathered, "nodes" | "status" | "explanation" | "missing"> {}

const NOT_ASKED: Told = { nodes: [], status: null, explanation: null, missing: [] };

async function askSidecars(context: AdminContext, config: ClusterConfig, node: string | undefined): Promise<Told> {
  const { hosts } = context;
  const judged = (answers: readonly Answer[], tls: TlsMaterial | null) => ({
    status: shownOf(config, answers, tls),
    explanation: explain({ cluster: config.cluster, answers, start: startAdvice({ config, answers, hosts }) }),
  });
  try {
    const tls = await requireMaterial(context, config, node);
    const nodes = await Promise.all(config.nodes.map((one) => askAll(config, one, tls)));
    const answers = nodes.map(({ answer }) => answer);
    return { ...judged(answers, tls), nodes, missing: [] };
  } catch (error) {
    if (!(error instanceof CommandFailed)) throw error;
    const reason = error.message;
    const answers = config.nodes.map(({ id }) => ({ id, status: null, reason, certificateUntilMs: null }));
    return {
      ...judged(answers, null),
      nodes: [],
      missing: [{ what: "all data from the sidecars", reason, next: null }],
    };
  }
}

/** Without the configuration the secrets are unknown, so the log cannot be redacted and is omitted. */
const UNREAD: OwnLog = { lines: [], reason: null };

interface Logs {
  readonly config: ClusterConfig | null;
  readonly told: readonly NodeTold[];
  readonly here: readonly NodeConfig[];
  readonly log: OwnLog;
}

/**
 * Lists the missing logs. If a sidecar is down or started within the last hour, its earlier log is only available on
 * its host.
 */
function logsMissing({ config, told, here, log }: Logs): Missing[] {
  return (config?.nodes ?? []).flatMap(({ id, host }) => {
    const isHere = here.some((node) => node.id === id);
    if (isHere && log.lines.some(({ node }) => node === id || (node === null && here.length === 1))) return [];
    const report = told.find((one) => one.id === id)?.report ?? null;
    if (report?.log.whole === true && Date.parse(report.started_at) < Date.now() - 3_600_000) return [];
    const since = report?.log.lines.find(({ at }) => at !== null)?.at ?? null;
    const there = `/tmp/quorate-${id}.tar.gz`;
    return [
      {
        what: since === null ? `${id}: sidecar log` : `${id}: sidecar log before ${since}`,
        reason: isHere ? (log.reason ?? "no log lines found") : "the log is on another host",
        next: isHere
          ? "quorate report --log FILE, if the sidecar logs to a file"
          : `ssh -t ${host} sudo quorate report --output ${there} && scp ${host}:${there} .`,
      },
    ];
  });
}

/** Shorter values of variables with secret-like names are flags, such as `1`, and not secrets. */
const GIVEN_MIN = 6;

/**
 * Collects passwords only to redact them. Unreadable files are skipped, since this command has not seen their contents
 * either.
 */
async function passwordsOf({ env }: AdminContext, { file }: ClusterConfig, here: readonly NodeConfig[]) {
  const read = await Promise.all(here.map(({ id }) => loadConfig({ file, env, secrets: "read", node: id })));
  const configured = read.flatMap((one) =>
    one.kind === "loaded"
      ? one.config.nodes.flatMap(({ postgres }) => [postgres.superuser.password, postgres.replication.password])
      : [],
  );
  const given = Object.entries(env).flatMap(([name, value = ""]) =>
    /PASS|SECRET|TOKEN|KEY/i.test(name) && value.length >= GIVEN_MIN ? [value] : [],
  );
  return [...configured.filter((password) => password !== null), ...given];
}

/**
 * A value that is withheld from the configuration is also redacted everywhere else, including logs and problem reports.
 */
function withoutSecrets(all: Gathered, config: ClusterConfig | null, passwords: readonly string[]): Gathered {
  const { file: _, ...values } = config ?? { file: "" };
  const own = shownConfiguration(JSON.parse(JSON.stringify(values)));
  const theirs = all.nodes.map(({ configuration }) => shownConfiguration(configuration?.values ?? {}));
  const shown = [own, ...theirs];
  const blot = blotter({
    passwords,
    withheld: shown.flatMap(({ withheld }) => withheld),
    open: shown.flatMap((one) => textsIn(one.shown)),
  });
  const nodes = all.nodes.map((node, i) => ({
    ...node,
    configuration: node.configuration === null ? null : { ...node.configuration, values: theirs[i]?.shown },
  }));
  return blotted({ ...all, nodes, configuration: config === null ? null : own.shown }, blot) as Gathered;
}
