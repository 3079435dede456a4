/**
 * The fencing watchdog: a child process that stops PostgreSQL if this sidecar dies, or hangs for longer than PostgreSQL
 * may run without it. It also writes the restart record when the sidecar dies. It outlives the sidecar, and the next
 * sidecar replaces it. See docs/development/protocol.md#fencing-watchdog for when it fires, and
 * docs/development/postgres.md#fencing-watchdog for the implementation.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { FuseWord } from "../../core/sidecar_restart/restart_record.js";
import { writeFileDurably } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import type { OsUser } from "../../platform/os_user.js";
import { HAS_PROC, identify, isRunning, type ProcessId, signal } from "../../platform/proc_table.js";
import { programEnvironment } from "../../platform/program_environment.js";
import { bootId, knownPostmaster } from "../server/postmaster_record.js";
import { FUSE_ARGUMENTS } from "./fuse_script.js";
import { restartRecordPath, restartRecordText } from "./restart_record.js";

export interface FuseOptions {
  readonly dataDir: string;
  readonly stateDir: string;
  readonly user: OsUser;
  /** Milliseconds since boot. */
  readonly nowMs: () => number;
  readonly warn: (text: string, cause: unknown) => void;
}

/** A deadline is sent only if it has advanced by at least this much, because each line wakes the watchdog. */
const RENEW_EVERY_MS = 500;
/**
 * A leader renews more often, because the next sidecar can use only the part of the lease that the watchdog has
 * received.
 */
const RENEW_LEASE_MS = 50;
/**
 * The delay before a restart if the watchdog fails to start or exits without firing, for example for lack of bash or
 * memory.
 */
const RESTART_PAUSE_MS = 5_000;

const FIRED = "it expired because the sidecar did not renew it in time";

/** The values last sent to the watchdog. */
interface Told {
  /** Milliseconds since boot. */
  readonly untilMs: number;
  readonly graceMs: number;
  readonly left: FuseWord["left"];
}

export class Fuse {
  private readonly options: FuseOptions;
  private readonly boot: string;
  private child: ChildProcess | null = null;
  private told: Told;
  private againAtMs = Number.NEGATIVE_INFINITY;
  private over = false;
  /** The postmaster that was last sent to the watchdog, as `PID:START_TICKS`. */
  private postmaster = "-";

  private constructor(options: FuseOptions, boot: string, word: FuseWord) {
    this.options = options;
    this.boot = boot;
    const { allowanceMs, graceMs, left } = word;
    this.told = { untilMs: options.nowMs() + (allowanceMs ?? 0), graceMs, left };
  }

  /**
   * Starts a watchdog, and only then kills that of an earlier sidecar. If none can be started, it logs a warning and
   * PostgreSQL runs without one.
   * @param word the initial deadline and restart record.
   */
  static async start(options: FuseOptions, word: FuseWord): Promise<Fuse> {
    const fuse = new Fuse(options, HAS_PROC ? await bootId() : "", word);
    const before = await readFuses(options.stateDir);
    await fuse.begin(before);
    for (const earlier of before) signal(earlier, "SIGKILL");
    return fuse;
  }

  /** Whether the watchdog is running. Without it, nothing stops PostgreSQL after the sidecar has exited. */
  get running(): boolean {
    return this.child !== null && this.child.pid !== undefined && this.child.exitCode === null;
  }

  /** Renews the deadline as of `nowMs`. An earlier deadline or a changed restart record is sent immediately. */
  renew({ allowanceMs, graceMs, left }: FuseWord, nowMs: number): void {
    if (this.over) return;
    const { told } = this;
    if (this.child === null && allowanceMs !== null) return this.startAgain({ allowanceMs, graceMs, left }, nowMs);
    if (this.updatePostmaster()) this.say(`postmaster ${this.postmaster}`);
    const untilMs = allowanceMs === null ? told.untilMs : nowMs + allowanceMs;
    const more = untilMs - told.untilMs;
    const worthMs = left === null ? RENEW_EVERY_MS : RENEW_LEASE_MS;
    // Ignore a deadline that is earlier by less than a millisecond, since fencing takes far longer.
    if (more > -1 && more < worthMs && graceMs === told.graceMs && sameTerm(left, told.left)) return;
    this.told = { untilMs, graceMs, left };
    this.say(this.words().join(" "));
  }

  /** Returns whether a different postmaster has been started or adopted. */
  private updatePostmaster(): boolean {
    const before = this.postmaster;
    const known = knownPostmaster(this.options.dataDir);
    if (known !== undefined) this.postmaster = `${known.pid}:${known.startTicks}`;
    return this.postmaster !== before;
  }

