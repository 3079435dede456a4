import * as z from "zod";

/** The request names no holder: a key is released only for the identity in the client's certificate. */
export const RENEWAL_RPC = {
  method: "renewCertificate",
  command: "certificate renewal",
  request: z.object({ dueMs: z.number().int(), wrapped: z.string().max(256).optional() }),
  response: z.discriminatedUnion("kind", [
    z.object({ kind: z.literal("released"), key: z.string() }),
    z.object({ kind: z.literal("refused"), code: z.string(), reason: z.string() }),
  ]),
} as const;

export type RenewalResponse = z.infer<typeof RENEWAL_RPC.response>;
export type RefusalCode = "not_renewable" | "not_a_member" | "releaser_not_a_member" | "not_due" | "no_secret";

/** @throws the reason if the node has refused. */
export function requireReleased(node: string, response: RenewalResponse): string {
  if (response.kind === "released") return response.key;
  throw new Error(`${node} refused: ${response.reason}`);
}
