/** The interface of everything that runs in a sidecar beside the core. commands/run/services.ts lists the services. */

import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import type { LogEvent } from "../../core/messages/effects.js";
import type { State } from "../../core/state/state.js";
import type { Readings } from "../../core/status/readings.js";
import type { JsonHandler, JsonRpc } from "../../grpc/calls.js";
import { parseRequest } from "../../grpc/wire/json_request.js";
import type { SnapshotOptions } from "../../json_output/status_snapshot.js";
import type { Duties } from "../../platform/duties.js";
import type { Log } from "../../platform/telemetry/log.js";
import type { CertificateReloader } from "../../platform/tls/certificate_reloader.js";
import type { Identity } from "../../platform/tls/identity.js";
import type { SystemClock } from "../event_loop/clock.js";
import type { Loop } from "../event_loop/loop.js";
import type { ProblemRegistry } from "../event_loop/problem_registry.js";
import type { CoreAccess } from "./core_access.js";
import type { DataNodeEnvironment, NodeEnvironment } from "./environment.js";
import type { JobRegistry } from "./jobs.js";
import type { ShutdownMode } from "./local_node.js";

/** The first constructor argument of a service. Other services that it needs are further arguments. */
export interface NodeContext {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly environment: NodeEnvironment;
  /** Null if TLS is disabled. */
  readonly certificates: CertificateReloader | null;
  readonly core: CoreAccess;
  readonly clock: SystemClock;
  readonly problems: ProblemRegistry;
  /** A service adds its recurring work, which is reported if it stops succeeding. */
  readonly duties: Duties;
  /** A service runs its long work as jobs, and ends them in `stop`. */
  readonly jobs: JobRegistry;
  readonly log: Log;
  /** Logs the event, and counts it in the metrics. */
  readonly logEvent: (event: LogEvent) => void;
}

export interface DataNodeContext extends NodeContext {
  readonly environment: DataNodeEnvironment;
}

/** The phases of a shutdown, in order. Fencing waits for the first two, but not for the others. */
export type StopPhase = "first" | "before_switchover" | "after_switchover" | "with_postgres";

export interface Service {
  /** Called after the core's first step. Requests and `afterStep` can precede it. */
  start?(loop: Loop): void | Promise<void>;
  /** Called after every step of the core, before its effects, so it must be cheap and must not throw. */
  afterStep?(state: State): void;
  /** Built with `handleRpc`. */
  readonly rpcs?: readonly JsonHandler[];
  /** The service's part of `quorate status`. */
  status?(): Partial<SnapshotOptions>;
  /** The service's part of the metrics. */
  readings?(): Readings;
  /** Defaults to `before_switchover`. The services of one phase stop concurrently. */
  readonly stopPhase?: StopPhase;
  /** Must not reject. */
  stop?(mode: ShutdownMode): unknown;
}

/**
 * A request that does not match the schema fails the call, and never reaches `execute`.
 * @param admits whether a configured data node that is not a member may send this request.
 */
export function handleRpc<Request, Response>(
  { method, request }: JsonRpc<Request, Response>,
  execute: (request: Request, caller: Identity | null) => Promise<NoInfer<Response>>,
  admits?: (node: string, request: Request) => boolean,
): JsonHandler {
  const parse = (json: string) => parseRequest(request, json);
  return {
    method,
    handle: async (json, caller = null) => JSON.stringify(await execute(parse(json), caller)),
    admits: (node, json) => {
      try {
        return admits?.(node, parse(json)) === true;
      } catch {
        // A malformed request is denied like any other.
        return false;
      }
    },
  };
}

/** @param start returns the function that stops what it has started. */
export function backgroundService(
  stopPhase: StopPhase,
  start: (loop: Loop) => (mode: ShutdownMode) => unknown,
): Service {
  const service: Service = {
    stopPhase,
    start: (loop) => {
      service.stop = start(loop);
    },
  };
  return service;
}

export async function startServices(services: readonly Service[], loop: Loop): Promise<void> {
  for (const service of services) await service.start?.(loop);
}

export function stopServices(services: readonly Service[], phase: StopPhase, mode: ShutdownMode): Promise<unknown> {
  const due = services.filter(({ stopPhase = "before_switchover" }) => stopPhase === phase);
  return Promise.all(due.map((service) => service.stop?.(mode)));
}
