import { execFileSync } from "node:child_process";
import { fstatSync, openSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { isJournal } from "../../../../src/platform/systemd/journal.js";
import { ServiceManager, SystemdWatchdog } from "../../../../src/platform/systemd/notify.js";
import { waitFor } from "../../../cluster/harness/waiting.js";
import { tempDir } from "../../../support/temp_dir.js";
import { NotifySocket } from "./notify_socket.js";

function createManager(path: string, env: Record<string, string> = {}, binary?: string) {
  const warnings: string[] = [];
  const manager = new ServiceManager({
    env: { PATH: process.env.PATH, NOTIFY_SOCKET: path, ...env },
    pid: 42,
    warn: (text: string) => void warnings.push(text),
    ...(binary === undefined ? {} : { binary }),
  });
  return { manager, warnings };
}

const until = (what: string, condition: () => boolean) => waitFor(what, 10_000, condition, 5);

describe("systemd notifications", () => {
  test("sends READY and STOPPING, with a single-line status", async () => {
    const socket = await NotifySocket.listen();
    const { manager, warnings } = createManager(socket.path);
    await manager.send({ READY: "1", STATUS: "leads term 3,\nPostgres runs" });
    await manager.send({ STOPPING: "1" });
    await socket.until("two messages", () => socket.messages.length === 2);
    expect(socket.messages).toEqual(["READY=1\tSTATUS=leads term 3, Postgres runs", "STOPPING=1"]);
    expect(warnings).toEqual([]);
  });

  test("repeats the latest state for a limited time, also without a watchdog", async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const { manager } = createManager("/some/socket");
    const send = vi.spyOn(manager, "send").mockResolvedValue();
    await manager.sendState("READY", "leads");
    await vi.advanceTimersByTimeAsync(5_000);
    expect(send.mock.calls.flat()).toEqual([{ READY: "1", STATUS: "leads" }, { READY: "1" }, { READY: "1" }]);
    send.mockClear();
    await manager.sendState("STOPPING", "stops");
    await vi.advanceTimersByTimeAsync(3_600_000);
    expect(send.mock.calls.map(([sent]) => Object.keys(sent)[0])).toEqual(Array(11).fill("STOPPING"));
  });

  test("sends nothing and starts no process without NOTIFY_SOCKET", async () => {
    const { manager, warnings } = createManager("", {}, "/nowhere/at/all");
    await manager.send({ READY: "1" });
    expect([manager.isEnabled, manager.watchdogMs, warnings]).toEqual([false, null, []]);
  });

  test("warns once and does not block if the notify binary cannot be run", async () => {
    const { manager, warnings } = createManager("/some/socket", {}, "/nowhere/at/all");
    await manager.send({ READY: "1" });
    await manager.send({ WATCHDOG: "1" });
    expect(warnings).toEqual([expect.stringContaining("ENOENT")]);
  });

  test.each([
    [{ WATCHDOG_USEC: "30000000", WATCHDOG_PID: "42" }, 30_000],
    [{ WATCHDOG_USEC: "30000000" }, 30_000],
    [{ WATCHDOG_USEC: "30000000", WATCHDOG_PID: "43" }, null],
    [{ WATCHDOG_USEC: "0" }, null],
    [{ WATCHDOG_USEC: "soon" }, null],
    [{}, null],
  ])("the watchdog interval for %j is %s", (env, expected) => {
    expect(createManager("/some/socket", env as Record<string, string>).manager.watchdogMs).toBe(expected);
  });
});

