import { describe, expect, test } from "vitest";
import { answer, type RouteOptions } from "../../src/http/routes.js";
import { KeptAnswers, Turns } from "../../src/http/scheduling.js";
import type { View } from "../../src/http/view.js";
import { follower, leader, NOTHING_SEEN } from "./fake_view.js";

const KEPT = ["/metrics", "/metrics?compat=patroni", "/ui", "/cluster", "/config", "/history"];
const LIVE = ["/", "/primary", "/replica", "/leader", "/health", "/readiness", "/patroni"];

/** Creates a node that counts its polls and queries, with a clock that the test advances. */
function counted() {
  const node = { nowMs: 0, looks: 0, queries: 0, view: leader() as View, fails: false };
  const options: RouteOptions = {
    self: "n1",
    cluster: "shop",
    version: "0.1.0",
    startedUnixSeconds: () => null,
    apiUrlOf: () => null,
    shownSettings: () => ({}),
    source: {
      look: () => {
        node.looks += 1;
        return node.fails ? Promise.reject(new Error("planted")) : Promise.resolve({ kind: "seen", view: node.view });
      },
    },
    kept: new KeptAnswers({ turns: new Turns(), nowMs: () => node.nowMs }),
    lately: () => NOTHING_SEEN,
    termsBegun: () => {
      node.queries += 1;
      return Promise.resolve([]);
    },
    metrics: (_look, compat) => Promise.resolve({ type: "text/plain", body: String(compat) }),
  };
  return { node, get: (url: string, accept = "") => answer({ method: "GET", url, accept }, options) };
}

describe("response caching", () => {
  test.each(KEPT)("%s is rendered once for 100 clients, and again after the cache expires", async (url) => {
    const { node, get } = counted();
    const answers = await Promise.all(Array.from({ length: 100 }, () => get(url)));
    expect(new Set(answers).size).toBe(1);
    await get(`${url}${url.includes("?") ? "&" : "?"}any=thing`);
    expect(node.looks).toBe(1);
    node.nowMs = 1000;
    await get(url);
    expect(node.looks).toBe(2);
    expect(node.queries).toBe(url === "/history" ? 2 : 0);
  });

  test.each(LIVE)("%s is never cached", async (url) => {
    const { node, get } = counted();
    const before = await get(url);
    node.view = follower({ alive: false, doorOpen: false, standby: false });
    const after = await get(url);
    expect(JSON.parse(before.body)).toMatchObject({ role: "primary" });
    expect(JSON.parse(after.body)).toMatchObject({ role: "uninitialized" });
    if (url !== "/patroni") expect(after.status).toBe(503);
  });

  test("a browser at / gets the cached page with the current status code", async () => {
    const { node, get } = counted();
    expect((await get("/", "text/html")).status).toBe(200);
    node.view = leader({ leads: false });
    expect((await get("/", "text/html")).status).toBe(503);
  });

  test("an error is not cached", async () => {
    const { node, get } = counted();
    node.fails = true;
    await expect(get("/metrics")).rejects.toThrow("planted");
    node.fails = false;
    expect((await get("/metrics")).status).toBe(200);
  });
});
