import type { SettingsSeen } from "../../core/messages/postgres_facts.js";
import { explain, hasCode } from "../../platform/errors.js";
import { signal } from "../../platform/proc_table.js";
import { writeAutoConf } from "../data_directory/auto_conf.js";
import type { LocalPostgresOptions } from "../local_options.js";
import type { Instance } from "../server/instance.js";
import { inFile } from "../server/settings.js";
import { commandLineIn, startArguments, startedWith, writeSettingsFile } from "../server/settings_file.js";
import { namesToAsk, pendingAndHeld } from "../server/settings_waiting.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { oneRow } from "../session/runner.js";
import {
  IDENT_REFUSED,
  type IdentRefusedRow,
  SETTINGS_LOAD,
  SETTINGS_WAITING,
  type SettingsLoadRow,
  type SettingWaitingRow,
} from "../sql/configuration.js";
import { AcceptedSettings } from "../trial/accepted_settings.js";
import { identTrouble } from "../trial/troubles.js";

/** Short enough for an operator who reloads PostgreSQL and then checks the status. */
const LOOK_EVERY_MS = 2_000;
/** A removed library or a changed OS limit is detected only by validating again. */
const TRY_AGAIN_EVERY_MS = 300_000;

const UNDEFINED_FILE = "58P01";

/** Runs its argument while no operation is in progress, so that no operation mistakes this reload for its own. */
export type InTurn = (run: () => Promise<void>) => Promise<void>;

interface Running {
  readonly instance: () => Instance | null;
  readonly inTurn: InTurn;
  /** Aborted when the sidecar shuts down. */
  readonly ending: AbortSignal;
}

/**
 * Validates the settings, applies them to the running server, and reports pending restarts for `quorate status`. The
 * detailed queries run only after a start or a reload.
 */
export class SettingsLook {
  readonly accepted: AcceptedSettings;
  private looking = false;
  private last: { readonly instance: Instance; readonly loadedAt: string } | null = null;
  private told = "";
  private trouble = { text: "", sinceMs: 0, told: false };
  private triedMs = performance.now();

  constructor(
    private readonly options: LocalPostgresOptions,
    private readonly running: Running,
  ) {
    this.accepted = new AcceptedSettings(options.start, {
      tell: (all) => options.troubles("settings", all),
      warn: options.warn,
      mended: () => {
        const instance = running.instance();
        if (instance !== null) signal(instance.running.process, "SIGHUP");
      },
    });
    const timer = setInterval(() => void this.look(), LOOK_EVERY_MS);
    timer.unref();
    running.ending.addEventListener("abort", () => clearInterval(timer), { once: true });
  }

  /** Checks immediately, as for a server that has just started. */
  async look(): Promise<void> {
    const instance = this.running.instance();
    if (this.looking || instance === null) return;
    this.looking = true;
    try {
      await this.lookAt(instance);
      this.trouble = { text: "", sinceMs: 0, told: false };
    } catch (error) {
      if (this.running.instance() === instance) this.failed(explain(error), error);
    } finally {
      this.looking = false;
    }
  }

  /**
   * Logs only a persistent failure, and only once. A server that is exiting fails a check or two, and `Instance`
   * reports that.
   */
  private failed(text: string, error: unknown): void {
    if (text !== this.trouble.text) this.trouble = { text, sinceMs: performance.now(), told: false };
    if (this.trouble.told || performance.now() - this.trouble.sinceMs < LOOK_EVERY_MS) return;
    this.trouble.told = true;
    this.options.warn(`could not determine which settings are pending a restart: ${text}`, error);
  }

  private async lookAt(instance: Instance): Promise<void> {
    const again = performance.now() - this.triedMs > TRY_AGAIN_EVERY_MS;
    if (again) this.triedMs = performance.now();
    const { start: wanted, report, troubles } = this.options;
    const start = await this.accepted.settle(wanted, again);
    const { loaded_at: loadedAt } = await oneRow<SettingsLoadRow>(instance.observer, SETTINGS_LOAD);
    if (this.last?.instance === instance && this.last.loadedAt === loadedAt) return;
    // An administrator who reloads PostgreSQL expects the data directory's current postgresql.conf to apply.
    await this.running.inTurn(async () => {
      if (this.running.instance() === instance) await applySettings(instance, start);
    });
    const refused = await instance.observer.query<IdentRefusedRow>(IDENT_REFUSED).catch((error: unknown) => {
      // An adopted Debian cluster has no pg_ident.conf in its data directory, and needs none.
      if (hasCode(error, UNDEFINED_FILE)) return [];
      throw error;
    });
    troubles("ident", refused.slice(0, 1).map(identTrouble));
    const settings = await settingsOf(instance, start);
    if (this.running.instance() !== instance) return;
    this.last = { instance, loadedAt };
    const text = JSON.stringify(settings);
    if (text !== this.told) report({ kind: "settings_seen", settings });
    this.told = text;
  }
}

async function settingsOf(instance: Instance, start: SafeStartOptions): Promise<SettingsSeen> {
  const settings = {
    running: await startedWith(start.dataDir),
    wanted: await wantedNow(start),
    filed: inFile(start.userSettings),
    userSettings: start.userSettings ?? {},
  };
  const rows = await instance.observer.query<SettingWaitingRow>(SETTINGS_WAITING, [namesToAsk(settings)]);
  return { postmasterPid: instance.running.pid, version: start.binaries.version, ...pendingAndHeld(settings, rows) };
}

/** Returns the command line of the next start. */
async function wantedNow(start: SafeStartOptions): Promise<Map<string, string>> {
  return commandLineIn(` "${(await startArguments(start)).join('" "')}"`);
}

/** Applies changed settings, as far as a reload can. */
async function applySettings(instance: Instance, start: SafeStartOptions): Promise<void> {
  const changed = await writeSettingsFile(start);
  if (!changed) return;
  const ours = Object.keys(inFile(start.userSettings)).map((name) => [name, null] as const);
  await writeAutoConf(start.dataDir, Object.fromEntries(ours), start.user);
  await instance.session.query("SELECT pg_reload_conf()");
}
