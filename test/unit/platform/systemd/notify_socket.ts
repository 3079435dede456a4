import { type ChildProcess, spawn } from "node:child_process";
import { chmod } from "node:fs/promises";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { tempDir } from "../../../support/temp_dir.js";

/**
 * A fake systemd end of NOTIFY_SOCKET, written in Perl because Node.js has no Unix datagram sockets. `recv` drops the
 * file descriptor that comes with BARRIER=1, which is the acknowledgement that the sender waits for.
 */
const LISTEN = `
  use IO::Socket::UNIX; use Socket; $| = 1;
  my $s = IO::Socket::UNIX->new(Type => SOCK_DGRAM, Local => $ARGV[0]) or die "no socket: $!";
  chmod 0666, $ARGV[0];
  print "ready\\n";
  while (defined $s->recv(my $m, 65536)) { $m =~ s/\\n/\\t/g; print "$m\\n"; }
`;
const DEADLINE_MS = 20_000;

export class NotifySocket {
  /** One entry per message, with lines separated by tabs. Barriers are omitted. */
  readonly messages: string[] = [];
  private readonly waiting = new Set<() => void>();
  private partialLine = "";
  private open = false;

  private constructor(
    readonly path: string,
    private readonly child: ChildProcess,
  ) {
    child.stdout?.setEncoding("utf8").on("data", (text: string) => this.handleOutput(text));
  }

  /** The socket is closed when the test finishes. */
  static async listen(): Promise<NotifySocket> {
    const directory = await tempDir();
    // As with systemd, any user can send to the socket.
    await chmod(directory, 0o711);
    const path = join(directory, "notify");
    const socket = new NotifySocket(
      path,
      spawn("perl", ["-e", LISTEN, path], { stdio: ["ignore", "pipe", "inherit"] }),
    );
    onTestFinished(() => socket.close());
    await socket.until("the socket to be created", () => socket.open);
    return socket;
  }

  async until(what: string, condition: () => boolean): Promise<void> {
    if (condition()) return;
    await new Promise<void>((resolve, reject) => {
      const check = () => {
        if (!condition()) return;
        clearTimeout(timer);
        this.waiting.delete(check);
        resolve();
      };
      const timer = setTimeout(() => {
        this.waiting.delete(check);
        reject(
          new Error(`timed out after ${DEADLINE_MS} ms waiting for ${what}; received ${JSON.stringify(this.messages)}`),
        );
      }, DEADLINE_MS);
      this.waiting.add(check);
    });
  }

  count(start: string): number {
    return this.messages.filter((message) => message.startsWith(start)).length;
  }

  private async close(): Promise<void> {
    const ended = new Promise((resolve) => this.child.once("exit", resolve));
    this.child.kill("SIGKILL");
    await ended;
  }

  private handleOutput(text: string): void {
    const lines = (this.partialLine + text).split("\n");
    this.partialLine = lines.pop() ?? "";
    for (const line of lines) {
      if (line === "ready" && !this.open) this.open = true;
      else if (line !== "BARRIER=1") this.messages.push(line);
    }
    for (const check of [...this.waiting]) check();
  }
}
