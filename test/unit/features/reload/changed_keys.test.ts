import { expect, test } from "vitest";
import { comparableValues } from "../../../../src/config/comparison.js";
import { loadConfig } from "../../../../src/config/load.js";
import { WITHHELD } from "../../../../src/config/redaction.js";
import { ConfigSource } from "../../../../src/config/source.js";
import { changedKeys } from "../../../../src/features/reload/changed_keys.js";
import { redactText } from "../../../../src/platform/telemetry/redact.js";

const file = "/etc/quorate.yaml";

/** @param more continues the map `nodes` if it is indented. */
const textOf = (more: string) =>
  `cluster: shop\npolicy: majority\ninsecure: true\nnodes:\n  n1: 10.0.0.1\n  n2: 10.0.0.2\n${
    more.includes("n3:") ? "" : "  n3: 10.0.0.3\n"
  }${more}\n`;

async function valuesOf(more: string) {
  const read = await loadConfig({ file, text: textOf(more), env: {}, secrets: "skip" });
  if (read.kind !== "loaded") throw new Error(JSON.stringify(read.problems));
  return comparableValues(read.config, redactText) as Record<string, unknown>;
}

/** The changes of n1, as `[from, to]` by key. */
async function changes(before: string, after: string, hasFile = true) {
  const source = hasFile ? new ConfigSource(file, textOf(after)) : null;
  const keys = changedKeys("n1", await valuesOf(before), await valuesOf(after), source);
  return Object.fromEntries(keys.map(({ key, from, to }) => [key, [from, to]]));
}

const BACKUP = "backup: { tool: pgbackrest, repository: { path: /backups } }";

test("a new section lists only the keys in the file", async () => {
  expect(await changes("", BACKUP)).toEqual({
    "backup.tool": [null, "pgbackrest"],
    "backup.repository.path": [null, "/backups"],
  });
});

test("another kind of repository has the keys of the file", async () => {
  const s3 = "backup: { tool: pgbackrest, repository: { s3: { bucket: backups, region: r } }, schedule: off }";
  expect(await changes(BACKUP, s3)).toEqual({
    "backup.repository.path": ["/backups", null],
    "backup.repository.s3.bucket": [null, "backups"],
    "backup.repository.s3.region": [null, "r"],
    "backup.schedule.full": [expect.any(String), "off"],
    "backup.schedule.incremental": [expect.any(String), "off"],
  });
});

test("values have their units, and derived timeouts are omitted", async () => {
  const after = "timings: { detect: 3000ms }\nrejoin: { max_rate: unlimited, keep_wal: 8GB }\nlog: { postgres: 2MB }";
  expect(await changes("", after)).toEqual({
    "timings.detect": ["1500ms", "3000ms"],
    "rejoin.max_rate": ["100MB", "unlimited"],
    "rejoin.keep_wal": ["4GB", "8GB"],
    "log.postgres": ["64MB", "2MB"],
  });
  expect(await changes("", after, false)).toMatchObject({ "timings.detect": ["1500ms", "3s"] });
});

test("a parameter is listed once, under its own name", async () => {
  const after = "postgres: { commit_guard: auto, settings: { work_mem: 8MB, app.limit_kb: 5 } }";
  expect(await changes("postgres: { settings: { work_mem: 4MB } }", after)).toEqual({
    "postgres.commit_guard": [null, "auto"],
    "postgres.settings.work_mem": ["4MB", "8MB"],
    "postgres.settings.app.limit_kb": [null, "5"],
  });
});

test("another node is listed with what only it changes", async () => {
  expect(await changes("", "  n3: { host: 10.0.0.3, priority: 5 }\n  n4: 10.0.0.4")).toEqual({
    "nodes.n3.priority": ["1", "5"],
    "nodes.n4.host": [null, "10.0.0.4"],
  });
  expect(await changes("  n4: 10.0.0.4", "")).toEqual({ "nodes.n4.host": ["10.0.0.4", null] });
});

test("a changed secret is listed without its values", async () => {
  const withSecret = (secret: string) => `callbacks: { on_start: notify --token ${secret} }
backup:
  tool: command
  commands: { archive: put ${secret} %p %f, fetch: get ${secret} %f %p, list: l, backup: b %d, restore: r %d }
postgres:
  hba: [host all all all ldap ldapserver=l ldapbasedn=b ldapbindpasswd=${secret}]
  settings: { app.jwt_secret: ${secret}, app.signing: ${secret} }`;
  const changed = await changes(withSecret("hunter1"), withSecret("hunter2"));
  expect(JSON.stringify(changed)).not.toContain("hunter");
  expect(changed).toMatchObject({ "backup.commands.archive": [WITHHELD, WITHHELD], "postgres.hba": expect.anything() });
});
