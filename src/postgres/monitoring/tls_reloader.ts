import type { LocalPostgresOptions } from "../local_options.js";
import type { Instance } from "../server/instance.js";
import type { SafeStartOptions } from "../server/start_options.js";
import type { AcceptedSettings } from "../validation/accepted_settings.js";
import { applySettings } from "./apply_settings.js";
import type { ServerAccess } from "./server_access.js";

/**
 * PostgreSQL reads its TLS files only at a start or a reload. The first check of a server also reloads it, because
 * the files may have changed while no sidecar was running.
 */
export class TlsReloader {
  private tlsLoaded: { readonly instance: Instance; readonly files: string | null } | null = null;

  constructor(
    private readonly options: Pick<LocalPostgresOptions, "onTlsReloaded">,
    private readonly running: ServerAccess,
    private readonly accepted: Pick<AcceptedSettings, "tlsFiles">,
  ) {}

  /** Call it after a validation. Calls must not overlap. */
  async reloadIfChanged(instance: Instance, start: SafeStartOptions): Promise<void> {
    const files = this.accepted.tlsFiles;
    const loaded = this.tlsLoaded?.instance === instance ? this.tlsLoaded : null;
    if (files !== null && files !== loaded?.files)
      await this.running.serialized(async () => {
        if (this.running.instance() !== instance) return;
        // The generated file may still name the copies, from when these files were rejected.
        if (!(await applySettings(instance, start))) await instance.session.query("SELECT pg_reload_conf()");
        if (loaded !== null) this.options.onTlsReloaded?.();
      });
    this.tlsLoaded = { instance, files };
  }
}
