import { access, mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { restartRecordPath, takeRestartRecord, writeRestartRecord } from "../../../src/postgres/fuse/restart_record.js";
import { NEEDS_LINUX } from "../../setup/skip.js";
import { tempDir } from "../../temp_dir.js";

const USER = { name: "nobody", uid: 0, gid: 0, drop: false };
const NOBODY = () => false;

async function left(): Promise<{ stateDir: string; file: string }> {
  const stateDir = await tempDir();
  await mkdir(join(stateDir, "postgres"));
  const settled = { term: 7n, subterm: 2 };
  await writeRestartRecord({ stateDir, user: USER }, { term: 7n, untilMs: 12_345.5, settled });
  return { stateDir, file: restartRecordPath(stateDir) };
}

describe("restart record", NEEDS_LINUX, () => {
  it("is read once and removed, with its time rounded down", async () => {
    const { stateDir, file } = await left();
    const told = { term: 7n, untilMs: 12_345, settled: { term: 7n, subterm: 2 } };
    expect(await takeRestartRecord(stateDir, NOBODY)).toEqual(told);
    expect(await takeRestartRecord(stateDir, NOBODY)).toBeNull();
    await expect(access(file)).rejects.toThrow("ENOENT");
  });

  it("is ignored after a reboot or if it is malformed", async () => {
    const { stateDir, file } = await left();
    const record = JSON.parse(await readFile(file, "utf8")) as Record<string, unknown>;
    await writeFile(file, `${JSON.stringify({ ...record, boot_id: "00000000-0000-0000-0000-000000000000" })}\n`);
    expect(await takeRestartRecord(stateDir, NOBODY)).toBeNull();
    const wrong = [{ until_ms: "never" }, { settled: undefined }, { settled: ["7"] }, { term: 7 }, { term: "x" }];
    const texts = wrong.map((change) => `${JSON.stringify({ ...record, ...change })}\n`);
    // Without its newline the record is incomplete.
    for (const torn of ["", '{"boot_id":"', "null\n", "[\n", JSON.stringify(record), ...texts]) {
      await writeFile(file, torn);
      expect(await takeRestartRecord(stateDir, NOBODY), torn).toBeNull();
      await expect(access(file)).rejects.toThrow("ENOENT");
    }
  });

  it("is awaited only while a watchdog may still write it", async () => {
    const { stateDir, file } = await left();
    const whole = await readFile(file, "utf8");
    await writeFile(file, whole.slice(0, 10));
    let burns = true;
    let asked = 0;
    const taken = takeRestartRecord(stateDir, () => {
      asked++;
      return burns;
    });
    await expect.poll(() => asked).toBeGreaterThan(1);
    await writeFile(file, whole);
    expect(await taken).toMatchObject({ term: 7n });
    const waits = takeRestartRecord(stateDir, () => burns);
    burns = false;
    expect(await waits).toBeNull();
  });
});
