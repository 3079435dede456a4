import { chown, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { untrustedConfigReason } from "../../../../src/cli/arguments/options.js";
import { NEEDS_ROOT } from "../../../support/runner/skip.js";
import { tempDir } from "../../../support/temp_dir.js";

test("root does not implicitly load a file that another user owns in that user's directory", NEEDS_ROOT, async () => {
  const dir = await tempDir();
  const file = join(dir, "quorate.yaml");
  expect(untrustedConfigReason(file)).toBeNull();
  await writeFile(file, "");
  expect(untrustedConfigReason(file)).toBeNull();
  await chown(file, 1000, 1000);
  expect(untrustedConfigReason(file), "in a directory owned by root").toBeNull();
  await chown(dir, 1000, 1000);
  expect(untrustedConfigReason(file)).toMatch(/\b1000\b/);
  expect(untrustedConfigReason(file, 1000)).toBeNull();
  await chown(file, 0, 0);
  expect(untrustedConfigReason(file)).toBeNull();
});
