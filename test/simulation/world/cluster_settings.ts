/** Runs the real store of cluster-wide settings on each data node, with a simulated table, cache and network. */
import type { ChangeSettingsRequest, SettingsVersion } from "../../../src/core/messages/cluster_settings.js";
import { sameStamp, stampOf } from "../../../src/core/view/cluster_settings.js";
import type { Done, Outcome, SettingsPorts } from "../../../src/sidecar/event_loop/cluster_settings/ports.js";
import { SettingsStore } from "../../../src/sidecar/event_loop/cluster_settings/store.js";
import type { Loop } from "../../../src/sidecar/event_loop/loop.js";
import { logEventText } from "../../traces/log_event_text.js";
import { SettingsLedger } from "../checks/cluster_settings.js";
import type { Action } from "../schedule/action.js";
import type { Machine } from "./machine.js";
import type { Rng } from "./prng.js";
import { holds, lsnOf, type Tip } from "./wal.js";
import type { World } from "./world.js";

type SettingsAction = Extract<Action, { kind: "settings" }>;

const FILE_DOCUMENT = { settings: { id: "file" }, hba: null, ident: null };
const ok = <T>(value: T): Outcome<T> => ({ ok: true, value });
const failed = (reason: string) => ({ ok: false, reason }) as const;

interface Sidecar {
  readonly loop: Loop;
  readonly store: SettingsStore;
  applied: SettingsVersion | null;
  crash: { steps: number; readonly what: SettingsAction["crash"] } | null;
}

export class ClusterSettings {
  enabled = false;
  readonly ledger: SettingsLedger;
  private readonly rng: Rng;
  private readonly sidecars = new Map<Machine, Sidecar>();
  /** The rows in all WALs, in the order of writing. Null drops the table. */
  private readonly rows: { readonly tip: Tip; readonly entry: SettingsVersion | null }[] = [];
  /** By incarnation. */
  private readonly caches = new Map<string, SettingsVersion | "damaged">();
  private requests = 0;

  constructor(private readonly world: World) {
    this.rng = world.rng("cluster settings");
    this.ledger = new SettingsLedger(world);
  }

  afterEvent(machine: Machine): void {
    const { loop } = machine;
    if (!this.enabled || machine.witness || loop === null) return;
    if (this.sidecarOf(machine) === undefined) {
      const cache = this.caches.get(machine.durable().incarnation) ?? null;
      if (cache === "damaged") this.ledger.excuse(machine);
      const cached = cache === "damaged" ? null : cache;
      this.ledger.applied(machine, cached?.version ?? 0);
      const store = new SettingsStore(this.portsOf(machine, loop), cached);
      this.sidecars.set(machine, { loop, store, applied: null, crash: null });
    }
    this.sidecarOf(machine)?.store.advance();
  }

  /** Cancels the scheduled crashes whose step has not been reached. */
  cancelCrashes(): void {
    for (const sidecar of this.sidecars.values()) sidecar.crash = null;
  }

  perform(machine: Machine, { what, confirmWithinMs, crash, step = 0 }: SettingsAction): void {
    const { world } = this;
    const sidecar = this.sidecarOf(machine);
    if (sidecar === undefined) return;
    if (what === "damage_cache") return void this.caches.set(machine.durable().incarnation, "damaged");
    if (what === "drop_table") {
      if (machine.postgres.primary === null) return;
      this.ledger.lossy = true;
      world.log(`${machine.id} drops the settings table`);
      return this.insert(machine, null, () => {});
    }
    if (crash !== undefined) sidecar.crash = { steps: step, what: crash };
    const version = sidecar.store.decided?.version ?? 0;
    const id = String(++this.requests);
    const settings: Record<string, string> = { id, base: String(version) };
    if (what === "invalid") settings.invalid = machine.id;
    const change = { baseVersion: version, document: { ...FILE_DOCUMENT, settings }, reason: "", dryRun: false };
    const request: ChangeSettingsRequest =
      what === "confirm"
        ? { kind: "confirm", version, author: "operator" }
        : { kind: "change", ...change, author: "operator", confirmWithinMs: confirmWithinMs ?? null };
    machine.whenAwake(() => {
      world.log(`${machine.id} receives settings request ${id}: ${what} of version ${version}`);
      sidecar.store.change(request, (result) => {
        if (machine.loop !== sidecar.loop) return;
        const outcome = result.kind === "refused" ? result.code : result.kind;
        world.log(`${machine.id} responds to settings request ${id}: ${outcome}`);
        world.mark(`settings request ${outcome}`);
        this.checkDecided(machine);
        this.ledger.answered(what === "confirm" ? null : id, result);
      });
    });
  }

  newestRow({ postgres }: Machine, upTo = postgres.flushed): SettingsVersion | null {
    return this.rows.filter(({ tip }) => holds(upTo, tip)).at(-1)?.entry ?? null;
  }

  hasApplied(machine: Machine, entry: SettingsVersion | null): boolean {
    const sidecar = this.sidecarOf(machine);
    return sidecar?.store.decided === entry && sidecar.applied?.document === entry?.document;
  }

  private sidecarOf(machine: Machine): Sidecar | undefined {
    const sidecar = this.sidecars.get(machine);
    return sidecar?.loop === machine.loop ? sidecar : undefined;
  }

  private checkDecided(machine: Machine): void {
    const entry = this.sidecarOf(machine)?.store.decided;
    const row = () => this.rows.find((r) => r.entry === entry && holds(machine.postgres.flushed, r.tip))?.tip;
    if (entry != null) this.ledger.used(machine, entry, row);
  }

