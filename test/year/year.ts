import { setTimeout as delay } from "node:timers/promises";
import { expectReplayed } from "../pg/cluster/records.js";
import type { Aftermath, Scene } from "./act.js";
import type { YearCluster } from "./cluster.js";
import { messageOf, within } from "./deadline.js";
import type { Entry } from "./entry.js";
import { failOver } from "./failovers.js";
import { createYearCluster, found } from "./founding.js";
import { keepPostgresLogs } from "./kept_logs.js";
import { YearLoad } from "./load.js";
import { PlainFailovers } from "./plain.js";
import type { Planned } from "./schedule.js";
import { Undos } from "./undos.js";

const ACT_MAX_MS = 240_000;
/** `status` must report a problem caused by a scenario within this time. */
const NAMED_MS = 20_000;
/** The leader checks the prerequisites of the next failover only periodically. */
const NOTICED_MS = 6_000;

interface Stage {
  readonly cluster: YearCluster;
  readonly load: YearLoad;
}

/** Runs scenarios one after another on a cluster under load. A cluster that does not recover is replaced. */
export class Year {
  readonly plain = new PlainFailovers();
  #stage: Stage | null = null;
  #interrupted = false;

  /** Bootstraps a cluster, and measures the baseline failovers. */
  async begin(): Promise<void> {
    const { cluster, load } = await this.#stageOfNow();
    await this.plain.measure(cluster, load);
  }

  async live({ act, blow, rng }: Planned): Promise<Entry> {
    const stage = await this.#stageOfNow();
    const entry: Entry = {
      act,
      blow,
      skipped: null,
      actMs: null,
      said: null,
      failoverMs: null,
      backMs: null,
      faults: [],
    };
    const skipped = (await act.lacks?.(stage.cluster)) ?? null;
    if (skipped !== null) return { ...entry, skipped };
    const undos = new Undos();
    const scene: Scene = { ...stage, rng, later: (undo) => undos.add(undo) };
    try {
      const aftermath = await this.#play(stage, act.play(scene), entry);
      await this.#failOverAfter(stage, await this.#look(stage, aftermath, undos, entry), entry);
    } catch (error) {
      entry.faults.push(messageOf(error));
    }
    const goesOn = (await this.#settles(stage, undos, entry)) && (await this.#comparesAnew(stage, entry));
    entry.faults.push(...this.plain.slowIn(entry));
    if (goesOn) return entry;
    process.stdout.write(`${stage.cluster.tested.story()}\n`);
    entry.faults.push(...(await this.end()));
    return entry;
  }

  /** Destroys the cluster. @returns the failures from replaying its sidecars' recordings. */
  async end(): Promise<readonly string[]> {
    const stage = this.#stage;
    if (stage === null) return [];
    this.#stage = null;
    await stage.load.stop();
    try {
      await expectReplayed(stage.cluster.tested);
      return [];
    } catch (error) {
      return [messageOf(error)];
    } finally {
      await keepPostgresLogs(stage.cluster.tested);
      await stage.cluster.tested.destroy();
    }
  }

  /** Stops everything, including a cluster that is bootstrapping. Nothing starts afterwards. */
  async interrupt(): Promise<void> {
    this.#interrupted = true;
    await this.end();
  }

  async #stageOfNow(): Promise<Stage> {
    if (this.#interrupted) throw new Error("interrupted");
    if (this.#stage !== null) return this.#stage;
    const cluster = await createYearCluster();
    const stage = { cluster, load: new YearLoad(cluster) };
    this.#stage = stage;
    try {
      await found(cluster);
      await stage.load.start();
    } catch (error) {
      process.stdout.write(`${cluster.tested.story()}\n`);
      throw error;
    }
    return stage;
  }

  async #play({ load }: Stage, playing: Promise<Aftermath>, entry: Entry): Promise<Aftermath> {
    const { outageMs, result } = await load.outageDuring(async () => {
      const aftermath = await within(ACT_MAX_MS, "the scenario to finish", playing);
      await load.goesOn();
      return aftermath;
    });
    entry.actMs = outageMs;
    return result;
  }

  /** Checks `quorate status` against the scenario's expectation. @returns the expectation that applies from now on. */
  async #look({ cluster }: Stage, aftermath: Aftermath, undos: Undos, entry: Entry): Promise<Aftermath> {
    const { named, orGreen } = aftermath;
    entry.said = "healthy";
    if (named === undefined) return aftermath;
    if (orGreen === true) await delay(NOTICED_MS);
    try {
      await cluster.settled("status to report the problem", { named, orGreen, deadlineMs: NAMED_MS });
    } catch (error) {
      // Continue, to learn whether the failover contradicts the healthy status.
      entry.faults.push(messageOf(error));
      return {};
    }
    const { code, warnings } = await cluster.status();
    const warned = code === 0 && named.test(warnings);
    if (orGreen === true && code === 0 && !warned) return { ...aftermath, named: undefined };
    entry.said = warned ? "warned" : "degraded";
    if (orGreen !== true) return aftermath;
    await undos.run();
    return {};
  }

  async #failOverAfter({ cluster, load }: Stage, { holds, named }: Aftermath, entry: Entry): Promise<void> {
    const leader = await cluster.settled("the cluster to settle after the scenario", { named });
    // Run the failover even if the check fails, because it may reveal more.
    await holds?.("before the failover").catch((error) => entry.faults.push(messageOf(error)));
    const { blow } = entry;
    const { outageMs, backMs } = await failOver({ cluster, load, blow, leader, named });
    entry.failoverMs = outageMs;
    entry.backMs = backMs;
    if (entry.faults.length === 0) await holds?.("after the failover");
  }

  /** Undoes the scenario and verifies the rows. Returns false if the cluster is no longer usable. */
  async #settles({ cluster, load }: Stage, undos: Undos, entry: Entry): Promise<boolean> {
    try {
      await undos.run();
      const leader = await cluster.settled("a healthy cluster after the scenario");
      entry.faults.push(...(await load.faults(leader)));
      return true;
    } catch (error) {
      entry.faults.push(messageOf(error));
      return false;
    }
  }

  /** Measures the baseline again after a slow result, in case the machine has become busier. */
  async #comparesAnew({ cluster, load }: Stage, entry: Entry): Promise<boolean> {
    if (this.plain.slowIn(entry).length === 0) return true;
    try {
      await this.plain.measure(cluster, load, [entry.blow]);
      return true;
    } catch (error) {
      entry.faults.push(messageOf(error));
      return false;
    }
  }
}
