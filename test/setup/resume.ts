import { relative } from "node:path";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { Journal } from "./journal.js";

/** Omits the files that an interrupted run has completed. Sharding happens before this, so a shard keeps its files. */
export class ResumingSequencer extends BaseSequencer {
  readonly #journal = Journal.ofThisRun(this.ctx.config.root);

  override sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const done = new Set(this.#journal?.read().map(({ file }) => file));
    if (done.size > 0) this.ctx.logger.log(`resuming an interrupted run: ${done.size} files are complete`);
    return super.sort(files.filter(({ moduleId }) => !done.has(relative(this.ctx.config.root, moduleId))));
  }
}
