/** The reader process. It runs one pass, so that no read can delay the sidecar's heartbeats or its state file. */
import "../../platform/process/no_debugger.js";
import { errorMessage } from "../../platform/errors.js";
import { Periodic } from "../../platform/periodic.js";
import { limitHeapGrowth } from "../../platform/process/heap_growth.js";
import type { PassOptions, ReaderRequest } from "./reader/messages.js";
import { parseList } from "./reader/page_list.js";
import { Pass } from "./reader/pass.js";
import { ThrottledReader } from "./reader/throttle.js";

const REPORT_INTERVAL_MS = 500;
const parts = { current: [] as string[], previous: [] as string[] };
let isPaused = false;

async function run(options: PassOptions): Promise<void> {
  const current = parseList(parts.current.splice(0), options);
  const previous = parseList(parts.previous.splice(0), options);
  const pass = new Pass({ current, previous }, options, new ThrottledReader(options.bytesPerS, () => isPaused));
  new Periodic(() => process.send?.(pass.progress()), { intervalMs: REPORT_INTERVAL_MS }).start();
  await pass.run();
  process.send?.(pass.progress(), () => process.exit(0));
}

limitHeapGrowth();
process.on("disconnect", () => process.exit(1));
process.on("message", (request: ReaderRequest) => {
  if (request.kind === "pause") isPaused = request.isPaused;
  else if (request.kind !== "start") parts[request.kind].push(request.text);
  else run(request.options).catch((error: unknown) => process.stderr.write(errorMessage(error), () => process.exit(1)));
});
