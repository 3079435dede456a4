import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { ModuleBuilder } from "../../../packaging/commit_guard.js";
import { readText, writeFile } from "../../../packaging/tools.js";
import { prebuiltName } from "../../../src/postgres/commit_guard/location.js";
import { firstSkip, skipUnless } from "../../support/runner/skip.js";
import { tempDir } from "../../support/temp_dir.js";
import { ARCH, needsPrograms } from "./prerequisites.js";

const hasHeaders = (major: number) => existsSync(`/usr/include/postgresql/${major}/server`);
const NEEDS_HEADERS = firstSkip(
  needsPrograms("gcc", "readelf"),
  skipUnless(hasHeaders(15), "needs postgresql-server-dev-15"),
);

afterEach(() => void vi.unstubAllEnvs());

test("without a compiler, the modules are omitted", async () => {
  const dir = await tempDir();
  vi.stubEnv("PATH", dir);
  expect(new ModuleBuilder(dir, dir).build(ARCH, "2.28")).toEqual({
    files: new Map(),
    omissions: [expect.any(String)],
  });
});

test("after one failed download, only the distribution's headers are used", NEEDS_HEADERS, async () => {
  // TMPDIR may be mounted with noexec.
  const dir = mkdtempSync("/tmp/quorate-modules-");
  onTestFinished(() => rmSync(dir, { recursive: true }));
  writeFile(join(dir, "micromamba"), '#!/bin/sh\necho called >>"$0.log"\nexit 1\n', 0o755);
  vi.stubEnv("PATH", `${dir}:${process.env.PATH}`);
  const [builder, majors] = [new ModuleBuilder(dir, dir), [15, 17]];
  const { files, omissions } = builder.build(ARCH, "2.28", majors);
  expect([...files.keys()]).toEqual(majors.filter(hasHeaders).map(prebuiltName));
  expect(omissions).toHaveLength(majors.length - files.size);
  expect(readText(dir, "micromamba.log")).toBe("called\n");
  expect(builder.build(ARCH, "2.1", [15]).files.size).toBe(0);
});
