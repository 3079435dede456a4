/** The sidecar's side of the failsafe process: design/server.md#failsafe-process */

import { writeFile } from "node:fs/promises";
import type { Server as Socket } from "node:net";
import { isDeepStrictEqual } from "node:util";
import type { FailsafePlan } from "../../core/messages/failsafe.js";
import type { Readings } from "../../core/status/readings.js";
import type { Duty } from "../../platform/duties.js";
import { errorMessage } from "../../platform/errors.js";
import { Periodic } from "../../platform/periodic.js";
import { deadlineAfter, pollUntil } from "../../platform/polling.js";
import { raiseServerProcess } from "../../platform/scheduling/server_priority.js";
import { unitDirectory } from "../../platform/systemd/stop.js";
import { MEMORY_LOCK_PATH, noteFailsafeMemoryLock } from "../../sidecar/node/host_status.js";
import { portMarkerPath } from "../../sidecar/node/http_port.js";
import type { DataNodeContext } from "../../sidecar/node/service.js";
import type { FencingWatchdog } from "../fencing_watchdog/fencing_watchdog.js";
import { type Checks, type Instructions, type Report, type Server, silenceMs } from "./instructions.js";
import { FailsafeChild } from "./service/child.js";
import { ownerOf } from "./service/owner.js";

const REFRESH_MS = 1_000;
const RESTART_DELAY_MS = 5_000;
/** How long an exiting sidecar waits for a process that has just been started. */
const START_MS = 2_000;
/** A process that is this many messages behind, beyond the buffer of the channel, is replaced. */
const UNSENT_MAX = 300;

export interface HttpSource {
  readonly socket: () => Socket | null;
  readonly checks: () => Checks;
}

/** Whether the process can keep the plan, according to its last report. */
type Readiness =
  { readonly kind: "unreported" } | { readonly kind: "ready" } | { readonly kind: "failed"; readonly error: string };

export class FailsafeService {
  private child: FailsafeChild | null = null;
  private last: Instructions;
  private http: HttpSource | null = null;
  private socketSent: Socket | null = null;
  private hasSocket = false;
  private readiness: Readiness = { kind: "unreported" };
  private restartAtMs = Number.NEGATIVE_INFINITY;
  private sentMs = 0;
  private isStopped = false;
  private readonly duty: Duty;
  private readonly refreshes = new Periodic(() => this.refresh(), { intervalMs: REFRESH_MS });
  private readonly heartbeats = new Periodic(() => this.heartbeat(), { pauseMs: () => this.heartbeatInMs() });

  constructor(
    private readonly context: DataNodeContext,
    private readonly watchdog: FencingWatchdog,
    private readonly server: () => Server | null,
  ) {
    const { config, node, environment, duties } = context;
    const { port, superuser, replication } = node.postgres;
    const facts = {
      cluster: config.cluster,
      id: node.id,
      dataDir: environment.dataDir,
      port,
      // The process starts later, and a clone can bring data of another major version.
      get major() {
        return environment.programs.binaries.major;
      },
      superuser: superuser.user,
      replicationUser: replication.user,
      sidecarArguments: process.argv.slice(2).join(" "),
      portMarker: portMarkerPath(node),
      unitDirectory: unitDirectory(process.env),
      memoryLock: MEMORY_LOCK_PATH,
      owner: ownerOf(process.env),
    };
    const idle = { server: null, watchdog: null, plan: null, isPrimary: false, untilMs: 0, checks: null };
    this.last = { node: facts, ...idle, onExit: "crash" };
    this.duty = duties.add("failsafe", () => this.last.plan === null);
    this.refreshes.start();
  }

  /** Whether PostgreSQL would keep running if this sidecar exited now. */
  get isReady(): boolean {
    const { plan, onExit } = this.last;
    const isReady = this.child !== null && this.readiness.kind === "ready";
    return isReady && plan !== null && onExit === "crash" && this.watchdog.running;
  }

  readings(): Readings {
    return { isFailsafeReady: this.isReady && (this.hasSocket || this.http?.socket() == null) };
  }

  /** The checks that the process would pass, if it would. */
  get checks(): Checks | null {
    const { checks, isPrimary } = this.last;
    return checks?.isPrimary === isPrimary ? checks : null;
  }

  /** Called after each renewal of the watchdog. The process starts with the first plan. */
  update(plan: FailsafePlan | null, isPrimary: boolean): void {
    const { last, watchdog } = this;
    if (this.isStopped) return;
    const isNewPlan = plan?.key !== last.plan?.key;
    if (!isNewPlan && watchdog.untilMs === last.untilMs && isPrimary === last.isPrimary) return;
    this.send({
      untilMs: watchdog.untilMs,
      ...(isNewPlan || isPrimary !== last.isPrimary ? { ...this.changedProcesses(), plan, isPrimary } : {}),
    });
    if (!isNewPlan || plan === null) return;
    this.spawn();
    // The checks are evaluated between two steps.
    setImmediate(() => void this.refreshes.wake());
  }

  /** Called once the sidecar listens for HTTP. */
  serveHttp(source: HttpSource): Promise<void> {
    this.http = source;
    return this.refreshes.wake();
  }

