/** Passes changed password files to the stored credentials, from which the leader applies them. */

import { stat } from "node:fs/promises";
import type { NodeConfig } from "../../config/cluster_config.js";
import { readPasswordFile } from "../../config/passwords.js";
import type { ReportProblems } from "../../core/messages/postgres_facts.js";
import type { Duties } from "../../platform/duties.js";
import { errorMessage } from "../../platform/errors.js";
import { Periodic } from "../../platform/periodic.js";
import type { CredentialFile } from "../state_files/credential_file.js";

const POLL_MS = 2_000;

interface WatchOptions {
  readonly credentials: Pick<CredentialFile, "configure">;
  readonly report: ReportProblems;
  /** The files were read as root, so the sidecar may be unable to read them again. */
  readonly startedAsRoot: boolean;
}

export class PasswordWatcher {
  private first: string | undefined;
  private previous: string | undefined;

  constructor(
    private readonly role: "superuser" | "replication",
    private readonly path: string,
    private readonly options: WatchOptions,
  ) {}

  /** Never rejects. A file that is being written may be incomplete, so it must be unchanged since the last poll. */
  async poll(): Promise<void> {
    const { credentials, report, startedAsRoot } = this.options;
    const read = await readPasswordFile(this.path);
    const version = await stat(this.path).then(({ ino, size, ctimeMs }) => `${ino} ${size} ${ctimeMs}`, errorMessage);
    const isStable = version === this.previous;
    this.first ??= version;
    this.previous = version;
    if (!isStable || (read.kind === "refused" && startedAsRoot && version === this.first)) return;
    const failure =
      read.kind === "refused"
        ? read.message
        : await credentials.configure(`${this.role}Password`, read.password).then(() => null, errorMessage);
    const problem = {
      code: "password_not_applied" as const,
      text: `could not load postgres.${this.role}.password_file, so the previous password stays in effect: ${failure}`,
      next: `fix the reported error${startedAsRoot ? ", or restart the sidecar if only root may read the file" : ""}`,
    };
    report(`${this.role}_password_file`, failure === null ? [] : [problem]);
  }
}

/** Returns a function that stops watching. A witness applies no password, and receives its own from the leader. */
export function watchPasswordFiles(
  { postgres, witness }: NodeConfig,
  credentials: CredentialFile,
  report: ReportProblems,
  startedAsRoot: boolean,
  duties: Duties,
): () => Promise<unknown> {
  const watchers = (["superuser", "replication"] as const).flatMap((role) => {
    const { file } = postgres[role];
    if (file === undefined || witness) return [];
    return new PasswordWatcher(role, file, { credentials, report, startedAsRoot });
  });
  if (watchers.length === 0) return () => Promise.resolve();
  const poll = () => Promise.all(watchers.map((watcher) => watcher.poll()));
  const polls = new Periodic(poll, { pauseMs: () => POLL_MS, duty: duties.add("password_files") });
  void polls.start().run();
  return () => polls.stop();
}
