/** The annotations from which a cluster is recovered: its owner, and its configuration. */

import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import {
  decodeStored,
  encodeStored,
  type StoredConfiguration,
  storedConfigurationOf,
} from "../../config/stored_configuration.js";
import { lookUp } from "../../core/lookup.js";
import type { SettingsVersion } from "../../core/messages/cluster_settings.js";
import type { Removal } from "../../core/messages/forks.js";
import type { Ruleset } from "../../core/ruleset/ruleset.js";
import { removalAnnotations } from "../../postgres/backup_repository/forks.js";
import { ownerAnnotations, readCopyId } from "../../postgres/backup_repository/ownership.js";
import type { BaseBackup } from "../../postgres/backup_repository/repository.js";

/** Stored in the repository, so the name must not change. */
const CONFIGURATION = "quorate-configuration";
/** Linux limits one argument of a command to 128 kB. */
const CHARS_MAX = 100_000;
/** Replaces a configuration that does not fit, so that an older one is not taken for the current one. */
const TOO_LARGE = "too-large";

export interface AnnotationSource {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly dataDir: string;
  /** Null unless this node is the leader. */
  readonly ruleset: () => Ruleset | null;
  readonly removal?: () => Removal | null;
  readonly settings: () => SettingsVersion | null;
}

export class RecoveryAnnotations {
  private cached: { ruleset: Ruleset; version: SettingsVersion | null; text: string } | null = null;

  constructor(private readonly source: AnnotationSource) {}

  async current(): Promise<Record<string, string>> {
    const { config, dataDir } = this.source;
    const text = this.configuration();
    if (text === null) throw new Error("could not store the configuration: this node is no longer the leader");
    const owner = ownerAnnotations({ cluster: config.cluster, copy: await readCopyId(dataDir) });
    return { ...owner, ...this.removal(), [CONFIGURATION]: text };
  }

  /** Called once a second. */
  isOutdated({ annotations }: BaseBackup): boolean {
    const text = this.configuration();
    const lacksRemoval = Object.keys(this.removal()).some((key) => lookUp(annotations, key) === undefined);
    return text !== null && (text !== lookUp(annotations, CONFIGURATION) || lacksRemoval);
  }

  private removal(): Record<string, string> {
    return removalAnnotations(this.source.removal?.() ?? null);
  }

  private configuration(): string | null {
    const { config, node } = this.source;
    const [ruleset, version] = [this.source.ruleset(), this.source.settings()];
    if (ruleset === null) return null;
    if (this.cached?.ruleset !== ruleset || this.cached.version !== version) {
      const text = encodeStored(storedConfigurationOf(config, node, ruleset, version));
      this.cached = { ruleset, version, text: text.length > CHARS_MAX ? TOO_LARGE : text };
    }
    return this.cached.text;
  }
}

/**
 * The leader keeps the newest backup's annotation current, so that is the newest configuration. Returns null if no
 * backup has one, or if the newest is unreadable: an older one may have revoked hba lines.
 */
export function storedConfigurationIn(
  backups: readonly BaseBackup[],
): { readonly label: string; readonly configuration: StoredConfiguration } | null {
  const backup = backups.findLast(({ annotations }) => lookUp(annotations, CONFIGURATION) !== undefined);
  const configuration = backup === undefined ? null : decodeStored(lookUp(backup.annotations, CONFIGURATION) ?? "");
  return backup === undefined || configuration === null ? null : { label: backup.label, configuration };
}
