import { expect, onTestFinished, test } from "vitest";
import { type RouteOptions, routeRequest } from "../../../../src/sidecar/http/routes.js";
import { RequestScheduler, ResponseCache } from "../../../../src/sidecar/http/scheduling.js";
import { HttpServer } from "../../../../src/sidecar/http/server.js";
import { skipUnless } from "../../../support/runner/skip.js";
import { at, sampleAt, term } from "../charts/fixtures.js";
import { BROWSER, BROWSER_NAMES, openBrowser } from "./browser.js";
import { fakePage } from "./fake_page.js";
import { leader, row } from "./fake_view.js";

const TITLE = "a real browser refreshes the page, and marks it as stale while requests fail or hang";
const TIMEOUT_MS = 120_000;

const APPEARANCE = `({
  title: document.title,
  badge: [...document.querySelector(".state").classList],
  text: document.body.innerText,
  filter: getComputedStyle(document.querySelector("main")).filter,
  links: [...document.querySelector("nav").children].map((link) => link.href),
  charts: document.querySelectorAll("svg[role=img]").length,
  overflows: document.documentElement.scrollWidth > innerWidth,
})`;
const HEALTHY = { title: expect.stringMatching(/^healthy/), badge: ["state", "healthy"], filter: "none" };
const NO_STATE = expect.not.stringMatching(/healthy|degraded/);
const STALE = {
  title: NO_STATE,
  text: NO_STATE,
  badge: ["state"],
  filter: "grayscale(1)",
  links: ["http://127.0.0.1:8009/ui"],
};

test(TITLE, {
  ...skipUnless(BROWSER !== undefined, `none of ${BROWSER_NAMES.join(", ")} is installed`),
  timeout: TIMEOUT_MS,
}, async () => {
  const requestedUrls: string[] = [];
  const turns = new RequestScheduler();
  let view = leader();
  let hang = Promise.resolve();
  const options: RouteOptions = {
    self: "n1",
    cluster: "shop",
    version: "0.1.0",
    source: { readView: async () => ({ kind: "current", view }) },
    cache: new ResponseCache({ scheduler: turns, nowMs: () => performance.now() }),
    ...fakePage({
      nowMs: at(60),
      samples: [sampleAt(58, "n1", { n1: 0, n2: 9_000_000 }), sampleAt(58.1, "n1", { n1: 0, n2: 5 })],
      history: { terms: [term(1, "n1", 0), term(2, "n2", 20), term(3, "n1", 40)], outages: [] },
    }),
    startedUnixSeconds: () => null,
    apiUrlOf: () => null,
    publicSettings: () => ({}),
    onSuccessor: () => undefined,
    termStarts: async () => [],
    metrics: async () => ({ type: "text/plain", body: "" }),
  };
  const server = new HttpServer({
    host: "127.0.0.1",
    port: 0,
    scheduler: turns,
    handleRequest: async (request) => {
      requestedUrls.push(request.url);
      await hang;
      return routeRequest(request, options);
    },
    log: { warn: () => {}, info: () => {} },
  });
  await server.start();
  onTestFinished(() => server.close());
  const { send, evaluate, errors } = await openBrowser();
  const shows = (expected: object) =>
    expect.poll(() => evaluate(APPEARANCE), { timeout: 30_000 }).toMatchObject(expected);
  await send("Emulation.setDeviceMetricsOverride", { width: 390, height: 800, deviceScaleFactor: 1, mobile: false });
  await send("Page.navigate", { url: `http://127.0.0.1:${server.port}/ui` });
  await shows({ ...HEALTHY, charts: 3, overflows: false });

  let release = () => {};
  hang = new Promise((resolve) => {
    release = resolve;
  });
  await shows(STALE);
  release();
  // The response equals the one before the hang, and must still replace the badge.
  await shows(HEALTHY);

  view = leader({}, { nodes: [row("n1"), row("n2", { reachable: false, why_not: "down ".repeat(40) }), row("n3")] });
  await shows({ badge: ["state", "degraded"], title: expect.stringMatching(/^degraded/), overflows: false });
  await server.close();
  await shows(STALE);
  expect(errors).toEqual([]);
  expect(requestedUrls.filter((url) => url !== "/favicon.ico" && url !== "/ui")).toEqual([]);
});
