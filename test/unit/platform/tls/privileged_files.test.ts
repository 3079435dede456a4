import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { listProc } from "../../../../src/local_cluster/proc_files.js";
import { PrivilegedTlsFiles } from "../../../../src/platform/tls/privileged_files.js";
import { NEEDS_LINUX } from "../../../support/runner/skip.js";
import { tempDir } from "../../../support/temp_dir.js";

test("the reader process survives SIGUSR1, which may be sent to the whole service", NEEDS_LINUX, async () => {
  const ca = join(await tempDir(), "ca.crt");
  await writeFile(ca, "one\n");
  const files = new PrivilegedTlsFiles({ ca, cert: ca, key: ca }, new Set([ca]));
  expect((await files.read(ca)).text).toBe("one\n");
  const [reader] = listProc().filter(({ parent, args }) => parent === process.pid && args.includes(ca));
  expect(reader).toBeDefined();
  process.kill(reader?.pid ?? 0, "SIGUSR1");
  await writeFile(ca, "two\n");
  expect((await files.read(ca)).text).toBe("two\n");
});
