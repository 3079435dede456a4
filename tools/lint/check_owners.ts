import { findChownByPath } from "./chown_by_path.js";
import { sourcesBelow } from "./sources.js";

/**
 * `npm run check:owners`: lists the calls in src that change a file's owner by path, and exits with 1 if there are any.
 */
const sources = sourcesBelow("src");
const violations = findChownByPath(sources);
if (violations.length === 0) process.stdout.write(`no chown by path in ${sources.length} files\n`);
else {
  const hint =
    "As root, chown by path can follow a symlink to any file. Open the file without following links, and use " +
    "fchown.";
  process.stderr.write(`${violations.join("\n")}\n${hint}\n`);
  process.exitCode = 1;
}
