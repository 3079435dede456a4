/**
 * The failsafe process keeps PostgreSQL in service while its sidecar is dead, stalled or cut off from the others:
 * design/server.md#failsafe-process. It stops nothing. Without its proofs, the fencing watchdog acts.
 * state.ts has its states.
 */

import { withHint } from "../../../core/failure.js";
import type { FailsafeProof } from "../../../core/messages/failsafe.js";
import { errorMessage } from "../../../platform/errors.js";
import { Periodic } from "../../../platform/periodic.js";
import { isRunning } from "../../../platform/process/proc_table.js";
import { DataDiskProbe } from "../../../postgres/monitoring/storage_probe.js";
import { type Instructions, type Report, type Server, silenceMs } from "../instructions.js";
import { certainlyFails, failingResponse, passingResponse, type Situation } from "./checks.js";
import type { Connection } from "./connection.js";
import { DiskWatch } from "./disk_watch.js";
import type { ExitWatch, ExitWatchOptions } from "./exit_watch.js";
import type { Log } from "./log.js";
import { Prover } from "./prover.js";
import { Responder, type SocketHandle } from "./responder.js";
import { SelfAck } from "./self_ack.js";
import { type FailsafeEvent, type FailsafeState, hasSidecar, nextState, standsIn } from "./state.js";

const SESSION_CHECK_MS = 1_000;
const DISK_CHECK_MS = 2_000;
/** A shorter silence is not logged. */
const LOG_AFTER_MS = 2_000;
const LOG_INTERVAL_MS = 60_000;

/** What the process needs of its host. */
export interface FailsafePorts {
  readonly nowMs: () => number;
  readonly log: Log;
  readonly report: (report: Report) => void;
  readonly connect: (server: Server) => Connection;
  readonly writeProof: (proof: FailsafeProof) => void;
  readonly watchAfterExit: (options: Omit<ExitWatchOptions, "nowMs" | "log">) => Pick<ExitWatch, "proofLimitMs">;
  /** Shows the previous failsafe process that it may exit. */
  readonly announceReady: () => void;
  readonly exit: () => void;
}

export class Failsafe {
  state: FailsafeState = "supervised";
  private readonly responder: Responder;
  private readonly renewals = new Periodic(() => this.renew(), { pauseMs: () => this.pauseMs(), keepAlive: true });
  private readonly sessionChecks = new Periodic(() => this.checkSession(), { intervalMs: SESSION_CHECK_MS });
  private readonly selfAck = new SelfAck((name, signal) =>
    this.track(async () => this.connection?.acknowledgeCommits(name, signal)),
  );

  // These follow the instructions.
  private connection: Connection | null = null;
  private prover: Prover | null = null;
  private silenceTimer: NodeJS.Timeout | undefined;
  /** Null while the sidecar is running. */
  private exitWatch: Pick<ExitWatch, "proofLimitMs"> | null = null;

  private receivedMs = 0;
  private attemptedMs = Number.NEGATIVE_INFINITY;
  private provenUntilMs = 0;
  /** What was last reported or logged, so that it is not repeated. */
  private readonly reported: { backendPid?: number | undefined; error?: string | null; loggedMs?: number } = {};

  constructor(
    private last: Instructions,
    private readonly ports: FailsafePorts,
  ) {
    this.responder = new Responder({
      https: () => this.last.checks?.https ?? null,
      answer: (request) => {
        const situation = this.situation();
        return certainlyFails(request, situation)
          ? failingResponse(request, situation)
          : passingResponse(request, situation);
      },
      unavailable: (request) => failingResponse(request, this.situation()),
      hasSidecar: () => hasSidecar(this.state),
      log: ports.log,
    });
    this.renewals.start();
    this.sessionChecks.start();
    this.startDiskChecks();
    this.receive(last);
  }

  // ---- Events ----

  receive(changes: Partial<Instructions>, socket?: SocketHandle): void {
    this.last = { ...this.last, ...changes };
    this.receivedMs = this.ports.nowMs();
    if (changes.server !== undefined) this.replaceConnection();
    if (changes.plan !== undefined) this.replacePlan();
    if (socket !== undefined || changes.checks === null) this.responder.replaceSocket(socket ?? null);
    if (socket !== undefined) this.ports.report("has_socket");
    this.handle("message");
    this.silenceTimer?.refresh();
    if (changes.untilMs !== undefined) void this.renewals.run();
  }

  sidecarExited(): void {
    const onEnd = () => this.handle("lifetime_ended");
    this.exitWatch = this.ports.watchAfterExit({ instructions: () => this.last, responder: this.responder, onEnd });
    this.handle("sidecar_exited");
  }

  private checkSilence(): void {
    if (this.ports.nowMs() - this.receivedMs >= silenceMs(this.last.plan) / 2) this.handle("silence");
  }

  private handle(event: FailsafeEvent): void {
    const before = this.state;
    this.state = nextState(before, event, this.last.onExit);
    // Also without a transition, because a message may have brought another socket or plan.
    if (standsIn(this.state)) this.standIn();
    else if (this.state === "ended") this.end();
    else if (this.state !== before) this.standBack();
  }

  private standIn(): void {
    const { plan } = this.last;
    this.responder.accept();
    if (plan?.role === "primary" && plan.selfAckName !== null) this.selfAck.start(plan.selfAckName);
    void this.renewals.run();
  }

  private standBack(): void {
    this.selfAck.stopAfterOverlap();
    delete this.reported.loggedMs;
    if (this.responder.isAccepting) this.ports.report("needs_socket");
  }

  private end(): void {
    // The exit waits for a probe of a hung disk, and the port must not.
    this.responder.replaceSocket(null);
    void this.renewals.stop();
    this.ports.exit();
  }

