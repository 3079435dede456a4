import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { Mutex } from "../../../src/platform/mutex.js";

/** Work that lasts until the test ends it. */
function pendingWork() {
  let end = () => {};
  const ended = new Promise<void>((resolve) => {
    end = resolve;
  });
  return { work: vi.fn(() => ended), end };
}

test("work runs one call at a time, in the order of the calls", async () => {
  const mutex = new Mutex();
  const events: string[] = [];
  const lasting = (name: string, turns: number) => async () => {
    events.push(`${name} starts`);
    for (let i = 0; i < turns; i++) await nextTurn();
    events.push(`${name} ends`);
    return name;
  };
  const results = [mutex.run(lasting("a", 3)), mutex.run(lasting("b", 1)), mutex.run(lasting("c", 0))];
  expect(await Promise.all(results)).toEqual(["a", "b", "c"]);
  expect(events).toEqual(["a starts", "a ends", "b starts", "b ends", "c starts", "c ends"]);
});

test("work on a free mutex starts in the next microtask", async () => {
  const work = vi.fn();
  void new Mutex().run(work);
  expect(work).not.toHaveBeenCalled();
  await Promise.resolve();
  expect(work).toHaveBeenCalledOnce();
});

test("a rejection or an exception reaches only its caller, and later work runs", async () => {
  const mutex = new Mutex();
  const [rejected, thrown] = [new Error("rejected"), new Error("thrown")];
  const outcomes = await Promise.allSettled([
    mutex.run(() => Promise.reject(rejected)),
    mutex.run(() => {
      throw thrown;
    }),
    mutex.run(() => 3),
  ]);
  expect(outcomes).toEqual([
    { status: "rejected", reason: rejected },
    { status: "rejected", reason: thrown },
    { status: "fulfilled", value: 3 },
  ]);
});

test("a caller may await a failed result later, without an unhandled rejection", async () => {
  const onUnhandled = vi.fn();
  process.on("unhandledRejection", onUnhandled);
  onTestFinished(() => void process.off("unhandledRejection", onUnhandled));
  const error = new Error("failed");
  const result = new Mutex().run(() => Promise.reject(error));
  await nextTurn();
  expect(onUnhandled).not.toHaveBeenCalled();
  await expect(result).rejects.toBe(error);
});

test("idle waits for the work queued so far, and not for later work", async () => {
  const mutex = new Mutex();
  const [first, second, later] = [pendingWork(), pendingWork(), pendingWork()];
  const onIdle = vi.fn();
  void mutex.run(first.work);
  void mutex.run(second.work);
  void mutex.idle().then(onIdle);
  void mutex.run(later.work);
  first.end();
  await nextTurn();
  expect(onIdle).not.toHaveBeenCalled();
  expect(later.work).not.toHaveBeenCalled();
  second.end();
  await nextTurn();
  expect(onIdle).toHaveBeenCalledOnce();
  expect(later.work).toHaveBeenCalledOnce();
});

test("idle resolves on an unused mutex, and after a failure", async () => {
  const mutex = new Mutex();
  await expect(mutex.idle()).resolves.toBeUndefined();
  void mutex.run(() => Promise.reject(new Error("failed")));
  await expect(mutex.idle()).resolves.toBeUndefined();
});
