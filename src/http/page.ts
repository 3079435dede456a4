/** The page `/ui`: the cluster as this node sees it, refreshed every second. It only shows, it takes no orders. */
import { createHash } from "node:crypto";
import { HATCHINGS, PAGE_STYLE, text } from "../drawing/markup.js";
import { bodyOf, type Lately } from "./page_body.js";
import type { Look } from "./view.js";

export interface Page {
  readonly self: string;
  readonly cluster: string;
  readonly version: string;
  readonly lately: () => Lately;
}

/**
 * Refreshes the page in place, each part only if it has changed: what is selected, unfolded, scrolled or in focus elsewhere stays
 * so. Without scripts the browser reloads it every two seconds, and it shows the same.
 */
const SCRIPT = `
const main = document.querySelector("main");
const aside = document.querySelector("aside");
const partsOf = (page) => [...page.querySelectorAll("section")];
const shown = new Map(partsOf(main).map((part) => [part.id, part.innerHTML]));
let answered = Date.now();
function take(next) {
  const parts = partsOf(next);
  const isOther = parts.map(({ id }) => id).join() !== partsOf(main).map(({ id }) => id).join();
  const changed = parts.filter((part) => shown.get(part.id) !== part.innerHTML);
  for (const part of parts) shown.set(part.id, part.innerHTML);
  if (isOther) return main.replaceChildren(...next.childNodes);
  for (const part of changed) {
    const old = document.getElementById(part.id);
    const unfolded = [...old.querySelectorAll("details[open]")].map(({ id }) => id);
    const scrolled = [...old.querySelectorAll(".wide")].map((wide) => wide.scrollLeft);
    const focus = old.contains(document.activeElement) ? document.activeElement.id : "";
    old.replaceChildren(...part.childNodes);
    for (const id of unfolded) document.getElementById(id)?.setAttribute("open", "");
    old.querySelectorAll(".wide").forEach((wide, i) => { wide.scrollLeft = scrolled[i] ?? 0; });
    if (focus !== "") document.getElementById(focus)?.focus({ preventScroll: true });
  }
}
async function look() {
  try {
    const answer = await fetch("/ui", { signal: AbortSignal.timeout(3000) });
    const next = new DOMParser().parseFromString(await answer.text(), "text/html").querySelector("main");
    if (!answer.ok || next === null) throw new Error("no page");
    take(next);
    answered = Date.now();
    aside.textContent = "";
  } catch {
    aside.textContent = "This node has not answered for " + Math.round((Date.now() - answered) / 1000) + " s: this page is out of date.";
  }
  setTimeout(look, 1000);
}
setTimeout(look, 1000);
`;

/** Forbids content of other origins, every script but the one above, and frames. https://www.w3.org/TR/CSP3/ */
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

export function pageOf(look: Look, page: Page): string {
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${text(page.cluster)} · Quorate</title>
<noscript><meta http-equiv="refresh" content="2"></noscript>
<style>${PAGE_STYLE}</style>
</head>
<body>
${HATCHINGS}
<h1>${text(page.cluster)} <small>as ${text(page.self)} sees it</small></h1>
<aside role="status"></aside>
<main>${bodyOf(look, page.lately())}</main>
<footer>Quorate ${text(page.version)} · <a href="/cluster">cluster</a> · <a href="/history">history</a> · <a href="/metrics">metrics</a></footer>
<script>${SCRIPT}</script>
</body>
</html>
`;
}
