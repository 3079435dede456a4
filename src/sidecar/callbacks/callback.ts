/** Runs an administrator's command when the state of this node changes. Nothing ever waits for it. */
import { spawn } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";

export type Event = "on_role_change" | "on_start" | "on_stop";

/** In the words of health checks, and of callbacks written for Patroni. `primary`: clients may write here. */
export type Role = "primary" | "replica";

/** What a command is told. */
export interface News {
  readonly event: Event;
  readonly role: Role;
}

export interface CallbackOptions {
  /** What holds now; null if there is nothing to tell. The same news in a row is told once. */
  readonly news: () => News | null;
  /** A shell command. Event, role and cluster are appended, as Patroni does. Null: this event has none. */
  readonly commandOf: (event: Event) => string | null;
  readonly cluster: string;
  readonly node: string;
  /** Takes what the last run has printed. */
  readonly outputFile: string;
  readonly environment: NodeJS.ProcessEnv;
  readonly log: { info(text: string): void; warn(fields: object, text: string): void };
  /** 30 s unless told. */
  readonly deadlineS?: number;
}

const LOOK_EVERY_MS = 200;
const DEADLINE_S = 30;
/** After a polite end, for a command that does not listen. */
const KILL_AFTER_S = 5;
/** The exit code of timeout(1). */
const TIMED_OUT = 124;
const OUTPUT_SHOWN = 500;
/** Passwords, and variables by which a process speaks to systemd for the sidecar. */
const KEPT_BACK = /^(QUORATE_\w*PASSWORD$|NOTIFY_SOCKET$|WATCHDOG_)/;

/** One run at a time: the next one tells what holds at that moment, and states that have passed meanwhile are left out. */
export class Callback {
  private readonly options: CallbackOptions;
  private timer: NodeJS.Timeout | null = null;
  private told: News | null = null;
  private runs = false;
  private left = false;

  constructor(options: CallbackOptions) {
    this.options = options;
  }

  start(): void {
    this.timer ??= setInterval(() => this.look(), LOOK_EVERY_MS).unref();
  }

  /** Until the next start. */
  pause(): void {
    if (this.timer !== null) clearInterval(this.timer);
    this.timer = null;
  }

  /** The sidecar ends, and leaves its Postgres as it is to the next one. */
  leave(): void {
    this.left = true;
  }

  /** Tells the last news. That run goes on without the sidecar. */
  close(): void {
    this.pause();
    this.runs = false;
    this.look();
    this.left = true;
  }

  private look(): void {
    const news = this.options.news();
    if (this.left || this.runs || news === null || (news.event === this.told?.event && news.role === this.told.role))
      return;
    this.told = news;
    const command = this.options.commandOf(news.event);
    if (command === null) return;
    this.runs = true;
    this.run(command, news).then(
      (failure) => this.ended(command, news, failure),
      (error: Error) => this.ended(command, news, error.message),
    );
  }

  private ended(command: string, { event, role }: News, failure: string | null): void {
    const { log } = this.options;
    this.runs = false;
    if (failure === null) log.info(`callbacks.${event} was told: ${role}`);
    else
      log.warn(
        // `quorate report` omits the message of this event: the command and its output may contain secrets.
        { mark: "callback_failed", event, role },
        `callbacks.${event} failed for ${role}: ${failure}; run it by hand: ${command} ${event} ${role} ...`,
      );
  }

  /** Resolves to the reason of a failure. timeout(1) keeps the deadline, also after the end of the sidecar. */
  private async run(command: string, { event, role }: News): Promise<string | null> {
    const { cluster, node, outputFile, environment, deadlineS = DEADLINE_S } = this.options;
    const limits = [`--kill-after=${KILL_AFTER_S}`, String(deadlineS)];
    const told = [event, role, cluster];
    const output = openSync(outputFile, "w", 0o600);
    try {
      const child = spawn("timeout", [...limits, "sh", "-c", `${command} "$@"`, "sh", ...told], {
        cwd: "/",
        detached: true,
        stdio: ["ignore", output, output],
        env: { ...allowed(environment), QUORATE_NODE: node },
      });
      child.unref();
      const code = await new Promise<number | null>((resolve, reject) => {
        child.once("error", reject);
        child.once("exit", resolve);
      });
      if (code === 0) return null;
      const said = readFileSync(outputFile, "utf8").trim().slice(-OUTPUT_SHOWN);
      const why = code === TIMED_OUT || code === null ? `it was ended after ${deadlineS} s` : `exit code ${code}`;
      return said === "" ? why : `${why}: ${said}`;
    } finally {
      closeSync(output);
    }
  }
}

function allowed(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(environment).filter(([name]) => !KEPT_BACK.test(name)));
}