  private replaceConnection(): void {
    const { server } = this.last;
    void this.connection?.close();
    this.connection = server && this.ports.connect(server);
  }

  private replacePlan(): void {
    const { plan, node } = this.last;
    this.prover?.close();
    this.selfAck.stop();
    this.provenUntilMs = 0;
    this.prover =
      plan &&
      new Prover({
        plan,
        replicationUser: node.replicationUser,
        nowMs: this.ports.nowMs,
        onProof: (proof) => this.publish(proof),
        warn: (text) => this.ports.log("warn", text),
      });
    clearTimeout(this.silenceTimer);
    // If this process was delayed too, the sidecar's messages are waiting and are read before the immediate runs.
    this.silenceTimer = setTimeout(() => setImmediate(() => this.checkSilence()), silenceMs(plan));
    void this.sessionChecks.wake();
  }

  // ---- Proofs ----

  /** The time until the next proof is due, or null. */
  private pauseMs(): number | null {
    const { plan, untilMs } = this.last;
    if (plan === null) return null;
    const lateAtMs = standsIn(this.state) ? 0 : untilMs - plan.lateWithinMs;
    return Math.max(0, Math.ceil(Math.max(lateAtMs, this.attemptedMs + plan.intervalMs) - this.ports.nowMs()));
  }

  private renew(): Promise<void> | undefined {
    const { prover, connection } = this;
    if (this.pauseMs() !== 0) return;
    this.attemptedMs = this.ports.nowMs();
    // A suspended server runs again only after an ordinary renewal.
    if (prover === null || connection === null || this.last.untilMs === 0) return;
    if (this.attemptedMs >= this.proofLimitMs()) return;
    return this.track(async () => prover.attempt(await connection.open()));
  }

  private proofLimitMs(): number {
    return this.exitWatch?.proofLimitMs() ?? Number.POSITIVE_INFINITY;
  }

  private publish(proof: FailsafeProof): void {
    const untilMs = Math.min(proof.untilMs, this.proofLimitMs());
    // Such a proof would overwrite a valid one, which may be that of the next failsafe process.
    if (proof.key !== this.last.plan?.key || untilMs === 0) return;
    this.provenUntilMs = untilMs;
    this.ports.writeProof({ ...proof, untilMs });
    if (standsIn(this.state)) this.logUnsupervised();
    else this.ports.report("proof");
  }

  private logUnsupervised(): void {
    const nowMs = this.ports.nowMs();
    const silentMs = nowMs - this.receivedMs;
    const { loggedMs = Number.NEGATIVE_INFINITY } = this.reported;
    if (silentMs < LOG_AFTER_MS || nowMs < loggedMs + LOG_INTERVAL_MS || this.awaitsRestart) return;
    // The next sidecar has taken over.
    if (this.last.watchdog === null || !isRunning(this.last.watchdog)) return;
    this.reported.loggedMs = nowMs;
    const text = withHint(
      `the ${this.last.isPrimary ? "primary" : "standby"} has been running without its sidecar for ` +
        `${Math.round(silentMs / 1000)} s`,
      `start the sidecar, or stop PostgreSQL with: kill ${process.pid}`,
      "open",
    );
    this.ports.log("warn", text, "unsupervised");
  }

  /** The sidecar has announced its restart, and is not overdue. */
  private get awaitsRestart(): boolean {
    const { onExit } = this.last;
    return typeof onExit === "number" && this.ports.nowMs() < onExit;
  }

  // ---- The server ----

  /** A standby needs its session only without a sidecar, and its deadline leaves time for a login. */
  private async checkSession(): Promise<void> {
    const { connection } = this;
    if (this.state !== "supervised") return;
    await this.track(async () => this.last.plan?.role === "primary" && connection?.open());
    const backendPid = connection?.session?.backendPid;
    if (backendPid !== undefined && backendPid !== this.reported.backendPid) this.ports.report(backendPid);
    this.reported.backendPid = backendPid;
  }

  private startDiskChecks(): void {
    const { log } = this.ports;
    const disk = new DataDiskProbe();
    const watch = new DiskWatch({
      isNeeded: () => standsIn(this.state) && this.last.plan?.role === "primary",
      probe: () => disk.run(this.last.node, "separate"),
      session: () => this.connection?.session ?? null,
      log,
    });
    const onError = (error: unknown) =>
      log("warn", `could not report the state of the data disk: ${errorMessage(error)}`);
    new Periodic(() => watch.check(), { intervalMs: DISK_CHECK_MS, onError }).start();
  }

  /** Never rejects. */
  private async track(work: () => Promise<unknown>): Promise<void> {
    const error = await work().then(() => null, errorMessage);
    if (error === this.reported.error) return;
    this.reported.error = error;
    if (error === null) this.ports.announceReady();
    if (error !== null && standsIn(this.state))
      this.ports.log("warn", `could not keep PostgreSQL in service without its sidecar: ${error}`);
    this.ports.report({ error });
  }

  private situation(): Situation {
    const { checks, isPrimary, server, untilMs, plan } = this.last;
    const nowMs = this.ports.nowMs();
    const standby = this.prover?.standby ?? null;
    const isFrozen =
      plan?.role === "standby" && nowMs > Math.max(standby?.atMs ?? 0, this.receivedMs) + plan.allowanceMs / 2;
    const runs = checks?.isPrimary === isPrimary && server !== null && isRunning(server.postmaster) && !isFrozen;
    const isInTime = nowMs < Math.max(untilMs, this.provenUntilMs);
    return {
      checks,
      server: runs && isInTime ? "serving" : runs && isPrimary ? "suspended" : "stopped",
      standby: standby !== null && standby.atMs >= this.receivedMs ? standby.view : null,
      isRestarting: this.awaitsRestart,
    };
  }
}
