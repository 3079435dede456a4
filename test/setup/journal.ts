/** The results of the files that an unfinished `npm run test:all` has completed, so that the same command can resume it. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";

export interface FileResult {
  /** Relative to the root of the repository. */
  readonly file: string;
  readonly passed: number;
  readonly failed: readonly { readonly test: string; readonly error: string }[];
  readonly skipped: readonly { readonly test: string; readonly reason: string }[];
}

export class Journal {
  constructor(private readonly path: string) {}

  /**
   * Returns null unless QUORATE_TEST_RESUME is set. Each combination of code, arguments and test settings has its own
   * journal.
   */
  static ofThisRun(root: string): Journal | null {
    if (process.env.QUORATE_TEST_RESUME === undefined || !existsSync(join(root, ".git"))) return null;
    const git = (...args: string[]) => execFileSync("git", args, { cwd: root, encoding: "utf8", maxBuffer: 2 ** 30 });
    const untracked = git("ls-files", "-z", "--others", "--exclude-standard").split("\0").filter(Boolean);
    const code = [git("rev-parse", "HEAD"), git("diff", "HEAD"), git("hash-object", "--", ...untracked)];
    const settings = Object.entries(process.env).filter(([name]) => name.startsWith("QUORATE_"));
    const run = JSON.stringify([code, settings.sort(), process.version, process.argv.slice(2)]);
    const name = createHash("sha256").update(run).digest("hex").slice(0, 16);
    return new Journal(join(root, "node_modules", ".cache", "quorate-tests", `${name}.jsonl`));
  }

  read(): readonly FileResult[] {
    if (!existsSync(this.path)) return [];
    // A line without its final marker was torn by the interruption.
    const lines = readFileSync(this.path, "utf8").split("\n");
    return lines.filter((line) => line.endsWith("\t")).map((line) => JSON.parse(line) as FileResult);
  }

  add(result: FileResult): void {
    mkdirSync(dirname(this.path), { recursive: true });
    appendFileSync(this.path, `\n${JSON.stringify(result)}\t`);
  }

  remove(): void {
    rmSync(this.path, { force: true });
  }
}
