import { createHash } from "node:crypto";
import { describe, expect, test } from "vitest";
import { renderPage } from "../../../../src/sidecar/http/page.js";
import { type RouteOptions, routeRequest } from "../../../../src/sidecar/http/routes.js";
import { RequestScheduler, ResponseCache } from "../../../../src/sidecar/http/scheduling.js";
import type { View, ViewResult } from "../../../../src/sidecar/http/view.js";
import { at, sampleAt, term } from "../charts/fixtures.js";
import { fakePage } from "./fake_page.js";
import { follower, leader, row } from "./fake_view.js";

const PAGE = { self: "n1", cluster: "shop", version: "0.1.0", ...fakePage() };
const STUCK: ViewResult = { kind: "stuck", reason: "the disk <b>hangs</b>" };
const BROWSER = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8";

function get(url: string, view: View | ViewResult, accept?: string) {
  const viewResult: ViewResult = "kind" in view ? view : { kind: "current", view };
  const options: RouteOptions = {
    ...PAGE,
    source: { readView: () => Promise.resolve(viewResult) },
    cache: new ResponseCache({ scheduler: new RequestScheduler(), nowMs: () => 0 }),
    startedUnixSeconds: () => null,
    apiUrlOf: () => null,
    publicSettings: () => ({}),
    onSuccessor: () => undefined,
    termStarts: () => Promise.resolve([]),
    metrics: () => Promise.resolve({ type: "text/plain", body: "" }),
  };
  return routeRequest({ method: "GET", url, ...(accept === undefined ? {} : { accept }) }, options);
}

function main(view: View): string {
  const page = renderPage({ kind: "current", view }, PAGE);
  return page.slice(page.indexOf("<main>"), page.indexOf("</main>"));
}

