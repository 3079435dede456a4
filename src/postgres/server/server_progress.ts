/** Selects the processes that show whether a start, replay, promotion or shutdown advances. */
import { listChildren } from "../../platform/process/proc_table.js";
import { TitleSampler } from "../../platform/process/titles.js";
import {
  type ActivityLimits,
  anyProgress,
  ProgressDeadline,
  type ProgressProbe,
  processProgress,
  type Tasks,
} from "../../platform/progress.js";

/** The title of the startup process names the segment being replayed or awaited, regardless of locale. */
const RECOVERING = /\bstartup\s+(?:recovering|waiting for) [0-9A-F]{8}([0-9A-F]{16})\b/;
const WORKER = /: (?:startup|checkpointer)\b/;
const WALRECEIVER = /: walreceiver\b/;

/**
 * Client backends do not count, because their work would hide a hung startup process.
 * @param others further processes that take part in the work.
 */
export function serverProgress(
  postmaster: () => number | undefined,
  limits: ActivityLimits,
  others: () => Tasks = () => ({ workers: [] }),
): ProgressProbe {
  const sampler = new TitleSampler();
  let titles: ReadonlyMap<number, string | null> | null = null;
  const matching = (pattern: RegExp) =>
    [...(titles ?? [])].filter(([, title]) => pattern.test(title ?? "")).map(([pid]) => pid);
  const list = (): Tasks => {
    const [pid, more, isFirst] = [postmaster(), others(), titles === null];
    const children = (pid === undefined ? [] : listChildren(pid)).map((child) => child.pid);
    titles = sampler.sample(children);
    if (pid === undefined) return more;
    // No title is known yet. The first sample is no evidence, and only gives the second something to compare with.
    const workers = isFirst ? children : matching(WORKER);
    return {
      // The postmaster works alone at first and at last. In between, every rejected connection costs it CPU time.
      workers: [...more.workers, ...(workers.length === 0 ? [pid] : workers)],
      pollers: [...(more.pollers ?? []), pid, ...matching(WALRECEIVER)],
    };
  };
  return anyProgress(
    processProgress(list, limits),
    segmentProgress(() => [...(titles?.values() ?? [])].filter((title) => title !== null)),
  );
}

/** Replay that waits for a slow network or archive is mostly asleep, but reaches later segments. */
export function segmentProgress(titles: () => readonly string[]): ProgressProbe {
  let reached = "";
  return () => {
    const later = titles()
      .map((text) => RECOVERING.exec(text)?.[1] ?? "")
      .find((segment) => segment > reached);
    reached = later ?? reached;
    return later !== undefined;
  };
}

/** Passes once this server has made no progress for `limitMs`. */
export function serverDeadline(postmaster: { readonly pid: number } | undefined, limitMs: number): ProgressDeadline {
  return new ProgressDeadline(
    limitMs,
    serverProgress(() => postmaster?.pid, { oneRequestMs: limitMs }),
  );
}