  /** Called before PostgreSQL is stopped, so that it does not outlive a sidecar that is killed meanwhile. */
  prepareStop(): void {
    this.send({ onExit: "stop" });
  }

  /** Called before the core reports a planned restart, which changes the results of the checks. */
  async prepareRestart(isReload: boolean): Promise<void> {
    const checks = this.http?.checks() ?? null;
    if (!isReload && this.http?.socket() != null) this.spawn();
    await this.refreshes.stop();
    this.send({ ...this.changedProcesses(), checks });
    if (!isReload) await this.sendSocket();
  }

  /**
   * Leaves the process running after a planned restart or a reload, during which this sidecar keeps the port.
   * @param untilMs the watchdog's deadline. @param backByMs when PostgreSQL is stopped if no sidecar starts.
   */
  async leave({
    untilMs,
    backByMs,
    isReload,
  }: {
    untilMs: number;
    backByMs: number;
    isReload: boolean;
  }): Promise<void> {
    const { child } = this;
    this.send({ untilMs, onExit: backByMs, ...(isReload ? { checks: null } : {}) });
    this.isStopped = true;
    await this.heartbeats.stop();
    if (child === null) return;
    const isComplete = () => child.unsent === 0 && (this.hasSocket || this.socketSent === null);
    await pollUntil(deadlineAfter(START_MS), 5, isComplete);
    child.release();
  }

  /** Ends the process, after PostgreSQL has been stopped. */
  close(): void {
    this.isStopped = true;
    void this.refreshes.stop();
    void this.heartbeats.stop();
    this.child?.kill();
  }

  private spawn(): void {
    const { environment, clock } = this.context;
    const { proofs } = this.watchdog;
    if (this.child !== null || clock.nowMs() < this.restartAtMs) return;
    try {
      if (proofs === null) throw new Error("it needs Linux, and a file in /dev/shm");
      const onReport = (report: Report) => this.child === child && this.onReport(report);
      const onExit = (cause: string) => this.child === child && this.onExit(cause);
      this.last = { ...this.last, ...this.changedProcesses() };
      const child: FailsafeChild = new FailsafeChild(
        { user: environment.user, dataDir: environment.dataDir, proofFd: proofs.fd, onReport, onExit },
        this.last,
      );
      this.child = child;
      this.sentMs = clock.nowMs();
      this.heartbeats.start();
    } catch (error) {
      this.onExit(errorMessage(error));
    }
  }

  private onReport(report: Report): void {
    const { loop } = this.context.core;
    if (typeof report === "object" && "memoryLockError" in report) noteFailsafeMemoryLock(report.memoryLockError);
    else if (typeof report === "object")
      this.readiness = report.error === null ? { kind: "ready" } : { kind: "failed", error: report.error };
    else if (typeof report === "number") raiseServerProcess(report);
    else if (report === "has_socket") this.hasSocket = true;
    else if (this.isStopped) return;
    else if (report === "proof") loop.deliver({ kind: "tick" });
    else if (this.socketSent?.listening === true) this.child?.send({}, this.socketSent);
  }

  private onExit(cause: string): void {
    this.child?.kill();
    [this.child, this.socketSent, this.hasSocket] = [null, null, false];
    this.readiness = { kind: "unreported" };
    this.restartAtMs = this.context.clock.nowMs() + RESTART_DELAY_MS;
    if (!this.isStopped) this.duty.failed(new Error(cause));
  }

  private send(changes: Partial<Instructions>): void {
    this.last = { ...this.last, ...changes };
    this.sentMs = this.context.clock.nowMs();
    this.child?.send(changes);
  }

  private heartbeatInMs(): number {
    return Math.max(1, this.sentMs + 0.4 * silenceMs(this.last.plan) - this.context.clock.nowMs());
  }

  private heartbeat(): void {
    if (this.heartbeatInMs() <= 2) this.send({});
  }

  private changedProcesses(): Partial<Instructions> {
    const [server, { process: watchdog }] = [this.server(), this.watchdog];
    return { ...(isDeepStrictEqual(server, this.last.server) ? {} : { server }), watchdog };
  }

  private async refresh(): Promise<void> {
    if (this.last.plan !== null) this.spawn();
    if (this.child === null) return;
    if (this.child.unsent > UNSENT_MAX) return this.onExit("it does not read its messages");
    if (this.readiness.kind === "ready") this.duty.succeeded();
    else if (this.readiness.kind === "failed") this.duty.failed(new Error(this.readiness.error));
    const checks = this.http?.checks() ?? null;
    this.send({ ...this.changedProcesses(), ...(isDeepStrictEqual(checks, this.last.checks) ? {} : { checks }) });
    await this.sendSocket();
  }

  private async sendSocket(): Promise<void> {
    const { child } = this;
    const socket = this.http?.socket() ?? null;
    if (child === null || socket === null || socket === this.socketSent) return;
    try {
      await writeFile(this.last.node.portMarker, "", { mode: 0o600 });
    } catch (error) {
      return this.duty.failed(error);
    }
    if (this.child !== child || !socket.listening) return;
    this.socketSent = socket;
    child.send({}, socket);
  }
}