describe("the status page", () => {
  test("shows the leader, the nodes that may fail, and the state of each node", { tags: ["wording"] }, () => {
    const page = main(leader());
    expect(page).toContain('<span class="state healthy">healthy</span>');
    expect(page).toContain("<dt>leader</dt><dd>n1, term 3</dd>");
    expect(page).toContain("<dd>majority</dd>");
    expect(page).toContain("<dd>n2, or n3</dd>");
    expect(page).toContain('<td class="n">follower, streaming</td>');
    expect(page).toContain('<td class="n">256 B</td>');
  });

  test("shows a healthy cluster with one hint on connecting, and nothing about recovery", { tags: ["wording"] }, () => {
    const timeline = { id: 3, parent: 2, switch_lsn: "0/3000000", ancestors: [] };
    const page = main(leader({}, { timeline, uri: "postgresql://10.0.0.1/postgres" }));
    expect(page).toContain("<dt>timeline</dt>");
    expect(page).not.toContain("recovery");
    expect(page.match(/quorate uri/g)).toHaveLength(1);
  });

  test("gives each message about a node its own paragraph", () => {
    const down = row("n2", { reachable: false, seen_age_ms: 9_000, why_not: "a. Hint: b." });
    expect(main(leader({}, { nodes: [row("n1"), down] }))).toContain("<p>a. Hint: b.</p><p>");
  });

  test("shows no PostgreSQL state for a witness", { tags: ["wording"] }, () => {
    const page = main(leader({}, { nodes: [row("n1"), row("n3", { role: "witness", wal_from: "0/1000000" })] }));
    expect(page).toContain('<td class="n">witness</td><td class="n">-</td>');
  });

  test("names the degraded nodes, one that was never reachable, and a hung sidecar", { tags: ["wording"] }, () => {
    const page = main(leader({}, { nodes: [row("n1"), row("n2", { reachable: false, seen_age_ms: null })] }));
    expect(page).toContain(">degraded: check n2 and n3</span>");
    expect(page).toContain('<td class="n">never</td>');
    expect(renderPage(STUCK, PAGE)).toContain("sidecar unresponsive");
  });

  test("rounds ages and sizes, and has a hint for an unreachable member", { tags: ["wording"] }, () => {
    const down = row("n2", { reachable: false, seen_age_ms: 1_353_139, lag_bytes: 1_187_656 });
    const page = main(leader({}, { nodes: [row("n1"), down, row("n3")] }));
    expect(page).toMatch(/class="down">.*>1.1 MB<.*>23 min ago</);
    expect(page).toContain("last heartbeat 23 min ago");
    expect(page).toContain("next: check that the sidecar of n2 is running on 10.0.0.2");
  });

  test("shows a pause as degraded, with the command that ends it", () => {
    const page = main(leader({}, { paused: true }));
    expect(page).toContain('<span class="state degraded">');
    expect(page).toContain("quorate resume");
  });

  test("names the missing nodes, and the next step", () => {
    const blocked = {
      code: "no_quorum" as const,
      reason: "n2 and n3 are gone",
      missing: ["n2"],
      next_step: "start n2",
      enough: [],
    };
    const page = main(leader({}, { blocked, nodes: [row("n1"), row("n2", { reachable: false, seen_age_ms: null })] }));
    expect(page).toContain('class="state degraded"');
    expect(page).toContain("n2 and n3 are gone");
    expect(page).toContain("start n2");
    expect(main(leader({}, { leader: null }))).toContain('class="state no_leader"');
  });

  test("highlights the leader, and shows each reason in a full-width row", () => {
    const unreachable = row("n2", { reachable: false, seen_age_ms: null, why_not: "its sidecar is silent" });
    const page = main(leader({}, { nodes: [row("n1"), unreachable] }));
    expect(page).toMatch(/class="up leads"><td[^>]*>n1</);
    expect(page.match(/leads"/g)).toHaveLength(1);
    expect(page).toContain('class="down why"><td colspan="7"><p>its sidecar is silent</p></td></tr>');
  });

  test("shows problems and pending requests without their details, which can quote names and output", () => {
    const problem = { code: "hba_refused" as const, text: "a line was refused", next: "write host all all" };
    const request = {
      node: "n1",
      order: "join n4: by ada on db1",
      waits_for: "n4 is unreachable",
      left_ms: 100,
      cancellable: true,
    };
    const page = main(leader({}, { nodes: [row("n1", { troubles: [problem] })], orders: [request] }));
    expect(page).toMatch(new RegExp(`n1.*${problem.code}.*quorate status`));
    for (const detail of [problem.text, problem.next, request.waits_for]) expect(page).not.toContain(detail);
    expect(page).toMatch(new RegExp(`${request.order}.*quorate cancel`));
  });

  test("draws the leader, lag and fault tolerance charts, and escapes their input", () => {
    const content = fakePage({
      nowMs: at(60),
      samples: [sampleAt(59, "n1", { n1: 0, n2: 10 })],
      history: { terms: [term(1, "n1", 0), term(2, "n1", 30, { cause: "<b>" })], outages: [] },
    });
    const page = renderPage({ kind: "current", view: leader() }, { ...PAGE, ...content });
    expect(page.match(/class="drawing" width="100%"/g)).toHaveLength(3);
    expect(page).toContain("&#60;b&#62;");
    const ids = [...page.matchAll(/<section\sid="(\w+)"/g)].map(([, id]) => id);
    expect(new Set(ids).size).toBe(ids.length);
  });

  test("fits both time axes to a cluster that is two minutes old", () => {
    const content = fakePage({
      nowMs: at(2),
      samples: [sampleAt(0, "n1", { n1: 0 })],
      history: { terms: [term(1, "n1", 0)], outages: [] },
    });
    const page = renderPage({ kind: "current", view: leader() }, { ...PAGE, ...content });
    expect(page.match(/x="0%"[^>]*>12:00:00</g)).toHaveLength(2);
    expect(page.match(/x="100%"[^>]*>12:02:00</g)).toHaveLength(2);
  });

  test("escapes text that comes from other machines", () => {
    const page = main(leader({}, { nodes: [row("n1", { why_not: "<script>alert('1')</script>&\"" })] }));
    expect(page).not.toContain("<script");
    expect(page).toContain("&#60;script&#62;alert(&#39;1&#39;)&#60;/script&#62;&#38;&#34;");
  });

  test("has one script, the one that its content security policy allows", async () => {
    const { body, headers } = await get("/ui", leader());
    const scripts = [...body.matchAll(/<script>([\s\S]*?)<\/script>/g)].map(([, script = ""]) => script);
    expect(scripts).toHaveLength(1);
    const hash = createHash("sha256")
      .update(scripts[0] ?? "")
      .digest("base64");
    expect(headers?.["content-security-policy"]).toContain(`script-src 'sha256-${hash}';`);
    expect(headers?.["content-security-policy"]).toContain("default-src 'none'");
  });

  test("is served at /ui on every node, in any role and state", async () => {
    expect(await get("/ui", follower())).toMatchObject({ status: 200, type: "text/html; charset=utf-8" });
    expect(await get("/ui/", leader({ alive: false }))).toMatchObject({ status: 200 });
    const { status, body } = await get("/ui", STUCK);
    expect(status).toBe(200);
    expect(body).toContain("the disk &#60;b&#62;hangs");
  });

  test("is served at / to a browser, with the status code of the health check", async () => {
    expect(await get("/", leader(), BROWSER)).toMatchObject({ status: 200, type: "text/html; charset=utf-8" });
    expect(await get("/", follower(), BROWSER)).toMatchObject({ status: 503, type: "text/html; charset=utf-8" });
    expect(await get("/", STUCK, BROWSER)).toMatchObject({ status: 503, type: "text/html; charset=utf-8" });
    expect(await get("/", leader(), "*/*")).toMatchObject({ status: 200, type: "application/json" });
    expect(await get("/", leader())).toMatchObject({ status: 200, type: "application/json" });
    expect(await get("/primary", leader(), BROWSER)).toMatchObject({ status: 200, type: "application/json" });
  });
});
