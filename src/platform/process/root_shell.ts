/**
 * A small `sh` process that keeps root privileges after its parent has permanently dropped them. Its script accepts a
 * fixed set of commands. It exits when its standard input closes, and therefore with its parent.
 */
import type { SpawnOptions } from "node:child_process";
import type { Socket } from "node:net";
import { namedScript } from "./process_name.js";
import { startChild } from "./start_child.js";

export interface RootShellOptions {
  /** The name shown in process listings, of at most 15 characters. */
  readonly name: string;
  /** Reads one command per line and terminates each response with a NUL. */
  readonly script: string;
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** The error message for requests after the shell has exited. */
  readonly exitMessage: string;
}

interface PendingRequest {
  readonly done: (response: string) => void;
  readonly fail: (error: Error) => void;
}

export class RootShell {
  /** Null if the shell could not be started. */
  private readonly pipes: { readonly stdin: Socket; readonly stdout: Socket } | null = null;
  private readonly pending: PendingRequest[] = [];
  private buffered = "";
  private exitError: Error | null = null;

  /** Must be called while this process has the privileges that the script needs. */
  constructor({ name, script, args, env, exitMessage }: RootShellOptions) {
    const named = namedScript(name, script);
    const options: SpawnOptions = {
      // Ctrl-C at the terminal must reach only the parent.
      detached: true,
      cwd: "/",
      env: { ...env, ...named.env },
      stdio: ["pipe", "pipe", "ignore"],
    };
    // No `argv0`: BusyBox selects its command by that, and bash its POSIX mode.
    const child = startChild("/bin/sh", [...named.args, ...args], options, (error) => this.end(error));
    if (child === null) return;
    child.once("exit", () => this.end(new Error(exitMessage))).unref();
    this.pipes = { stdin: child.stdin as Socket, stdout: child.stdout as Socket };
    // A write error means that the shell has exited, which the exit event reports.
    this.pipes.stdin.on("error", () => undefined).unref();
    this.pipes.stdout.setEncoding("utf8").on("data", (text: string) => this.receive(text));
    this.pipes.stdout.unref();
  }

  request(command: string): Promise<string> {
    return new Promise((done, fail) => {
      if (this.exitError !== null) return fail(this.exitError);
      this.pending.push({ done, fail });
      // Keep the event loop alive until the response arrives.
      this.pipes?.stdout.ref();
      this.pipes?.stdin.write(`${command}\n`);
    });
  }

  private receive(text: string): void {
    const responses = (this.buffered + text).split("\0");
    this.buffered = responses.pop() ?? "";
    for (const response of responses) this.pending.shift()?.done(response);
    if (this.pending.length === 0) this.pipes?.stdout.unref();
  }

  private end(reason: Error): void {
    this.exitError ??= reason;
    for (const { fail } of this.pending.splice(0)) fail(this.exitError);
  }
}
