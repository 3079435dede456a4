/** Sizes the memory parameters that come with a backup or a snapshot for the hosts that now run it. */

import { callJsonRpc } from "../../admin_client/sidecars/json_request.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { lookUp } from "../../core/lookup.js";
import type { SettingsDocument } from "../../core/messages/cluster_settings.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { readAutoConf, writeAutoConf } from "../../postgres/data_directory/auto_conf.js";
import { readConfigParts, settingValue } from "../../postgres/validation/parts.js";
import type { NodeContext } from "../../sidecar/node/service.js";
import { type FittedSetting, fitMemory, type HostMemory } from "./decide/fit_memory.js";
import { FITTED_REASON, shareOf } from "./decide/tune.js";
import { readHostResources } from "./resources.js";
import { RESOURCES_RPC } from "./schema.js";

export type { FittedSetting };

const REQUEST_MS = 5_000;

function smallestOf(hosts: readonly Awaited<ReturnType<typeof readHostResources>>[]): HostMemory {
  return {
    memoryBytes: Math.min(...hosts.map((host) => shareOf("memory", host, hosts))),
    hugePoolBytes: Math.min(...hosts.map(({ hugePoolBytes = 0 }) => hugePoolBytes)),
  };
}

export async function ownMemory(): Promise<HostMemory> {
  return smallestOf([await readHostResources("")]);
}

/** The least memory of this node and of the data nodes that will get its parameters. */
export async function smallestMemory(
  { config, node, certificates, log }: NodeContext,
  signal: AbortSignal,
): Promise<HostMemory> {
  const cluster = { config, tls: certificates?.current() ?? null };
  const peers = config.nodes.filter(
    ({ id, witness, postgres }) =>
      id !== node.id && !witness && !postgres.node_keys.includes("settings.shared_buffers"),
  );
  const reports = await Promise.all(
    peers.map(async (peer) => {
      const reply = await callJsonRpc(cluster, peer, RESOURCES_RPC, { hostOnly: true }, REQUEST_MS, signal);
      if (reply.ok && reply.result !== undefined) return [reply.result];
      const reason = reply.ok ? "unrecognized response format" : reply.reason;
      log.logger.warn(`could not read the memory of ${peer.id}, so the parameters are sized without it: ${reason}`);
      return [];
    }),
  );
  return smallestOf([await readHostResources(node.id), ...reports.flat()]);
}

const valuesOf = (fitted: readonly FittedSetting[]) => Object.fromEntries(fitted.map(({ name, to }) => [name, to]));

/** A value that the configuration file states is the operator's choice for these hosts, and is kept. */
export function fitDocument(document: SettingsDocument, { shared }: ClusterConfig, host: HostMemory) {
  const inherited = Object.entries(document.settings).filter(
    ([name, value]) => lookUp(shared.settings, name) !== value,
  );
  const fitted = fitMemory(Object.fromEntries(inherited), host);
  return { document: { ...document, settings: { ...document.settings, ...valuesOf(fitted) } }, fitted };
}

/** Overrides the directory's postgresql.conf and ALTER SYSTEM values. Quorate's own settings still take precedence. */
export async function fitDataDirectory(dir: string, user: OsUser, host: HostMemory): Promise<readonly FittedSetting[]> {
  const lines = (await readConfigParts(dir)).filter(({ from }) => from === "own");
  const inFiles = Object.fromEntries(lines.map((line) => [line.name, settingValue(line)]));
  const fitted = fitMemory({ ...inFiles, ...(await readAutoConf(dir)) }, host);
  if (fitted.length > 0) await writeAutoConf(dir, valuesOf(fitted), user);
  return fitted;
}

export function fittedNotes(fitted: readonly FittedSetting[]): { readonly code: string; readonly text: string }[] {
  const changes = fitted.map(({ name, from, to }) => `${name} = ${to} instead of ${from}`).join(", ");
  return fitted.length === 0 ? [] : [{ code: "memory_fitted", text: `sized for the memory of the hosts: ${changes}` }];
}

/** The end of the reason of a settings version, by which `quorate config tune` recognizes values that it may replace. */
export function fittedReason(fitted: readonly FittedSetting[]): string {
  return fitted.length === 0 ? "" : FITTED_REASON + fitted.map(({ name }) => name).join(", ");
}
