import * as z from "zod";
import { regionsShape } from "./home_json.js";
import { parts } from "./parts.js";
import { member, policy } from "./schemas.js";

const { id, count, ms } = parts;

/**
 * `quorate join|remove -o json`: exit code 0 if `ok`, 4 if refused, else 1. The compatibility rules in schemas.ts
 * apply.
 */
export const membershipShape = z.looseObject({
  schema: z.enum(["quorate.join/1", "quorate.remove/1"]),
  ok: z.boolean(),
  node: id,
  /** The leader that received the request. */
  asked: id,
  /** The number of the new ruleset. Null if the ruleset did not change or the outcome is unknown. */
  number: z.tuple([count, count]).nullable(),
  took_ms: ms,
  /** Set if the leader refused, in which case it wrote nothing. */
  refusal: z
    .looseObject({ code: z.string(), reason: z.string(), missing: z.array(id), next_step: z.string() })
    .nullable(),
  /** Why a proposed change is not in effect, or why its outcome is unknown. */
  reason: z.string().nullable(),
  /** On success, how to update the configuration files. Null if they need no change. */
  next_step: z.string().nullable().optional(),
});

export type MembershipJson = z.infer<typeof membershipShape>;

/** `quorate maintenance -o json`: the same exit codes. */
export const maintenanceShape = membershipShape.omit({ next_step: true }).extend({
  schema: z.literal("quorate.maintenance/1"),
  /** The requested leader eligibility. */
  may_lead: z.boolean(),
});

export type MaintenanceJson = z.infer<typeof maintenanceShape>;

const setting = z.looseObject({ names: z.string(), exact: z.boolean() }).nullable();

const rulesetSummary = z.looseObject({
  policy,
  regions: regionsShape.optional(),
  members: z.array(member),
  /** The number of copies of each commit, and the failures tolerated when all members are healthy. */
  copies: count,
  commits_survive: count,
  failover_survives: count,
  /** `synchronous_standby_names` of the current leader. Null if PostgreSQL cannot enforce this ruleset. */
  setting,
});

/**
 * During a change, commits and elections must satisfy both rulesets. The commit requirement is derived from the
 * setting.
 */
const joint = z.looseObject({
  copies: count.nullable(),
  commits_survive: count.nullable(),
  failover_survives: count,
  setting,
});

/** `quorate policy set|check -o json`: exit code 0 if `ok`, 4 if refused, else 1. */
export const policyShape = z.looseObject({
  ...membershipShape.pick({ ok: true, asked: true, number: true, took_ms: true, refusal: true, reason: true }).shape,
  schema: z.literal("quorate.policy/1"),
  /** If true, nothing was changed, and `ok` indicates whether the change could start now. */
  dry_run: z.boolean(),
  /** The rulesets before and after, and the setting during the change. Null if the leader returned no plan. */
  plan: z.looseObject({ before: rulesetSummary, joint, after: rulesetSummary }).nullable(),
  /** On success, how to update the configuration files. */
  next_step: z.string().nullable(),
});

export type PolicyJson = z.infer<typeof policyShape>;