  private insert({ postgres }: Machine, entry: SettingsVersion | null, flushed: (tip: Tip) => void): void {
    postgres.insert(0, null, flushed);
    this.rows.push({ tip: postgres.pending as Tip, entry });
  }

  /** Returns whether the sidecar is still running after this step of its store. */
  private survives(machine: Machine, loop: Loop): boolean {
    const sidecar = this.sidecarOf(machine);
    if (sidecar?.loop !== loop) return false;
    this.checkDecided(machine);
    const { crash } = sidecar;
    if (crash === null || crash.steps-- > 0) return true;
    sidecar.crash = null;
    this.world.mark("settings crash");
    const forUs = this.rng.between(1_000, 4_000 * this.world.config.detectMs);
    if (crash.what === "postgres") machine.postgres.killPostmaster();
    else if (crash.what === "sidecar") machine.crashSidecar(forUs);
    else machine.crashMachine(forUs);
    return crash.what === "postgres";
  }

  private portsOf(machine: Machine, loop: Loop): SettingsPorts {
    const { world, rng } = this;
    const { postgres } = machine;
    /** Starts `work` after a short delay, even if the sidecar has died since. It fails if it does not finish in time. */
    const run = <T>(done: Done<T>, work: (finish: Done<T>) => void): void => {
      if (!this.survives(machine, loop)) return;
      let finished = false;
      const finish: Done<T> = (outcome) => {
        if (finished) return;
        finished = true;
        timeout.run = null;
        world.after(rng.below(2_000), () => machine.whenAwake(() => this.survives(machine, loop) && done(outcome)));
      };
      const timeout = world.after(5_000_000, () => finish(failed("timed out")));
      const fails = !world.network.faultsDisabled && rng.chance(world.config.operationFails);
      world.after(machine.slow(rng.below(5_000)), () => (fails ? finish(failed("injected")) : work(finish)));
    };
    const onPrimary = <T>(done: Done<T>, work: (finish: Done<T>) => void) =>
      run(done, (finish) =>
        postgres.primary === null ? finish(failed("not a primary")) : postgres.wait(0, () => work(finish)),
      );
    const call = <T>(id: string, done: Done<T>, answer: (sidecar: Sidecar) => T) =>
      run(done, (finish) => {
        const peer = world.machineById(id) as Machine;
        const sidecar = this.sidecarOf(peer);
        const isReachable = world.network.bothWays(machine.index, peer.index, "sidecars") && !peer.isSidecarPaused;
        finish(
          sidecar !== undefined && (peer === machine || isReachable) ? ok(answer(sidecar)) : failed("unreachable"),
        );
      });
    return {
      state: () => loop.state,
      nowMs: () => machine.nowMs(),
      // Wall clocks differ by minutes. In odd seeds n1's is the most advanced.
      unixMs: () => Math.floor(world.nowUs / 1000) + 600_000 * (10 + (-1) ** world.config.seed * machine.index),
      readTable: (_, done) =>
        onPrimary(done, (finish) =>
          finish(ok({ newest: this.newestRow(machine), lsn: BigInt(lsnOf(postgres.flushed as Tip)) })),
        ),
      append: (_, entry, after, done) =>
        onPrimary(done, (finish) => {
          if (!sameStamp(stampOf(this.newestRow(machine, postgres.pending)), after))
            return finish(ok({ rejected: "changed" }));
          world.log(`${machine.id} postgres writes settings version ${entry.version}`);
          this.insert(machine, entry, (tip) => finish(ok({ lsn: BigInt(lsnOf(tip)) })));
        }),
      fetch: (peer, done) => call(peer, done, ({ store }) => store.decided),
      validate: (node, { settings }, done) =>
        call(node, done, () => {
          const refusals = settings.invalid === node ? [{ setting: "invalid", code: "invalid", message: "" }] : [];
          return { node, refusals, needsRestart: [], overridden: [], lockedOut: [] };
        }),
      ...this.localPortsOf(machine, loop, run),
    };
  }

  private localPortsOf(
    machine: Machine,
    loop: Loop,
    run: (done: Done<void>, work: (finish: Done<void>) => void) => void,
  ): Pick<SettingsPorts, "save" | "apply" | "fileDocument" | "report" | "log"> {
    const { world, ledger } = this;
    const { incarnation } = loop.state.durable;
    let saveFailed = false;
    return {
      save: (entry, done) =>
        run(
          (outcome) => {
            saveFailed = !outcome.ok;
            done(outcome);
          },
          (finish) =>
            world.after(Math.max(0, machine.diskHangsUntilUs - world.nowUs), () => {
              if (machine.loop === loop) this.caches.set(incarnation, entry);
              finish(ok(undefined));
            }),
        ),
      apply: (entry, done) => {
        const isExcused = saveFailed;
        run(done, (finish) => {
          const sidecar = this.sidecarOf(machine);
          if (sidecar?.loop !== loop) return;
          sidecar.applied = entry;
          ledger.applied(machine, entry.version);
          if (isExcused) ledger.excuse(machine);
          finish(ok(undefined));
        });
      },
      fileDocument: () => FILE_DOCUMENT,
      report: (status) => {
        if (machine.loop !== loop) return;
        this.checkDecided(machine);
        machine.deliver({ kind: "postgres", report: { kind: "cluster_settings_observed", status } });
      },
      log: (event) => {
        if (machine.loop !== loop) return;
        world.mark(`note ${event.mark}`);
        world.log(`${machine.id}: ${logEventText({ kind: "note", ...event })}`);
      },
    };
  }
}
