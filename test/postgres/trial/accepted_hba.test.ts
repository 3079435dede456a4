import { describe, expect, it } from "vitest";
import { choose } from "../../../src/postgres/trial/accepted_hba.js";

const GOOD = "host shop shop 10.0.0.0/8 scram-sha-256";
const TYPO = "host all evil 0.0.0.0/0 rejct";
const ALL = "host all all all scram-sha-256";

/** A Postgres that refuses each line with this word. */
const attempt = (lines: readonly string[]) =>
  Promise.resolve(lines.flatMap((line, index) => (line.includes("rejct") ? [{ index, error: "invalid" }] : [])));

describe("hba lines of which Postgres refuses one", () => {
  it("give way to the last lines that worked", async () => {
    const refused = [{ index: 1, error: "invalid" }];
    expect(await choose([GOOD, TYPO, ALL], [ALL], attempt)).toEqual({ lines: [ALL], refused });
  });

  it("count up to the refused one if none worked before: a misspelt reject lets nobody in", async () => {
    const { lines } = await choose([GOOD, TYPO, ALL], null, attempt);
    expect(lines).toEqual([GOOD, expect.stringMatching(/^#.*\b2\b/)]);
    // An empty list would mean the default, which lets everybody try a password.
    expect((await choose([TYPO, ALL], null, attempt)).lines).toEqual([expect.stringMatching(/^#.*\b1\b/)]);
    // So do earlier lines that are refused by now, such as those of a file that is gone.
    expect((await choose([GOOD, TYPO], [TYPO], attempt)).lines[0]).toBe(GOOD);
  });
});
