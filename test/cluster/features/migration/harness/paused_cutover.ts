/** Pauses `quorate migrate switch` at a chosen step, so that a fault can be injected exactly there. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { onTestFinished } from "vitest";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../../../src/local_cluster/client.js";
import { HOST } from "../../../../../src/local_cluster/plan.js";
import { quorateCommand } from "../../../../../src/local_cluster/sidecars.js";
import { HEAL_MS, type TestCluster } from "../../../harness/cluster.js";
import { waitFor } from "../../../harness/waiting.js";

/**
 * The next table that the command writes on the target: after it blocks writes on the source, and after the decision.
 */
const NEXT_WRITE = { shut: "quorate_move.served", decided: "quorate_move.door" } as const;

export interface PausedCutover {
  /** The leader of the target cluster. */
  readonly leader: string;
  /** Kills the command and aborts its pending write. */
  readonly kill: () => Promise<void>;
  readonly resume: () => void;
  /** The exit code, followed by all output. */
  readonly ended: Promise<string>;
}

export async function pauseCutoverAt(
  target: TestCluster,
  point: keyof typeof NEXT_WRITE,
  deadline = "8s",
): Promise<PausedCutover> {
  const leader = await target.untilLeader();
  const lock = await connect(
    { host: HOST, port: target.node(leader).pgPort, database: "quorate_move" },
    LONG_CONNECT_TIMEOUT_MS,
  );
  onTestFinished(() => disconnect(lock));
  // This lock mode assigns no transaction ID, so the creation of a slot does not wait for it.
  await lock.query(`begin; lock table ${NEXT_WRITE[point]} in share mode`);
  const args = [quorateCommand(), "migrate", "switch", "--deadline", deadline, "-o", "json", "-c", target.home.config];
  const command = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "pipe"] });
  onTestFinished(() => void command.kill("SIGKILL"));
  let output = "";
  for (const stream of [command.stdout, command.stderr])
    stream.on("data", (chunk: Buffer) => {
      output += chunk.toString();
    });
  const ended = once(command, "close").then(([code]) => `${code} ${output}`);
  const waiting = `from pg_locks where not granted and relation = '${NEXT_WRITE[point]}'::regclass`;
  const isBlocked = async () => {
    if (command.exitCode !== null) throw new Error(`cutover exited early: ${await ended}`);
    return (await lock.query(`select ${waiting}`)).rowCount !== 0;
  };
  await waitFor(`the cutover to reach step "${point}"`, HEAL_MS, isBlocked);
  const kill = async () => {
    command.kill("SIGKILL");
    await ended;
    await lock.query(`select pg_terminate_backend(pid, 10000) ${waiting}`);
    disconnect(lock);
  };
  return { leader, kill, resume: () => disconnect(lock), ended };
}
