/** Sets the priority and the resource limits before the other modules load, which takes most of the time of a start. */
import { splitLeadingOptions } from "../cli/arguments/leading_options.js";
import { isContainerMainProcess } from "../platform/process/container.js";
import { limitHeapGrowth, shrinkHeapAfterStart } from "../platform/process/heap_growth.js";
import { enlargeThreadPool } from "../platform/process/thread_pool.js";
import { raisePriority } from "../platform/scheduling/priority.js";

/** The other commands end before their heap matters, and start sooner without a limit. */
const LONG_RUNNING = ["run", "pooler", "feed", "watch", "migrate", "move"];

const [command = ""] = splitLeadingOptions(process.argv.slice(2)).rest;
if (command === "run") {
  enlargeThreadPool();
  raisePriority(isContainerMainProcess);
  shrinkHeapAfterStart();
}
if (LONG_RUNNING.includes(command)) limitHeapGrowth();
