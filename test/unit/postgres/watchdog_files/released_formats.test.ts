/** Processes of different versions exchange these during an upgrade or a rollback. The bytes are those of 0.7.0. */
import { openSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readWatchdogPids } from "../../../../src/postgres/watchdog_files/pid_file.js";
import { ProofFile } from "../../../../src/postgres/watchdog_files/proof_file.js";
import { portMarkerPath } from "../../../../src/sidecar/node/http_port.js";
import { READY_NAME } from "../../../../src/supervision/failsafe/names.js";
import { tempDir } from "../../../support/temp_dir.js";

const PROCESS = { pid: 42, startTicks: "777" };
const PROOF =
  '9000 primary:5:0:927:1:1:n2,n3:n2,n3 {"term":"5","stamp_ms":8073,"lease_ms":1027,' +
  '"followers":[{"id":"n2","incarnation":"a"}],"writer":{"pid":42,"startTicks":"777"}}\n';

test("a proof keeps its released bytes", async () => {
  const path = join(await tempDir(), "proof");
  await writeFile(path, PROOF.repeat(2));
  const file = new ProofFile(openSync(path, "r+"));
  onTestFinished(() => file.close());
  const proof = file.newest() ?? expect.unreachable();
  expect(proof).toMatchObject({ term: 5n, stampMs: 8073, untilMs: 9000, leaseMs: 1027, followers: [{ id: "n2" }] });
  expect(file.writer).toEqual(PROCESS);
  await writeFile(path, "");
  file.write(proof, PROCESS);
  expect(await readFile(path, "utf8")).toBe(PROOF.repeat(2));
});

test("the processes of a released sidecar are found under the same names", async () => {
  const stateDir = await tempDir();
  await writeFile(join(stateDir, "fuse.json"), '[{"pid":42,"startTicks":"777"}]\n');
  expect(await readWatchdogPids(stateDir)).toEqual([PROCESS]);
  expect([portMarkerPath({ data_dir: "/d" }), READY_NAME]).toEqual(["/d/state/restart_responder", "quorate-lease"]);
});
