/** Runs around each file in a worker of reused_workers.ts. */
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, vi, type WorkerGlobalState } from "vitest";
import { setKubernetes } from "../../../src/platform/deployment.js";
import { processState, UNCHANGED } from "./process_state.js";

/** A large process is slow to start child processes. */
const RSS_MAX = 768 * 2 ** 20;
/** Sockets close asynchronously, and vitest sends its results on a timer of 100 ms. */
const SETTLE_MS = 250;
const POLL_MS = 5;
/** A timeout of the hook would be a timer. */
const NO_TIMEOUT = 0;
/** This module is bundled with the core (bundled.ts), and stays loaded like src. */
const REPLAY = "/test/simulation/replay/replay.ts";

const before = processState();
const isUnchanged = () => !process.getActiveResourcesInfo().includes("Timeout") && processState() === before;

declare const __vitest_worker__: WorkerGlobalState;

/**
 * Like `vi.resetModules`, but only for the helpers in test, which have state and register hooks. Evaluating and
 * optimizing src again would take longer than most files' tests.
 */
function resetTestModules(): void {
  const { evaluatedModules, config } = __vitest_worker__;
  for (const [id, module] of evaluatedModules.idToModuleMap) {
    if (!id.startsWith(`${config.root}/test/`) || id.endsWith(REPLAY)) continue;
    module.promise = undefined;
    module.exports = undefined;
    module.evaluated = false;
    module.importers.clear();
  }
}

// The first hook that is registered runs last.
afterAll(async () => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  vi.unstubAllGlobals();
  resetTestModules();
  setKubernetes(false);
  for (let waited = 0; waited < SETTLE_MS && !isUnchanged(); waited += POLL_MS)
    await sleep(POLL_MS, undefined, { ref: false });
  if (isUnchanged() && process.memoryUsage.rss() < RSS_MAX) process.send?.({ type: UNCHANGED });
}, NO_TIMEOUT);
