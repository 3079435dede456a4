import * as fc from "fast-check";
import { escapeLiteral } from "pg";
import { describe, expect, test } from "vitest";
import { createMasker, maskDeep, redactText } from "../../../../src/platform/telemetry/redact.js";
import { conninfo, conninfoUri } from "../../../../src/postgres/session/conninfo.js";

describe("redaction of passwords in text", () => {
  test.each([
    ["postgres://u:geheim@h/db is down", "postgres://u:[hidden]@h/db is down"],
    ["see postgresql://:ge:heim@h:5432", "see postgresql://:[hidden]@h:5432"],
    ["a://u:one@h,b://u:two@h c://u:three@h", "a://u:[hidden]@h,b://u:[hidden]@h c://u:[hidden]@h"],
    ["http://10.0.0.1:8008/ui and me@example.org", "http://10.0.0.1:8008/ui and me@example.org"],
    ["host=h password = 'ge heim' user=u", "host=h password = [hidden] user=u"],
    ["postgres://u:ge@he@im@h/db?user=me@h", "postgres://u:[hidden]@h/db?user=me@h"],
    ["password=ge\\ heim user=u", "password=[hidden] user=u"],
    ["primary_conninfo = 'password=''ge heim'' user=u'", "primary_conninfo = 'password=[hidden] user=u'"],
    ["password='' user=u", "password=[hidden] user=u"],
    ["oauth_client_secret=geheim scram_client_key=geheim", "oauth_client_secret=[hidden] scram_client_key=[hidden]"],
    ["sslpassword=geheim user=u", "sslpassword=[hidden] user=u"],
    ["alter role u password 'ge''heim'", "alter role u password [hidden]"],
  ])("%s", (text, expected) => {
    expect(redactText(text)).toBe(expected);
  });

  test("no part of a password remains in a connection string, also within an SQL literal", async () => {
    const passwords = fc.string({ unit: fc.constantFrom(..."§ '\\@:/?&=%\n"), minLength: 1 });
    await fc.assert(
      fc.property(passwords, (password) => {
        const parameters = { user: "u", password, host: "h" };
        for (const text of [conninfo(parameters), conninfoUri(parameters)])
          for (const quoted of [text, escapeLiteral(text), `'${text.replaceAll("'", "''")}'`])
            expect(redactText(quoted)).not.toMatch(/§|%C2/);
      }),
      { numRuns: 500 },
    );
  });

  /** A quadratic search that restarts at each repetition would take minutes and time out. */
  test.each([
    "a-",
    "a://b:",
    "a://b:@",
    "password ",
    "password='",
    "password '",
    "password=\\",
    "password=''",
    "password=''\\",
    "a://b:c@d",
  ])("a long repetition of %j is scanned once", (part) => {
    expect(redactText(part.repeat(1_000_000 / part.length)).length).toBeGreaterThan(0);
  });
});

test("redacts passwords and the words of withheld values, and keeps words that are not secret", () => {
  const redactSecrets = createMasker({
    passwords: ["abc", "postgres", "a+b(c"],
    withheld: ["aws s3 cp --key=K3Y.K3Y %p s3://bucket/%f /var/archive"],
    publicWords: ["postgres", "shop of bucket"],
  });
  expect(redactSecrets("abc abcd postgres a+b(c /var/archive K3Y.K3Y")).toBe(
    "[hidden] abcd postgres [hidden] /var/archive [hidden]",
  );
  expect(maskDeep({ abc: ["abc", 1, null] }, redactSecrets)).toEqual({ "[hidden]": ["[hidden]", 1, null] });
  expect(createMasker({ passwords: [], withheld: [], publicWords: [] })("password=x")).toBe("password=[hidden]");
});
