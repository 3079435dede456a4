/**
 * The supervisor process of a test cluster. It runs the leader proxy, and destroys the cluster when stdin closes, which
 * also happens if the test run dies. It prints one line when the proxy is listening, and one with whatever it could not
 * clean up.
 */
import "../../platform/process/no_debugger.js";
import { destroyLocalCluster } from "../cleanup.js";
import { clusterPathsAt } from "../cluster_dir.js";
import { LeaderProxy } from "./leader_proxy.js";
import type { SupervisorTask } from "./supervisor.js";

const { dir, port, backends } = JSON.parse(process.argv[2] ?? "") as SupervisorTask;

// The test run may have exited by the time this process writes.
process.stdout.on("error", () => undefined);
const ended = new Promise<void>((resolve) => {
  process.stdin.on("end", resolve).on("error", () => resolve());
  process.stdin.resume();
  // Some CI services signal all processes when a job ends.
  for (const name of ["SIGTERM", "SIGINT", "SIGHUP"] as const) process.on(name, () => resolve());
});

const proxy = new LeaderProxy(backends);
const refused = await proxy.listen(port).then(
  () => null,
  (error: Error) => error.message,
);
process.stdout.write(`${JSON.stringify({ refused })}\n`);
await ended;
proxy.close();
process.stdout.write(`${JSON.stringify({ left: await destroyLocalCluster(clusterPathsAt(dir)) })}\n`, () =>
  process.exit(),
);
