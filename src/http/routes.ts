/** Maps a request to its response. Sockets are handled in server.ts. */

import type { Answer, Request } from "./connection.js";
import { isHealthy } from "./health.js";
import { PAGE_HEADERS, type Page, pageOf } from "./page.js";
import {
  clusterBody,
  configBody,
  historyBody,
  memberBody,
  PATRONI_VERSION,
  type PatroniOptions,
  type TermBegun,
} from "./patroni.js";
import type { KeptAnswers } from "./scheduling.js";
import type { Look, StatusSource } from "./view.js";

export interface RouteOptions extends PatroniOptions, Page {
  readonly source: StatusSource;
  readonly kept: KeptAnswers;
  /** The start of each term, from the database. Empty while PostgreSQL cannot be queried. */
  readonly termsBegun: () => Promise<readonly TermBegun[]>;
  /** Renders the Prometheus metrics, optionally under Patroni's names. */
  readonly metrics: (look: Look, compat: "patroni" | null) => Promise<{ readonly type: string; readonly body: string }>;
}

const OK = 200;
const UNAVAILABLE = 503;
const METHODS = ["GET", "HEAD", "OPTIONS"];

/**
 * HEAD and OPTIONS are handled like GET; connection.ts omits the body. Health checks and `/patroni` always reflect the
 * current state. Other responses may be cached briefly.
 */
export async function answer({ method, url, accept }: Request, options: RouteOptions): Promise<Answer> {
  if (!METHODS.includes(method)) return json(405, { error: `${method} is not supported: this endpoint is read-only` });
  const [path = "", search = ""] = url.split("?", 2);
  const query = new URLSearchParams(search);
  const [first = ""] = path.replace(/^\/+/, "").split("/");
  const kept = (name: KeptName) =>
    options.kept.get(name, async () => render(name, await options.source.look(), options));
  if (first === "metrics") return kept(query.get("compat") === "patroni" ? "metrics_patroni" : "metrics");
  if (first === "ui" || first === "cluster" || first === "config" || first === "history") return kept(first);
  // A browser gets the status page at `/`, but with the status code of the health check, because a probe may send a
  // browser's `Accept` header.
  const page = path === "/" && wantsPage(accept) ? await kept("ui") : null;
  const look = await options.source.look();
  if (look.kind === "stuck")
    return page === null ? stuck(first, look.reason, options) : { ...page, status: UNAVAILABLE };
  const { view } = look;
  const status = first === "patroni" || isHealthy(path, query, view) ? OK : UNAVAILABLE;
  if (page !== null) return { ...page, status };
  return json(status, first === "patroni" || method === "GET" ? memberBody(view, options) : {});
}

type KeptName = "ui" | "metrics" | "metrics_patroni" | "cluster" | "config" | "history";

async function render(name: KeptName, look: Look, options: RouteOptions): Promise<Answer> {
  if (name === "ui")
    return { status: OK, type: "text/html; charset=utf-8", body: pageOf(look, options), headers: PAGE_HEADERS };
  if (name === "metrics" || name === "metrics_patroni")
    return { status: OK, ...(await options.metrics(look, name === "metrics" ? null : "patroni")) };
  if (look.kind === "stuck") return stuck(name, look.reason, options);
  if (name === "cluster") return json(OK, clusterBody(look.view, options));
  if (name === "config") {
    const body = configBody(look.view, options);
    return body === null ? json(UNAVAILABLE, { error: "no ruleset is known on this node yet" }) : json(OK, body);
  }
  return json(OK, historyBody(look.view.own.history, await options.termsBegun()));
}

function stuck(first: string, error: string, { version, cluster, self }: RouteOptions): Answer {
  const patroni = { version: PATRONI_VERSION, scope: cluster, name: self };
  return json(first === "patroni" ? OK : UNAVAILABLE, { state: "unknown", error, patroni, quorate: { version } });
}

/** Browsers list HTML first in `Accept`. Other clients list a different type or accept anything. */
function wantsPage(accept = ""): boolean {
  return accept.trimStart().toLowerCase().startsWith("text/html");
}

function json(status: number, body: unknown): Answer {
  return { status, type: "application/json", body: JSON.stringify(body) };
}
