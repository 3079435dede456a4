/** Runs the parts of a sidecar that need no input or output, so that the compile cache contains them. */
import assert from "node:assert/strict";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { coreTimings } from "../../config/derive.js";
import { initialRuleset } from "../../config/initial_ruleset.js";
import type { Event } from "../../core/messages/events.js";
import { nextTickMs } from "../../core/next_tick.js";
import { initialDurable } from "../../core/state/durable.js";
import { initialState, type State } from "../../core/state/state.js";
import { statusOf } from "../../core/status/status.js";
import { step } from "../../core/step.js";
import { PROTOCOL } from "../../grpc/envelope.js";
import { watchUpdate } from "../../grpc/wire/nodes.js";
import { buildSnapshot } from "../../json_output/status_snapshot.js";
import { ReplayMeter } from "../../sidecar/event_loop/replay_meter.js";
import { snapshotOptions } from "../../sidecar/node/status_source.js";

/** Each node takes a step, and then receives the status of the others. */
export function warmUpSidecar(config: ClusterConfig): void {
  const states = config.nodes.map((node) => after(newNode(config, node), { kind: "tick" }));
  for (const state of states) {
    const events = states.filter((other) => other !== state).map((other) => statusEvent(config, other));
    const informed = events.reduce(after, state);
    nextTickMs(informed);
    buildSnapshot(informed, snapshotOptions(config), new ReplayMeter());
  }
}

function newNode(config: ClusterConfig, { id, host, postgres, data_dir }: ClusterConfig["nodes"][number]): State {
  const core = {
    self: id,
    sidecarStart: id,
    initial: initialRuleset(config),
    timings: coreTimings(config.timings.detect_ms),
    host,
    postgresPort: postgres.port,
    postgresVersion: null,
    dataDir: data_dir,
    sidecarPid: 1,
    unixOffsetMs: 0,
    admitObservers: true,
    observers: [],
  };
  return initialState(core, initialDurable(config.cluster, id, id), { present: false, previousDataKept: false }, 0);
}

function after(state: State, event: Event): State {
  return step(state, event, { nowMs: 0, jitter: 0 }).state;
}

function statusEvent({ cluster }: ClusterConfig, state: State): Event {
  const envelope = { cluster, protocol: PROTOCOL, sender: null, to: null };
  const received = watchUpdate.decode(watchUpdate.encode(envelope, { status: statusOf(state), others: [] }));
  assert(received.ok);
  return { kind: "peer_status", peer: state.config.self, status: received.value.body.status };
}
