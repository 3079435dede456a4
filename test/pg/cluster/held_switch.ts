/** Pauses `quorate move switch` at a chosen step, so that a fault can be injected exactly there. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { onTestFinished } from "vitest";
import { CONNECT_PATIENTLY_MS, connect, hangUp } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { quorateCommand } from "../../../src/local_cluster/sidecars.js";
import { HEAL_MS, type TestCluster } from "./cluster.js";
import { waitFor } from "./waiting.js";

/**
 * The next table that the command writes on the target: after it blocks writes on the source, and after the decision.
 */
const NEXT_WRITE = { shut: "quorate_move.served", decided: "quorate_move.door" } as const;

export interface HeldSwitch {
  /** The leader of the target cluster. */
  readonly leader: string;
  /** Kills the command and aborts its pending write. */
  readonly kill: () => Promise<void>;
  readonly goOn: () => void;
  /** The exit code, followed by all output. */
  readonly ended: Promise<string>;
}

export async function switchUntil(
  fresh: TestCluster,
  point: keyof typeof NEXT_WRITE,
  deadline = "8s",
): Promise<HeldSwitch> {
  const leader = await fresh.untilLed();
  const lock = await connect(
    { host: HOST, port: fresh.node(leader).pgPort, database: "quorate_move" },
    CONNECT_PATIENTLY_MS,
  );
  onTestFinished(() => hangUp(lock));
  // This lock mode assigns no transaction ID, so the creation of a slot does not wait for it.
  await lock.query(`begin; lock table ${NEXT_WRITE[point]} in share mode`);
  const args = [quorateCommand(), "move", "switch", "--deadline", deadline, "-o", "json", "-c", fresh.home.config];
  const command = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "pipe"] });
  onTestFinished(() => void command.kill("SIGKILL"));
  let said = "";
  for (const stream of [command.stdout, command.stderr])
    stream.on("data", (chunk: Buffer) => {
      said += chunk.toString();
    });
  const ended = once(command, "close").then(([code]) => `${code} ${said}`);
  const waiting = `from pg_locks where not granted and relation = '${NEXT_WRITE[point]}'::regclass`;
  const isThere = async () => {
    if (command.exitCode !== null) throw new Error(`cutover exited early: ${await ended}`);
    return (await lock.query(`select ${waiting}`)).rowCount !== 0;
  };
  await waitFor(`the cutover to reach step "${point}"`, HEAL_MS, isThere);
  const kill = async () => {
    command.kill("SIGKILL");
    await ended;
    await lock.query(`select pg_terminate_backend(pid, 10000) ${waiting}`);
    hangUp(lock);
  };
  return { leader, kill, goOn: () => hangUp(lock), ended };
}
