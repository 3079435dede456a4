import { describe, expect, test } from "vitest";
import {
  ITERATIONS,
  ITERATIONS_RANDOM,
  passwordMatches,
  scramVerifier,
} from "../../../../src/postgres/session/scram_verifier.js";

describe("SCRAM verifier", () => {
  test.each([ITERATIONS, ITERATIONS_RANDOM])("is verified with %i iterations", (iterations) => {
    const verifier = scramVerifier("a secret", iterations);
    expect(passwordMatches(verifier, "a secret")).toBe(true);
    expect(passwordMatches(verifier, "another")).toBe(false);
    expect(passwordMatches(scramVerifier("another", iterations), "a secret")).toBe(false);
    expect(passwordMatches(verifier, "a secret")).toBe(true);
  });

  test("matches the one that PostgreSQL computes", () => {
    // PostgreSQL 15: set password_encryption = 'scram-sha-256'; create role x password 'pencil'
    const salt = Buffer.from("W22ZaJ0SNY7soEsUEjb6gQ==", "base64");
    expect(scramVerifier("pencil", 4096, salt)).toBe(
      "SCRAM-SHA-256$4096:W22ZaJ0SNY7soEsUEjb6gQ==$WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=:wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU=",
    );
  });

  test("matches no password if it is missing or of another kind", () => {
    for (const stored of [null, "", "md5a1b2", "SCRAM-SHA-256$999999999:AAAA$x:y"])
      expect(passwordMatches(stored, "a secret")).toBe(false);
  });

  test("uses a password unchanged if SASLprep rejects it", () => {
    expect(passwordMatches(scramVerifier("a²₹", ITERATIONS_RANDOM), "a2₹")).toBe(false);
  });

  test("normalizes a non-ASCII password as libpq does", () => {
    expect(passwordMatches(scramVerifier("pa\u0308ss\u00a0wort", ITERATIONS_RANDOM), "p\u00e4ss wort")).toBe(true);
  });
});
