/** Gives PgBouncer the agent's current certificate for its own clients: docs/connecting/pgbouncer.md#clients-on-other-hosts */
import { createPrivateKey } from "node:crypto";
import { join } from "node:path";
import { POOLER_CERTIFICATE_FILE } from "../../../config/pgbouncer_file.js";
import { OWN_USER, writeFileDurably } from "../../../platform/durable_files.js";
import { errorMessage } from "../../../platform/errors.js";
import { readIfExists } from "../../../platform/exists.js";
import { parseCertificates, SERVER_AUTH, type TlsMaterial } from "../../../platform/tls/material.js";

export class ServerCertificateFile {
  private written: string | null = null;
  private failure: string | null = null;

  /** @param stateDirectory systemd's `STATE_DIRECTORY`. Without it, no file is written. */
  constructor(
    private readonly stateDirectory: string | undefined,
    private readonly warn: (line: string) => void,
  ) {}

  /** Never rejects. The agent's monitor reloads PgBouncer when the file changes. */
  async update(tls: Pick<TlsMaterial, "cert" | "key"> | null): Promise<void> {
    const [directory] = this.stateDirectory?.split(":") ?? [];
    if (!directory || tls === null || tls.cert === this.written) return;
    const path = join(directory, POOLER_CERTIFICATE_FILE);
    try {
      if (parseCertificates(tls.cert)[0]?.keyUsage?.includes(SERVER_AUTH) === true) {
        const text = `${tls.cert.trimEnd()}\n${createPrivateKey(tls.key).export({ type: "pkcs8", format: "pem" })}`;
        if ((await readIfExists(path)) !== text)
          await writeFileDurably({ path, content: text, user: OWN_USER, sync: "file" });
      }
      [this.written, this.failure] = [tls.cert, null];
    } catch (error) {
      const failure = `could not write ${path}, so PgBouncer keeps its previous certificate; retrying: ${errorMessage(error)}`;
      if (failure !== this.failure) this.warn(failure);
      this.failure = failure;
    }
  }
}
