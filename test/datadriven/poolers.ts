import type { Pooler } from "../../src/core/messages/poolers.js";
import { routeOf } from "../../src/core/view/route.js";
import type { Machine } from "./machine.js";

/**
 * Reads what the agents of poolers have answered: `app1 app2:holds app3:runs`. Without a word the agent is silent; `held` is an
 * answer to an older question.
 */
export function poolersSay({ loop }: Machine, words: readonly string[]): void {
  const askedMs = (loop === null ? null : routeOf(loop.state).askedMs) ?? 0;
  const poolers = words.map((word): Pooler => {
    const [name = "", says] = word.split(":");
    const running = says === "runs" ? "since 7 s" : "";
    const of = says === "held" ? askedMs - 1 : askedMs;
    return { name, answer: says === undefined ? null : { askedMs: of, held: says !== "runs", running } };
  });
  loop?.deliver({ kind: "poolers", poolers });
}

/** What the agents hear of a node. */
export function routeLine({ id, loop }: Machine): string {
  if (loop === null) return `${id} is off`;
  const { state, term, askedMs } = routeOf(loop.state);
  return `${id} ${state}${term === 0n ? "" : ` ${term}`}${askedMs === null ? "" : ", and asks to hold clients"}`;
}
