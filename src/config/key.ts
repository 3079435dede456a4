import * as z from "zod";

/** A value as it would be written in the file, or a phrase for a default that depends on other values. */
export type KeyDefault = { readonly value: string | number | boolean } | { readonly text: string } | "required";

/**
 * An optional key with its entry in docs/reference/configuration.md. This is `describe()` without the copy of the type,
 * which every command would pay for at startup. resolve.ts applies the defaults.
 */
export function key<T extends z.ZodType>(type: T, description: string, keyDefault?: KeyDefault) {
  const optional = type.optional();
  z.globalRegistry.add(optional, { description, keyDefault });
  return optional;
}
