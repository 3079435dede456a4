import { lookUp } from "./lookup.js";

type Names = Readonly<Record<string, string>>;

export type Renamed<T, N extends Names> = { [K in keyof T as K extends keyof N ? N[K] : K]: T[K] };

/** Renames the top-level keys of an object. Their order is kept, because it determines the bytes of its JSON. */
export function renameKeys<T extends object, const N extends Names>(value: T, names: N): Renamed<T, N> {
  const entries = Object.entries(value).map(([key, item]) => [lookUp<string>(names, key) ?? key, item]);
  return Object.fromEntries(entries) as Renamed<T, N>;
}
