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
/** Within this time `status` must tell of what an act has broken. */
const NAMED_MS = 20_000;
/** A leader looks now and then at what the next failover needs. */
const NOTICED_MS = 6_000;

interface Stage {
  readonly cluster: YearCluster;
  readonly load: YearLoad;
}

/** A cluster under load that lives through one act after the other. One that does not recover is replaced by a new one. */
export class Year {
  readonly plain = new PlainFailovers();
  #stage: Stage | null = null;
  #interrupted = false;

  /** Founds a cluster, and measures what a failover takes when nothing has happened before it. */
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

  /** Ends the cluster. @returns what is wrong with the records of its sidecars. */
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

  /** Ends everything, also a cluster that is being founded. Nothing begins after that. */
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
      const aftermath = await within(ACT_MAX_MS, "the administrator to get this done", playing);
      await load.goesOn();
      return aftermath;
    });
    entry.actMs = outageMs;
    return result;
  }

  /** Compares `quorate status` with what the act has left. @returns what must hold from now on. */
  async #look({ cluster }: Stage, aftermath: Aftermath, undos: Undos, entry: Entry): Promise<Aftermath> {
    const { named, orGreen } = aftermath;
    entry.said = "healthy";
    if (named === undefined) return aftermath;
    if (orGreen === true) await delay(NOTICED_MS);
    try {
      await cluster.settled("status to tell of the act", { named, orGreen, deadlineMs: NAMED_MS });
    } catch (error) {
      // Whether the next failover proves a green status wrong is worth knowing as well.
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
    const leader = await cluster.settled("the cluster to settle after the act", { named });
    // What does not hold is no reason to leave out the failover: it may prove more wrong.
    await holds?.("before the failover").catch((error) => entry.faults.push(messageOf(error)));
    const { blow } = entry;
    const { outageMs, backMs } = await failOver({ cluster, load, blow, leader, named });
    entry.failoverMs = outageMs;
    entry.backMs = backMs;
    if (entry.faults.length === 0) await holds?.("after the failover");
  }

  /** Ends what the act left, and compares the rows. False: this cluster cannot go on. */
  async #settles({ cluster, load }: Stage, undos: Undos, entry: Entry): Promise<boolean> {
    try {
      await undos.run();
      const leader = await cluster.settled("a healthy cluster when all is over");
      entry.faults.push(...(await load.faults(leader)));
      return true;
    } catch (error) {
      entry.faults.push(messageOf(error));
      return false;
    }
  }

  /** On a machine that has become busy, everything is slow: what was slow is compared with a plain failover of now. */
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
