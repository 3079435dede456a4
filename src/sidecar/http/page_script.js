// Runs in the browser, inside the status page (page.ts). Refreshes the page in place and replaces only the sections that
// changed, which preserves selection, expanded details, scroll position and focus. If a request fails or hangs, the page
// marks itself as stale until one succeeds. Without JavaScript, the browser reloads the page every two seconds.

const main = document.querySelector("main");
const aside = document.querySelector("aside");
/** @param {Element} page */
const sectionsOf = (page) => [...page.querySelectorAll("section")];
const rendered = new Map(sectionsOf(main).map((section) => [section.id, section.innerHTML]));
let lastResponseMs = Date.now();

/** @param {Element} next */
function update(next) {
  const sections = sectionsOf(next);
  const layoutChanged =
    sections.map(({ id }) => id).join() !==
    sectionsOf(main)
      .map(({ id }) => id)
      .join();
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
    old.querySelectorAll(".wide").forEach((wide, i) => {
      wide.scrollLeft = scrolled[i] ?? 0;
    });
    if (focus !== "") document.getElementById(focus)?.focus({ preventScroll: true });
  }
}

function markStale() {
  const badge = main.querySelector(".state");
  badge.className = "state";
  badge.textContent = "state unknown";
  rendered.delete("now");
  document.body.className = "stale";
  document.title = `out of date · ${document.body.dataset.cluster} · Quorate`;
  const since = new Date(lastResponseMs).toISOString().slice(0, 19).replace("T", " ");
  const text = `This page is out of date: no response from this node since ${since} UTC.`;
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
