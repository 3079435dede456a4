import { spawn } from "node:child_process";
import { once } from "node:events";
import { read, readFileSync } from "node:fs";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { readTitle, TitleSampler } from "../../../../src/platform/process/titles.js";
import { serverProgress } from "../../../../src/postgres/server/server_progress.js";
import { findStartupProcess } from "../../../../src/postgres/server/startup_process.js";
import { loginStarvation } from "../../../../src/postgres/session/login_starvation.js";
import { NEEDS_LINUX } from "../../../support/runner/skip.js";

vi.mock("node:fs", async (original) => {
  const fs = await original<typeof import("node:fs")>();
  // `promisify` needs the hidden properties of `read`.
  const read = Object.defineProperties(
    vi.fn(fs.read),
    Object.fromEntries(Object.getOwnPropertySymbols(fs.read).map((key) => [key, { value: Reflect.get(fs.read, key) }])),
  );
  return { ...fs, read, readFileSync: vi.fn(fs.readFileSync) };
});

async function startWithTitle(argv0: string): Promise<number> {
  const child = spawn("cat", [], { argv0 });
  onTestFinished(() => void child.kill());
  child.stdin.write("\n");
  await once(child.stdout, "data");
  return child.pid ?? 0;
}

describe("process titles", NEEDS_LINUX, () => {
  test("are read in full, and are null for a process that does not exist", async () => {
    const title = "x".repeat(10_000);
    expect(await readTitle(await startWithTitle(title))).toBe(title);
    expect(await readTitle(2 ** 30)).toBeNull();
  });

  test("of a process that blocks its readers occupy one thread, and delay no others", async () => {
    const [blocked, other] = [await startWithTitle("blocked"), await startWithTitle("other")];
    vi.mocked(read).mockClear();
    vi.mocked(read).mockImplementationOnce(() => undefined);
    for (let i = 0; i < 10; i++) new TitleSampler().sample([blocked]);
    expect(read).toHaveBeenCalledOnce();
    const sampler = new TitleSampler();
    await expect.poll(() => [...sampler.sample([blocked, other])]).toEqual([[other, "other"]]);
  });

  test("are not read on the event loop by the probes of a server", async () => {
    const pid = await startWithTitle("postgres: startup recovering 000000010000000000000002");
    loginStarvation(process.pid, ["sidecar"])();
    await expect.poll(serverProgress(() => process.pid, { oneRequestMs: 1 })).toBe(true);
    expect(await findStartupProcess(process.pid, 2n ** 24n)).toMatchObject({ pid, segment: { number: 2n } });
    expect(vi.mocked(readFileSync).mock.calls.filter(([path]) => String(path).endsWith("/cmdline"))).toEqual([]);
  });
});
