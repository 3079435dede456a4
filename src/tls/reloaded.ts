import { explain } from "../platform/errors.js";
import type { TlsFiles } from "./files.js";
import type { Expected, TlsMaterial, TlsPaths, TlsProblem } from "./material.js";
import { expirySoon, readMaterial } from "./material.js";

/** Provides the current certificates of an endpoint, which change when the operator renews them. */
export interface TlsSource {
  current(): TlsMaterial;
  /** Registers a listener that is called after `current` has changed. */
  changed(listener: () => void): void;
}

/** A logger with pino's signature: fields first, then the message. */
export interface TlsLog {
  info(fields: object, sentence: string): void;
  warn(fields: object, sentence: string): void;
  error(fields: object, sentence: string): void;
}

export interface ReloadedOptions {
  readonly paths: TlsPaths;
  readonly expected: Omit<Expected, "nowMs">;
  readonly nowMs: () => number;
  readonly log: TlsLog;
  /** Defaults to reading from disk. */
  readonly files?: TlsFiles;
  /** The polling interval. Defaults to 10 s. */
  readonly everyMs?: number;
}

export type Opened =
  | { readonly kind: "opened"; readonly source: ReloadedMaterial }
  | { readonly kind: "refused"; readonly problems: readonly TlsProblem[] };

/** Polling is cheap for three small cached files, and no file watcher detects every way of replacing a file. */
const LOOK_MS = 10_000;
const REMIND_MS = 86_400_000;

/**
 * Reloads certificates when their files change. Existing connections are kept and new ones use the new certificates.
 * While the files are inconsistent, as during a renewal, the old certificates remain in use.
 */
export class ReloadedMaterial implements TlsSource {
  private readonly listeners: (() => void)[] = [];
  private readonly timer: NodeJS.Timeout;
  private trouble = "";
  private remindedMs = Number.NEGATIVE_INFINITY;
  private looking = false;

  private constructor(
    private readonly options: ReloadedOptions,
    private material: TlsMaterial,
  ) {
    this.remind();
    const again = (): void => {
      // An unexpected error is logged like any other and must not stop the sidecar.
      this.look().catch((error: unknown) => this.complain(explain(error)));
    };
    this.timer = setInterval(again, options.everyMs ?? LOOK_MS).unref();
  }

  static async open(options: ReloadedOptions): Promise<Opened> {
    const read = await readMaterial(options.paths, { ...options.expected, nowMs: options.nowMs() }, options.files);
    if (read.kind === "refused") return read;
    return { kind: "opened", source: new ReloadedMaterial(options, read.material) };
  }

  current(): TlsMaterial {
    return this.material;
  }

  changed(listener: () => void): void {
    this.listeners.push(listener);
  }

  close(): void {
    clearInterval(this.timer);
  }

  private async look(): Promise<void> {
    if (this.looking) return;
    this.looking = true;
    try {
      const { paths, expected, nowMs, files } = this.options;
      const read = await readMaterial(paths, { ...expected, nowMs: nowMs() }, files);
      if (read.kind === "refused") this.complain(read.problems.map(({ message }) => message).join("; "));
      else this.take(read.material);
      this.remind();
    } finally {
      this.looking = false;
    }
  }

  private take(read: TlsMaterial): void {
    this.trouble = "";
    const { ca, cert, key } = this.material;
    if (read.ca === ca && read.cert === cert && read.key === key) return;
    this.material = read;
    this.remindedMs = Number.NEGATIVE_INFINITY;
    const until = new Date(read.notAfterMs).toISOString();
    this.options.log.info(
      { mark: "tls_reloaded", until },
      `reloaded the TLS certificate for new connections, valid until ${until}`,
    );
    for (const listener of this.listeners) listener();
  }

  /** Logs each problem once, not on every poll. */
  private complain(trouble: string): void {
    if (trouble === this.trouble) return;
    this.trouble = trouble;
    this.options.log.warn(
      { mark: "tls_not_reloaded" },
      `could not reload the TLS certificate, so the old one remains in use: ${trouble}`,
    );
  }

  private remind(): void {
    const nowMs = this.options.nowMs();
    const soon = expirySoon(this.material.notAfterMs, nowMs);
    if (soon === null || nowMs - this.remindedMs < REMIND_MS) return;
    this.remindedMs = nowMs;
    const fields = { mark: "tls_expires", until: new Date(this.material.notAfterMs).toISOString() };
    const text =
      `TLS certificate ${this.options.paths.cert} ${soon}. Hint: renew the certificate; it is reloaded without a ` +
      "restart.";
    if (this.material.notAfterMs <= nowMs) this.options.log.error(fields, text);
    else this.options.log.warn(fields, text);
  }
}
