import { errorMessage } from "../../../src/platform/errors.js";
import { expectReplayed } from "../harness/recordings.js";
import { within } from "../harness/waiting.js";
import { type Behavior, differences } from "./behavior.js";
import { registerCleanup } from "./cleanup.js";
import { SETTLE_TIMEOUT_MS, WorldCluster } from "./cluster.js";
import { adopt, bootstrap, Refused } from "./cluster_setup.js";
import { OPERATION_HANDLERS } from "./operations.js";
import { compose, type Part } from "./part.js";

const OPERATION_TIMEOUT_MS = 300_000;
const SETUP_TIMEOUT_MS = 300_000;

export type Outcome =
  | { readonly kind: "well" }
  /** Quorate refused the world with a message that names one of its parts. */
  | { readonly kind: "refused"; readonly reason: string }
  | { readonly kind: "failed"; readonly reason: string; readonly logs: string };

/** Runs a world whose parts are valid. @param baseline the behavior of the same world without Quorate. */
export async function runWorld(parts: readonly Part[], baseline: Behavior): Promise<Outcome> {
  const world = compose(parts);
  const cluster = await WorldCluster.create(world);
  const destroy = registerCleanup(() => cluster.destroy());
  let outcome: Outcome = { kind: "well" };
  let leader = "";
  let phase = world.initdb === null ? "bootstrap" : "adoption";
  try {
    const setup = world.initdb === null ? bootstrap(cluster) : adopt(cluster);
    const application = await within(`${phase} to finish`, SETUP_TIMEOUT_MS, setup);
    for (const operation of world.operations) {
      await application.waitForWrites(SETTLE_TIMEOUT_MS);
      phase = operation;
      leader = await cluster.waitUntilSettled(`a healthy cluster before: ${operation}`);
      await within(
        `${operation} to finish`,
        OPERATION_TIMEOUT_MS,
        OPERATION_HANDLERS[operation]({ cluster, application, leader }),
      );
      await application.waitForWrites(SETTLE_TIMEOUT_MS);
    }
    phase = "final check";
    const left = world.operations.includes("leave");
    if (!left) leader = await cluster.waitUntilSettled("a healthy cluster at the end");
    const mismatches = differences(
      baseline,
      await cluster.probe(leader),
      parts,
      (await cluster.command("status")).stdout,
    );
    if (mismatches.length > 0) throw new Error(`behavior differs from standalone PostgreSQL: ${mismatches.join("; ")}`);
    await application.stop();
    await cluster.expectRows(application, left ? [leader] : cluster.tested.ids);
    await expectReplayed(cluster.tested);
  } catch (error) {
    outcome =
      error instanceof Refused
        ? { kind: "refused", reason: error.message }
        : { kind: "failed", reason: `${phase}: ${errorMessage(error)}`, logs: cluster.tested.logTail() };
  }
  return cleanUp(destroy, outcome);
}

async function cleanUp(destroy: () => Promise<void>, outcome: Outcome): Promise<Outcome> {
  try {
    await destroy();
    return outcome;
  } catch (error) {
    if (outcome.kind === "failed") return outcome;
    return { kind: "failed", reason: `cleanup: ${errorMessage(error)}`, logs: "" };
  }
}
