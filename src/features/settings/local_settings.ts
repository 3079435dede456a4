/** What one data node does with cluster-wide settings: design/server.md#cluster-wide-settings-on-a-node */

import type { ClusterConfig, NodeConfig, PostgresConfig } from "../../config/cluster_config.js";
import { checkDocument, effectivePostgres, overriddenKeys } from "../../config/cluster_settings.js";
import type {
  SettingRefusal,
  SettingsDocument,
  SettingsValidation,
  SettingsVersion,
} from "../../core/messages/cluster_settings.js";
import type { Problem } from "../../core/messages/postgres_facts.js";
import { Mutex } from "../../platform/mutex.js";
import type { Reconfiguration } from "../../postgres/operations/reconfiguration.js";
import { REFUSES_ARCHIVED_FILES, refusesArchivedFiles, repeatableHint } from "../../postgres/repeatable_archive.js";
import type { SafeStartOptions } from "../../postgres/server/start_options.js";
import type { Refusal } from "../../postgres/validation/validate_configuration.js";
import type { LocalSettings } from "../../sidecar/node/local_node.js";
import { findIgnoredEdits } from "./service/ignored_edits.js";

export interface NodeSettingsOptions {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly owner: Pick<SafeStartOptions, "stateDir" | "user">;
  /** Resolved on use, because the adapter reads `effective`. */
  readonly server: () => Pick<Reconfiguration, "validate" | "apply">;
  readonly startOptionsFor: (postgres: PostgresConfig) => SafeStartOptions;
  readonly reportProblems: (problems: readonly Problem[]) => void;
  readonly warn: (text: string, cause: unknown) => void;
}

export class NodeSettings implements LocalSettings {
  effective: PostgresConfig | null = null;
  private version: SettingsVersion | null = null;
  private readonly reports = new Mutex();

  constructor(
    private readonly options: NodeSettingsOptions,
    cached: SettingsVersion | null,
  ) {
    if (cached !== null) void this.use(cached);
  }

  async validate(document: SettingsDocument): Promise<SettingsValidation> {
    const { config, node, server, startOptionsFor } = this.options;
    const unchanged = { node: node.id, needsRestart: [], overridden: [], lockedOut: [] };
    const refusals = checkDocument(document, node, config.nodes.length);
    if (refusals.length > 0) return { ...unchanged, refusals };
    const changed = changedKeys(this.version?.document ?? config.shared, document);
    // A stored version keeps such a command, which works until the next leader change.
    const { archive_command: command = "" } = document.settings;
    if (changed.includes("archive_command") && refusesArchivedFiles(command)) {
      const message = `${REFUSES_ARCHIVED_FILES}; ${repeatableHint(command)}`;
      return { ...unchanged, refusals: [{ setting: "archive_command", code: "invalid", message }] };
    }
    const shadowed = overriddenKeys(node, document);
    const isCandidate = (name: string) => Object.hasOwn(document.settings, name) && !shadowed.includes(name);
    const result = await server().validate(startOptionsFor(effectivePostgres(node, document)), isCandidate);
    return {
      node: node.id,
      refusals: result.refusals.map(settingRefusal),
      needsRestart: result.needsRestart,
      overridden: [...shadowed.filter((key) => changed.includes(key)), ...result.overridden],
      lockedOut: result.lockedOut,
    };
  }

  async apply(version: SettingsVersion | null): Promise<void> {
    await Promise.all([this.use(version), this.options.server().apply()]);
  }

  /** Changes `effective` at once, and resolves when the version's problems have been reported. Never rejects. */
  private use(version: SettingsVersion | null): Promise<void> {
    this.version = version;
    this.effective = version === null ? null : effectivePostgres(this.options.node, version.document);
    return this.report(version);
  }

  private async report(version: SettingsVersion | null): Promise<void> {
    const { config, node, owner, reportProblems, warn } = this.options;
    await this.reports.run(async () => {
      if (version === null) return reportProblems([]);
      const ignored = await findIgnoredEdits(owner, config.shared, node, version.document).catch((error: unknown) => {
        warn("could not compare the configuration file with the cluster-wide settings", error);
        return [];
      });
      const refusals = checkDocument(version.document, node).slice(0, REPORTED_MAX);
      reportProblems([
        ...refusals.map((refusal) => refusedProblem(version, refusal)),
        ...(ignored.length === 0 ? [] : [ignoredProblem(version, ignored, config.file)]),
      ]);
    });
  }
}

const REPORTED_MAX = 8;

function changedKeys(before: SettingsDocument, after: SettingsDocument): readonly string[] {
  const previous = new Map(Object.entries(before.settings));
  return [
    ...Object.entries(after.settings).flatMap(([name, value]) => (previous.get(name) === value ? [] : [name])),
    ...(["hba", "ident"] as const).filter((list) => JSON.stringify(before[list]) !== JSON.stringify(after[list])),
  ];
}

function settingRefusal({ key: [block, name], code, text, detail }: Refusal): SettingRefusal {
  if (block === undefined) return { setting: "", code, message: text };
  return { setting: block === "settings" ? String(name) : `${block}[${name}]`, code, message: detail ?? text };
}

function refusedProblem({ version }: SettingsVersion, { setting, message }: SettingRefusal): Problem {
  return {
    code: "cluster_setting_refused",
    text: `this node does not use ${setting || "all"} of settings version ${version}: ${message}`,
    next: "change the cluster-wide settings with quorate config edit, or correct this node's configuration file",
  };
}

function ignoredProblem({ version }: SettingsVersion, keys: readonly string[], file: string): Problem {
  const more = keys.length > REPORTED_MAX ? ` and ${keys.length - REPORTED_MAX} more` : "";
  return {
    code: "settings_ignored",
    text:
      `changes to ${keys.slice(0, REPORTED_MAX).join(", ")}${more} in the configuration file have no effect, ` +
      `because settings version ${version} takes precedence`,
    next: `use quorate config set or quorate config apply ${file}, or undo the changes`,
  };
}

/** The hints of the PostgreSQL adapter refer to the file, where a rejected value need not be. */
export function withClusterWideHint(problem: Problem): Problem {
  return ["setting_refused", "hba_refused", "ident_refused"].includes(problem.code)
    ? { ...problem, next: `for a cluster-wide setting, use quorate config edit; otherwise ${problem.next}` }
    : problem;
}