describe("systemd watchdog", () => {
  test("sends keepalives only while the main loop is responsive", async () => {
    const socket = await NotifySocket.listen();
    const { manager } = createManager(socket.path, { WATCHDOG_USEC: "100000" });
    let responsive = true;
    const warnings: string[] = [];
    const progress = () => Promise.resolve(responsive ? "leads term 3" : null);
    const watchdog = new SystemdWatchdog(manager, progress, (text) => void warnings.push(text));
    watchdog.start();
    const keepalives = () => socket.count("WATCHDOG=1\tSTATUS=leads term 3");
    await socket.until("three keepalives", () => keepalives() >= 3);
    expect(warnings).toEqual([]);
    responsive = false;
    await until("two warnings", () => warnings.length >= 2);
    // A keepalive that was already sent may still arrive.
    const received = keepalives();
    await until("six warnings", () => warnings.length >= 6);
    expect(keepalives() - received).toBeLessThanOrEqual(1);
    responsive = true;
    await socket.until("keepalives to resume", () => keepalives() >= received + 2);
    watchdog.stop();
  });

  test("sends a keepalive before systemd's timeout although one probe failed", async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const { manager } = createManager("/some/socket", { WATCHDOG_USEC: "30000000" }, "true");
    const send = vi.spyOn(manager, "send").mockResolvedValue();
    const probe = vi.fn<() => Promise<string | null>>().mockResolvedValueOnce(null).mockResolvedValue("leader");
    const watchdog = new SystemdWatchdog(manager, probe, () => undefined);
    watchdog.start();
    await vi.advanceTimersByTimeAsync(5_000);
    watchdog.stop();
    expect(send.mock.calls).toEqual([[{ WATCHDOG: "1", STATUS: "leader" }]]);
  });

  test("meets systemd's timeout although four of five keepalives are lost", async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const { manager } = createManager("/some/socket", { WATCHDOG_USEC: "30000000" });
    const sentMs: number[] = [];
    vi.spyOn(manager, "send").mockImplementation(async () => void sentMs.push(Date.now()));
    const watchdog = new SystemdWatchdog(
      manager,
      async () => "leader",
      () => undefined,
    );
    watchdog.start();
    await vi.advanceTimersByTimeAsync(120_000);
    watchdog.stop();
    const received = sentMs.filter((_, i) => i % 5 === 0);
    expect(received.length).toBeGreaterThan(3);
    expect(Math.max(...received.slice(1).map((ms, i) => ms - received[i]!))).toBeLessThan(30_000);
  });

  test("sends keepalives although each reload replaces it within its interval", async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const { manager } = createManager("/some/socket", { WATCHDOG_USEC: "30000000" }, "true");
    const send = vi.spyOn(manager, "send").mockResolvedValue();
    const probe = () => Promise.resolve("leader");
    for (let reloads = 0; reloads < 3; reloads++) {
      const watchdog = new SystemdWatchdog(manager, probe, () => undefined);
      watchdog.start();
      await vi.advanceTimersByTimeAsync(4_000);
      watchdog.stop();
    }
    expect(send.mock.calls.map(([sent]) => sent.WATCHDOG)).toEqual(["1", "1", "1"]);
  });

  test("sends nothing after it is stopped", async () => {
    const { manager } = createManager("/some/socket", { WATCHDOG_USEC: "20000" }, "true");
    let calls = 0;
    const progress = () => {
      calls += 1;
      return Promise.resolve("leads");
    };
    const watchdog = new SystemdWatchdog(manager, progress, () => undefined);
    watchdog.start();
    await until("two checks", () => calls >= 2);
    watchdog.stop();
    const callsAtStop = calls;
    // Wait for three intervals of a second watchdog that has the same interval and starts later.
    let others = 0;
    const other = new SystemdWatchdog(
      manager,
      () => Promise.resolve(String(others++)),
      () => undefined,
    );
    other.start();
    await until("three checks of the second watchdog", () => others >= 3);
    other.stop();
    expect(calls).toBe(callsAtStop);
  });
});

describe("journal", () => {
  test("is detected by the device and inode of the file descriptor", async () => {
    const fd = openSync(join(await tempDir(), "log"), "w");
    const { dev, ino } = fstatSync(fd, { bigint: true });
    expect(isJournal(`${dev}:${ino}`, fd)).toBe(true);
    expect(isJournal(`${dev}:${ino + 1n}`, fd)).toBe(false);
    expect(isJournal(undefined, fd)).toBe(false);
  });

  test.each(["quorate.service", "quorate@.service", "quorate-pooler.service"])(
    "systemd-analyze accepts the unit %s",
    (name) => {
      const unit = new URL(`../../../../deploy/${name}`, import.meta.url).pathname;
      // systemd-analyze also checks that the unit's binaries exist, which is irrelevant here.
      const output = (() => {
        try {
          return execFileSync("systemd-analyze", ["verify", "--man=no", unit], {
            stdio: ["ignore", "pipe", "pipe"],
          }).toString();
        } catch (error) {
          return String((error as { stderr?: Buffer }).stderr);
        }
      })();
      expect(output.split("\n").filter((line) => line.includes(name) && !line.includes("is not executable"))).toEqual(
        [],
      );
    },
  );
});
