import { createHash } from "node:crypto";
import { readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import type { Problem } from "../../core/messages/postgres_facts.js";
import { writeFileDurably } from "../../platform/durable_files.js";
import { readIfExists } from "../../platform/exists.js";
import { Mutex } from "../../platform/mutex.js";
import { makeServerDir, type SafeStartOptions } from "../server/start_options.js";
import { ModuleLocator, NO_MODULE, prebuiltPath } from "./location.js";
import { failedProblem, missingProblem } from "./problems.js";
import { proveCommitGuard } from "./proof.js";

/** The path of a module that has passed its test, or why there is none. */
export type Verdict = string | Problem;

/** A test can also fail for a temporary reason, such as a full disk. */
const RETRY_MS = 300_000;

/** All tests use one directory, also those of the verifier that a reload of the sidecar has replaced. */
const tests = new Mutex();

/** Tests each pair of a module and a server binary once, and stores a success across restarts. */
export class ModuleVerifier {
  private readonly locator = new ModuleLocator();
  /** By the module's path. */
  private readonly known = new Map<string, { readonly digest: string; verdict: Promise<Verdict>; testedMs: number }>();

  constructor(private readonly closing: AbortSignal) {}

  /** Returns the first module that passes. Never rejects. */
  async verify(start: SafeStartOptions): Promise<Verdict> {
    let problem: Problem | undefined;
    for (const path of await this.locator.find(start.binaries)) {
      const verdict = await this.verifyFile(start, path);
      if (typeof verdict === "string") return verdict;
      problem ??= verdict;
    }
    return problem ?? missingProblem(start.binaries, NO_MODULE);
  }

  private async verifyFile(start: SafeStartOptions, path: string): Promise<Verdict> {
    const { binaries } = start;
    const { binDir } = binaries;
    try {
      const [module, { size, mtimeMs }] = await Promise.all([readFile(path), stat(join(binDir, "postgres"))]);
      // A new package with the same module needs no new test.
      const origin = path === prebuiltPath(binaries) ? "prebuilt" : path;
      const digest = createHash("sha256").update(module).update(`${origin} ${binDir} ${size} ${mtimeMs}`).digest("hex");
      return await this.verdictOn(start, path, digest);
    } catch (error) {
      return missingProblem(binaries, error);
    }
  }

  private async verdictOn(start: SafeStartOptions, path: string, digest: string): Promise<Verdict> {
    const before = this.known.get(path);
    const known =
      before?.digest === digest
        ? before
        : { digest, verdict: this.test(start, path, digest), testedMs: performance.now() };
    this.known.set(path, known);
    const verdict = await known.verdict;
    if (verdict !== path && performance.now() - known.testedMs > RETRY_MS) {
      known.testedMs = performance.now();
      // No start waits for a retry.
      void this.test(start, path, digest).then((again) => {
        known.verdict = Promise.resolve(again);
      });
    }
    return verdict;
  }

  private test({ binaries, user, stateDir }: SafeStartOptions, path: string, digest: string): Promise<Verdict> {
    const run = async () => {
      const serverDir = await makeServerDir(stateDir, user);
      const record = join(serverDir, "commit_guard.passed");
      const passed = await readIfExists(record);
      if (passed === digest) return path;
      await proveCommitGuard({ binaries, user, path, dir: join(serverDir, "guard"), signal: this.closing });
      await writeFileDurably({ path: record, content: digest, user });
      return path;
    };
    return tests.run(run).catch((error: unknown) => failedProblem(binaries, error));
  }
}
