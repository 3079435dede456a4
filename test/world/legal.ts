import type { Answers } from "./answers.js";
import { compose, type Part } from "./part.js";
import { smallest } from "./shrink.js";
import { type Illegal, tryPlain } from "./trial.js";

/** A part that standalone PostgreSQL rejects, with the reason. */
export interface Dropped {
  readonly part: Part;
  readonly why: string;
}

/** Drops parts until standalone PostgreSQL can serve the application with the rest. */
export async function legalParts(
  drawn: readonly Part[],
  binDir: string,
): Promise<{ readonly parts: readonly Part[]; readonly answers: Answers; readonly dropped: readonly Dropped[] }> {
  const dropped: Dropped[] = [];
  for (;;) {
    const parts = drawn.filter((part) => dropped.every((one) => one.part !== part));
    const { illegal, answers } = await tryPlain(compose(parts), binDir);
    if (illegal.length === 0) return { parts, answers, dropped };
    for (const one of illegal) {
      const part = one.part ?? (await culpritOf(parts, one, binDir));
      if (part === undefined) throw new Error(`PostgreSQL fails even with the default configuration: ${one.why}`);
      dropped.push({ part, why: one.why });
    }
  }
}

/** Finds the part that caused a rejection. The error often names it; otherwise, shrinks the list of parts. */
async function culpritOf(parts: readonly Part[], { why }: Illegal, binDir: string): Promise<Part | undefined> {
  const named = parts.filter(({ excuses }) => excuses?.some((word) => why.includes(word)));
  if (named.length === 1) return named[0];
  const fails = async (rest: readonly Part[]) => (await tryPlain(compose(rest), binDir)).illegal.length > 0;
  return (
    await smallest(
      parts.filter(({ deed }) => deed === undefined),
      fails,
    )
  ).at(-1);
}
