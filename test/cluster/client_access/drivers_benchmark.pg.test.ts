import { execFile, spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { firstSkip, NEEDS_ROOT, skipUnless } from "../../support/runner/skip.js";
import { clusterBinaries } from "../harness/binaries.js";

const NEEDS_HOSTS = skipUnless(
  spawnSync("unshare", ["--net", "--mount", "sh", "-c", "nft list ruleset && ip link && losetup -f && psql -V"])
    .status === 0,
  "needs network namespaces, iproute2, nftables, loop devices and psql",
);

test("libpq with the printed settings recovers from a silent crash, and during a lasting partition", {
  ...firstSkip(NEEDS_ROOT, NEEDS_HOSTS),
}, async () => {
  const { binDir } = await clusterBinaries();
  // The timeouts suit a busy host, and only detect a hang or a lock-out.
  const options = "--drivers libpq --routes direct --columns crash,partition --seconds 20 --detect 4s --target 90000ms";
  const args = ["run", "-s", "bench:drivers", "--", ...options.split(" "), "-o", "json", "--postgres", binDir];
  const { error, stdout } = await new Promise<{ error: Error | null; stdout: string }>((resolve) =>
    execFile("npm", args, (error, stdout) => resolve({ error, stdout })),
  );
  expect(error, `${error?.message}${stdout}`).toBeNull();
  const recovered = { failure: null, writes: { lost: 0, wait_ms: expect.any(Number) } };
  expect(JSON.parse(stdout).results).toMatchObject([
    { column: "crash", ...recovered },
    { column: "partition", ...recovered },
  ]);
});
