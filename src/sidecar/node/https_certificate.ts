/** Loads and reloads `http.cert`: docs/security/tls.md#renewing-an-https-certificate */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import * as z from "zod";
import type { HttpConfig } from "../../config/cluster_config.js";
import type { Problem } from "../../core/messages/postgres_facts.js";
import type { Duties } from "../../platform/duties.js";
import { readIntactJsonFile, writeJsonFile } from "../../platform/json_file.js";
import { Periodic } from "../../platform/periodic.js";
import { withTimeout } from "../../platform/polling.js";
import type { OsUser } from "../../platform/process/os_user.js";
import type { TlsLog } from "../../platform/tls/certificate_reloader.js";
import { expiryCode, type Validity, validityOf } from "../../platform/tls/expiry.js";
import { describeUpcomingExpiry, parseCertificates } from "../../platform/tls/material.js";
import {
  readServerCertificate,
  type ServerCertificate,
  type ServerPaths,
} from "../../platform/tls/server_certificate.js";

const POLL_INTERVAL_MS = 10_000;
const FIRST_READ_MS = 5_000;
const COPY = z.object({ cert: z.string(), key: z.string() });

export interface HttpsCertificateOptions {
  readonly http: Pick<HttpConfig, "cert" | "key">;
  readonly stateDir: string;
  readonly user: OsUser;
  readonly duties: Duties;
  readonly log: TlsLog;
  readonly report: (problems: readonly Problem[]) => void;
}

/**
 * Invalid files are no reason to stop a database, nor to fail its health checks. The last valid certificate stays in
 * use, and a copy in the state directory preserves it for the next sidecar.
 */
export class HttpsCertificate {
  #current: ServerCertificate | null = null;
  private isCopied = false;
  private rejection: string | null = null;
  private timer: Periodic | null = null;
  private readonly copyPath: string;

  constructor(private readonly options: HttpsCertificateOptions) {
    this.copyPath = join(options.stateDir, "https_certificate.json");
  }

  get current(): ServerCertificate | null {
    return this.#current;
  }

  get validity(): Validity | undefined {
    return parseCertificates(this.#current?.cert ?? "").map(validityOf)[0];
  }

  async start(): Promise<void> {
    const {
      http: { cert, key },
      duties,
      log,
    } = this.options;
    try {
      if (cert === null) await rm(this.copyPath, { force: true });
      else this.#current = await readIntactJsonFile(this.copyPath, COPY);
    } catch (err) {
      log.warn({ err }, "could not access the copy of the previous HTTPS certificate");
    }
    if (cert === null || key === null) return;
    this.isCopied = this.#current !== null;
    const schedule = { intervalMs: POLL_INTERVAL_MS, duty: duties.add("https_certificate") };
    this.timer = new Periodic(() => this.reload({ cert, key }), schedule).start();
    await withTimeout(this.timer.run(), FIRST_READ_MS, () => this.options.report(this.problems()));
  }

  close(): void {
    void this.timer?.stop();
  }

  private async reload(paths: ServerPaths): Promise<void> {
    const { log, report, user } = this.options;
    const read = await readServerCertificate(paths, Date.now());
    if ("code" in read) {
      if (read.message !== this.rejection)
        log.warn({ mark: "https_not_loaded" }, `could not load the HTTPS certificate: ${read.message}`);
    } else if (read.cert !== this.#current?.cert || read.key !== this.#current.key) {
      [this.#current, this.isCopied] = [read, false];
      log.info({ mark: "https_loaded" }, `loaded the HTTPS certificate ${paths.cert}`);
    }
    this.rejection = "code" in read ? read.message : null;
    report(this.problems());
    if (this.isCopied || this.#current === null) return;
    await writeJsonFile(this.copyPath, this.#current, { user, checksum: true });
    this.isCopied = true;
  }

  private problems(): Problem[] {
    const { validity, rejection } = this;
    const next = rejection ?? "replace the files in http.cert and http.key, which are reloaded automatically";
    if (validity === undefined)
      return [{ code: "https_unavailable", text: "could not load http.cert, so health checks over HTTPS fail", next }];
    const code = expiryCode(validity, Date.now());
    if (code !== null)
      return [{ code, text: `the HTTPS certificate ${describeUpcomingExpiry(validity.notAfterMs, Date.now())}`, next }];
    const text = "could not reload http.cert, so the previous HTTPS certificate remains in use";
    return rejection === null ? [] : [{ code: "certificate_renewal_due", text, next }];
  }
}
