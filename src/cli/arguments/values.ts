/** Parses the values of options and arguments. */

import { InvalidArgumentError } from "commander";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import { parseDuration } from "../../config/units.js";
import { isNodeName, NODE_NAME_HINT } from "../../core/ruleset/node_names.js";

const DAYS_MAX = 3650;

export function parseCertificateDays(text: string): number {
  const days = Number(text);
  if (!Number.isInteger(days) || days < 1 || days > DAYS_MAX)
    throw new InvalidArgumentError(`Expected an integer from 1 to ${DAYS_MAX}.`);
  return days;
}

export function parseDurationOption(text: string): number {
  const ms = parseDuration(text);
  if (ms === undefined) throw new InvalidArgumentError("Expected a duration such as 30s or 5m.");
  return ms;
}

export function invalidOption(option: string, value: string, expected: string): CommandFailed {
  return new CommandFailed(EXIT.usage, "invalid_argument", `invalid ${option} ${value}: expected ${expected}`);
}

/** Returns milliseconds. Unlike `parseDurationOption`, which commander calls, it fails with an error code. */
export function requireDuration(option: string, text: string, examples: string, minMs = 0): number {
  const ms = parseDuration(text);
  if (ms === undefined || ms < minMs) throw invalidOption(option, text, `a duration such as ${examples}`);
  return ms;
}

export function requireCacheWait({ waitForCache }: { readonly waitForCache?: string }): number | undefined {
  return waitForCache === undefined ? undefined : requireDuration("--wait-for-cache", waitForCache, "90s or 30m");
}

/** An absent option means no limit. */
export function requireLimit(option: string, text: string | undefined): number {
  if (text === undefined) return Number.MAX_SAFE_INTEGER;
  if (!/^[1-9]\d{0,8}$/.test(text)) throw invalidOption(option, text, "a positive integer");
  return Number(text);
}

export function requireNodeName(id: string): string {
  if (isNodeName(id)) return id;
  throw new CommandFailed(
    EXIT.usage,
    "invalid_node_id",
    `invalid node name ${id}: expected a name such as n4; ${NODE_NAME_HINT}`,
  );
}

/** Collects the values of a repeatable option. */
export function collect(value: string, before: readonly string[] = []): readonly string[] {
  return [...before, value];
}
