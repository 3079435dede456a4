/**
 * The fuse: a child process that stops Postgres if this sidecar dies, or hangs for longer than Postgres may go on
 * without it. The fuse also writes the restart record of a sidecar that dies. It outlives the sidecar, and the next
 * sidecar replaces it. docs/development/protocol.md#fencing-watchdog says when it fires, docs/development/postgres.md#fencing-watchdog how it is built.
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
  /** In ms since the boot of the machine. */
  readonly nowMs: () => number;
  readonly warn: (text: string, cause: unknown) => void;
}

/** A deadline that moves by less than this is not sent: each line wakes the fuse. */
const RENEW_EVERY_MS = 500;
/** For a leader it is less: the next sidecar can use only as much of the lease as the fuse was told. */
const RENEW_LEASE_MS = 50;
/** If a fuse cannot start, or ends without having fired, wait this long for the next one: bash or memory is missing. */
const RESTART_PAUSE_MS = 5_000;

const FIRED = "it fired, since the sidecar did not renew it in time";

/** What the fuse was told last. */
interface Told {
  /** In ms since the boot of the machine. */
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
   * Starts a fuse, and only then ends that of an earlier sidecar. If none can be started, it warns, and Postgres runs
   * without one. @param word the first deadline and restart record.
   */
  static async start(options: FuseOptions, word: FuseWord): Promise<Fuse> {
    const fuse = new Fuse(options, HAS_PROC ? await bootId() : "", word);
    const before = await readFuses(options.stateDir);
    await fuse.begin(before);
    for (const earlier of before) signal(earlier, "SIGKILL");
    return fuse;
  }

  /** Whether the fuse runs. Without it no process stops a Postgres whose sidecar has left. */
  get running(): boolean {
    return this.child !== null && this.child.pid !== undefined && this.child.exitCode === null;
  }

  /** Tells the fuse what holds from `nowMs` on: at once if the deadline is earlier or the record differs. */
  renew({ allowanceMs, graceMs, left }: FuseWord, nowMs: number): void {
    if (this.over) return;
    const { told } = this;
    if (this.child === null && allowanceMs !== null) return this.startAgain({ allowanceMs, graceMs, left }, nowMs);
    if (this.updatePostmaster()) this.say(`postmaster ${this.postmaster}`);
    const untilMs = allowanceMs === null ? told.untilMs : nowMs + allowanceMs;
    const more = untilMs - told.untilMs;
    const worthMs = left === null ? RENEW_EVERY_MS : RENEW_LEASE_MS;
    // Ignore a deadline that is earlier by less than a millisecond: a fence takes far longer.
    if (more > -1 && more < worthMs && graceMs === told.graceMs && sameTerm(left, told.left)) return;
    this.told = { untilMs, graceMs, left };
    this.say(this.words().join(" "));
  }

  /** Returns whether another postmaster has been started or adopted. */
  private updatePostmaster(): boolean {
    const before = this.postmaster;
    const known = knownPostmaster(this.options.dataDir);
    if (known !== undefined) this.postmaster = `${known.pid}:${known.startTicks}`;
    return this.postmaster !== before;
  }

  /** A fuse that has fired is gone, but Postgres is started again, and its node may lead in a moment. */
  private startAgain(word: FuseWord & { readonly allowanceMs: number }, nowMs: number): void {
    if (nowMs < this.againAtMs) return;
    this.told = { untilMs: nowMs + word.allowanceMs, graceMs: word.graceMs, left: word.left };
    void this.begin();
  }

  /** The sidecar leaves. @param untilMs when the fuse stops Postgres, in ms since the boot, suspensions included. */
  leave(untilMs: number): void {
    this.over = true;
    this.say(`until ${Math.max(0, Math.floor(untilMs))}`);
  }

  /** Ends the fuse: the sidecar has stopped Postgres itself. */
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
    // The pipe is full: the fuse has not read some 250 lines. It would act on old words, so replace it.
    if ((child?.stdin?.writableLength ?? 0) > 0) child?.kill("SIGKILL");
  }

  private async begin(before: readonly ProcessId[] = []): Promise<void> {
    const { dataDir, stateDir, user, warn } = this.options;
    this.updatePostmaster();
    const args = [...FUSE_ARGUMENTS, dataDir, restartRecordPath(stateDir), ...this.words(), this.postmaster];
    const child = spawn("bash", args, {
      detached: true,
      // As Postgres' user the fuse may see and end its processes without any capability, and write into its folder.
      ...(user.drop ? { uid: user.uid, gid: user.gid } : {}),
      cwd: "/",
      env: programEnvironment(process.env),
      stdio: ["pipe", "ignore", "inherit"],
    });
    this.child = child;
    // The exit event reports a fuse that has ended.
    child.stdin?.on("error", () => undefined);
    child.once("error", (error) => this.lost(child, error.message));
    child.once("exit", (code, name) =>
      this.lost(child, code === 0 ? FIRED : `it ended (${name ?? `exit code ${code}`})`),
    );
    child.unref();
    // Node takes the pipe for a socket, and would not exit while it is open.
    if (child.stdin !== null && "unref" in child.stdin && typeof child.stdin.unref === "function") child.stdin.unref();
    const identity = child.pid === undefined ? null : identify(child.pid);
    if (identity === null) return;
    // List earlier fuses too until they are ended. If this sidecar dies before that, the next one ends them all.
    const content = `${JSON.stringify([identity, ...before])}\n`;
    await writeFileDurably({ path: pathOf(stateDir), content, user, sync: "none" }).catch((error: unknown) =>
      warn("cannot record the fuse: the next sidecar will not find it", error),
    );
  }

  private lost(child: ChildProcess, cause: string): void {
    if (this.over || this.child !== child) return;
    const { warn, nowMs } = this.options;
    this.child = null;
    this.againAtMs = cause === FIRED ? Number.NEGATIVE_INFINITY : nowMs() + RESTART_PAUSE_MS;
    warn(`the fuse, which stops Postgres if this sidecar dies, is gone: ${cause}`, new Error(cause));
  }
}

function sameTerm(a: FuseWord["left"], b: FuseWord["left"]): boolean {
  if (a === null || b === null) return a === b;
  return a.term === b.term && a.settled.term === b.settled.term && a.settled.subterm === b.settled.subterm;
}

function pathOf(stateDir: string): string {
  return join(stateDir, "fuse.json");
}

/** Whether the fuse of the previous sidecar still runs. It may yet write that sidecar's restart record. */
export async function previousFuse(stateDir: string): Promise<() => boolean> {
  const fuses = await readFuses(stateDir);
  return () => fuses.some(isRunning);
}

async function readFuses(stateDir: string): Promise<readonly ProcessId[]> {
  try {
    const value: unknown = JSON.parse(await readFile(pathOf(stateDir), "utf8"));
    return (Array.isArray(value) ? value : [value]).filter(isProcessId);
  } catch (error) {
    // A missing or torn file names no fuse. One that is not in the list ends by itself, once it has fired.
    if (error instanceof SyntaxError || hasCode(error, "ENOENT")) return [];
    throw error;
  }
}

function isProcessId(value: unknown): value is ProcessId {
  const { pid, startTicks } = (value ?? {}) as Partial<ProcessId>;
  return typeof pid === "number" && typeof startTicks === "string";
}
