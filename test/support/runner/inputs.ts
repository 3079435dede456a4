/** The inputs of a test file: the files whose change makes `npm run test:all` repeat it. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";

const TEST_FILE = /\.test\.ts$/;
const MARKDOWN = /\.md$/;
const MANUAL = /^(README|docs\/.*)\.md$/;
/** These include the static checks, which read all documents and the other tests. */
const READS_EVERYTHING = /^test\/(unit\/(?!core\/)|support\/|deployment\/packages\/)/;
/** Any other test may run a command or a statement from the manual. */
const IGNORES_MANUAL = /^test\/(unit\/core|simulation|traces|model_checking)\//;

/**
 * Returns a function that gives the digest of a test file's inputs. Everything that Git does not ignore is an input,
 * unless it is known not to be: a list of what a test depends on would be incomplete.
 */
export function inputDigests(root: string): (file: string) => string {
  const listing = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
  const paths = execFileSync("git", listing, { cwd: root, encoding: "utf8", maxBuffer: 2 ** 26 })
    .split("\0")
    .filter((path) => statSync(join(root, path), { throwIfNoEntry: false })?.isFile())
    .sort();
  const digestOf = (files: readonly string[], ...digests: readonly string[]) => {
    const hash = createHash("sha256").update(digests.join());
    for (const path of files) hash.update(`\0${path}\0`).update(readFileSync(join(root, path)));
    return hash.digest("hex").slice(0, 16);
  };
  const code = digestOf(paths.filter((path) => !TEST_FILE.test(path) && !MARKDOWN.test(path)));
  const manual = digestOf(paths.filter((path) => MANUAL.test(path)));
  const everything = digestOf(paths);
  return (file) =>
    digestOf([file], code, IGNORES_MANUAL.test(file) ? "" : manual, READS_EVERYTHING.test(file) ? everything : "");
}
