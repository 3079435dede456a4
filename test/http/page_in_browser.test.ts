import { execFile, spawnSync } from "node:child_process";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { type RouteOptions, routeRequest } from "../../src/http/routes.js";
import { RequestScheduler, ResponseCache } from "../../src/http/scheduling.js";
import { HttpServer } from "../../src/http/server.js";
import { at, sampleAt, term } from "../drawing/fixtures.js";
import { skipUnless } from "../setup/skip.js";
import { tempDir } from "../temp_dir.js";
import { leader, row } from "./fake_view.js";

const NAMES = ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable"];
const BROWSER = NAMES.find((name) => spawnSync(name, ["--version"]).status === 0);
const TITLE = "a real browser renders and refreshes the page without any other request";
const TIMEOUT_MS = 120_000;

test(TITLE, {
  ...skipUnless(BROWSER !== undefined, `none of ${NAMES.join(", ")} is installed`),
  timeout: TIMEOUT_MS,
}, async () => {
  const requestedUrls: string[] = [];
  const turns = new RequestScheduler();
  const pages = () => requestedUrls.filter((url) => url === "/ui").length;
  const options: RouteOptions = {
    self: "n1",
    cluster: "shop",
    version: "0.1.0",
    source: {
      // The content changes from the second request on.
      readView: async () => {
        const nodes = [row("n1"), row("n2", { why_not: pages() > 1 ? "it came later" : null })];
        return { kind: "current", view: leader({}, { nodes }) };
      },
    },
    // The browser uses virtual time, so advance the cache's clock to expire the previous response.
    cache: new ResponseCache({ scheduler: turns, nowMs: () => 60_000 * pages() }),
    recentActivity: () => ({
      nowMs: at(60),
      samples: [sampleAt(58, "n1", { n1: 0, n2: 9_000_000 }), sampleAt(58.1, "n1", { n1: 0, n2: 5 })],
      terms: [term(1, "n1", 0), term(2, "n2", 20), term(3, "n1", 40)],
    }),
    startedUnixSeconds: () => null,
    apiUrlOf: () => null,
    publicSettings: () => ({}),
    termStarts: async () => [],
    metrics: async () => ({ type: "text/plain", body: "" }),
  };
  const server = new HttpServer({
    host: "127.0.0.1",
    port: 0,
    scheduler: turns,
    handleRequest: (request) => {
      requestedUrls.push(request.url);
      return routeRequest(request, options);
    },
    log: { warn: () => {}, info: () => {} },
  });
  await server.start();
  onTestFinished(() => server.close());
  const { stdout, stderr } = await promisify(execFile)(
    BROWSER ?? "",
    [
      ...["--headless=new", "--no-sandbox", "--disable-gpu", "--disable-background-networking"],
      ...["--enable-logging=stderr", `--user-data-dir=${await tempDir()}`, "--virtual-time-budget=20000", "--dump-dom"],
      `http://127.0.0.1:${server.port}/ui`,
    ],
    { timeout: TIMEOUT_MS, maxBuffer: 64 * 2 ** 20 },
  );
  // The script allowed by the content security policy has run and replaced the changed part.
  expect(stdout).toContain("it came later");
  expect(stdout.match(/class="drawing" width="100%"/g)).toHaveLength(3);
  expect(stderr).not.toMatch(/CONSOLE.*(Content Security Policy|Error)/);
  expect(requestedUrls.filter((url) => url !== "/favicon.ico" && url !== "/ui")).toEqual([]);
});
