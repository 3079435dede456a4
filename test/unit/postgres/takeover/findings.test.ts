import { expect, test } from "vitest";
import { SUBJECTS_MAX } from "../../../../src/core/messages/takeover.js";
import type { CheckedCollation, DatabaseNeeds } from "../../../../src/postgres/takeover/database_needs.js";
import { evaluateHost, type HostFacts, usesUnversionedCollation } from "../../../../src/postgres/takeover/findings.js";
import { libcOrderOf } from "../../../../src/postgres/takeover/libc_order.js";

type Database = HostFacts["databases"][number];

const READ = {
  kind: "read",
  collations: [],
  libraries: [],
  extensions: [],
  library_path: "",
  indexes_by_default: true,
} satisfies DatabaseNeeds;
const LIBC = { provider: "c", locale: "en_US", recorded: "2.36", actual: "2.36" };
const SHOP: Database = { oid: "1", name: "shop", is_template: false, ...LIBC, needs: READ };
const ICU = { oid: "2", schema: "public", name: "de", provider: "i", locale: "de", recorded: "153.112" };

function evaluate(databases: readonly Partial<Database>[], available: HostFacts["available"] = new Map()) {
  const host = { self: "n1", missingLibraries: [], available, replay: "running" as const };
  const { findings, collations } = evaluateHost({
    ...host,
    databases: databases.map((each) => ({ ...SHOP, ...each })),
  });
  return { findings: findings.map(({ code, subject }) => `${code}: ${subject}`), collations };
}

const using = (...collations: CheckedCollation[]) => ({ needs: { ...READ, collations } });

test("compares the versions of libc and ICU collations, once for all databases", () => {
  expect(evaluate([{ actual: "2.41" }, { actual: "2.41" }]).findings).toEqual(["collation_mismatch: libc en_US 2.36"]);
  expect(evaluate([using({ ...ICU, actual: "153.120" })])).toEqual({
    findings: ["collation_mismatch: ICU de 153.112"],
    collations: ["libc en_US 2.36"],
  });
  expect(evaluate([{ locale: "C", recorded: null, actual: null }])).toEqual({ findings: [], collations: [] });
  expect(evaluate([using({ ...ICU, error: "" })]).findings).toEqual(["locale_missing: de"]);
});

test("the collations of an ordinary role displace no default collation", () => {
  const many = Array.from({ length: 100 }, (_, n) => ({ ...ICU, recorded: String(n), actual: "153.120" }));
  const { findings } = evaluate([using(...many), { locale: "de_DE", actual: "2.41" }]);
  expect(findings).toHaveLength(SUBJECTS_MAX);
  expect(findings).toContain("collation_mismatch: libc de_DE 2.36");
});

test.each([
  ["0.9.1", ["extension_outdated: vector 0.10"]],
  ["0.10.0", []],
  ["1.0", []],
  ["0.9beta", []],
])("a package of version %s for an extension of version 0.10", (offered, expected) => {
  const libraries = [{ library: "$libdir/vector", extension: "vector" }];
  const needs = { ...READ, libraries, extensions: [{ name: "vector", version: "0.10" }] };
  expect(evaluate([{ needs }], new Map([["vector", offered]])).findings).toEqual(expected);
});

test("a mismatch shares its subject with no matching collation", () => {
  const long = "x".repeat(5_000_000);
  const { findings, collations } = evaluate([
    using(
      { ...ICU, locale: "de x", recorded: "1", actual: "1" },
      { ...ICU, locale: "de", recorded: "x 1", actual: "1" },
      { ...ICU, locale: long, recorded: "1", actual: "1" },
      { ...ICU, locale: long, recorded: "2", actual: "1" },
    ),
  ]);
  expect(findings).toHaveLength(2);
  expect(findings.join().length).toBeLessThan(1000);
  expect(collations).toEqual(["libc en_US 2.36", "ICU de%20x 1"]);
});

test("libc's C.UTF-8 is compared by the version of glibc, up to 2.35", () => {
  const unversioned = { provider: "c", locale: "C.utf8", recorded: null, actual: null };
  const databases = [unversioned, using({ ...ICU, ...unversioned }), { ...unversioned, provider: "b" }, {}];
  expect(databases.map((each) => usesUnversionedCollation([{ ...SHOP, ...each }]))).toEqual([true, true, false, false]);
  expect(["glibc 2.31\n", "glibc 2.35", "glibc 2.41", ""].map(libcOrderOf)).toEqual(["2.31", "2.35+", "2.35+", null]);
});

test("a default collation counts as indexed unless every database is known to have no such index", () => {
  const unindexed = (...databases: readonly Partial<Database>[]) => {
    const host = { self: "n1", missingLibraries: [], available: new Map(), replay: "running" as const };
    return evaluateHost({ ...host, databases: databases.map((each) => ({ ...SHOP, ...each })) }).unindexed;
  };
  const plain = { needs: { ...READ, indexes_by_default: false } };
  expect(unindexed(plain, { is_template: true, needs: undefined })).toEqual(["libc en_US 2.36"]);
  expect(unindexed(plain, {})).toEqual([]);
  expect(unindexed(plain, { needs: undefined })).toEqual([]);
  expect(unindexed({ needs: { ...plain.needs, collations: [{ ...ICU, ...LIBC }] } })).toEqual([]);
});
