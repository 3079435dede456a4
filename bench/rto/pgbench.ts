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

/** @param server a node or a URI. */
function command({ binaries }: Bench, server: Node | string, args: readonly string[]): [string, string[]] {
  const uri =
    typeof server === "string" ? server : `postgresql://${ROLE}@${server.host.address}:${server.pgPort}/postgres`;
  return [join(binaries.binDir, "pgbench"), [...args, uri]];
}

const scaleFor = (bytes: number, fillfactor: number) =>
  Math.ceil(bytes / ((HEAP_BYTES * 100) / fillfactor + INDEX_BYTES));

/** The rows are loaded frozen, so they need no VACUUM. A low fillfactor reaches the size with fewer rows and less WAL. */
export async function initializePgbench(bench: Bench, primary: Node, bytes: number, fillfactor: number): Promise<void> {
  const scale = scaleFor(bytes, fillfactor);
  const args = ["--initialize", "--quiet", "--init-steps=dtgp", `--scale=${scale}`, `--fillfactor=${fillfactor}`];
  await promisify(execFile)(...command(bench, primary, args), { signal: bench.signal, timeout: LIMIT_S * 1000 });
}

export interface RunningLoad {
  /** Why the load is not writing, or null. */
  problem(): string | null;
  stop(): Promise<void>;
}

export interface Pgbench extends RunningLoad {
  /** pgbench continues as long as one of its clients does. */
  errors(): string;
}

/** Runs the default script against one server, at full speed or at `rate` transactions per second. */
export function startPgbench(bench: Bench, primary: Node, rate?: number): RunningLoad {
  return run(bench, primary, [`--client=${CLIENTS}`, ...(rate === undefined ? [] : [`--rate=${rate}`])]);
}

/** Each transaction updates a random account. The default script would saturate a small machine at a lower rate. */
export function startUpdates(bench: Bench, server: Node | string, bytes: number, rate: number): Pgbench {
  const script = `\\set aid random(1, ${100_000 * scaleFor(bytes, 100)})
    update pgbench_accounts set abalance = abalance + 1 where aid = :aid;\n`;
  return run(bench, server, [`--client=${2 * CLIENTS}`, `--rate=${rate}`, "--file=-"], script);
}

function run(bench: Bench, server: Node | string, more: readonly string[], script?: string): Pgbench {
  const args = ["--no-vacuum", "--protocol=prepared", `--time=${LIMIT_S}`, ...more];
  const child = spawn(...command(bench, server, args), { stdio: ["pipe", "ignore", "pipe"] });
  child.stdin.end(script);
  let errors = "";
  const collect = (text: unknown) => {
    errors += String(text);
  };
  child.on("error", collect).stderr.on("data", collect);
  const closed = new Promise((resolve) => child.once("close", resolve));
  return {
    problem: () => (child.exitCode === null && child.signalCode === null ? null : `pgbench exited: ${errors}`),
    errors: () => errors,
    async stop() {
      child.kill("SIGKILL");
      await closed;
    },
  };
}
