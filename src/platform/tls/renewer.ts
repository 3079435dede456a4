/** The holder's side of a renewal, in a sidecar or a pooler agent: docs/security/tls.md#certificate-renewal */
import { CHECK_TLS_SECRET, inKubernetes } from "../deployment.js";
import { errorMessage } from "../errors.js";
import { Periodic } from "../periodic.js";
import { uriOf } from "./identity.js";
import type { TlsMaterial } from "./material.js";
import type { ReleaseKeys } from "./release_keys.js";
import { latestDueMs, openSuccessor, type ReleaseRequest } from "./renewals.js";

export interface RenewerOptions {
  readonly cluster: string;
  readonly keys: ReleaseKeys;
  readonly current: () => TlsMaterial | null;
  /** Reads the TLS files again, with `keys`. */
  readonly reload: () => Promise<void>;
  /** The nodes to ask, in order. */
  readonly nodes: () => readonly string[];
  /** Returns the release key, or rejects with the reason. */
  readonly request: (node: string, request: ReleaseRequest, signal: AbortSignal) => Promise<string>;
  /** Called after each check. */
  readonly checked?: () => void;
}

export interface RenewalFailure {
  readonly text: string;
  readonly next: string;
}

const PAUSE_MIN_MS = 500;
const PAUSE_MAX_MS = 60_000;
/** Makes a failover, a restart or a small difference between clocks pass without a warning. */
const TOLERATED_FAILURES = 5;

const reissueHint = () =>
  inKubernetes() ? CHECK_TLS_SECRET : "run `quorate tls init --renew` and install the new files on all hosts";

export class CertificateRenewer {
  private readonly stopped = new AbortController();
  private readonly timer = new Periodic(() => this.check(), {
    pauseMs: () => this.pauseMs(),
    signal: this.stopped.signal,
  });
  private failures = 0;
  /** Null unless renewal has failed repeatedly. */
  failure: RenewalFailure | null = null;

  constructor(private readonly options: RenewerOptions) {}

  start(): this {
    this.timer.start();
    return this;
  }

  /** Checks now, because the certificate has changed. */
  wake(): void {
    void this.timer.wake();
  }

  stop(): void {
    this.stopped.abort();
  }

  /** Renews the certificate if a successor is due, and stores its key. Never rejects. */
  async check(): Promise<void> {
    const failed = (text: string, next: string) => (error: unknown) => ({
      text: `${text}: ${errorMessage(error)}`,
      next,
    });
    const notRenewed = await this.renew().catch(
      failed(
        "could not renew the TLS certificate",
        `check the clocks, and that another data member is running. If that does not help, ${reissueHint()}`,
      ),
    );
    const notStored = await this.options.keys
      .store()
      .catch(
        failed(
          "could not store the renewal of the TLS certificate, so a restart would return to an older one",
          "check the free disk space and the owner of the directory",
        ),
      );
    const failure = notRenewed ?? notStored ?? null;
    this.failures = failure === null ? 0 : this.failures + 1;
    this.failure = this.failures > TOLERATED_FAILURES ? failure : null;
    if (!this.stopped.signal.aborted) this.options.checked?.();
  }

  private async renew(): Promise<void> {
    const { cluster, keys, current, reload, nodes, request } = this.options;
    const { renewals, renewedMs = 0 } = current() ?? {};
    if (renewals === undefined) return;
    const dueMs = latestDueMs(renewals, Date.now());
    if (dueMs <= renewedMs) return;
    const reasons: string[] = [];
    for (const node of nodes()) {
      try {
        const wrapped = renewals.wrapped.get(uriOf(cluster, { kind: "node", node }));
        const key = await request(node, { dueMs, wrapped }, this.stopped.signal);
        if (openSuccessor(renewals, key)?.dueMs !== dueMs) throw new Error(`${node} has a certificate of another CA`);
        keys.receive(key);
      } catch (error) {
        reasons.push(errorMessage(error));
        continue;
      }
      await reload();
      if (current()?.renewedMs === dueMs) return;
      throw new Error("the next certificate could not be loaded with the current TLS files");
    }
    throw new Error(reasons.join("; ") || "no other data node is known");
  }

  /** Short-lived certificates need as many attempts as others. */
  private pauseMs(): number {
    const leftMs = (this.options.current()?.notAfterMs ?? Number.POSITIVE_INFINITY) - Date.now();
    return leftMs <= 0 ? PAUSE_MAX_MS : Math.min(PAUSE_MAX_MS, Math.max(PAUSE_MIN_MS, leftMs / 40));
  }
}
