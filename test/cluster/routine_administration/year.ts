import { setTimeout as delay } from "node:timers/promises";
import { errorMessage } from "../../../src/platform/errors.js";
import { expectReplayed } from "../harness/recordings.js";
import { within } from "../harness/waiting.js";
import { BaselineFailovers } from "./baseline.js";
import { bootstrap, createYearCluster } from "./bootstrap.js";
import type { YearCluster } from "./cluster.js";
import { failOver } from "./failovers.js";
import { YearLoad } from "./load.js";
import { keepPostgresLogs } from "./postgres_logs.js";
import type { ScenarioResult } from "./result.js";
import type { Expectation, ScenarioContext } from "./scenario.js";
import type { PlannedScenario } from "./schedule.js";
import { UndoStack } from "./undo_stack.js";

const SCENARIO_TIMEOUT_MS = 240_000;
/** `status` must report a problem caused by a scenario within this time. */
const REPORT_TIMEOUT_MS = 20_000;
/** The leader checks the prerequisites of the next failover only periodically. */
const CHECK_INTERVAL_MS = 6_000;

interface Environment {
  readonly cluster: YearCluster;
  readonly load: YearLoad;
}

/** Runs scenarios one after another on a cluster under load. A cluster that does not recover is replaced. */
export class Year {
  readonly baseline = new BaselineFailovers();
  #environment: Environment | null = null;
  #interrupted = false;

  /** Bootstraps a cluster, and measures the baseline failovers. */
  async begin(): Promise<void> {
    const { cluster, load } = await this.#ensureEnvironment();
    await this.baseline.measure(cluster, load);
  }

  async runScenario({ scenario, fault, rng }: PlannedScenario): Promise<ScenarioResult> {
    const environment = await this.#ensureEnvironment();
    const entry: ScenarioResult = {
      scenario,
      fault,
      skipped: null,
      scenarioMs: null,
      status: null,
      failoverMs: null,
      recoveryMs: null,
      failures: [],
    };
    const skipped = (await scenario.skipReason?.(environment.cluster)) ?? null;
    if (skipped !== null) return { ...entry, skipped };
    const undos = new UndoStack();
    const context: ScenarioContext = { ...environment, rng, defer: (undo) => undos.add(undo) };
    try {
      const expectation = await this.#runAndMeasure(environment, scenario.run(context), entry);
      await this.#failOverAfter(environment, await this.#checkStatus(environment, expectation, undos, entry), entry);
    } catch (error) {
      entry.failures.push(errorMessage(error));
    }
    const usable =
      (await this.#undoAndVerify(environment, undos, entry)) && (await this.#remeasureBaseline(environment, entry));
    entry.failures.push(...this.baseline.limitViolations(entry));
    if (usable) return entry;
    process.stdout.write(`${environment.cluster.tested.logTail()}\n`);
    entry.failures.push(...(await this.end()));
    return entry;
  }

  /** Destroys the cluster. @returns the failures from replaying its sidecars' recordings. */
  async end(): Promise<readonly string[]> {
    const environment = this.#environment;
    if (environment === null) return [];
    this.#environment = null;
    await environment.load.stop();
    try {
      await expectReplayed(environment.cluster.tested);
      return [];
    } catch (error) {
      return [errorMessage(error)];
    } finally {
      await keepPostgresLogs(environment.cluster.tested);
      await environment.cluster.tested.destroy();
    }
  }

  /** Stops everything, including a cluster that is bootstrapping. Nothing starts afterwards. */
  async interrupt(): Promise<void> {
    this.#interrupted = true;
    await this.end();
  }

  async #ensureEnvironment(): Promise<Environment> {
    if (this.#interrupted) throw new Error("interrupted");
    if (this.#environment !== null) return this.#environment;
    const cluster = await createYearCluster();
    const environment = { cluster, load: new YearLoad(cluster) };
    this.#environment = environment;
    try {
      await bootstrap(cluster);
      await environment.load.start();
    } catch (error) {
      process.stdout.write(`${cluster.tested.logTail()}\n`);
      throw error;
    }
    return environment;
  }

  async #runAndMeasure(
    { load }: Environment,
    running: Promise<Expectation>,
    entry: ScenarioResult,
  ): Promise<Expectation> {
    const { outageMs, result } = await load.outageDuring(async () => {
      const expectation = await within("the scenario to finish", SCENARIO_TIMEOUT_MS, running);
      await load.waitForWrites();
      return expectation;
    });
    entry.scenarioMs = outageMs;
    return result;
  }

  /** Checks `quorate status` against the scenario's expectation. @returns the expectation that applies from now on. */
  async #checkStatus(
    { cluster }: Environment,
    expectation: Expectation,
    undos: UndoStack,
    entry: ScenarioResult,
  ): Promise<Expectation> {
    const { expectedProblem, mayBeHealthy } = expectation;
    entry.status = "healthy";
    if (expectedProblem === undefined) return expectation;
    if (mayBeHealthy === true) await delay(CHECK_INTERVAL_MS);
    try {
      await cluster.waitUntilSettled("status to report the problem", {
        expectedProblem,
        mayBeHealthy,
        deadlineMs: REPORT_TIMEOUT_MS,
      });
    } catch (error) {
      // Continue, to learn whether the failover contradicts the healthy status.
      entry.failures.push(errorMessage(error));
      return {};
    }
    const { code, warnings } = await cluster.status();
    const warned = code === 0 && expectedProblem.test(warnings);
    if (mayBeHealthy === true && code === 0 && !warned) return { ...expectation, expectedProblem: undefined };
    entry.status = warned ? "warned" : "degraded";
    if (mayBeHealthy !== true) return expectation;
    await undos.run();
    return {};
  }

  async #failOverAfter(
    { cluster, load }: Environment,
    { verify, expectedProblem }: Expectation,
    entry: ScenarioResult,
  ): Promise<void> {
    const leader = await cluster.waitUntilSettled("the cluster to settle after the scenario", { expectedProblem });
    // Run the failover even if the check fails, because it may reveal more.
    await verify?.("before the failover").catch((error) => entry.failures.push(errorMessage(error)));
    const { fault } = entry;
    const { outageMs, recoveryMs } = await failOver({ cluster, load, fault, leader, expectedProblem });
    entry.failoverMs = outageMs;
    entry.recoveryMs = recoveryMs;
    if (entry.failures.length === 0) await verify?.("after the failover");
  }

  /** Undoes the scenario and verifies the rows. Returns false if the cluster is no longer usable. */
  async #undoAndVerify({ cluster, load }: Environment, undos: UndoStack, entry: ScenarioResult): Promise<boolean> {
    try {
      await undos.run();
      const leader = await cluster.waitUntilSettled("a healthy cluster after the scenario");
      entry.failures.push(...(await load.discrepancies(leader)));
      return true;
    } catch (error) {
      entry.failures.push(errorMessage(error));
      return false;
    }
  }

  /** Measures the baseline again after a slow result, in case the machine has become busier. */
  async #remeasureBaseline({ cluster, load }: Environment, entry: ScenarioResult): Promise<boolean> {
    if (this.baseline.limitViolations(entry).length === 0) return true;
    try {
      await this.baseline.measure(cluster, load, [entry.fault]);
      return true;
    } catch (error) {
      entry.failures.push(errorMessage(error));
      return false;
    }
  }
}
