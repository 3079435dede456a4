import { execFile, spawnSync } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { firstSkip, NEEDS_ROOT, skipUnless } from "../../../support/runner/skip.js";
import { clusterBinaries } from "../../harness/binaries.js";

const NEEDS_NETWORK = skipUnless(
  spawnSync("unshare", [
    "--net",
    "--mount",
    "sh",
    "-c",
    "nft list ruleset && ip tuntap add mode tun && perl -MTime::HiRes -e1",
  ]).status === 0,
  "needs network namespaces, iproute2, nftables, TUN devices and perl",
);

test(
  "bench:regions loses no row with a witness, and lists the lost rows without one",
  firstSkip(NEEDS_ROOT, NEEDS_NETWORK),
  async () => {
    const { binDir } = await clusterBinaries();
    // The timeouts suit a busy host. Only the benchmark itself checks the write downtime.
    const options = `--topologies A,C --rounds 1 --detect 4s --target 180000ms -o json --postgres`.split(" ");
    const { stdout } = await promisify(execFile)("npm", ["run", "-s", "bench:regions", "--", ...options, binDir]);
    expect(JSON.parse(stdout)).toMatchObject({
      missed: [],
      rounds: [{ lost: 0, new_leader: expect.stringMatching(/^b/) }],
      forced_promotion: { lists_exactly_the_missing_rows: true },
    });
  },
);
