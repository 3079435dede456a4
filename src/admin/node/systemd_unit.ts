/**
 * The systemd unit that runs the sidecar of this host. The commands that use it become Postgres' user before they touch the
 * data, and a small `sh` stays root for them: it knows the name of the unit, and takes four words.
 */
import { RootShell } from "../../platform/root_shell.js";

/** By `stop` alone, Postgres would run on until its fuse stops it. */
const SCRIPT = `
while read -r order; do
  case $order in
    pid) systemctl show --property=MainPID --value "$1" ;;
    stop) systemctl kill --kill-who=main --signal=HUP "$1" && systemctl stop "$1" ;;
    restart) systemctl restart "$1" ;;
    start) systemctl start "$1" ;;
    *) exit 1 ;;
  esac </dev/null 2>&1
  printf '\\n%s\\0' "$?"
done`;

export class SidecarUnit {
  readonly name: string;
  private readonly shell: RootShell;

  /** Must be called before the command leaves root. */
  constructor(name: string) {
    this.name = name;
    this.shell = new RootShell({
      name: "quorate-unit",
      script: SCRIPT,
      args: [name],
      env: process.env,
      ended: "the process that gives orders to systemd has ended; run the command again",
    });
  }

  /** The process of the unit; null if it does not run, or if there is no systemd. */
  async pid(): Promise<number | null> {
    const pid = Number(await this.order("pid").catch(() => ""));
    return Number.isInteger(pid) && pid > 0 ? pid : null;
  }

  /** Stops the sidecar, and Postgres in order. */
  async stop(): Promise<void> {
    await this.order("stop");
  }

  /** Postgres runs on meanwhile. */
  async restart(): Promise<void> {
    await this.order("restart");
  }

  async start(): Promise<void> {
    await this.order("start");
  }

  private async order(word: "pid" | "stop" | "restart" | "start"): Promise<string> {
    const answer = await this.shell.ask(word);
    const end = answer.lastIndexOf("\n");
    const said = answer.slice(0, end).trim();
    if (answer.slice(end + 1) === "0") return said;
    throw new Error(`systemctl could not ${word} ${this.name}: ${said}`);
  }
}
