/** Lossless JSON encoding for values that contain bigints, which are written as `{ "$bigint": "42" }`. */
const KEY = "$bigint";

export function encodeBigintJson(value: unknown): string {
  return JSON.stringify(value, (_key, item: unknown) => (typeof item === "bigint" ? { [KEY]: item.toString() } : item));
}

/** @throws SyntaxError if the text is not valid output of `encodeBigintJson`. */
export function decodeBigintJson(text: string): unknown {
  return JSON.parse(text, (_key, item: unknown) => {
    if (typeof item !== "object" || item === null || !(KEY in item)) return item;
    const digits = item[KEY];
    if (typeof digits !== "string" || !/^-?\d+$/.test(digits))
      throw new SyntaxError(`invalid bigint: ${String(digits)}`);
    return BigInt(digits);
  });
}
