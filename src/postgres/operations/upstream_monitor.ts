import type { NodeId } from "../../core/ruleset/ruleset.js";
import { errorMessage } from "../../platform/errors.js";
import { hostResolver } from "../../platform/host_resolver.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { DNS_HINT, isHostName, preferDns, resolutionOf, type ServerAddress } from "../session/server_address.js";

/**
 * After this long without streaming, a follower tries a different address. The core allows a clone after 15 s at the
 * earliest.
 */
const ADDRESS_FALLBACK_MS = 4_000;

interface UpstreamMonitorOptions {
  readonly nowMs: () => number;
  readonly reportProblems: LocalPostgresOptions["reportProblems"];
  /** The leader that PostgreSQL is configured to follow, or null. Each reconfiguration yields a new object. */
  readonly followed: () => { readonly leader: NodeId } | null;
  /** A node's currently known address. */
  readonly addressOf: (node: NodeId) => ServerAddress | null;
  /** Reconfigures PostgreSQL to reach its leader at this address. */
  readonly redirect: (leader: NodeId, address: ServerAddress) => void;
  /** Rejects if the name cannot be resolved. */
  readonly resolve?: (host: string) => Promise<unknown>;
}

/**
 * Monitors whether a follower is streaming from its leader. If not, its address may be stale or unusable for
 * PostgreSQL, so the follower falls back to the host name.
 */
export class UpstreamMonitor {
  private stalled: { readonly followed: object; readonly sinceMs: number } | null = null;
  private isResolving = false;

  constructor(private readonly options: UpstreamMonitorOptions) {}

  /** Called with each observation of a standby. */
  observe(streaming: boolean): void {
    const { nowMs, addressOf, redirect, reportProblems } = this.options;
    const followed = streaming ? null : this.options.followed();
    if (followed === null) {
      if (this.stalled !== null) reportProblems("names", []);
      this.stalled = null;
      return;
    }
    if (this.stalled?.followed !== followed) this.stalled = { followed, sinceMs: nowMs() };
    if (nowMs() - this.stalled.sinceMs < ADDRESS_FALLBACK_MS) return;
    this.stalled = { followed, sinceMs: nowMs() };
    const address = addressOf(followed.leader);
    if (address === null) return;
    // PostgreSQL reconnects only if this changes its settings.
    redirect(followed.leader, preferDns(address));
    if (resolutionOf(address).kind !== "sidecar" && isHostName(address.host))
      void this.checkResolution(followed.leader, address.host);
  }

  private async checkResolution(leader: NodeId, host: string): Promise<void> {
    if (this.isResolving) return;
    this.isResolving = true;
    const { resolve = (name: string) => hostResolver.resolve(name), reportProblems } = this.options;
    const failure = await resolve(host).then(() => null, errorMessage);
    this.isResolving = false;
    if (this.stalled === null) return;
    const text = `could not connect to leader ${leader}: could not resolve host name ${host} (${failure})`;
    reportProblems("names", failure === null ? [] : [{ code: "name_unresolved", text, next: DNS_HINT }]);
  }
}
