import type { News, Role } from "./callback.js";

/** Null while the node neither leads nor follows. */
type RoleNow = () => Role | null;

/** A leader's sidecar that was restarted needs a moment until it knows that it still leads. Later, no role is `replica`. */
const SETTLE_MS = 10_000;

/** The first role, and each change. A node that led and knows no leader is a replica at once. */
export function roleNews(roleNow: RoleNow, settleMs = SETTLE_MS): () => News | null {
  const startedMs = performance.now();
  let known = false;
  return () => {
    const role = roleNow() ?? (known || performance.now() - startedMs >= settleMs ? "replica" : null);
    if (role === null) return null;
    known = true;
    return { event: "on_role_change", role };
  };
}

/** `on_start` once the node leads or follows, with its role, and `on_stop` once its Postgres is gone, with the last one. */
export function startNews(roleNow: RoleNow, runs: () => boolean): () => News | null {
  let last: News | null = null;
  let role: Role = "replica";
  return () => {
    const now = roleNow();
    role = now ?? role;
    const started = last?.event === "on_start";
    if (started && !runs()) last = { event: "on_stop", role };
    if (!started && runs() && now !== null) last = { event: "on_start", role };
    return last;
  };
}
