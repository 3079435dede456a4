import { relative } from "node:path";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { journalOf } from "./journal.js";
import { mocksModules } from "./reused_workers.js";
import { mayMatchTags } from "./tagged_files.js";

/** Without the durations of an earlier run, vitest starts the smallest files last. These would then run alone for minutes. */
const SLOWEST =
  /\/(checks|model|traces|random|kills|cluster_settings)\.long\.|\/(cluster_restore_crash|cluster_upgrade|cluster_lost_wal|package|migration_released|commands|cluster_regions|nemesis|cluster_moved_node)\.pg\./;

/** Later in a run, such a file would replace a worker that has already loaded src. */
function needsNewWorker({ project, moduleId }: TestSpecification): boolean {
  return project.name === "smoke" || (project.name === "unit" && mocksModules({ filepath: moduleId }));
}

/** Selects and orders the files of a run. Sharding happens before this, so a shard keeps its files. */
export class Sequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const { root, tagsFilter = [] } = this.ctx.config;
    const paths = files.map(({ moduleId }) => relative(root, moduleId));
    const pending = new Set(journalOf(this.ctx.config)?.pending(paths) ?? paths);
    if (pending.size < paths.length)
      this.ctx.logger.log(`${paths.length - pending.size} of ${paths.length} files have passed before`);
    const isSelected = mayMatchTags(tagsFilter);
    const sorted = await super.sort(
      files.filter(({ moduleId }) => pending.has(relative(root, moduleId)) && isSelected(moduleId)),
    );
    const first = new Set(sorted.filter((file) => SLOWEST.test(file.moduleId) || needsNewWorker(file)));
    // This changes the order only within a project's group.
    return sorted.sort((a, b) => Number(first.has(b)) - Number(first.has(a)));
  }
}
