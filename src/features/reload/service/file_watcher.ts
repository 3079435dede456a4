/** Detects and validates changes of the configuration file. Reading it by path follows a swapped symbolic link. */

import { hasSameValues } from "../../../config/comparison.js";
import { loadConfig } from "../../../config/load.js";
import { formatProblem } from "../../../config/problems.js";
import { readText, type TextRead } from "../../../config/text.js";
import type { Problem } from "../../../core/messages/postgres_facts.js";
import { errorMessage } from "../../../platform/errors.js";
import { redactText } from "../../../platform/telemetry/redact.js";
import type { NodeConfiguration, RereadResult } from "../read_configuration.js";
import type { LoadStatus } from "../reloadable.js";
import { refusedFile } from "./problems.js";

/** A file that is being written in place can be valid but incomplete, so it must be the same in this many polls. */
const STABLE_POLLS = 3;
/** The cause of a refusal may be outside the file, such as a missing certificate or library. */
const REVALIDATE_MS = 60_000;
const FIX_HINT = "correct the file; the sidecar then applies it automatically";

export type FileState =
  /** The sidecar runs with the values of the file. */
  | { readonly kind: "current" }
  /** The content is new, and has not been examined yet. */
  | { readonly kind: "unstable" }
  /** The file does not set `automatic.reload`. A truncated file may not, and must not end the polling. */
  | { readonly kind: "disabled" }
  /** The file omits this node. `automatic.membership` removes it, after a switchover if it is the leader. */
  | { readonly kind: "unlisted" }
  | { readonly kind: "refused"; readonly problem: Problem }
  | { readonly kind: "valid"; readonly next: NodeConfiguration; readonly text: string };

export interface FileWatcherOptions {
  readonly current: NodeConfiguration;
  readonly loadStatus: LoadStatus;
  readonly validate: (text: string) => Promise<RereadResult>;
  /** Called before the first validation of each content, which takes seconds. */
  readonly onChanged: () => void;
  /** Called once for each content that is refused. */
  readonly onRefused: (problem: Problem) => void;
  readonly nowMs: () => number;
}

export class FileWatcher {
  private content: string | null = null;
  private polls = 0;
  private changedMs = 0;
  private examinedMs = 0;
  private state: FileState = { kind: "unstable" };

  constructor(private readonly options: FileWatcherOptions) {}

  /** The time since the content changed, or since the first poll. */
  get ageMs(): number {
    return this.options.nowMs() - this.changedMs;
  }

  async poll(): Promise<FileState> {
    const { current, nowMs, onRefused } = this.options;
    const read = await readText(current.config.file);
    const content = JSON.stringify(read);
    if (content !== this.content) {
      this.content = content;
      this.polls = 0;
      this.changedMs = nowMs();
      this.state = { kind: "unstable" };
    }
    this.polls += 1;
    const isFirst = this.polls === STABLE_POLLS;
    if (!isFirst && (this.state.kind !== "refused" || nowMs() - this.examinedMs < REVALIDATE_MS)) return this.state;
    this.state = await this.examine(read, isFirst).catch((error: unknown) =>
      refused(`could not validate the file: ${errorMessage(error)}`, "fix the reported error; the sidecar retries"),
    );
    this.examinedMs = nowMs();
    if (isFirst && this.state.kind === "refused") onRefused(this.state.problem);
    return this.state;
  }

  private async examine(read: TextRead, isFirst: boolean): Promise<FileState> {
    const { current, loadStatus, validate, onChanged } = this.options;
    const { file } = current.config;
    if (read.kind === "refused") return refused(`${file}: ${read.message}`, FIX_HINT);
    const { text } = read;
    // Each attempt restarts the sidecar, so a content with which it failed to start is not tried again.
    if (text === loadStatus.automaticText)
      return loadStatus.failed === null ? { kind: "current" } : refused(loadStatus.failed.reason, FIX_HINT);
    const loaded = await loadConfig({ file, text, env: process.env, secrets: "skip" });
    if (loaded.kind === "refused") return refused(loaded.problems.map(formatProblem).join("\n"), FIX_HINT);
    const { config } = loaded;
    if (hasSameValues(config, current.config)) return { kind: "current" };
    if (config.automatic?.reload !== true) return { kind: "disabled" };
    if (!config.nodes.some(({ id }) => id === current.node.id)) return { kind: "unlisted" };
    if (isFirst) onChanged();
    const result = await validate(text);
    if (result.kind === "taken") return { kind: "valid", next: result, text };
    const { code, reason } = result.refusal;
    return refused(reason, code === "needs_its_host" ? "revert this change, or restart the sidecar" : FIX_HINT);
  }
}

/** The reason is sent to the other nodes, and may quote a value that contains a password. */
function refused(reason: string, hint: string): FileState {
  return { kind: "refused", problem: refusedFile(redactText(reason).replaceAll("\n", "; "), hint) };
}
