/**
 * What a service of `Type=notify` tells systemd. The socket takes datagrams, which Node cannot send over Unix sockets,
 * so systemd's own program sends them. https://www.freedesktop.org/software/systemd/man/latest/sd_notify.html
 */
import { execFile } from "node:child_process";

export interface NotifyOptions {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly pid: number;
  readonly warn: (text: string) => void;
  /** `systemd-notify` in PATH unless told. */
  readonly program?: string;
}

/** The program waits until systemd has taken the message. It is ended after this long, since systemd may hang. */
const SEND_DEADLINE_MS = 5000;

export class ServiceManager {
  private readonly options: NotifyOptions;
  private warned = false;

  constructor(options: NotifyOptions) {
    this.options = options;
  }

  /** Whether systemd expects messages of this process. */
  get listens(): boolean {
    return (this.options.env.NOTIFY_SOCKET ?? "") !== "";
  }

  /** A sign of life is expected at least this often, in ms; null if none is. */
  get watchdogMs(): number | null {
    const { WATCHDOG_USEC: usec, WATCHDOG_PID: pid } = this.options.env;
    if (!this.listens || usec === undefined || !/^[1-9]\d{0,14}$/.test(usec)) return null;
    if (pid !== undefined && pid !== String(this.options.pid)) return null;
    return Number(usec) / 1000;
  }

  /** `STATUS=` is what `systemctl status` shows. Resolves when it was taken or given up; never rejects. */
  send(assignments: Readonly<Record<string, string>>): Promise<void> {
    if (!this.listens) return Promise.resolve();
    const { env, program = "systemd-notify" } = this.options;
    const args = Object.entries(assignments).map(([name, value]) => `${name}=${value.replaceAll(/\s+/g, " ")}`);
    return new Promise((resolve) => {
      execFile(
        program,
        args,
        { env: { PATH: env.PATH, NOTIFY_SOCKET: env.NOTIFY_SOCKET }, timeout: SEND_DEADLINE_MS },
        (error) => {
          if (error !== null) this.failed(program, error);
          resolve();
        },
      );
    });
  }

  /** Warns once. With a watchdog, systemd ends a sidecar that it does not hear. */
  private failed(program: string, error: Error): void {
    if (this.warned) return;
    this.warned = true;
    this.options.warn(
      `systemd hears nothing of this sidecar, ${program} failed: ${error.message}; use Type=simple without it`,
    );
  }
}

/** Tells systemd that the sidecar lives, but only while its loop turns: a timer that fires proves nothing. */
export class Watchdog {
  private timer: NodeJS.Timeout | null = null;
  private stopped = false;
  private readonly manager: ServiceManager;
  private readonly progress: () => Promise<string | null>;
  private readonly warn: (text: string) => void;

  /** `progress`: one line about the node once the loop has turned; null if it does not. */
  constructor(manager: ServiceManager, progress: () => Promise<string | null>, warn: (text: string) => void) {
    this.manager = manager;
    this.progress = progress;
    this.warn = warn;
  }

  start(): void {
    const { watchdogMs } = this.manager;
    if (watchdogMs !== null) this.again(watchdogMs / 2);
  }

  stop(): void {
    this.stopped = true;
    if (this.timer !== null) clearTimeout(this.timer);
  }

  private again(everyMs: number): void {
    if (this.stopped) return;
    this.timer = setTimeout(() => void this.beat(everyMs), everyMs);
  }

  private async beat(everyMs: number): Promise<void> {
    const line = await this.progress().catch((error: unknown) => {
      this.warn(`the loop could not be looked at: ${String(error)}`);
      return null;
    });
    if (this.stopped) return;
    if (line === null) this.warn("the loop does not turn: systemd is not told that this sidecar lives");
    else void this.manager.send({ WATCHDOG: "1", STATUS: line });
    this.again(everyMs);
  }
}
