import { spawn } from "node:child_process";
import { once } from "node:events";
import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { readScheduling } from "../../../../src/platform/process/proc_table.js";
import { readTitle, TitleSampler } from "../../../../src/platform/process/titles.js";
import { loginStarvation } from "../../../../src/postgres/session/login_starvation.js";
import { NEEDS_LINUX } from "../../../support/runner/skip.js";

vi.mock("../../../../src/platform/process/proc_table.js", { spy: true });

/** Starts a child of this process, which stands for the postmaster. */
async function startBackend(argv0: string): Promise<number> {
  const child = spawn("cat", [], { argv0 });
  onTestFinished(() => void child.kill());
  child.stdin.write("\n");
  await once(child.stdout, "data");
  return child.pid ?? 0;
}

test(
  "a waiting login samples the backends that may be its own, and stops reading the others",
  NEEDS_LINUX,
  async () => {
    const client = await startBackend("postgres: app shop 192.0.2.1(50000) idle");
    const own = await startBackend("postgres: sidecar postgres [local] startup");
    const sample = vi.spyOn(TitleSampler.prototype, "sample");
    const probe = loginStarvation(process.pid, ["sidecar"]);
    probe();
    await Promise.all([readTitle(client), readTitle(own)]);
    await setImmediate();
    const untitled = await startBackend("postgres");
    probe();
    vi.clearAllMocks();
    probe();
    expect(sample.mock.lastCall?.[0]).toContain(own);
    expect(sample.mock.lastCall?.[0]).not.toContain(client);
    expect(vi.mocked(readScheduling).mock.calls.flat()).not.toContain(client);
    expect(vi.mocked(readScheduling).mock.calls.flat()).toEqual(expect.arrayContaining([own, untitled]));
  },
);
