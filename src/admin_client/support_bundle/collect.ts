/**
 * Collects the contents of a support bundle. A part that cannot be collected is listed with the reason and does not
 * fail the command.
 */

import { type ClusterConfig, type NodeConfig, nodeDirectories } from "../../config/cluster_config.js";
import { isOnThisHost } from "../../config/hosts.js";
import { loadConfig } from "../../config/load.js";
import { redactConfiguration, stringsIn } from "../../config/redaction.js";
import type { ExplainJson } from "../../json_output/inspection_schemas.js";
import type { StatusJson } from "../../json_output/schemas.js";
import type { MissingPart } from "../../json_output/support_bundle_schemas.js";
import { inKubernetes } from "../../platform/deployment.js";
import { type HostInfo, inspectHost } from "../../platform/telemetry/host_info.js";
import { createMasker, maskDeep } from "../../platform/telemetry/redact.js";
import type { TlsMaterial } from "../../platform/tls/material.js";
import { explainCluster } from "../analysis/explanation.js";
import { sidecarStartHint, statusWithWarnings } from "../analysis/warnings.js";
import type { AdminContext } from "../context.js";
import { CommandFailed } from "../errors.js";
import { requireClientTls } from "../sidecars/certificates.js";
import type { StatusResponse } from "../sidecars/status_query.js";
import { type LocalLog, type LogSource, readLocalLog } from "./local_log.js";
import { fetchNodeData, type NodeBundleData } from "./node_reports.js";

export interface BundleContents {
  readonly atMs: number;
  readonly version: string;
  /** Null if the configuration file is invalid, in which case no nodes are known. */
  readonly cluster: string | null;
  readonly status: StatusJson | null;
  readonly explanation: ExplainJson | null;
  /** The local configuration, redacted. */
  readonly configuration: unknown;
  readonly nodes: readonly NodeBundleData[];
  readonly here: { readonly machine: HostInfo; readonly nodes: readonly string[]; readonly log: LocalLog };
  readonly missing: readonly MissingPart[];
}

export interface CollectOptions {
  readonly config: ClusterConfig | null;
  /** The node whose certificate to use, or undefined for any usable one. */
  readonly node: string | undefined;
  readonly logSource: LogSource;
  readonly missing: readonly MissingPart[];
}

export async function collectBundle(
  context: AdminContext,
  { config, node, logSource, missing }: CollectOptions,
): Promise<BundleContents> {
  const atMs = Date.now();
  const here = (config?.nodes ?? []).filter(
    // In a container, the host name differs from the node's host.
    ({ id, host }) => id === context.env.QUORATE_NODE || isOnThisHost(host, context.hosts),
  );
  const [reports, log, machine, passwords] = await Promise.all([
    config === null ? NO_SIDECAR_DATA : querySidecars(context, config, node),
    config === null ? NO_LOG : readLocalLog(logSource, config, atMs),
    inspectHost(here.length === 0 ? [process.cwd()] : here.flatMap(nodeDirectories)),
    config === null ? [] : collectSecrets(context, config, here),
  ]);
  const all = {
    atMs,
    version: context.version,
    cluster: config?.cluster ?? null,
    status: reports.status,
    explanation: reports.explanation,
    configuration: null,
    nodes: reports.nodes,
    here: { machine, nodes: here.map(({ id }) => id), log },
    missing: [
      ...missing,
      ...reports.missing,
      ...reports.nodes.flatMap((entry) => entry.missing),
      ...missingLogs({ config, reports: reports.nodes, here, log }),
    ],
  };
  return redactBundle(all, config, passwords);
}

interface SidecarData extends Pick<BundleContents, "nodes" | "status" | "explanation" | "missing"> {}

const NO_SIDECAR_DATA: SidecarData = { nodes: [], status: null, explanation: null, missing: [] };

async function querySidecars(
  context: AdminContext,
  config: ClusterConfig,
  node: string | undefined,
): Promise<SidecarData> {
  const { hosts } = context;
  const analyze = (responses: readonly StatusResponse[], tls: TlsMaterial | null) => ({
    status: statusWithWarnings(config, responses, tls),
    explanation: explainCluster({
      cluster: config.cluster,
      answers: responses,
      startHint: sidecarStartHint({ config, answers: responses, hosts }),
    }),
  });
  try {
    const tls = await requireClientTls(context, config, node);
    const nodes = await Promise.all(config.nodes.map((entry) => fetchNodeData(config, entry, tls)));
    const responses = nodes.map(({ answer }) => answer);
    return { ...analyze(responses, tls), nodes, missing: [] };
  } catch (error) {
    if (!(error instanceof CommandFailed)) throw error;
    const reason = error.message;
    const responses = config.nodes.map(({ id }) => ({ id, status: null, reason, certificateUntilMs: null }));
    return {
      ...analyze(responses, null),
      nodes: [],
      missing: [{ what: "all data from the sidecars", reason, next: null }],
    };
  }
}

