import { relative } from "node:path";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { Journal } from "./journal.js";
import { mayMatchTags } from "./tagged_files.js";

/** Without the durations of an earlier run, vitest starts the smallest files last. These would then run alone for minutes. */
const SLOWEST =
  /\/(checks|traces|random|kills|cluster_settings)\.long\.|\/(cluster_restore_crash|cluster_upgrade|package|migration_released)\.pg\./;

/** Selects and orders the files of a run. Sharding happens before this, so a shard keeps its files. */
export class Sequencer extends BaseSequencer {
  readonly #journal = Journal.ofThisRun(this.ctx.config.root);

  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const { root, tagsFilter = [] } = this.ctx.config;
    const done = new Set(this.#journal?.read().map(({ file }) => file));
    if (done.size > 0) this.ctx.logger.log(`resuming an interrupted run: ${done.size} files are complete`);
    const isSelected = mayMatchTags(tagsFilter);
    const sorted = await super.sort(
      files.filter(({ moduleId }) => !done.has(relative(root, moduleId)) && isSelected(moduleId)),
    );
    // This changes the order only within a project's group.
    return sorted.sort((a, b) => Number(SLOWEST.test(b.moduleId)) - Number(SLOWEST.test(a.moduleId)));
  }
}
