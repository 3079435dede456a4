/** A `quorate move switch` that stands still at a chosen point, so that a fault comes exactly there. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { onTestFinished } from "vitest";
import { CONNECT_PATIENTLY_MS, connect, hangUp } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { quorateCommand } from "../../../src/local_cluster/sidecars.js";
import { HEAL_MS, type TestCluster } from "./cluster.js";
import { waitFor } from "./waiting.js";

/** What the command writes next on the new side: when the old one is shut, and when it has left. */
const NEXT_WRITE = { shut: "quorate_move.served", decided: "quorate_move.door" } as const;

export interface HeldSwitch {
  /** Of the new side. */
  readonly leader: string;
  /** The command dies, and what it was about to write is never written. */
  readonly kill: () => Promise<void>;
  readonly goOn: () => void;
  /** The exit code, then all that it has said. */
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
  // In this mode it is no transaction that writes, and no slot waits for it.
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
    if (command.exitCode !== null) throw new Error(`the switch has ended: ${await ended}`);
    return (await lock.query(`select ${waiting}`)).rowCount !== 0;
  };
  await waitFor(`the switch to have ${point}`, HEAL_MS, isThere);
  const kill = async () => {
    command.kill("SIGKILL");
    await ended;
    await lock.query(`select pg_terminate_backend(pid, 10000) ${waiting}`);
    hangUp(lock);
  };
  return { leader, kill, goOn: () => hangUp(lock), ended };
}
