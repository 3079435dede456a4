import type { Behavior } from "./behavior.js";
import { compose, type Part } from "./part.js";
import { shrink } from "./shrink.js";
import { type Rejection, validateStandalone } from "./validation.js";

/** A part that standalone PostgreSQL rejects, with the reason. */
export interface Dropped {
  readonly part: Part;
  readonly reason: string;
}

/** Drops parts until standalone PostgreSQL can serve the application with the rest. */
export async function validParts(
  drawn: readonly Part[],
  binDir: string,
): Promise<{ readonly parts: readonly Part[]; readonly answers: Behavior; readonly dropped: readonly Dropped[] }> {
  const dropped: Dropped[] = [];
  for (;;) {
    const parts = drawn.filter((part) => dropped.every((entry) => entry.part !== part));
    const { rejections, behavior } = await validateStandalone(compose(parts), binDir);
    if (rejections.length === 0) return { parts, answers: behavior, dropped };
    for (const entry of rejections) {
      const part = entry.part ?? (await culpritOf(parts, entry, binDir));
      if (part === undefined) throw new Error(`PostgreSQL fails even with the default configuration: ${entry.reason}`);
      dropped.push({ part, reason: entry.reason });
    }
  }
}

/** Finds the part that caused a rejection. The error often names it; otherwise, shrinks the list of parts. */
async function culpritOf(parts: readonly Part[], { reason }: Rejection, binDir: string): Promise<Part | undefined> {
  const named = parts.filter(({ problemKeywords }) => problemKeywords?.some((word) => reason.includes(word)));
  if (named.length === 1) return named[0];
  const fails = async (rest: readonly Part[]) =>
    (await validateStandalone(compose(rest), binDir)).rejections.length > 0;
  return (
    await shrink(
      parts.filter(({ operation }) => operation === undefined),
      fails,
    )
  ).at(-1);
}
