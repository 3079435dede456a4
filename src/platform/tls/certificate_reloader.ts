import { withHint } from "../../core/failure.js";
import type { Duty } from "../duties.js";
import { errorMessage } from "../errors.js";
import { Periodic } from "../periodic.js";
import { describeExpiryOf } from "./expiry.js";
import type { TlsFiles } from "./files.js";
import type { ExpectedIdentity, TlsMaterial, TlsPaths, TlsProblem } from "./material.js";
import { readMaterial } from "./material.js";
import { ReleaseKeys } from "./release_keys.js";

/** Provides the current certificates of an endpoint, which change when they are renewed. */
export interface TlsSource {
  current(): TlsMaterial;
  /** Registers a listener that is called after `current` has changed. */
  changed(listener: () => void): void;
}

/** A logger with pino's signature: fields first, then the message. */
export interface TlsLog {
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
}

export interface CertificateReloaderOptions {
  readonly paths: TlsPaths;
  readonly expected: Pick<ExpectedIdentity, "cluster" | "node">;
  /** The files that store the key of a renewed certificate. */
  readonly releaseKeyPaths?: readonly string[];
  readonly nowMs: () => number;
  readonly log: TlsLog;
  /** Defaults to reading from disk. */
  readonly files?: TlsFiles;
  readonly duty?: Duty | undefined;
  /** The polling interval. Defaults to 10 s. */
  readonly everyMs?: number;
}

export type OpenResult =
  | { readonly kind: "opened"; readonly source: CertificateReloader }
  | { readonly kind: "refused"; readonly problems: readonly TlsProblem[] };

/** Polling is cheap for three small cached files, and no file watcher detects every way of replacing a file. */
const POLL_INTERVAL_MS = 10_000;
const EXPIRY_WARNING_INTERVAL_MS = 86_400_000;

/**
 * Reloads certificates when their files change. Existing connections are kept and new ones use the new certificates.
 * While the files are inconsistent, as during a renewal, the old certificates remain in use.
 */
export class CertificateReloader implements TlsSource {
  private readonly listeners: (() => void)[] = [];
  private readonly timer: Periodic;
  private problem = "";
  private lastExpiryWarningMs = Number.NEGATIVE_INFINITY;

  private constructor(
    private readonly options: CertificateReloaderOptions,
    private material: TlsMaterial,
    readonly releaseKeys: ReleaseKeys,
  ) {
    this.warnOfExpiry();
    this.timer = new Periodic(() => this.reload(), {
      intervalMs: options.everyMs ?? POLL_INTERVAL_MS,
      duty: options.duty,
      // An unexpected error is logged like any other and must not stop the sidecar.
      onError: (error) => this.warnOnce(errorMessage(error)),
    }).start();
  }

  static async open(options: CertificateReloaderOptions): Promise<OpenResult> {
    const releaseKeys = new ReleaseKeys(options.releaseKeyPaths ?? []);
    const expected = { ...options.expected, nowMs: options.nowMs(), releaseKeys };
    const read = await readMaterial(options.paths, expected, options.files);
    if (read.kind === "refused") return read;
    return { kind: "opened", source: new CertificateReloader(options, read.material, releaseKeys) };
  }

  current(): TlsMaterial {
    return this.material;
  }

  changed(listener: () => void): void {
    this.listeners.push(listener);
  }

  /** Why the current files were not loaded; null if they were. */
  get rejection(): string | null {
    return this.problem === "" ? null : this.problem;
  }

  reloadNow(): Promise<void> {
    return this.timer.wake();
  }

  close(): void {
    void this.timer.stop();
  }

  private async reload(): Promise<void> {
    const { paths, expected, nowMs, files } = this.options;
    const read = await readMaterial(paths, { ...expected, nowMs: nowMs(), releaseKeys: this.releaseKeys }, files);
    if (read.kind === "refused") this.warnOnce(read.problems.map(({ message }) => message).join("; "));
    else this.apply(read.material);
    this.warnOfExpiry();
  }

  private apply(read: TlsMaterial): void {
    this.problem = "";
    const { ca, cert, key } = this.material;
    if (read.ca === ca && read.cert === cert && read.key === key) return;
    this.material = read;
    this.lastExpiryWarningMs = Number.NEGATIVE_INFINITY;
    const until = new Date(read.notAfterMs).toISOString();
    this.options.log.info(
      { mark: "tls_reloaded", until },
      `reloaded the TLS certificate for new connections, valid until ${until}`,
    );
    for (const listener of this.listeners) listener();
  }

  /** Logs each problem once, not on every poll. */
  private warnOnce(problem: string): void {
    if (problem === this.problem) return;
    this.problem = problem;
    this.options.log.warn(
      { mark: "tls_not_reloaded" },
      `could not reload the TLS certificate, so the old one remains in use: ${problem}`,
    );
  }

  private warnOfExpiry(): void {
    const nowMs = this.options.nowMs();
    const expiry = describeExpiryOf(this.material, nowMs);
    if (expiry === null || nowMs - this.lastExpiryWarningMs < EXPIRY_WARNING_INTERVAL_MS) return;
    this.lastExpiryWarningMs = nowMs;
    const fields = { mark: "tls_expires", until: new Date(this.material.notAfterMs).toISOString() };
    const text = withHint(
      `TLS certificate ${this.options.paths.cert} ${expiry}`,
      "renew the certificate; it is reloaded without a restart",
    );
    if (this.material.notAfterMs <= nowMs) this.options.log.error(fields, text);
    else this.options.log.warn(fields, text);
  }
}
