import { randomBytes } from "node:crypto";
import { parseDuration } from "../../config/units.js";
import { Failure } from "../../core/failure.js";
import type { Policy } from "../../core/ruleset/policy.js";
import { chooseOsUser } from "../../platform/process/os_user.js";
import { type FindBinariesOptions, findBinaries } from "../../postgres/binaries/binaries.js";
import { isSupported, SUPPORTED_MAJORS } from "../../postgres/versions.js";
import type { ClusterPaths } from "../cluster_dir.js";
import { type ClusterPlan, LOW_MEMORY_SETTINGS, parsePolicy, planNodes } from "../plan.js";
import type { ClusterOptions } from "./api.js";
import { findBouncer } from "./pooler.js";

const NODES_MIN = 3;
const NODES_MAX = 7;

/** The options after validation, which happens before anything is started. */
export interface CheckedOptions {
  readonly nodes: number;
  readonly policy: Policy;
  readonly settings: ClusterPlan["settings"];
  /** Null selects the first PostgreSQL installation found. */
  readonly binDir: string | null;
  readonly detect: string | undefined;
  /** Path of the PgBouncer binary, or null if no pooler was requested. */
  readonly bouncer: string | null;
}

/** @throws Error with the accepted values if an option is invalid. */
export async function checkOptions(options: ClusterOptions): Promise<CheckedOptions> {
  const { nodes = NODES_MIN, policy: policyOption = "majority", detect } = options;
  if (!Number.isInteger(nodes) || nodes < NODES_MIN || nodes > NODES_MAX)
    throw new Failure("INVALID_OPTION", `invalid value for nodes: ${nodes}`, {
      hint: `use ${NODES_MIN} to ${NODES_MAX} nodes, so that one can fail`,
    });
  const policy = parsePolicy(policyOption);
  if (policy === null)
    throw new Failure("INVALID_OPTION", `invalid value for policy: ${policyOption}`, {
      hint: "use majority, at_least:2 or zones:2",
    });
  if (detect !== undefined && parseDuration(detect) === undefined)
    throw new Failure("INVALID_OPTION", `invalid value for detect: ${detect}`, {
      hint: "use a duration such as 500ms or 2s",
    });
  const settings = Object.entries(options.settings ?? {}).map(([name, value]) => [name, toSettingValue(value)]);
  return {
    nodes,
    policy,
    detect,
    settings: { ...LOW_MEMORY_SETTINGS, ...Object.fromEntries(settings) },
    binDir: await binDirOf(options.postgres),
    bouncer: options.pooler === true ? findBouncer() : null,
  };
}

function toSettingValue(value: string | number | boolean): string | number {
  return typeof value === "boolean" ? (value ? "on" : "off") : value;
}

async function binDirOf(postgres: ClusterOptions["postgres"]): Promise<string | null> {
  if (postgres === undefined) return null;
  const { binDir } = await findBinaries({ ...binarySearchOptions(postgres), user: await chooseOsUser({}) }).catch(
    (error: Error) => {
      throw new Error(`could not use postgres: ${postgres}: ${error.message}`);
    },
  );
  return binDir;
}

function binarySearchOptions(postgres: number | string): FindBinariesOptions {
  if (postgres === "system") return { sources: ["path", "distribution"] };
  if (postgres === "npm") return { sources: ["npm"] };
  if (typeof postgres === "string" && postgres.startsWith("/")) return { configured: postgres };
  const major = Number(postgres);
  if (isSupported(major)) return { major };
  throw new Failure("INVALID_OPTION", `invalid value for postgres: ${postgres}`, {
    hint:
      `use a major version from ${SUPPORTED_MAJORS}, "system", "npm", or the absolute path of a directory ` +
      "with the binaries",
  });
}

/** @param ports as many as `portsNeeded` returns. */
export function buildPlan(paths: ClusterPaths, options: CheckedOptions, ports: readonly number[]): ClusterPlan {
  const { nodes, policy, settings, binDir, detect } = options;
  return {
    cluster: "test",
    policy,
    settings,
    binDir,
    nodes: planNodes(paths, nodes, ports, policy),
    password: randomBytes(18).toString("base64url"),
    ...(detect === undefined ? {} : { detect }),
  };
}
