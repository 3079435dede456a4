/**
 * Notifications for a systemd service of `Type=notify`. Node.js cannot send datagrams over Unix sockets, so
 * `systemd-notify` sends them. https://www.freedesktop.org/software/systemd/man/latest/sd_notify.html
 */
import { execFile } from "node:child_process";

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

/** After a failed probe, the next ones follow sooner by this factor, so that several fit before systemd's timeout. */
const RETRIES_PER_INTERVAL = 10;

export class ServiceManager {
  private readonly options: NotifyOptions;
  private warned = false;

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

  /** `STATUS=` is shown by `systemctl status`. Resolves after delivery or failure; never rejects. */
  send(assignments: Readonly<Record<string, string>>): Promise<void> {
    if (!this.isEnabled) return Promise.resolve();
    const { env, binary = "systemd-notify" } = this.options;
    const args = Object.entries(assignments).map(([name, value]) => `${name}=${value.replaceAll(/\s+/g, " ")}`);
    return new Promise((resolve) => {
      execFile(
        binary,
        args,
        { env: { PATH: env.PATH, NOTIFY_SOCKET: env.NOTIFY_SOCKET }, timeout: SEND_DEADLINE_MS },
        (error) => {
          if (error !== null) this.warnOnce(binary, error);
          resolve();
        },
      );
    });
  }

  /** Warns once. If the watchdog is enabled, systemd kills a sidecar whose notifications do not arrive. */
  private warnOnce(binary: string, error: Error): void {
    if (this.warned) return;
    this.warned = true;
    this.options.warn(
      `could not notify systemd: ${binary} failed: ${error.message}. Hint: if it is not available, use ` +
        "Type=simple in the unit.",
    );
  }
}

/** Sends the systemd watchdog keepalive only while the main loop is responsive: a timer alone would not prove that. */
export class SystemdWatchdog {
  private timer: NodeJS.Timeout | null = null;
  private stopped = false;
  private readonly manager: ServiceManager;
  private readonly probe: () => Promise<string | null>;
  private readonly warn: (text: string) => void;

  /** @param probe resolves to a one-line node status, or to null if the main loop is unresponsive. */
  constructor(manager: ServiceManager, probe: () => Promise<string | null>, warn: (text: string) => void) {
    this.manager = manager;
    this.probe = probe;
    this.warn = warn;
  }

  start(): void {
    const { watchdogMs } = this.manager;
    if (watchdogMs !== null) this.schedule(watchdogMs / 2);
  }

  stop(): void {
    this.stopped = true;
    if (this.timer !== null) clearTimeout(this.timer);
  }

  private schedule(intervalMs: number, delayMs = intervalMs): void {
    if (this.stopped) return;
    this.timer = setTimeout(() => void this.sendKeepalive(intervalMs), delayMs);
  }

  private async sendKeepalive(intervalMs: number): Promise<void> {
    const line = await this.probe().catch((error: unknown) => {
      this.warn(`could not check whether the main loop is responsive: ${String(error)}`);
      return null;
    });
    if (this.stopped) return;
    if (line === null) this.warn("main loop is unresponsive; not sending the systemd watchdog keepalive");
    else void this.manager.send({ WATCHDOG: "1", STATUS: line });
    this.schedule(intervalMs, line === null ? intervalMs / RETRIES_PER_INTERVAL : intervalMs);
  }
}
