import { expect, test } from "vitest";
import { newAuthority } from "../../../../src/platform/tls/authority.js";
import { expiryProblems, validitiesOf } from "../../../../src/sidecar/node/certificate_expiry.js";
import { authority, DAY_MS, material, node } from "../../grpc/certificates.js";

test.for([
  ["node", 8, 365, undefined],
  ["node", 6, 365, "certificate_expiring"],
  ["node", -1, 365, "certificate_expiring"],
  ["node", 1, 3, undefined],
  ["node", 0.2, 3, "certificate_expiring"],
  ["ca", 31, 3650, undefined],
  ["ca", 29, 3650, "certificate_renewal_due"],
  ["ca", 6, 3650, "certificate_expiring"],
  ["postgres", -1, 90, "certificate_renewal_due"],
] as const)("a %s certificate with %s of %s days left is reported as %s", ([certificate, left, days, code]) => {
  const validity = { certificate, notAfterMs: left * DAY_MS, lifetimeMs: days * DAY_MS };
  expect(expiryProblems(validity, 0, null)[0]?.code).toBe(code);
});

test("the hint has the reason why a renewal was not loaded", () => {
  const validity = { certificate: "node", notAfterMs: 20 * DAY_MS, lifetimeMs: 365 * DAY_MS } as const;
  expect(expiryProblems(validity, 0, "REASON")).toMatchObject([
    { code: "certificate_renewal_due", next: expect.stringContaining("REASON") },
  ]);
});

test("an expiring CA counts only while it is the issuer", async () => {
  const [old, current] = [await newAuthority("shop", Date.now() - 7302 * DAY_MS), await authority()];
  const caDaysLeft = async (by: typeof old) => {
    const validities = validitiesOf(
      await material({ by, identity: node("n1"), trusts: `${old.cert}\n${current.cert}` }),
    );
    return Math.round(
      ((validities.find(({ certificate }) => certificate === "ca")?.notAfterMs ?? 0) - Date.now()) / DAY_MS,
    );
  };
  expect([await caDaysLeft(old), await caDaysLeft(current)]).toEqual([3, 7305]);
});
