import { expect, test } from "vitest";
import { anchorsOf, brokenCitations } from "../../../../tools/lint/citations.js";

test("reports a reference to a missing page, heading or document, with its line", () => {
  const text = [
    `// design/leases.md#leases exists`,
    `// docs/nowhere.md`,
    `// design/protocol.md#no-such-heading`,
    `// DESIGN 5.3`,
  ].join("\n");
  expect(brokenCitations([{ path: "src/core/planted.ts", text }])).toEqual([
    "src/core/planted.ts:2: docs/nowhere.md does not exist",
    "src/core/planted.ts:3: design/protocol.md has no heading or anchor #no-such-heading",
    "src/core/planted.ts:4: DESIGN 5: this document is not in the repository",
  ]);
});

test("resolves links relative to their page", () => {
  const text =
    "[a](../design/leases.md#leases) [b](../README.md) [c](#here) [d](gone.md) [e](https://example.org/x.md)\n# Here";
  expect(brokenCitations([{ path: "docs/planted.md", text }])).toEqual([
    "docs/planted.md:1: docs/planted.md does not exist",
    "docs/planted.md:1: docs/gone.md does not exist",
  ]);
});

test("derives anchors from headings as GitHub does", () => {
  expect([...anchorsOf('# `pg_rewind`, and *why*\n```sh\n# no heading\n```\n<a id="trap-8"></a>')]).toEqual([
    "pg_rewind-and-why",
    "trap-8",
  ]);
});
