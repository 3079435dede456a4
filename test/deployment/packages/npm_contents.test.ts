import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { cp, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, posix, relative } from "node:path";
import { promisify } from "node:util";
import { beforeAll, describe, expect, test } from "vitest";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const EXCLUDED = new Set([".git", "node_modules", "dist"]);
const manifest = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8")) as Readonly<Record<string, unknown>>;

/**
 * Returns the files of the repository that `npm pack` includes. Packs a copy without dependencies, which take seconds
 * to compress and are covered by test/cluster/npm_package/package.pg.test.ts.
 */
async function packedFiles(): Promise<ReadonlySet<string>> {
  const copy = await mkdtemp(join(tmpdir(), "quorate-test-"));
  try {
    await cp(ROOT, copy, { recursive: true, filter: (path) => !EXCLUDED.has(relative(ROOT, path)) });
    await writeFile(join(copy, "package.json"), JSON.stringify({ ...manifest, bundleDependencies: false }));
    const pack = ["pack", "--dry-run", "--ignore-scripts", "--json"];
    const { stdout } = await promisify(execFile)("npm", pack, { cwd: copy });
    const [tarball] = JSON.parse(stdout) as readonly { readonly files: readonly { readonly path: string }[] }[];
    return new Set(tarball?.files.map(({ path }) => path));
  } finally {
    await rm(copy, { recursive: true, force: true });
  }
}

/** Returns the files that a page links to, relative to the repository root. */
function linksOf(page: string): readonly string[] {
  const text = readFileSync(join(ROOT, page), "utf8");
  return [...text.matchAll(/\]\(([^)\s]+)\)/g)].flatMap(([, link = ""]) => {
    const [path = ""] = link.split("#");
    return path === "" || /^[a-z]+:/.test(path) ? [] : [posix.join(posix.dirname(page), path)];
  });
}

describe("the package", () => {
  let packed: ReadonlySet<string>;
  beforeAll(async () => {
    packed = await packedFiles();
  }, 120_000);

  test("contains every file that the README and the docs link to", () => {
    const pages = [...packed].filter((path) => /^(docs\/.*|design\/.*|[A-Z]+)\.md$/.test(path));
    expect(pages).toContain("docs/installation/install.md");
    const links = pages.flatMap((page) => linksOf(page).map((target) => ({ page, target })));
    expect(links.filter(({ target }) => !packed.has(target))).toEqual([]);
  });

  test("contains the license, changelog, JSON Schema, executable, systemd units and alert rules", () => {
    const systemdUnits = ["deploy/quorate.service", "deploy/quorate-pooler.service"];
    const documents = ["LICENSE", "CHANGELOG.md", "docs/reference/quorate.schema.json"];
    const needed = [
      ...documents,
      "bin/quorate.js",
      "bin/quorate-supervisor",
      ...systemdUnits,
      "deploy/quorate.rules.yml",
    ];
    expect([...packed]).toEqual(expect.arrayContaining(needed));
    expect(manifest.license).toBe("Apache-2.0");
    expect(readFileSync(join(ROOT, "LICENSE"), "utf8")).toMatch(/^\s+Apache License\n\s+Version 2\.0, January 2004\n/);
  });

  test("contains no sources or tests, and bundles its dependencies", () => {
    expect([...packed].filter((path) => /^(src|bench)\/|\.[cm]?tsx?$/.test(path))).toEqual([]);
    expect(manifest.bundleDependencies).toEqual(Object.keys(manifest.dependencies ?? {}));
  });

  // npm does not pack a package that is installed only as a peer. Add it to `dependencies`.
  test("bundles the peer dependencies of its dependencies", () => {
    const { packages } = JSON.parse(readFileSync(join(ROOT, "package-lock.json"), "utf8")) as {
      readonly packages: Readonly<Record<string, { readonly inBundle?: true; readonly peer?: true }>>;
    };
    expect(Object.entries(packages).filter(([, { inBundle, peer }]) => inBundle && peer)).toEqual([]);
  });
});
