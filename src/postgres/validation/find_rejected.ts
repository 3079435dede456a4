/** Finds the parts of a configuration that PostgreSQL rejects, by bisection. */
import { Failure } from "../../core/failure.js";
import type { Part } from "./parts.js";

export interface Refused {
  /** Several parts if they are valid only together, such as a certificate and its key. */
  readonly parts: readonly Part[];
  /** PostgreSQL's error message. */
  readonly serverError: string;
}

export interface Outcome {
  readonly accepted: readonly Part[];
  readonly refused: readonly Refused[];
}

/** Tries a start with these parts. Returns null on success, otherwise the error. */
export type Attempt = (parts: readonly Part[]) => Promise<string | null>;

/**
 * Separates the rejected parts and preserves the order of the rest. An invalid part takes about three attempts if the
 * error names it, and a bisection otherwise.
 */
export async function findRefused(parts: readonly Part[], attempt: Attempt): Promise<Outcome> {
  const output = await attempt(parts);
  if (output === null) return { accepted: parts, refused: [] };
  const baselineError = await attempt([]);
  if (baselineError !== null) throw new Failure("BASELINE_START_FAILED", baselineError);
  const accepted = new Set<Part>();
  const refused: Refused[] = [];
  const withAccepted = (more: readonly Part[]) => parts.filter((part) => accepted.has(part) || more.includes(part));
  const add = async (units: readonly Unit[], known: string | null): Promise<void> => {
    const all = units.flat();
    if (all.length === 0) return;
    const failure = known ?? (await attempt(withAccepted(all)));
    if (failure === null) {
      for (const part of all) accepted.add(part);
      return;
    }
    if (units.length === 1) {
      refused.push({ parts: suspectParts(all, failure), serverError: failure });
      return;
    }
    const [first, second] = split(units, failure);
    const before = refused.length;
    await add(first, null);
    // If the first half is valid, the next attempt would repeat the one that just failed.
    await add(second, refused.length === before ? failure : null);
  };
  await add(unitsOf(parts), output);
  return { accepted: withAccepted([]), refused };
}

type Unit = readonly Part[];

/** Groups related parts, since `ssl` is rejected without its files. */
function unitsOf(parts: readonly Part[]): readonly Unit[] {
  const units = new Map<string, Part[]>();
  for (const [index, part] of parts.entries()) {
    const key = familyOf(part.name) ?? String(index);
    units.set(key, [...(units.get(key) ?? []), part]);
  }
  return [...units.values()];
}

/** Returns the group of parameters that are validated together, or null for an independent one. */
export function familyOf(name: string): string | null {
  return /^ssl(_|$)/.test(name) ? "ssl" : null;
}

/** Puts the units that the error does not mention first, since they are probably valid. Otherwise splits in half. */
function split(units: readonly Unit[], output: string): readonly [readonly Unit[], readonly Unit[]] {
  // An extension's parameter is checked only once its library is loaded. In the other order, the library would be blamed.
  const ofExtensions = units.filter((unit) => unit.some(({ name }) => name.includes(".")));
  if (ofExtensions.length > 0 && ofExtensions.length < units.length)
    return [units.filter((unit) => !ofExtensions.includes(unit)), ofExtensions];
  const mentioned = units.filter((unit) => unit.some((part) => mentions(output, part)));
  if (mentioned.length > 0 && mentioned.length < units.length)
    return [units.filter((unit) => !mentioned.includes(unit)), mentioned];
  const half = Math.ceil(units.length / 2);
  return [units.slice(0, half), units.slice(half)];
}

function mentions(output: string, { name, text }: Part): boolean {
  const words = [name, ...text.split(/[\s,='"]+/).filter((word) => word.length > 3)];
  return words.some((word) => word !== "" && output.toLowerCase().includes(`"${word.toLowerCase()}"`));
}

function suspectParts(parts: readonly Part[], output: string): readonly Part[] {
  const mentioned = parts.filter((part) => mentions(output, part));
  return mentioned.length > 0 ? mentioned : parts;
}
