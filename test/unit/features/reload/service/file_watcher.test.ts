import { rename, rm, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { loadConfig } from "../../../../../src/config/load.js";
import type { LoadStatus } from "../../../../../src/features/reload/reloadable.js";
import { FileWatcher, type FileWatcherOptions } from "../../../../../src/features/reload/service/file_watcher.js";
import { tempDir } from "../../../../support/temp_dir.js";

const NODES = [1, 2, 3].map((i) => `  n${i}: { host: 127.0.0.${i} }\n`).join("");
const HEAD = `cluster: shop\nnodes:\n${NODES}policy: majority\n`;
const RUNNING = `${HEAD}automatic: { reload: true }\n`;
const CHANGED = `${RUNNING}log: { level: debug }\n`;

async function watch(loadStatus: LoadStatus = { atMs: 0, failed: null }) {
  const dir = await tempDir();
  const file = join(dir, "quorate.yaml");
  await writeFile(file, RUNNING);
  const loaded = await loadConfig({ file, env: {}, secrets: "skip" });
  const node = loaded.kind === "loaded" ? loaded.config.nodes[0] : undefined;
  if (loaded.kind !== "loaded" || node === undefined) throw new Error(JSON.stringify(loaded));
  const current = { config: loaded.config, node };
  const clock = { nowMs: 0 };
  const validate = vi.fn<FileWatcherOptions["validate"]>(async () => ({ kind: "taken", ...current }));
  const [onChanged, onRefused] = [vi.fn(), vi.fn()];
  const watcher = new FileWatcher({ current, loadStatus, validate, onChanged, onRefused, nowMs: () => clock.nowMs });
  /** Writes the file, if a content is given, and polls until it counts as stable. */
  const settle = async (text?: string) => {
    if (text !== undefined) await writeFile(file, text);
    await watcher.poll();
    await watcher.poll();
    return watcher.poll();
  };
  return { dir, file, clock, validate, onRefused, watcher, settle };
}

test("a new comment, or a change that was reverted, needs no reload", async () => {
  const { settle, validate } = await watch();
  expect(await settle(`# note\n${RUNNING}`)).toEqual({ kind: "current" });
  expect(validate).not.toHaveBeenCalled();
  expect((await settle(CHANGED)).kind).toBe("valid");
  expect(await settle(RUNNING)).toEqual({ kind: "current" });
});

test("follows a swapped symbolic link, and validates the content once", async () => {
  const { dir, file, settle, validate } = await watch();
  await settle();
  await writeFile(join(dir, "new.yaml"), CHANGED);
  await symlink("new.yaml", join(dir, "link"));
  await rename(join(dir, "link"), file);
  await settle();
  expect(await settle()).toMatchObject({ kind: "valid", text: CHANGED });
  expect(validate.mock.calls).toEqual([[CHANGED]]);
});

test("ignores a file while it is being written, and a truncated one that is valid", async () => {
  const { file, watcher, settle, validate, onRefused } = await watch();
  for (const text of ["", HEAD.slice(0, 30), HEAD]) {
    await writeFile(file, text);
    expect([await watcher.poll(), await watcher.poll()]).toEqual([{ kind: "unstable" }, { kind: "unstable" }]);
  }
  expect(await settle()).toEqual({ kind: "disabled" });
  expect([validate.mock.calls, onRefused.mock.calls]).toEqual([[], []]);
  expect((await settle(CHANGED)).kind).toBe("valid");
});

test("does not validate a file that omits this node", async () => {
  const { settle } = await watch();
  expect((await settle(RUNNING.replace("n1:", "n4:"))).kind).toBe("unlisted");
});

test("refuses a missing file and an invalid one", async () => {
  const { file, settle, onRefused } = await watch();
  const refused = { kind: "refused", problem: { code: "reload_refused" } };
  expect(await settle(`${RUNNING}policy_: 2\n`)).toMatchObject(refused);
  await rm(file);
  expect(await settle()).toMatchObject(refused);
  expect(onRefused).toHaveBeenCalledTimes(2);
});

test("reports a refusal once, without passwords, and repeats the validation until it succeeds", async () => {
  const { clock, settle, validate, onRefused } = await watch();
  const refusal = { code: "configuration_refused", reason: "bad password=sesame", missing: [], nextStep: "" } as const;
  validate.mockResolvedValueOnce({ kind: "refused", refusal }).mockRejectedValueOnce(new Error("no space left"));
  expect(JSON.stringify(await settle(CHANGED))).not.toContain("sesame");
  expect([(await settle()).kind, validate.mock.calls.length]).toEqual(["refused", 1]);
  clock.nowMs += 60_000;
  expect([(await settle()).kind, validate.mock.calls.length]).toEqual(["refused", 2]);
  clock.nowMs += 60_000;
  expect((await settle()).kind).toBe("valid");
  expect(onRefused).toHaveBeenCalledTimes(1);
});

test("does not try a content again with which the sidecar failed to start", async () => {
  const failed = { at: "", reason: "port 7432 is in use" };
  const { clock, settle, validate } = await watch({ atMs: 0, failed, automaticText: CHANGED });
  await settle(CHANGED);
  clock.nowMs += 60_000;
  expect(await settle()).toMatchObject({ problem: { text: expect.stringContaining(failed.reason) } });
  expect(validate).not.toHaveBeenCalled();
  expect((await settle(`${CHANGED}# again\n`)).kind).toBe("valid");
});
