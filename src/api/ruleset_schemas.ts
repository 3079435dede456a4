import * as z from "zod";
import { member, parts, policy } from "./schemas.js";

const { id, count, ms } = parts;

/** `quorate join|remove -o json`: exit code 0 if `ok`, 4 if refused, else 1. Loose as the other shapes are (schemas.ts). */
export const cohortShape = z.looseObject({
  schema: z.enum(["quorate.join/1", "quorate.remove/1"]),
  ok: z.boolean(),
  node: id,
  /** The leader that was asked. */
  asked: id,
  /** Number of the new ruleset; null if the rules did not change, or if that is unknown. */
  number: z.tuple([count, count]).nullable(),
  took_ms: ms,
  /** Set if the leader refused: then it wrote nothing. */
  refusal: z
    .looseObject({ code: z.string(), reason: z.string(), missing: z.array(id), next_step: z.string() })
    .nullable(),
  /** Why a change that was written is not in force, or why its outcome is unknown. */
  reason: z.string().nullable(),
  /** After a success: what to write into the configuration files. */
  next_step: z.string().nullable().optional(),
});

export type CohortJson = z.infer<typeof cohortShape>;

/** `quorate maintenance -o json`: the same exit codes. */
export const maintenanceShape = cohortShape.omit({ next_step: true }).extend({
  schema: z.literal("quorate.maintenance/1"),
  /** What was ordered: whether the node may lead. */
  may_lead: z.boolean(),
});

export type MaintenanceJson = z.infer<typeof maintenanceShape>;

const setting = z.looseObject({ names: z.string(), exact: z.boolean() }).nullable();

const rules = z.looseObject({
  policy,
  members: z.array(member),
  /** Copies that each commit has, and losses that the rules survive if all members are well. */
  copies: count,
  commits_survive: count,
  failover_survives: count,
  /** `synchronous_standby_names` of the present leader; null if Postgres cannot enforce these rules. */
  setting,
});

/** While the rules change commits and elections have to satisfy both. What commits need is what the setting tells. */
const joint = z.looseObject({
  copies: count.nullable(),
  commits_survive: count.nullable(),
  failover_survives: count,
  setting,
});

/** `quorate policy set|check -o json`: exit code 0 if `ok`, 4 if refused, else 1. Loose as the other shapes are. */
export const policyShape = z.looseObject({
  ...cohortShape.pick({ ok: true, asked: true, number: true, took_ms: true, refusal: true, reason: true }).shape,
  schema: z.literal("quorate.policy/1"),
  /** True: nothing was changed, and `ok` says whether the change could begin now. */
  dry_run: z.boolean(),
  /** The rules before and after, and the setting while they change; null if the leader made no plan. */
  plan: z.looseObject({ before: rules, joint, after: rules }).nullable(),
  /** After a success: what to write into the configuration files. */
  next_step: z.string().nullable(),
});

export type PolicyJson = z.infer<typeof policyShape>;
