import type { Pooler } from "../../src/core/messages/poolers.js";
import { routeOf } from "../../src/core/view/route.js";
import type { Machine } from "./machine.js";

/**
 * Delivers the responses of pooler agents: `app1 app2:holds app3:runs`. An agent without a suffix has not responded,
 * and `held` is a response to an older request. `app1:7` routes its clients to another leader, in term 7.
 */
export function deliverPoolerResponses({ loop }: Machine, words: readonly string[]): void {
  const askedMs = (loop === null ? null : routeOf(loop.state).askedMs) ?? 0;
  const poolers = words.map((word): Pooler => {
    const [name = "", response] = word.split(":");
    if (/^\d+$/.test(response ?? "")) return { name, answer: null, successorTerm: BigInt(response ?? 0) };
    const running = response === "runs" ? "since 7 s" : "";
    const of = response === "held" ? askedMs - 1 : askedMs;
    return { name, answer: response === undefined ? null : { askedMs: of, held: response !== "runs", running } };
  });
  loop?.deliver({ kind: "poolers", poolers });
}

/** Formats the route that a node publishes to the agents. */
export function routeLine({ id, loop }: Machine): string {
  if (loop === null) return `${id} is off`;
  const { state, term, askedMs } = routeOf(loop.state);
  return `${id} ${state}${term === 0n ? "" : ` ${term}`}${askedMs === null ? "" : ", hold requested"}`;
}
