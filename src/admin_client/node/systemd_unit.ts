/**
 * Controls the systemd unit of the local sidecar. Commands switch to the PostgreSQL user before they touch data, so a
 * small shell keeps root privileges for them. It is bound to one unit and accepts only four commands.
 */
import { withHint } from "../../core/failure.js";
import { RootShell } from "../../platform/process/root_shell.js";
import { readScript } from "../../platform/process/script_file.js";

const SCRIPT = readScript(new URL("systemd_unit.sh", import.meta.url));

export class SidecarUnit {
  readonly name: string;
  private readonly shell: RootShell;

  /** Must be called before the process drops root privileges. */
  constructor(name: string) {
    this.name = name;
    this.shell = new RootShell({
      name: "quorate-unit",
      script: SCRIPT,
      args: [name],
      env: process.env,
      exitMessage: withHint("the helper process that runs systemctl has exited", "run the command again"),
    });
  }

  /** The main PID of the unit, or null if it is not running or systemd is not available. */
  async pid(): Promise<number | null> {
    const pid = Number(await this.run("pid").catch(() => ""));
    return Number.isInteger(pid) && pid > 0 ? pid : null;
  }

  /** Stops the sidecar and shuts PostgreSQL down cleanly. */
  async stop(): Promise<void> {
    await this.run("stop");
  }

  /** Restarts the sidecar. PostgreSQL keeps running. */
  async restart(): Promise<void> {
    await this.run("restart");
  }

  async start(): Promise<void> {
    await this.run("start");
  }

  private async run(action: "pid" | "stop" | "restart" | "start"): Promise<string> {
    const response = await this.shell.request(action);
    const end = response.lastIndexOf("\n");
    const output = response.slice(0, end).trim();
    if (response.slice(end + 1) === "0") return output;
    throw new Error(`could not run systemctl action "${action}" for unit ${this.name}: ${output}`);
  }
}
