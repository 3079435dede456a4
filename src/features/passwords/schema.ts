/** The requests of `quorate password`. None returns a password or sets a chosen one, so none grants database access. */
import * as z from "zod";

export const ROLES = ["superuser", "replication"] as const;
const role = z.enum(ROLES);

const change = z.discriminatedUnion("kind", [
  /** Without a role, those whose passwords Quorate manages. */
  z.object({ kind: z.literal("rotate"), role: role.nullable(), force: z.boolean() }),
  /** Stores the password that the superuser already has. Null stores none. */
  z.object({ kind: z.literal("accept"), password: z.string().min(1).nullable(), force: z.boolean() }),
]);

const changed = z.object({
  kind: z.literal("changed"),
  roles: z.array(role),
  skipped: z.array(z.object({ role, reason: z.string() })),
  /** The members that have not confirmed the new passwords. */
  pending: z.array(z.string()),
});

export const PASSWORDS_RPC = {
  method: "passwords",
  command: "quorate password",
  request: z.discriminatedUnion("kind", [
    change,
    /** From the leader: whether the node stores the passwords with these fingerprints. */
    z.object({ kind: z.literal("compare"), superuser: z.string(), replication: z.string() }),
  ]),
  response: z.discriminatedUnion("kind", [
    changed,
    z.object({ kind: z.literal("compared"), matches: z.boolean() }),
    z.object({ kind: z.literal("refused"), code: z.string(), message: z.string() }),
    /** The change has begun, and its outcome is unknown. */
    z.object({ kind: z.literal("unconfirmed"), message: z.string() }),
  ]),
} as const;

/** How long the leader waits for each of its three stages. */
export const stageTimeoutMs = (detectMs: number): number => 10_000 + 4 * detectMs;

export type Role = (typeof ROLES)[number];
export type PasswordChange = z.infer<typeof change>;
export type PasswordsChanged = z.infer<typeof changed>;
export type PasswordsRequest = z.infer<typeof PASSWORDS_RPC.request>;
export type PasswordsResponse = z.infer<typeof PASSWORDS_RPC.response>;