/** Without the configuration the secrets are unknown, so the log cannot be redacted and is omitted. */
const NO_LOG: LocalLog = { lines: [], reason: null };

interface Logs {
  readonly config: ClusterConfig | null;
  readonly reports: readonly NodeBundleData[];
  readonly here: readonly NodeConfig[];
  readonly log: LocalLog;
}

/**
 * Lists the missing logs. If a sidecar is down or started within the last hour, its earlier log is only available on
 * its host.
 */
function missingLogs({ config, reports, here, log }: Logs): MissingPart[] {
  return (config?.nodes ?? []).flatMap(({ id, host }) => {
    const isLocal = here.some((node) => node.id === id);
    if (isLocal && log.lines.some(({ node }) => node === id || (node === null && here.length === 1))) return [];
    const report = reports.find((entry) => entry.id === id)?.report ?? null;
    if (report?.log.whole === true && Date.parse(report.started_at) < Date.now() - 3_600_000) return [];
    const since = report?.log.lines.find(({ at }) => at !== null)?.at ?? null;
    const remotePath = `/tmp/quorate-${id}.tar.gz`;
    return [
      {
        what: since === null ? `${id}: sidecar log` : `${id}: sidecar log before ${since}`,
        reason: isLocal ? (log.reason ?? "no log lines found") : "the log is on another host",
        next: inKubernetes()
          ? `kubectl logs ${id} > ${id}.log, and with --previous if its container has restarted`
          : isLocal
            ? "quorate support-bundle --log FILE, if the sidecar logs to a file"
            : `ssh -t ${host} sudo quorate support-bundle --output ${remotePath} && scp ${host}:${remotePath} .`,
      },
    ];
  });
}

/** Shorter values of variables with secret-like names are flags, such as `1`, and not secrets. */
const SECRET_MIN_LENGTH = 6;

/**
 * Collects passwords only to redact them. Unreadable files are skipped, since this command has not seen their contents
 * either.
 */
async function collectSecrets({ env }: AdminContext, { file }: ClusterConfig, here: readonly NodeConfig[]) {
  const read = await Promise.all(here.map(({ id }) => loadConfig({ file, env, secrets: "read", node: id })));
  const configured = read.flatMap((entry) =>
    entry.kind === "loaded"
      ? entry.config.nodes.flatMap(({ postgres }) => [postgres.superuser.password, postgres.replication.password])
      : [],
  );
  const fromEnv = Object.entries(env).flatMap(([name, value = ""]) =>
    /PASS|SECRET|TOKEN|KEY/i.test(name) && value.length >= SECRET_MIN_LENGTH ? [value] : [],
  );
  return [...configured.filter((password) => password !== null), ...fromEnv];
}

/**
 * A value that is withheld from the configuration is also redacted everywhere else, including logs and problem reports.
 */
function redactBundle(all: BundleContents, config: ClusterConfig | null, passwords: readonly string[]): BundleContents {
  const { file: _, ...values } = config ?? { file: "" };
  const localConfig = redactConfiguration(JSON.parse(JSON.stringify(values)));
  const nodeConfigs = all.nodes.map(({ configuration }) => redactConfiguration(configuration?.values ?? {}));
  const shown = [localConfig, ...nodeConfigs];
  const redact = createMasker({
    passwords,
    withheld: shown.flatMap(({ withheld }) => withheld),
    publicWords: shown.flatMap((entry) => stringsIn(entry.shown)),
  });
  const nodes = all.nodes.map((node, i) => ({
    ...node,
    // `cluster_settings` repeats values that may be withheld.
    configuration: node.configuration && {
      ...node.configuration,
      cluster_settings: undefined,
      values: nodeConfigs[i]?.shown,
    },
  }));
  return maskDeep(
    { ...all, nodes, configuration: config === null ? null : localConfig.shown },
    redact,
  ) as BundleContents;
}
