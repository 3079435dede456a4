import * as z from "zod";
import { renameKeys } from "../../core/rename_keys.js";
import { type Policy, plainCopyCount } from "../../core/ruleset/policy.js";
import { readPolicy } from "../../core/ruleset/read_policy.js";
import type { Ruleset } from "../../core/ruleset/ruleset.js";

const TREE = z.unknown().transform((value, context): Policy => {
  const read = readPolicy(value);
  if (read.ok) return read.policy;
  context.addIssue({ code: "custom", path: [...read.path], message: read.message });
  return z.NEVER;
});

/** The earliest versions support only the first two kinds, and reject a record with any other. */
const POLICY = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("majority") }).strict(),
  z.object({ kind: z.literal("at_least"), copies: z.number().int().positive() }).strict(),
  z.object({ kind: z.literal("tree"), tree: TREE }).strict(),
]);

const MEMBER = z
  .object({
    id: z.string().min(1),
    incarnation: z.string().min(1),
    labels: z.record(z.string(), z.string()),
    eligible: z.boolean(),
    priority: z.number().int().nonnegative().exactOptional(),
    witness: z.literal(true).exactOptional(),
    outsideHome: z.literal(true).exactOptional(),
  })
  .strict();

const RULESET = z
  .object({
    policy: POLICY,
    cohort: z.array(MEMBER).min(1),
    home: z.string().min(1).exactOptional(),
    manualFailover: z.literal(true).exactOptional(),
    previousHome: z.string().min(1).exactOptional(),
  })
  .strict();

/** @throws if `parseRuleset` would reject the result, so that a leader never writes an unreadable ruleset. */
export function formatRuleset({ policy, ...rest }: Ruleset): string {
  const record = { policy: policyRecord(policy), ...renameKeys(rest, { members: "cohort" }) };
  RULESET.parse(record);
  return JSON.stringify(record);
}

function policyRecord(policy: Policy): z.input<typeof POLICY> {
  if (policy === "majority") return { kind: "majority" };
  const copies = plainCopyCount(policy);
  return copies === null ? { kind: "tree", tree: policy } : { kind: "at_least", copies };
}

/** Rejects unknown fields, because acting on a partially understood ruleset would be unsafe. */
export function parseRuleset(text: string): { readonly ruleset: Ruleset } | { readonly fault: string } {
  const parsed = RULESET.safeParse(JSON.parse(text));
  if (!parsed.success) return { fault: z.prettifyError(parsed.error) };
  const { policy, ...rest } = parsed.data;
  return { ruleset: { policy: parsePolicyRecord(policy), ...renameKeys(rest, { cohort: "members" }) } };
}

function parsePolicyRecord(record: z.output<typeof POLICY>): Policy {
  if (record.kind === "tree") return record.tree;
  return record.kind === "majority" ? "majority" : { at_least: record.copies };
}
