import { EventEmitter } from "node:events";
import { letRewindFrom } from "../clone/rewind_job.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { majorOfData } from "../programs/fitting.js";
import { checkpoint } from "../replication/promote.js";
import { letSidecarIn } from "../server/door_of.js";
import { fence } from "../server/fence.js";
import type { Instance } from "../server/instance.js";
import { LogKeeper } from "../server/log_files.js";
import { placesOf } from "../server/start_options.js";
import { startAccepted } from "../trial/accepted_settings.js";
import { startHealthProbes } from "../watch/health_probes.js";
import { type InTurn, SettingsLook } from "../watch/settings_look.js";
import type { FoundInstance } from "./find_running.js";

/**
 * Starts Postgres and ends it, and knows the one that runs. Emits `gone` if it ends although the sidecar did not end it,
 * `over` when nothing holds any more that was known of the last one, and `heard` as the one that runs does.
 */
export class Lifetime extends EventEmitter<{ gone: [string]; over: []; heard: [boolean] }> {
  private running: Instance | null = null;
  private promoted = false;
  /** Aborted when the sidecar stops: from then on no Postgres is started or promoted. */
  readonly closing = new AbortController();
  private lettingIn: Promise<void> = Promise.resolve();
  private readonly options: LocalPostgresOptions;
  private readonly settings: SettingsLook;

  constructor(options: LocalPostgresOptions, inTurn: InTurn) {
    super();
    this.options = options;
    const ending = this.closing.signal;
    new LogKeeper({ ...options, logFile: placesOf(options.start.stateDir).logFile, ending });
    this.settings = new SettingsLook(options, { inTurn, ending, instance: () => this.running });
    if (options.health !== undefined)
      startHealthProbes({ ...options.health, warn: options.warn }, () => this.running, ending);
  }

  /** The Postgres that runs; null: none does, or it has just ended. */
  get instance(): Instance | null {
    return this.running;
  }

  /** @throws if none runs. */
  present(): Instance {
    if (this.running === null) throw new Error("Postgres is not running");
    return this.running;
  }

  /** True from the request for a promotion on: Postgres may be a primary, and is fenced before its next start. */
  get maybePrimary(): boolean {
    return this.promoted;
  }

  /** The Postgres that is to be promoted now. */
  forPromotion(): Instance {
    const instance = this.present();
    if (this.closing.signal.aborted) throw new Error("the sidecar is being stopped");
    this.promoted = true;
    return instance;
  }

  /** Settles when an adopted Postgres lets this sidecar in. Operations wait, so as not to take this reload for theirs. */
  get adopting(): Promise<void> {
    return this.lettingIn;
  }

  /** Goes on with a Postgres that an earlier sidecar started, as the core has decided. */
  adopt({ instance, facts }: FoundInstance): void {
    this.promoted = facts.as.kind === "primary";
    this.watch(instance);
    this.lettingIn = letSidecarIn(instance).catch((error: unknown) =>
      this.options.warn("the hba file of an earlier sidecar is still in force", error),
    );
    void this.settings.look();
  }

  async start(start = this.options.start): Promise<Instance> {
    if (this.closing.signal.aborted) throw new Error("the sidecar is being stopped");
    await this.options.fitPrograms?.(majorOfData(start.dataDir));
    const instance = await startAccepted(this.settings.accepted, start, this.options.warn, this.closing.signal);
    this.over();
    this.watch(instance);
    void this.settings.look();
    return instance;
  }

  private watch(instance: Instance): void {
    this.running = instance;
    this.emit("heard", true);
    instance.on("heard", (isHeard) => {
      if (this.running === instance) this.emit("heard", isHeard);
    });
    const gone = (reason: string) => {
      if (this.running !== instance) return;
      this.running = null;
      this.emit("gone", reason);
    };
    // A Postgres that was found may have ended before the core adopted it.
    if (instance.lost === null) instance.once("gone", gone);
    else gone(instance.lost);
  }

  /** Its programs may have been removed while it runs. */
  async couldStart(): Promise<boolean> {
    const { start, fitPrograms } = this.options;
    await fitPrograms?.(majorOfData(start.dataDir));
    return start.binaries.source !== "running";
  }

  /** A clean stop. Processes that outlast its deadline are killed. @throws if Postgres could not be started again. */
  async stop(): Promise<void> {
    if (!this.closing.signal.aborted && !(await this.couldStart()))
      throw new Error(
        `its Postgres goes on: the programs of ${this.options.start.binaries.binDir} are gone, and none could start it`,
      );
    await this.stopCleanly().catch((error: unknown) =>
      this.options.warn("Postgres did not stop cleanly, and is killed", error),
    );
    await this.fence();
  }

  /** Stops Postgres cleanly, so that it frees its shared memory: a killed one leaks it if its directory is renamed. */
  async stopCleanly(): Promise<void> {
    const { running } = this;
    this.running = null;
    if (running !== null && !this.promoted) await running.stop();
    await fence({ dataDir: this.options.start.dataDir });
    this.over();
  }

  async fence(): Promise<void> {
    const { running } = this;
    this.running = null;
    await (running?.fence() ?? fence({ dataDir: this.options.start.dataDir }));
    this.over();
  }

  private over(): void {
    this.promoted = false;
    this.emit("over");
  }

  /** On a standby this makes a restartpoint, so that the next start has little to replay. It restarts without one, too. */
  async checkpoint(): Promise<void> {
    const { start, warn } = this.options;
    if (this.promoted)
      return this.present().fresh(async (session) => {
        await checkpoint(session);
        await letRewindFrom(session, start.hba.replicationUser);
      });
    // The core hears now what would keep Postgres from starting again.
    await this.settings.accepted.settle(start, true);
    const failed = (error: unknown) => warn("Postgres restarts without a restartpoint before", error);
    await this.present().fresh(checkpoint).catch(failed);
  }

  /** Ends our sessions; Postgres runs on. */
  async leave(): Promise<void> {
    const { running } = this;
    this.running = null;
    await running?.leave();
  }
}
