/** One node's copy of the newest decided version: fetches it from other members, caches it and applies it. */

import { withHint } from "../../../core/failure.js";
import { lookUp } from "../../../core/lookup.js";
import type { SettingsStamp, SettingsStatus, SettingsVersion } from "../../../core/messages/cluster_settings.js";
import type { Problem } from "../../../core/messages/postgres_facts.js";
import type { NodeId } from "../../../core/ruleset/ruleset.js";
import type { State } from "../../../core/state/state.js";
import { isNewer, stampOf } from "../../../core/view/cluster_settings.js";
import { isProvenMember } from "../../../core/view/membership.js";
import { isFresh } from "../../../core/view/peers.js";
import { type Done, PATIENCE_MS, RETRY_MS, type SettingsPorts } from "./ports.js";

/** An operation that runs once at a time, and pauses after a failure. */
class Task {
  /** Why the last attempt failed. */
  failure: string | null = null;
  private notBeforeMs = 0;

  constructor(
    private readonly nowMs: () => number,
    private readonly ended: () => void,
  ) {}

  run<T>(start: (done: Done<T>) => void, succeeded: (value: T) => void): void {
    if (this.nowMs() < this.notBeforeMs) return;
    this.notBeforeMs = Number.POSITIVE_INFINITY;
    start((outcome) => {
      this.failure = outcome.ok ? null : outcome.reason;
      this.notBeforeMs = outcome.ok ? 0 : this.nowMs() + RETRY_MS;
      if (outcome.ok) succeeded(outcome.value);
      this.ended();
    });
  }
}

export class Replica {
  /** Only ever replaced by a newer version. */
  decided: SettingsVersion | null;
  /** When this process received `decided`. */
  receivedMs: number;
  private saved: SettingsVersion | null;
  private applied: SettingsVersion | null = null;
  private readonly fetching: Task;
  private readonly saving: Task;
  private readonly applying: Task;
  private fetches = 0;
  private driftSinceMs: number | null = null;

  constructor(
    private readonly ports: SettingsPorts,
    cached: SettingsVersion | null,
    advance: () => void,
  ) {
    this.decided = cached;
    this.saved = cached;
    this.receivedMs = ports.nowMs();
    this.fetching = new Task(ports.nowMs, advance);
    this.saving = new Task(ports.nowMs, advance);
    this.applying = new Task(ports.nowMs, advance);
  }

  get stamp(): SettingsStamp | null {
    return stampOf(this.decided);
  }

  get status(): SettingsStatus {
    return { decided: this.stamp, applied: this.applied?.version ?? 0 };
  }

  /** `entry` must be decided. */
  receive(entry: SettingsVersion): void {
    const before = this.decided;
    if (!isNewer(stampOf(entry), this.stamp)) return;
    this.decided = entry;
    this.receivedMs = this.ports.nowMs();
    if (before === null || entry.term === before.term || entry.version > before.version) return;
    this.ports.log({
      level: "warn",
      mark: "settings_superseded",
      text: withHint(
        `version ${before.version} of the cluster-wide settings was lost in a forced promotion or a restore, and ` +
          `is replaced by version ${entry.version}`,
        "check with quorate config show that no revoked hba line is back",
      ),
      data: { version: entry.version, lost: before.version },
    });
  }

  /** The reachable members that have a newer version. */
  sources(state: State): NodeId[] {
    const { durable, volatile } = state;
    const { stamp } = this;
    return Object.values(volatile.peers).flatMap((peer) => {
      if (!isNewer(peer.status?.clusterSettings?.decided ?? null, stamp) || !isFresh(state, peer)) return [];
      const { status } = peer;
      const isTrusted = isProvenMember(state, status) || volatile.following?.leader === peer.id;
      const system = durable.systemIdentifier ?? status.systemIdentifier;
      return isTrusted && system === (status.systemIdentifier ?? system) ? [peer.id] : [];
    });
  }

  advance(state: State): void {
    // An unmanaged server is left untouched.
    if (state.volatile.postgres.data === "unmanaged") return;
    const sources = this.sources(state);
    if (sources.length > 0) this.fetch(sources);
    const { decided, ports } = this;
    if (decided === null) return;
    if (this.saved !== decided)
      this.saving.run<void>(
        (done) => ports.save(decided, done),
        () => {
          this.saved = decided;
        },
      );
    // A restart must not return to older hba rules, but a full disk must not keep them in effect either.
    if (this.isApplied || (this.saved !== decided && this.saving.failure === null)) return;
    this.applying.run<void>(
      (done) => ports.apply(decided, done),
      () => {
        this.applied = decided;
        const { version } = decided;
        const text = `applied version ${version} of the cluster-wide settings`;
        ports.log({ level: "info", mark: "settings_applied", text, data: { version } });
      },
    );
  }

  /** A confirmation does not change the document. */
  private get isApplied(): boolean {
    return this.applied?.term === this.decided?.term && this.applied?.version === this.decided?.version;
  }

  private fetch(sources: readonly NodeId[]): void {
    this.fetching.run<SettingsVersion>(
      (done) => {
        // Take turns, since one source may fail permanently.
        const source = sources[this.fetches++ % sources.length] as NodeId;
        this.ports.fetch(source, (outcome) => {
          const entry = outcome.ok ? outcome.value : null;
          if (entry !== null && isNewer(stampOf(entry), this.stamp)) done({ ok: true, value: entry });
          else done({ ok: false, reason: `${source}: ${outcome.ok ? "no newer version" : outcome.reason}` });
        });
      },
      (entry) => this.receive(entry),
    );
  }

  problems(state: State): Problem[] {
    const nowMs = this.ports.nowMs();
    const drift = this.drift(state);
    this.driftSinceMs = drift === null ? null : (this.driftSinceMs ?? nowMs);
    const problems = drift !== null && nowMs - (this.driftSinceMs ?? nowMs) >= PATIENCE_MS ? [drift] : [];
    if (this.saving.failure !== null)
      problems.push({
        code: "settings_not_cached",
        text: `could not cache the cluster-wide settings, so a restart would use older ones: ${this.saving.failure}`,
        next: "check the free space and permissions of data_dir",
      });
    return problems;
  }

  private drift(state: State): Problem | null {
    const behind = (what: string, failure: string | null): Problem => ({
      code: "settings_behind",
      text: `could not ${what} of the cluster-wide settings: ${failure ?? "the operation has not finished"}`,
      next: "fix the cause; the sidecar keeps retrying",
    });
    if (!this.isApplied) return behind(`apply version ${this.decided?.version}`, this.applying.failure);
    if (this.sources(state).length > 0) return behind("fetch the newest version", this.fetching.failure);
    const { peers, following } = state.volatile;
    const leader = following === null ? undefined : lookUp(peers, following.leader);
    if (!isFresh(state, leader) || !isNewer(this.stamp, leader.status.clusterSettings?.decided ?? null)) return null;
    return {
      code: "settings_ahead",
      text: `the leader lacks version ${this.decided?.version} of the cluster-wide settings, which this node uses`,
      next: "upgrade Quorate on the leader, or review quorate config show and store a new version",
    };
  }
}
