/** Between a sidecar and the agents of poolers: where clients may go, and whether they are held. */
import type { PoolerAnswer } from "../../core/messages/poolers.js";
import type { Trouble } from "../../core/messages/postgres_facts.js";
import type { MovePart, Route } from "../../core/view/route.js";
import { type Codec, codec } from "./codec.js";
import { troubles } from "./facts.js";
import { count, enumOf, flag, ms, term, text, token, word } from "./kinds.js";
import { nothing } from "./nodes.js";
import { at, type Message, message, orAbsent, orNull } from "./table.js";

/** An agent, as long as it runs. */
export interface PoolerName {
  readonly id: string;
  /** The host that it runs on, for people. */
  readonly name: string;
}

export interface PoolerSays extends PoolerName {
  readonly answer: PoolerAnswer;
  readonly problems?: readonly Trouble[];
}

const state = enumOf<Route["state"]>({ closed: 1, serves: 2, leaves: 3, reads: 4 });

const answer: Message<PoolerAnswer> = message<PoolerAnswer>({
  askedMs: at(1, ms),
  held: at(2, flag),
  running: at(3, text),
});

const part: Message<MovePart> = message<MovePart>({ serves: at(1, flag), turn: at(2, count) });

export const routeRequest: Codec<PoolerName> = codec(
  "Route",
  message<PoolerName>({ id: at(2, token), name: at(3, word) }),
);
export const routeNews: Codec<Route> = codec(
  "news of the route",
  message<Route>({
    state: at(2, state),
    term: at(3, term),
    askedMs: orNull(4, ms),
    port: at(5, count),
    part: orAbsent(6, part),
  }),
);
export const heldRequest: Codec<PoolerSays> = codec(
  "Held",
  message<PoolerSays>({ id: at(2, token), name: at(3, word), answer: at(4, answer), problems: troubles(5) }),
);
export const heldResponse: Codec<null> = codec("answer to Held", nothing);
