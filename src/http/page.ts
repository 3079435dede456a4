/** The read-only status page `/ui`. It shows this node's view of the cluster and refreshes every second. */
import { createHash } from "node:crypto";
import { escapeHtml, HATCH_PATTERNS, PAGE_STYLE } from "../drawing/markup.js";
import { type RecentActivity, renderPageBody } from "./page_body.js";
import type { ViewResult } from "./view.js";

export interface PageOptions {
  readonly self: string;
  readonly cluster: string;
  readonly version: string;
  readonly recentActivity: () => RecentActivity;
}

/**
 * Refreshes the page in place and replaces only the sections that changed, which preserves selection, expanded details,
 * scroll position and focus. Without JavaScript, the browser reloads the page every two seconds.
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
async function refresh() {
  try {
    const response = await fetch("/ui", { signal: AbortSignal.timeout(3000) });
    const next = new DOMParser().parseFromString(await response.text(), "text/html").querySelector("main");
    if (!response.ok || next === null) throw new Error("invalid response");
    update(next);
    lastResponseMs = Date.now();
    aside.textContent = "";
  } catch {
    aside.textContent = "No response from this node for " + Math.round((Date.now() - lastResponseMs) / 1000) + " s. This page is out of date.";
  }
  setTimeout(refresh, 1000);
}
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

export function renderPage(viewResult: ViewResult, page: PageOptions): string {
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${escapeHtml(page.cluster)} · Quorate</title>
<noscript><meta http-equiv="refresh" content="2"></noscript>
<style>${PAGE_STYLE}</style>
</head>
<body>
${HATCH_PATTERNS}
<h1>${escapeHtml(page.cluster)} <small>as reported by ${escapeHtml(page.self)}</small></h1>
<aside role="status"></aside>
<main>${renderPageBody(viewResult, page.recentActivity())}</main>
<footer>Quorate ${escapeHtml(page.version)} · <a href="/cluster">cluster</a> · <a href="/history">history</a> · <a href="/metrics">metrics</a></footer>
<script>${SCRIPT}</script>
</body>
</html>
`;
}
