import * as z from "zod";
import { parts } from "../../json_output/parts.js";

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
  /** The host has a bootstrap record, or its file has `founded: true`. */
  founded: z.boolean(),
  warnings: z.array(z.string()),
});

export type SetupJson = z.infer<typeof setupShape>;

/** `quorate deploy -o json` */
export const deployShape = z.looseObject({
  schema: z.literal("quorate.deploy/1"),
  cluster: z.string(),
  /** The nodes whose hosts were set up. */
  nodes: z.array(id),
  /** Null without `--wait`. */
  healthy: z.boolean().nullable(),
});

export type DeployJson = z.infer<typeof deployShape>;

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
