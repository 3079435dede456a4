/** The read-only status page `/ui`. It refreshes every second. */
import { createHash } from "node:crypto";
import { headline } from "../../core/status/cluster_state.js";
import type { Snapshot } from "../../json_output/status_snapshot.js";
import { escapeHtml, HATCH_PATTERNS, PAGE_STYLE } from "../charts/markup.js";
import { type PageContent, renderPageBody, renderUnresponsive, UNRESPONSIVE } from "./page_body.js";
import type { ViewResult } from "./view.js";

export interface PageOptions {
  readonly self: string;
  readonly cluster: string;
  readonly version: string;
  readonly pageContent: (local: Snapshot) => PageContent;
  /** The URL is null if other hosts cannot reach the node's page. */
  readonly otherPages: () => readonly { readonly id: string; readonly url: string | null }[];
}

/**
 * Refreshes the page in place and replaces only the sections that changed, which preserves selection, expanded details,
 * scroll position and focus. If a request fails or hangs, the page marks itself as stale until one succeeds.
 * Without JavaScript, the browser reloads the page every two seconds.
 */
const SCRIPT = `
const main = document.querySelector("main");
const aside = document.querySelector("aside");
const sectionsOf = (page) => [...page.querySelectorAll("section")];
const rendered = new Map(sectionsOf(main).map((section) => [section.id, section.innerHTML]));
let lastResponseMs = Date.now();
function update(next) {
  const sections = sectionsOf(next);
  const layoutChanged = sections.map(({ id }) => id).join() !== sectionsOf(main).map(({ id }) => id).join();
  const changed = sections.filter((section) => rendered.get(section.id) !== section.innerHTML);
  for (const section of sections) rendered.set(section.id, section.innerHTML);
  if (layoutChanged) return main.replaceChildren(...next.childNodes);
  for (const section of changed) {
    const old = document.getElementById(section.id);
    const expanded = [...old.querySelectorAll("details[open]")].map(({ id }) => id);
    const scrolled = [...old.querySelectorAll(".wide")].map((wide) => wide.scrollLeft);
    const focus = old.contains(document.activeElement) ? document.activeElement.id : "";
    old.replaceChildren(...section.childNodes);
    for (const id of expanded) document.getElementById(id)?.setAttribute("open", "");
    old.querySelectorAll(".wide").forEach((wide, i) => { wide.scrollLeft = scrolled[i] ?? 0; });
    if (focus !== "") document.getElementById(focus)?.focus({ preventScroll: true });
  }
}
function markStale() {
  const badge = main.querySelector(".state");
  badge.className = "state";
  badge.textContent = "state unknown";
  rendered.delete("now");
  document.body.className = "stale";
  document.title = "out of date · " + document.body.dataset.cluster + " · Quorate";
  const since = new Date(lastResponseMs).toISOString().slice(0, 19).replace("T", " ");
  const text = "This page is out of date: no response from this node since " + since + " UTC.";
  if (aside.textContent !== text) aside.textContent = text;
}
// A browser suspends the timers of a hidden tab and of a sleeping computer.
function checkAge() {
  if (!document.hidden && Date.now() - lastResponseMs > 5000) markStale();
}
async function refresh() {
  checkAge();
  try {
    const response = await fetch("/ui", { cache: "no-store", signal: AbortSignal.timeout(3000) });
    const next = new DOMParser().parseFromString(await response.text(), "text/html");
    if (!response.ok || next.querySelector("main #now .state") === null) throw new Error("invalid response");
    update(next.querySelector("main"));
    const [nav, nextNav] = [document, next].map((page) => page.querySelector("nav"));
    if (nextNav !== null && !nav.isEqualNode(nextNav)) nav.replaceWith(nextNav);
    lastResponseMs = Date.now();
    document.title = next.title;
    document.body.className = aside.textContent = "";
  } catch {
    markStale();
  }
  setTimeout(refresh, 1000);
}
document.addEventListener("visibilitychange", checkAge);
setTimeout(refresh, 1000);
`;

/** Blocks content from other origins, all scripts except the one above, and framing. https://www.w3.org/TR/CSP3/ */
export const PAGE_HEADERS: Readonly<Record<string, string>> = {
  "content-security-policy": [
    "default-src 'none'",
    "style-src 'unsafe-inline'",
    `script-src 'sha256-${createHash("sha256").update(SCRIPT).digest("base64")}'`,
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join("; "),
  "x-content-type-options": "nosniff",
  "referrer-policy": "no-referrer",
};

function renderContent(viewResult: ViewResult, page: PageOptions) {
  if (viewResult.kind === "stuck") return { title: UNRESPONSIVE, body: renderUnresponsive(viewResult.reason) };
  const content = page.pageContent(viewResult.view.cluster());
  return { title: headline(content.status), body: renderPageBody(content) };
}

export function renderPage(viewResult: ViewResult, page: PageOptions): string {
  const { title, body } = renderContent(viewResult, page);
  const links = page
    .otherPages()
    .flatMap(({ id, url }) => (url === null ? [] : [`<a href="${escapeHtml(url)}">${escapeHtml(id)}</a>`]));
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${escapeHtml(title)} · ${escapeHtml(page.cluster)} · Quorate</title>
<noscript><meta http-equiv="refresh" content="2; url=/ui"></noscript>
<style>${PAGE_STYLE}</style>
</head>
<body data-cluster="${escapeHtml(page.cluster)}">
${HATCH_PATTERNS}
<h1>${escapeHtml(page.cluster)} <small>as reported by ${escapeHtml(page.self)}</small></h1>
<nav>${links.length === 0 ? "" : `Other nodes: ${links.join(" ")}`}</nav>
<aside role="status"></aside>
<main>${body}</main>
<footer>Quorate ${escapeHtml(page.version)} · <a href="/cluster">cluster</a> · <a href="/history">history</a> · <a href="/metrics">metrics</a></footer>
<script>${SCRIPT}</script>
</body>
</html>
`;
}
