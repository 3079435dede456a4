/**
 * Notifications for a systemd service of `Type=notify`. Node.js cannot send datagrams over Unix sockets, so
 * `systemd-notify` sends them. https://www.freedesktop.org/software/systemd/man/latest/sd_notify.html
 */
import { withHint } from "../../core/failure.js";
import { Periodic } from "../periodic.js";
import { programOutput } from "../process/run_program.js";

export interface NotifyOptions {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly pid: number;
  readonly warn: (text: string) => void;
  /** Defaults to `systemd-notify` in PATH. */
  readonly binary?: string;
}

/**
 * `systemd-notify` waits until systemd has processed the message. It is killed after this time in case systemd hangs.
 */
const SEND_DEADLINE_MS = 5000;

/**
 * A message can be lost without an error: systemd ignores it if the sender has exited, and before version 246
 * `systemd-notify` does not wait. So no single message may matter.
 */
const KEEPALIVES_PER_TIMEOUT = 6;
const STATE_REPEATS = 10;
const STATE_REPEAT_MS = 2000;

/** After a failed probe, the next ones follow sooner by this factor. */
const RETRIES_PER_INTERVAL = 3;

export class ServiceManager {
  private readonly options: NotifyOptions;
  private warned = false;
  private stateRepeats: Periodic | undefined;

  constructor(options: NotifyOptions) {
    this.options = options;
  }

  /** Whether systemd expects notifications from this process. */
  get isEnabled(): boolean {
    return (this.options.env.NOTIFY_SOCKET ?? "") !== "";
  }

  /** The watchdog timeout in ms, or null if the watchdog is disabled. */
  get watchdogMs(): number | null {
    const { WATCHDOG_USEC: usec, WATCHDOG_PID: pid } = this.options.env;
    if (!this.isEnabled || usec === undefined || !/^[1-9]\d{0,14}$/.test(usec)) return null;
    if (pid !== undefined && pid !== String(this.options.pid)) return null;
    return Number(usec) / 1000;
  }

  /** Like `send`, and repeats the state for a while in the background. systemd ignores a state that it already has. */
  async sendState(state: "READY" | "STOPPING", status: string): Promise<void> {
    if (!this.isEnabled) return;
    void this.stateRepeats?.stop();
    let left = STATE_REPEATS;
    const pauseMs = () => (left-- > 0 ? STATE_REPEAT_MS : null);
    this.stateRepeats = new Periodic(() => this.send({ [state]: "1" }), { pauseMs }).start();
    await this.send({ [state]: "1", STATUS: status });
  }

  /** `STATUS=` is shown by `systemctl status`. Resolves after delivery or failure; never rejects. */
  async send(assignments: Readonly<Record<string, string>>): Promise<void> {
    if (!this.isEnabled) return;
    const { env, binary = "systemd-notify" } = this.options;
    const args = Object.entries(assignments).map(([name, value]) => `${name}=${value.replaceAll(/\s+/g, " ")}`);
    const options = { env: { PATH: env.PATH, NOTIFY_SOCKET: env.NOTIFY_SOCKET }, timeoutMs: SEND_DEADLINE_MS };
    await programOutput(binary, args, { ...options, keepsPriority: true }).catch((error: Error) =>
      this.warnOnce(error),
    );
  }

  /** Warns once. If the watchdog is enabled, systemd kills a sidecar whose notifications do not arrive. */
  private warnOnce(error: Error): void {
    if (this.warned) return;
    this.warned = true;
    this.options.warn(
      withHint(`could not notify systemd: ${error.message}`, "if it is not available, use Type=simple in the unit"),
    );
  }
}

/** Sends the systemd watchdog keepalive only while the main loop is responsive: a timer alone would not prove that. */
export class SystemdWatchdog {
  private keepalives: Periodic | undefined;
  private isResponsive = true;
  private stopped = false;

  /** @param probe resolves to a one-line node status, or to null if the main loop is unresponsive. */
  constructor(
    private readonly manager: ServiceManager,
    private readonly probe: () => Promise<string | null>,
    private readonly warn: (text: string) => void,
  ) {}

  start(): void {
    const { watchdogMs } = this.manager;
    if (watchdogMs === null || this.stopped) return;
    const intervalMs = watchdogMs / KEEPALIVES_PER_TIMEOUT;
    const pauseMs = () => (this.isResponsive ? intervalMs : intervalMs / RETRIES_PER_INTERVAL);
    this.keepalives = new Periodic(() => this.sendKeepalive(), { pauseMs, keepAlive: true }).start();
    // After a reload, systemd's timeout is already running.
    void this.keepalives.run();
  }

  stop(): void {
    this.stopped = true;
    void this.keepalives?.stop();
  }

  private async sendKeepalive(): Promise<void> {
    const line = await this.probe().catch((error: unknown) => {
      this.warn(`could not check whether the main loop is responsive: ${String(error)}`);
      return null;
    });
    if (this.stopped) return;
    if (line === null) this.warn("main loop is unresponsive; not sending the systemd watchdog keepalive");
    else void this.manager.send({ WATCHDOG: "1", STATUS: line });
    this.isResponsive = line !== null;
  }
}
