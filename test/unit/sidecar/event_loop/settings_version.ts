import type { SettingsVersion } from "../../../../src/core/messages/cluster_settings.js";

export function settingsVersion(version: number, change: Partial<SettingsVersion> = {}): SettingsVersion {
  return {
    version,
    term: 2,
    document: { settings: { work_mem: `${version}MB` }, hba: ["host all all 10.0.0.0/8 scram-sha-256"], ident: null },
    author: "alice",
    reason: 'it\'s "ü"',
    createdAt: "2026-01-02T03:04:05.678Z",
    confirmBy: null,
    ...change,
  };
}
