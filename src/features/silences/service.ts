/** Records the silences of all nodes. It only reads the core's state, and reports no problem. */

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { lookUp } from "../../core/lookup.js";
import type { State } from "../../core/state/state.js";
import { isFormerMember } from "../../core/view/adoption.js";
import { BackgroundFile } from "../../platform/background_file.js";
import { Periodic } from "../../platform/periodic.js";
import { handleRpc, type NodeContext, type Service } from "../../sidecar/node/service.js";
import { recordsShape, SILENCES_RPC } from "./schema.js";
import { SilenceRecorder } from "./service/recorder.js";

/** A new maximum is stored within the first interval, and the observed time within the second. */
const STORE_MS = 10_000;
const STORE_IDLE_MS = 600_000;
const DISK_PROBE_MS = 500;

export async function silenceService(context: NodeContext): Promise<Service> {
  const { config, node, environment, clock, log } = context;
  const file = await BackgroundFile.open({
    path: join(environment.stateDir, "silences.json"),
    user: environment.user,
    schema: recordsShape,
    empty: { days: [] },
    warn: (text, err) => log.logger.warn({ err }, text),
  });
  const recorder = new SilenceRecorder(node.id, config.timings.heartbeat_ms, structuredClone(file.value.days));
  let stored = { revision: 0, atMs: clock.nowMs() };
  const snapshot = () => {
    stored = { revision: recorder.revision, atMs: clock.nowMs() };
    return { days: structuredClone(recorder.days) };
  };
  const isDue = () => recorder.revision !== stored.revision || clock.nowMs() - stored.atMs >= STORE_IDLE_MS;
  const stores = new Periodic(() => isDue() && file.set(snapshot()), { intervalMs: STORE_MS });
  const probes = diskProbes(context, recorder);
  const respond = async () => ({ days: recorder.days, detectMs: config.timings.detect_ms });
  let isRunning = false;
  return {
    rpcs: [{ ...handleRpc(SILENCES_RPC, respond), scope: "reader" }],
    start: () => {
      isRunning = true;
      stores.start();
      probes.start();
    },
    afterStep: (state) => {
      if (isRunning) recordStep(recorder, state);
    },
    stopPhase: "after_switchover",
    stop: () => {
      isRunning = false;
      void stores.stop();
      void probes.stop();
      file.set(snapshot());
      return file.close();
    },
  };
}

function recordStep(recorder: SilenceRecorder, { volatile: { nowMs, lastContactMs, peers } }: State): void {
  const at = { nowMs, unixMs: Date.now() };
  recorder.onStep(at);
  for (const id in lastContactMs) {
    const status = lookUp(lastContactMs, id) === nowMs ? lookUp(peers, id)?.status : null;
    if (status != null) recorder.onHeartbeat(id, status.sidecarStart, at);
  }
}

/** Before an adoption no health probe runs, and a hung disk delays no heartbeat. */
function diskProbes({ environment, core, clock, log }: NodeContext, recorder: SilenceRecorder): Periodic {
  const path = join(environment.stateDir, "disk_probe");
  const unmanaged = () => core.loop.state.volatile.postgres.unmanaged;
  let isFailing = false;
  const probe = async () => {
    const server = unmanaged();
    if (server === null || !server.running || isFormerMember(server)) return;
    const startedMs = clock.nowMs();
    await writeFile(path, "\n", { mode: 0o600, flush: true });
    recorder.onDiskWrite(startedMs, { nowMs: clock.nowMs(), unixMs: Date.now() });
    isFailing = false;
  };
  const onError = (err: unknown) => {
    if (!isFailing) log.logger.warn({ err }, `could not write ${path}; disk stalls are not measured`);
    isFailing = true;
  };
  return new Periodic(probe, { pauseMs: () => (unmanaged() === null ? null : DISK_PROBE_MS), onError });
}
