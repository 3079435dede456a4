/**
 * The limits for reading a repository. They are the same for backups and restores, and only silence counts, because a
 * listing grows with the archive. A caller adds a deadline only if it can continue without the result.
 */
import { Failure } from "../../core/failure.js";
import type { ProgressWatch } from "../../platform/progress.js";
import { describeRepository, type RepositoryConfig } from "./settings.js";

const SILENCE_MS = {
  /** `pgbackrest info` reads a few files. It precedes every other read, and so detects a repository that hangs. */
  summary: 75_000,
  /** A tool that sorts prints nothing until its end. */
  files: 30 * 60_000,
};

export function silenceLimit(config: RepositoryConfig, reads: keyof typeof SILENCE_MS): ProgressWatch {
  const limitMs = SILENCE_MS[reads];
  const message = `could not read ${describeRepository(config)}: no output for ${limitMs / 1000} s`;
  return { limitMs, stalled: () => new Failure("backup_repository_timeout", message) };
}
