/**
 * The process beside a test run that holds the cluster's address, and ends the cluster when its standard input ends: the test run
 * closes it, or is gone, by whatever death. It prints a line when the address is open, and at the end what it could not remove.
 */
import "../no_debugger.js";
import { endDemo } from "../local_cluster/ending.js";
import { homeAt } from "../local_cluster/home.js";
import type { GuardianTask } from "./guardian.js";
import { LeaderAddress } from "./leader_address.js";

const { dir, port, backends } = JSON.parse(process.argv[2] ?? "") as GuardianTask;

// The test run may be gone when this process writes.
process.stdout.on("error", () => undefined);
const ended = new Promise<void>((resolve) => {
  process.stdin.on("end", resolve).on("error", () => resolve());
  process.stdin.resume();
  // Some CI services end all processes of a job that is over.
  for (const name of ["SIGTERM", "SIGINT", "SIGHUP"] as const) process.on(name, () => resolve());
});

const address = new LeaderAddress(backends);
const refused = await address.listen(port).then(
  () => null,
  (error: Error) => error.message,
);
process.stdout.write(`${JSON.stringify({ refused })}\n`);
await ended;
address.close();
process.stdout.write(`${JSON.stringify({ left: await endDemo(homeAt(dir)) })}\n`, () => process.exit());
