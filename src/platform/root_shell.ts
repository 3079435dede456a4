/**
 * A small `sh` that keeps the rights of root, while the process that started it becomes another user for good. Its script
 * has the few words that it takes. It ends with its standard input, and so with that process.
 */
import { type ChildProcessByStdio, spawn } from "node:child_process";
import type { Socket } from "node:net";
import type { Readable, Writable } from "node:stream";

export interface KeptShell {
  /** For lists of processes. */
  readonly name: string;
  /** Reads a word from each line, and ends each answer with a NUL. */
  readonly script: string;
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** What to say once it has ended. */
  readonly ended: string;
}

interface Waiting {
  readonly done: (answer: string) => void;
  readonly fail: (error: Error) => void;
}

export class RootShell {
  private readonly child: ChildProcessByStdio<Writable, Readable, null>;
  private readonly waiting: Waiting[] = [];
  private heard = "";
  private over: Error | null = null;

  /** Must be called while this process has the rights that the script needs. */
  constructor({ name, script, args, env, ended }: KeptShell) {
    this.child = spawn("/bin/sh", ["-c", script, name, ...args], {
      // Ctrl-C at the terminal is for the process that asks.
      detached: true,
      cwd: "/",
      env,
      stdio: ["pipe", "pipe", "ignore"],
    });
    this.child.once("error", (error) => this.end(error));
    this.child.once("exit", () => this.end(new Error(ended)));
    // The exit event reports a process that has ended.
    this.child.stdin.on("error", () => undefined);
    this.child.stdout.setEncoding("utf8").on("data", (text: string) => this.hear(text));
    this.child.unref();
    for (const pipe of [this.child.stdin, this.child.stdout]) (pipe as Socket).unref();
  }

  ask(word: string): Promise<string> {
    return new Promise((done, fail) => {
      if (this.over !== null) return fail(this.over);
      this.waiting.push({ done, fail });
      // Node would end while it waits for nothing else.
      (this.child.stdout as Socket).ref();
      this.child.stdin.write(`${word}\n`);
    });
  }

  private hear(text: string): void {
    const answers = (this.heard + text).split("\0");
    this.heard = answers.pop() ?? "";
    for (const answer of answers) this.waiting.shift()?.done(answer);
    if (this.waiting.length === 0) (this.child.stdout as Socket).unref();
  }

  private end(reason: Error): void {
    this.over ??= reason;
    for (const { fail } of this.waiting.splice(0)) fail(this.over);
  }
}
