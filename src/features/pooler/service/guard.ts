/**
 * A PAUSE outlives the console session that issued it. A small child process therefore resumes the clients if the agent
 * dies, or hangs for longer than the maximum pause.
 */
import { type ChildProcess, spawn } from "node:child_process";
import type { ProcessId } from "../../../platform/proc_table.js";

/**
 * Each input line is `hold SECONDS`, `database NAME`, `reload` or `free`. SIGUSR2 makes PgBouncer end a global pause, but not
 * that of individual databases. The start time is compared because PgBouncer's PID may have been reused. Signals are
 * ignored because systemd stops all processes of a unit together, and the guard must exit last.
 */
const SCRIPT = `
trap '' TERM INT HUP
pid=$1 began=$2 hold= reload= databases=()
shift 2
resume_databases=("$@")
resume() {
  local stat
  hold=
  read -r stat < "/proc/$pid/stat" || exit 0
  set -- \${stat##*) }
  [[ \${20} == "$began" ]] || exit 0
  [[ -z $reload ]] || kill -HUP "$pid"
  kill -USR2 "$pid"
  (( \${#databases[@]} == 0 )) || "\${resume_databases[@]}" "\${databases[@]}" </dev/null
}
while :; do
  if [[ -n $hold ]]; then read -r -t "$hold" word value; else read -r word value; fi
  read_status=$?
  if (( read_status > 128 )); then resume; continue; fi
  if (( read_status != 0 )); then [[ -n $hold ]] && resume; exit 0; fi
  case $word in
    hold) hold=$value ;;
    reload) reload=1 ;;
    database) databases=("$value" "\${databases[@]}") ;;
    *) hold= reload= databases=() ;;
  esac
done
`;

/**
 * A paused database needs `RESUME NAME` on the console. The arguments are the socket path and the database names. The
 * script implements the wire protocol itself, because the installed package may have been replaced since the agent
 * started.
 */
const RESUME_DATABASES = `
const [path, ...names] = process.argv.slice(1);
const framed = (type, text) => {
  const body = Buffer.from(text + "\\0"), length = Buffer.alloc(4);
  length.writeInt32BE(body.length + 4);
  return Buffer.concat([Buffer.from(type), length, body]);
};
const socket = require("node:net").connect(path).setTimeout(10000, () => process.exit(1));
socket.write(framed("", ["\\0\\x03\\0\\0user", "pgbouncer", "database", "pgbouncer", ""].join("\\0")));
let received = "";
socket.on("data", (bytes) => {
  received += bytes.toString("latin1");
  if (!received.endsWith("Z\\0\\0\\0\\x05I")) return;
  received = "";
  if (names.length === 0) process.exit(0);
  socket.write(framed("Q", "RESUME " + names.shift()));
});
`;

export class Guard {
  private constructor(private readonly child: ChildProcess) {}

  /** @param socket of PgBouncer's console. */
  static watch({ pid, startTicks }: ProcessId, socket: string): Guard {
    const args = [`${pid}`, startTicks ?? "", process.execPath, "-e", RESUME_DATABASES, "--", socket];
    const child = spawn("bash", ["--norc", "-p", "-c", SCRIPT, "quorate-pooler-guard", ...args], {
      // The guard must survive when the agent's whole process group is killed.
      detached: true,
      cwd: "/",
      env: {},
      stdio: ["pipe", "ignore", "ignore"],
    });
    child.on("error", () => undefined);
    child.stdin?.on("error", () => undefined);
    child.unref();
    return new Guard(child);
  }

  get pid(): number | undefined {
    return this.child.pid;
  }

  get isRunning(): boolean {
    return this.child.pid !== undefined && this.child.exitCode === null && this.child.signalCode === null;
  }

  /** Arms the guard: it resumes the clients after at most this many seconds. */
  arm(seconds: number): void {
    this.child.stdin?.write(`hold ${seconds}\n`);
  }

  /**
   * Registers a database that is about to be paused. Databases are resumed in reverse order. @param argument its name,
   * quoted for RESUME.
   */
  addDatabase(argument: string): void {
    this.child.stdin?.write(`database ${argument}\n`);
  }

  /** Registers that a setting is about to be changed on the console, which a reload reverts. */
  addReload(): void {
    this.child.stdin?.write("reload\n");
  }

  disarm(): void {
    this.child.stdin?.write("free\n");
  }

  /** Stops the guard. Clients that are still paused are resumed, as if the agent had died. */
  close(): void {
    this.child.stdin?.end();
  }
}
