/** Between a sidecar and the agents of poolers: where clients may go, and whether they are held. */
import type { PoolerAnswer } from "../../core/messages/poolers.js";
import type { Trouble } from "../../core/messages/postgres_facts.js";
import type { MovePart, Route } from "../../core/view/route.js";
import * as pb from "../gen/quorate/v1/admin.js";
import { codec } from "./codec.js";
import { troubles } from "./facts.js";
import { count, enumOf, flag, ms, term, text, token, word } from "./kinds.js";
import { nothing } from "./nodes.js";
import { message, orAbsent, orNull } from "./table.js";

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

const answer = message<PoolerAnswer, pb.HeldAnswer>({ askedMs: ms, held: flag, running: text });

const part = message<MovePart, pb.MovePart>({ serves: flag, turn: count });

export const routeRequest = codec(
  "Route",
  pb.RouteRequest,
  message<PoolerName, pb.RouteRequest>({ id: token, name: word }),
);
export const routeNews = codec(
  "news of the route",
  pb.RouteNews,
  message<Route, pb.RouteNews>({
    state: enumOf(pb.RouteState),
    term,
    askedMs: orNull(ms),
    port: count,
    part: orAbsent(part),
  }),
);
export const heldRequest = codec(
  "Held",
  pb.HeldRequest,
  message<PoolerSays, pb.HeldRequest>({ id: token, name: word, answer, problems: troubles }),
);
export const heldResponse = codec("answer to Held", pb.HeldResponse, nothing());
