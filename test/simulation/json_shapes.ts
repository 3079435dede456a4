import * as z from "zod";

/** Schemas of the simulator's `-o json` output. */

const count = z.number().int().nonnegative();

export const simShape = z.looseObject({
  schema: z.literal("quorate.sim/1"),
  seeds: count,
  violations: count,
  seeds_per_s: z.number(),
  events_per_s: z.number(),
  marks_listed: count,
  marks_hit: count,
});

export const mutantsShape = z.looseObject({
  schema: z.literal("quorate.mutants/1"),
  mutants: z.array(z.looseObject({ name: z.string(), killed: z.boolean(), by: z.string().nullable() })),
});
