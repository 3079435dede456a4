import * as z from "zod";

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
