/**
 * Returns the record's own property. Names come from external input, and `record[name]` would also find inherited
 * properties such as "constructor". `npm run check:types` reports other ways of reading a record.
 */
export function lookUp<T>(
  record: { readonly [name: string]: T } | null | undefined,
  name: string | number,
): T | undefined {
  const value = record?.[name];
  return value === undefined || Object.hasOwn(record as object, name) ? value : undefined;
}

/**
 * Returns a copy of the record with one entry set. A computed key in an object literal takes V8's slow path, so it is
 * avoided in the common case that the key exists.
 */
export function withEntry<T>(
  record: { readonly [name: string]: T },
  name: string,
  value: T,
): { readonly [name: string]: T } {
  if (!Object.hasOwn(record, name)) return { ...record, [name]: value };
  const copy = { ...record };
  copy[name] = value;
  return copy;
}
