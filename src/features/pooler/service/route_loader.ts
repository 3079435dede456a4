/**
 * Writes the include file, reloads PgBouncer, and verifies the result in SHOW DATABASES. The result of RELOAD is not
 * reliable: up to 1.24 it succeeds even if the file did not load, and since 1.25 it fails for any fault, such as an
 * unreadable certificate.
 */

import { randomBytes } from "node:crypto";
import { errorMessage } from "../../../platform/errors.js";
import { compareVersion } from "../../../platform/tested_versions.js";
import { type Console, type Settings, tryCommand } from "./console.js";
import type { DatabaseLine } from "./database_lines.js";
import { errorFinding, type Finding, warningFinding } from "./finding.js";
import { copiedLines, hostsText, MARKER, markerLine, type ReadName, type Targets, writeHosts } from "./hosts_file.js";

export class RouteLoader {
  /** The lines of `--databases`; null: that file is invalid. */
  lines: readonly DatabaseLine[] | null = [];
  /**
   * The lines that PgBouncer has accepted last. A bad line must not keep the other databases from following the leader.
   */
  private accepted: readonly DatabaseLine[];
  private rejected: readonly DatabaseLine[] | null = null;
  /** The last attempt; null: PgBouncer's state is unknown. */
  private last: { readonly text: string; readonly atMs: number; readonly loaded: boolean } | null = null;
  /** The stamp of the include file that this agent wrote last. */
  stamp: string | null = null;
  private problem: Finding | null = null;
  private acceptsHostList = true;

  constructor(
    private readonly file: string,
    private readonly reads: readonly ReadName[],
  ) {
    this.accepted = copiedLines(file);
  }

  get problems(): readonly Finding[] {
    const problems = this.problem === null ? [] : [this.problem];
    if (this.rejected === null || this.rejected !== this.lines) return problems;
    const what = "PgBouncer rejected a line of the --databases file. The previous database lines stay in effect";
    return [...problems, errorFinding("databases_file_rejected", what, "correct the line that PgBouncer's log names")];
  }

  /** Before 1.25, PgBouncer compares a server's certificate with the whole list of hosts, and rejects every server. */
  adaptTo({ version, config }: Settings): void {
    this.acceptsHostList = config.get("server_tls_sslmode") !== "verify-full" || compareVersion(version, "1.25") >= 0;
  }

  /** The part of the targets that this PgBouncer can use. */
  usableTargets(targets: Targets): Targets {
    return this.acceptsHostList ? targets : { ...targets, readers: targets.readers.slice(0, 1) };
  }

  isLoaded(targets: Targets): boolean {
    return this.last?.loaded === true && this.last.text === this.text(targets);
  }

  /** @param retryMs after which a failed attempt is repeated. */
  isDue(targets: Targets, retryMs: number): boolean {
    const { last } = this;
    return last?.text !== this.text(targets) || (!last.loaded && performance.now() - last.atMs >= retryMs);
  }

  /** PgBouncer may have been restarted, or have read another file. */
  invalidate(): void {
    if (this.last?.loaded === true) this.last = null;
  }

  /** @returns whether PgBouncer uses these targets now. @throws if the console connection fails. */
  async load(console: Console, desired: Targets): Promise<boolean> {
    const targets = this.usableTargets(desired);
    const lines = this.usable;
    let loaded = await this.reload(console, targets, lines);
    if (loaded) this.accepted = lines;
    else if (JSON.stringify(lines) !== JSON.stringify(this.accepted)) {
      loaded = await this.reload(console, targets, this.accepted);
      if (loaded) this.rejected = lines;
    }
    const text = hostsText(targets, this.reads, loaded ? this.accepted : lines);
    this.last = { text, atMs: performance.now(), loaded };
    return loaded;
  }

  private get usable(): readonly DatabaseLine[] {
    return this.lines === null || this.lines === this.rejected ? this.accepted : this.lines;
  }

  private text(targets: Targets): string {
    return hostsText(this.usableTargets(targets), this.reads, this.usable);
  }

  private async reload(console: Console, targets: Targets, lines: readonly DatabaseLine[]): Promise<boolean> {
    const stamp = `quorate_${randomBytes(6).toString("hex")}`;
    this.stamp = stamp;
    try {
      await writeHosts(this.file, hostsText(targets, this.reads, lines) + markerLine(targets, lines, stamp));
    } catch (error) {
      const what = `could not write ${this.file}: ${errorMessage(error)}. Clients do not follow the leader`;
      this.problem = errorFinding("route_not_loaded", what, "run quorate pooler --check");
      return false;
    }
    const refusal = await tryCommand(console, "RELOAD");
    const loaded = (await console.query("SHOW DATABASES")).some((row) => row.name === MARKER && row.database === stamp);
    const partly = `PgBouncer follows the leader, but could not reload all of its configuration: ${refusal}`;
    if (!loaded) this.problem = notLoaded(this.file);
    else this.problem = refusal === null ? null : warningFinding("reload_failed", partly, "see PgBouncer's log");
    return loaded;
  }
}

export const notLoaded = (file: string): Finding =>
  errorFinding(
    "route_not_loaded",
    `PgBouncer has not loaded ${file}, so clients do not follow the leader`,
    "correct the configuration error that PgBouncer's log names, or add the missing %include",
  );
