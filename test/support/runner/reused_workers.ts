import { readFileSync } from "node:fs";
import { basename } from "node:path";
import { ForksPoolWorker, type PoolRunnerInitializer, type PoolTask, type WorkerRequest } from "vitest/node";
import { UNCHANGED } from "./process_state.js";

const NAME = "reused-forks";

/** A mock changes what the module loader of a worker has cached, which resetting the modules does not revert. */
export function mocksModules({ filepath }: { readonly filepath: string }): boolean {
  return /\bvi\.(mock|doMock)\(/.test(readFileSync(filepath, "utf8"));
}

/** A `cluster_*` file is only a client of its sidecars. Other files run parts of a sidecar, whose modules have state. */
function mayRunSidecarCode({ filepath }: { readonly filepath: string }): boolean {
  return filepath.endsWith(".pg.test.ts") && !basename(filepath).startsWith("cluster_");
}

class ReusedWorker extends ForksPoolWorker {
  override readonly name = NAME;
  #hasModuleState = false;
  #isUnchanged = false;

  override send(message: WorkerRequest): void {
    if (message.type === "run") {
      this.#hasModuleState = message.context.files.some((file) => mocksModules(file) || mayRunSidecarCode(file));
      this.#isUnchanged = false;
    }
    super.send(message);
  }

  override async start(): Promise<void> {
    await super.start();
    this.on("message", (message) => {
      if (message?.type === UNCHANGED) this.#isUnchanged = true;
    });
  }

  canReuse({ context }: PoolTask): boolean {
    return this.#isUnchanged && !this.#hasModuleState && !context.files.some(mocksModules);
  }
}

/**
 * Starting a process and loading the packages takes seconds of CPU time. A worker therefore runs the next file too, if
 * reset_worker.ts has reported that the last one left the process unchanged. Otherwise it is replaced.
 */
export const reusedWorkers: PoolRunnerInitializer = {
  name: NAME,
  createPoolWorker: (options) => new ReusedWorker(options),
};
