import * as z from "zod";
import { parts } from "../../api/schemas.js";

const { id } = parts;

/** `quorate init -o json`. Paths are absolute. The compatibility rules in schemas.ts apply. */
export const initShape = z.looseObject({
  schema: z.literal("quorate.init/1"),
  cluster: z.string(),
  dir: z.string(),
  config: z.string(),
  nodes: z.array(z.looseObject({ id, host: z.string(), witness: z.boolean(), bundle: z.string() })),
  /** The new files and directories. A directory of certificates stands for its files. Empty if all existed. */
  created: z.array(z.string()),
  warnings: z.array(z.string()),
  next_steps: z.array(z.looseObject({ text: z.string(), commands: z.array(z.string()) })),
});

export type InitJson = z.infer<typeof initShape>;

/** `quorate setup -o json` */
export const setupShape = z.looseObject({
  schema: z.literal("quorate.setup/1"),
  cluster: z.string(),
  node: id,
  config: z.string(),
  created: z.array(z.string()),
  /** The version of PostgreSQL. Null on a witness. */
  postgres: z.string().nullable(),
  /** The systemd unit that `--disable-postgresql` stopped and masked. */
  disabled_service: z.string().nullable(),
  /** The service is enabled, and the sidecar responded. */
  started: z.boolean(),
  /** The sidecar reported an established leader. */
  bootstrapped: z.boolean(),
  /** The installed file has `founded: true`. */
  founded: z.boolean(),
  warnings: z.array(z.string()),
});

export type SetupJson = z.infer<typeof setupShape>;

/** `quorate kubernetes secrets -o json` */
export const secretsShape = z.looseObject({
  schema: z.literal("quorate.secrets/1"),
  cluster: z.string(),
  namespace: z.string(),
  /** The Secrets that are now as requested. `until` is the date on which a certificate expires. */
  secrets: z.array(
    z.looseObject({ name: z.string(), action: z.enum(["created", "updated", "kept"]), until: z.string().nullable() }),
  ),
  errors: z.array(z.looseObject({ code: z.string(), message: z.string() })),
});

export type SecretsJson = z.infer<typeof secretsShape>;

/** `quorate config import -o json` */
export const configImportShape = z.looseObject({
  schema: z.literal("quorate.config_import/1"),
  /** The text of quorate.yaml. */
  config: z.string(),
  /** False if the file lists too few nodes. It is otherwise valid. */
  complete: z.boolean(),
  /** The file that `--write` created. */
  written: z.string().nullable(),
  dynamic: z.looseObject({
    source: z.enum(["file", "data_directory", "bootstrap", "none"]),
    file: z.string().nullable(),
  }),
  /** The Patroni keys or files that `postgres.hba` comes from. */
  hba_sources: z.array(z.string()),
  keys: z.array(
    z.looseObject({
      /** A key of the dynamic configuration has no prefix `bootstrap.dcs`. */
      key: z.string(),
      source: z.enum(["local", "dynamic", "default"]),
      status: z.enum(["carried_over", "not_needed", "unsupported", "unknown"]),
      /** The key in quorate.yaml. */
      to: z.string().nullable(),
      reason: z.string().nullable(),
      nodes: z.array(id),
    }),
  ),
  warnings: z.array(z.looseObject({ code: z.string(), text: z.string() })),
});

export type ConfigImportJson = z.infer<typeof configImportShape>;

/** `quorate commit-guard install` and `test` with `-o json` */
export const commitGuardShape = z.looseObject({
  schema: z.literal("quorate.commit_guard/1"),
  path: z.string(),
  /** The version of PostgreSQL with which the module passed its test. */
  postgres: z.string(),
  /** Only for `install`. False if the same module was installed already. */
  changed: z.boolean().optional(),
});

export type CommitGuardJson = z.infer<typeof commitGuardShape>;
