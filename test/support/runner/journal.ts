/** The results of `npm run test:all`, kept across commits and worktrees so that it repeats only what is necessary. */
import { execFileSync } from "node:child_process";
import { appendFileSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { inputDigests } from "./inputs.js";

export interface FileResult {
  /** Relative to the root of the repository. */
  readonly file: string;
  readonly passed: number;
  readonly failed: readonly { readonly test: string; readonly error: string }[];
  readonly skipped: readonly { readonly test: string; readonly reason: string }[];
  readonly seconds: number;
}

interface Entry extends FileResult {
  readonly settings: string;
  readonly digest: string;
  readonly commit: string;
}

const USES_POSTGRES = /\.(smoke|pg|alone)\.test\.ts$/;

export class Journal {
  /** The earlier results that stand in for files of this run. */
  readonly reused: Entry[] = [];
  /** Computed before the run, so that an edit during it does not count as tested. */
  readonly #digests = new Map<string, string>();
  readonly #path: string;
  readonly #commit: string;

  /** Each release has its own journal. It is in the Git directory, which survives `npm ci`. */
  constructor(
    private readonly root: string,
    private readonly env: NodeJS.ProcessEnv,
  ) {
    const revParse = (...args: string[]) =>
      execFileSync("git", ["rev-parse", ...args], { cwd: root, encoding: "utf8" }).trim();
    const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as { version: string };
    this.#path = resolve(root, revParse("--git-common-dir"), "quorate-tests", `${version.split("-")[0]}.jsonl`);
    this.#commit = revParse("--short", "HEAD");
  }

  /** Returns the files that must run: all except those whose last run passed, and whose inputs are unchanged since. */
  pending(files: readonly string[]): string[] {
    const entries = this.env.QUORATE_TEST_AGAIN === undefined ? this.#read() : [];
    const digestOf = inputDigests(this.root);
    return files.filter((file) => {
      const digest = digestOf(file);
      this.#digests.set(file, digest);
      const last = entries.findLast((entry) => entry.file === file && entry.settings === this.#settingsOf(file));
      if (last === undefined || last.failed.length > 0 || last.digest !== digest) return true;
      this.reused.push(last);
      return false;
    });
  }

  add(result: FileResult): void {
    const digest = this.#digests.get(result.file);
    if (digest === undefined) throw new Error(`${result.file} is not part of this run`);
    const entry: Entry = { ...result, digest, settings: this.#settingsOf(result.file), commit: this.#commit };
    mkdirSync(dirname(this.#path), { recursive: true });
    appendFileSync(this.#path, `\n${JSON.stringify(entry)}\t`);
  }

  /** Unit tests and searches do not depend on PostgreSQL, so one result counts for all its versions. */
  #settingsOf(file: string): string {
    const { QUORATE_TEST_DEPTH, QUORATE_TEST_POSTGRES, QUORATE_TEST_ROUNDS } = this.env;
    if (!USES_POSTGRES.test(file)) return JSON.stringify([process.version, QUORATE_TEST_DEPTH]);
    return JSON.stringify([process.version, QUORATE_TEST_DEPTH, QUORATE_TEST_POSTGRES, QUORATE_TEST_ROUNDS]);
  }

  #read(): readonly Entry[] {
    if (!existsSync(this.#path)) return [];
    // A line without its final marker was torn by an interruption.
    const lines = readFileSync(this.#path, "utf8").split("\n");
    return lines.filter((line) => line.endsWith("\t")).map((line) => JSON.parse(line) as Entry);
  }
}

interface RunConfig {
  readonly root: string;
  readonly testNamePattern?: RegExp | undefined;
  readonly tagsFilter?: readonly string[] | undefined;
}

/** Whether the run selects only some tests of each file. */
export function isFiltered({ testNamePattern, tagsFilter = [] }: RunConfig): boolean {
  return testNamePattern !== undefined || tagsFilter.length > 0;
}

/** Set by `npm run test:all`. */
export const IS_TEST_ALL = process.env.QUORATE_TEST_RESUME !== undefined;

let shared: Journal | undefined;

/** The journal that the sequencer and the reporter share. Null unless `test:all` runs whole files in a Git checkout. */
export function journalOf(config: RunConfig): Journal | null {
  if (!IS_TEST_ALL || isFiltered(config) || !existsSync(join(config.root, ".git"))) return null;
  shared ??= new Journal(config.root, process.env);
  return shared;
}
