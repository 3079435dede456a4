import { describe, expect, test } from "vitest";
import { describeNodeMismatch, identityOf, urisOf } from "../../../../src/platform/tls/identity.js";
import { describeUpcomingExpiry } from "../../../../src/platform/tls/material.js";

const DAY_MS = 86_400_000;

describe("certificate identity", () => {
  test.each([
    ["URI:quorate://shop/node/n1", { kind: "node", node: "n1" }],
    ["DNS:db1, URI:quorate://shop/node/n-2, IP Address:10.0.0.1", { kind: "node", node: "n-2" }],
    ["URI:quorate://shop/admin", { kind: "admin" }],
    ["URI:quorate://bank/node/n1, URI:quorate://shop/node/n1", { kind: "node", node: "n1" }],
    // A certificate with two identities in one cluster has no identity.
    ["URI:quorate://shop/node/n1, URI:quorate://shop/node/n2", null],
    ["URI:quorate://shop/node/n1, URI:quorate://shop/admin", null],
    ["URI:quorate://bank/node/n1", null],
    ["DNS:shop-rw, URI:quorate://shop/nodes", { kind: "nodes" }],
    ["URI:quorate://shop/node/nodes", { kind: "node", node: "nodes" }],
    ["URI:quorate://shop/nodes, URI:quorate://shop/node/n1", null],
    ["URI:quorate://shop/nodes/n1", null],
    ["URI:quorate://shop/node/1N", null],
    ["URI:quorate://shop/node/n1/more", null],
    ["URI:https://shop/node/n1", null],
    ["DNS:n1", null],
    ["", null],
    [undefined, null],
  ])("%s", (names, identity) => {
    expect(identityOf(names, "shop")).toEqual(identity);
  });

  test("ignores a URI embedded in another name, and finds none in an unparsable list", () => {
    // Node.js formats a value that contains a comma or a quote as a JSON string.
    expect(urisOf('DNS:"a, URI:quorate://shop/node/n1, b"')).toEqual([]);
    expect(urisOf('DNS:"a\\", URI:quorate://shop/node/n1, \\"b", URI:quorate://shop/node/n2')).toEqual([
      "quorate://shop/node/n2",
    ]);
    expect(urisOf('DNS:"a, URI:quorate://shop/node/n1')).toEqual([]);
    expect(urisOf("no list at all, URI:quorate://shop/node/n1")).toEqual([]);
  });

  test("accepts only the node's own certificate for a node", () => {
    expect(describeNodeMismatch("URI:quorate://shop/node/n1", "shop", "n1")).toBeUndefined();
    for (const names of ["URI:quorate://shop/node/n2", "URI:quorate://shop/admin", "DNS:db1", undefined])
      expect(describeNodeMismatch(names, "shop", "n1"), names).toBeDefined();
  });

  test("the reason names the actual and the expected identity", { tags: ["wording"] }, () => {
    expect(describeNodeMismatch("URI:quorate://shop/node/n2", "shop", "n1")).toBe(
      "was issued to node n2, not to node n1",
    );
    expect(describeNodeMismatch("URI:quorate://shop/admin", "shop", "n1")).toBe(
      "was issued to an administrator, not to node n1",
    );
    expect(describeNodeMismatch("DNS:db1", "shop", "n1")).toMatch(
      /^does not identify a member of cluster shop \(expected .* quorate:\/\/shop\/node\/NODE, found DNS:db1/,
    );
    expect(describeNodeMismatch(undefined, "shop", "n1")).toMatch(
      /^does not identify a member of cluster shop .*found none/,
    );
  });
});

test("reports an expiry that is less than 30 days away", () => {
  expect([31, 30, 29.5, -1].map((days) => describeUpcomingExpiry(days * DAY_MS, 0) !== null)).toEqual([
    false,
    false,
    true,
    true,
  ]);
});

test.each([
  [29.5, "expires in 29 days (2027-01-30)"],
  [1.5, "expires in 1 day (2027-01-02)"],
  [0.5, "expires within a day (2027-01-01)"],
  [-1, "expired on 2026-12-31"],
])("describes an expiry in %d days", { tags: ["wording"] }, (days, expected) => {
  const nowMs = Date.UTC(2027, 0, 1);
  expect(describeUpcomingExpiry(nowMs + days * DAY_MS, nowMs)).toBe(expected);
});
