/** What one data node does with cluster-wide settings. */

import type { SettingsDocument, SettingsValidation, SettingsVersion } from "../../core/messages/cluster_settings.js";

/**
 * Available as `LocalNode.settings`, which is null on a witness. `createDataNode(parts, cached)` receives the cached
 * version, which applies from the first start of PostgreSQL.
 */
export interface LocalSettings {
  /** Tries the document with the local PostgreSQL, and changes nothing. Rejects if the result is inconclusive. */
  validate(document: SettingsDocument): Promise<SettingsValidation>;
  /**
   * Makes a decided version effective; null returns to the file. Every start of PostgreSQL, and every opening of client
   * access, uses it from the moment of the call. Resolves once a running server has loaded it. What the node rejects is
   * reported as a problem, and does not fail the call. After a failure, the caller must call again.
   */
  apply(version: SettingsVersion | null): Promise<void>;
}
