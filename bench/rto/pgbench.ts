import { execFile, spawn } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Bench } from "../bench.js";
import { MB } from "./bulk_load.js";
import { ROLE } from "./clients.js";
import type { Node } from "./cluster.js";

/** The size of pgbench_accounts with full pages, and of its index, per unit of scale. */
const HEAP_BYTES = 12.8 * MB;
const INDEX_BYTES = 2.15 * MB;
const CLIENTS = 4;
const LIMIT_S = 3600;

function command({ binaries }: Bench, { host, pgPort }: Node, args: readonly string[]): [string, string[]] {
  return [join(binaries.binDir, "pgbench"), ["-h", host.address, "-p", `${pgPort}`, "-U", ROLE, ...args, "postgres"]];
}

/** The rows are loaded frozen, so they need no VACUUM. A low fillfactor reaches the size with fewer rows and less WAL. */
export async function initializePgbench(bench: Bench, primary: Node, bytes: number, fillfactor: number): Promise<void> {
  const scale = Math.ceil(bytes / ((HEAP_BYTES * 100) / fillfactor + INDEX_BYTES));
  const args = ["--initialize", "--quiet", "--init-steps=tgp", `--scale=${scale}`, `--fillfactor=${fillfactor}`];
  await promisify(execFile)(...command(bench, primary, args), { signal: bench.signal, timeout: LIMIT_S * 1000 });
}

export interface RunningLoad {
  /** Why the load is not writing, or null. */
  problem(): string | null;
  stop(): Promise<void>;
}

/** Runs the default script against one server, at full speed or at `rate` transactions per second. */
export function startPgbench(bench: Bench, primary: Node, rate?: number): RunningLoad {
  const args = ["--no-vacuum", "--protocol=prepared", `--client=${CLIENTS}`, `--time=${LIMIT_S}`];
  if (rate !== undefined) args.push(`--rate=${rate}`);
  const child = spawn(...command(bench, primary, args), { stdio: ["ignore", "ignore", "pipe"] });
  let errors = "";
  const collect = (text: unknown) => {
    errors += String(text);
  };
  child.on("error", collect).stderr.on("data", collect);
  const closed = new Promise((resolve) => child.once("close", resolve));
  return {
    problem: () => (child.exitCode === null && child.signalCode === null ? null : `pgbench exited: ${errors}`),
    async stop() {
      child.kill("SIGKILL");
      await closed;
    },
  };
}
