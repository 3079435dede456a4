import { describe, expect, it } from "vitest";
import { chooseHbaLines } from "../../../../src/postgres/validation/accepted_hba.js";

const GOOD = "host shop shop 10.0.0.0/8 scram-sha-256";
const TYPO = "host all evil 0.0.0.0/0 rejct";
const ALL = "host all all all scram-sha-256";

/** A fake validation that rejects every line containing the typo. */
const attempt = (lines: readonly string[]) =>
  Promise.resolve(lines.flatMap((line, index) => (line.includes("rejct") ? [{ index, error: "invalid" }] : [])));

describe("pg_hba.conf with a rejected line", () => {
  it("falls back to the last accepted lines", async () => {
    const refused = [{ index: 1, error: "invalid" }];
    expect(await chooseHbaLines([GOOD, TYPO, ALL], [ALL], attempt)).toEqual({ lines: [ALL], refused });
  });

  it("is cut at the rejected line if there is no fallback, so that a misspelled reject admits nobody", async () => {
    const { lines } = await chooseHbaLines([GOOD, TYPO, ALL], null, attempt);
    expect(lines).toEqual([GOOD, expect.stringMatching(/^#.*\b2\b/)]);
    // An empty list would select the default, which allows password authentication for everyone.
    expect((await chooseHbaLines([TYPO, ALL], null, attempt)).lines).toEqual([expect.stringMatching(/^#.*\b1\b/)]);
    // The same applies if the fallback is now rejected too, for example because it refers to a removed file.
    expect((await chooseHbaLines([GOOD, TYPO], [TYPO], attempt)).lines[0]).toBe(GOOD);
  });
});