  /** A watchdog exits after firing, but PostgreSQL is then restarted and the node may soon become leader. */
  private startAgain(word: FuseWord & { readonly allowanceMs: number }, nowMs: number): void {
    if (nowMs < this.againAtMs) return;
    this.told = { untilMs: nowMs + word.allowanceMs, graceMs: word.graceMs, left: word.left };
    void this.begin();
  }

  /**
   * Announces that the sidecar is exiting.
   * @param untilMs when the watchdog stops PostgreSQL, in milliseconds since boot, including time spent suspended.
   */
  leave(untilMs: number): void {
    this.over = true;
    this.say(`until ${Math.max(0, Math.floor(untilMs))}`);
  }

  /** Stops the watchdog, after the sidecar has stopped PostgreSQL itself. */
  stop(): void {
    this.over = true;
    this.say("off");
  }

  private words(): readonly [string, string, string] {
    const { untilMs, graceMs, left } = this.told;
    const ms = (value: number) => `${Math.max(0, Math.floor(value))}`;
    return [ms(untilMs), ms(graceMs), left === null ? "-" : restartRecordText(left, this.boot)];
  }

  private say(line: string): void {
    const { child } = this;
    child?.stdin?.write(`${line}\n`);
    // The pipe is full, so the watchdog is about 250 lines behind. It would act on a stale deadline, so replace it.
    if ((child?.stdin?.writableLength ?? 0) > 0) child?.kill("SIGKILL");
  }

  private async begin(before: readonly ProcessId[] = []): Promise<void> {
    const { dataDir, stateDir, user, warn } = this.options;
    this.updatePostmaster();
    const args = [...FUSE_ARGUMENTS, dataDir, restartRecordPath(stateDir), ...this.words(), this.postmaster];
    const child = spawn("bash", args, {
      detached: true,
      // As the PostgreSQL user, the watchdog needs no capability to inspect and kill the server or to write the restart
      // record.
      ...(user.drop ? { uid: user.uid, gid: user.gid } : {}),
      cwd: "/",
      env: programEnvironment(process.env),
      stdio: ["pipe", "ignore", "inherit"],
    });
    this.child = child;
    // The exit event reports a watchdog that has terminated.
    child.stdin?.on("error", () => undefined);
    child.once("error", (error) => this.lost(child, error.message));
    child.once("exit", (code, name) =>
      this.lost(child, code === 0 ? FIRED : `it exited unexpectedly (${name ?? `exit code ${code}`})`, code === 0),
    );
    child.unref();
    // Node.js treats the pipe as a socket, and would not exit while it is open.
    if (child.stdin !== null && "unref" in child.stdin && typeof child.stdin.unref === "function") child.stdin.unref();
    const identity = child.pid === undefined ? null : identify(child.pid);
    if (identity === null) return;
    // Also list earlier watchdogs that are not yet killed. If this sidecar dies first, the next one kills them all.
    const content = `${JSON.stringify([identity, ...before])}\n`;
    await writeFileDurably({ path: pathOf(stateDir), content, user, sync: "none" }).catch((error: unknown) =>
      warn("could not record the PID of the fencing watchdog; the next sidecar will not find it", error),
    );
  }

  private lost(child: ChildProcess, cause: string, hasExpired = false): void {
    if (this.over || this.child !== child) return;
    const { warn, nowMs } = this.options;
    this.child = null;
    this.againAtMs = hasExpired ? Number.NEGATIVE_INFINITY : nowMs() + RESTART_PAUSE_MS;
    warn(
      `the fencing watchdog, which stops PostgreSQL if this sidecar dies, is not running: ${cause}`,
      new Error(cause),
    );
  }
}

function sameTerm(a: FuseWord["left"], b: FuseWord["left"]): boolean {
  if (a === null || b === null) return a === b;
  return a.term === b.term && a.settled.term === b.settled.term && a.settled.subterm === b.settled.subterm;
}

function pathOf(stateDir: string): string {
  return join(stateDir, "fuse.json");
}

/**
 * Returns a check for whether the previous sidecar's watchdog is still running, and so may yet write the restart
 * record.
 */
export async function previousFuse(stateDir: string): Promise<() => boolean> {
  const fuses = await readFuses(stateDir);
  return () => fuses.some(isRunning);
}

async function readFuses(stateDir: string): Promise<readonly ProcessId[]> {
  try {
    const value: unknown = JSON.parse(await readFile(pathOf(stateDir), "utf8"));
    return (Array.isArray(value) ? value : [value]).filter(isProcessId);
  } catch (error) {
    // A missing or torn file lists no watchdog. An unlisted watchdog exits by itself after firing.
    if (error instanceof SyntaxError || hasCode(error, "ENOENT")) return [];
    throw error;
  }
}

function isProcessId(value: unknown): value is ProcessId {
  const { pid, startTicks } = (value ?? {}) as Partial<ProcessId>;
  return typeof pid === "number" && typeof startTicks === "string";
}
