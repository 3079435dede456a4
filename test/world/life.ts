import { expectReplayed } from "../pg/cluster/records.js";
import { messageOf, within } from "../year/deadline.js";
import { type Answers, differences } from "./answers.js";
import { SETTLED_MS, WorldCluster } from "./cluster.js";
import { PLAYED } from "./deeds.js";
import { adopt, found, Refused } from "./origins.js";
import { compose, type Part } from "./part.js";
import { standing } from "./standing.js";

const DEED_MS = 300_000;
const ORIGIN_MS = 300_000;

export type Outcome =
  | { readonly kind: "well" }
  /** Quorate refused the world with a message that names one of its parts. */
  | { readonly kind: "refused"; readonly why: string }
  | { readonly kind: "failed"; readonly why: string; readonly story: string };

/** Runs a world whose parts are valid. @param plain the behavior of the same world without Quorate. */
export async function live(parts: readonly Part[], plain: Answers): Promise<Outcome> {
  const world = compose(parts);
  const cluster = await WorldCluster.create(world);
  const destroy = standing(() => cluster.destroy());
  let outcome: Outcome = { kind: "well" };
  let leader = "";
  let doing = world.initdb === null ? "bootstrap" : "adoption";
  try {
    const begun = world.initdb === null ? found(cluster) : adopt(cluster);
    const application = await within(ORIGIN_MS, `${doing} to finish`, begun);
    for (const deed of world.deeds) {
      await application.goesOn(SETTLED_MS);
      doing = deed;
      leader = await cluster.settled(`a healthy cluster before: ${deed}`);
      await within(DEED_MS, `${deed} to finish`, PLAYED[deed]({ cluster, application, leader }));
      await application.goesOn(SETTLED_MS);
    }
    doing = "final check";
    const left = world.deeds.includes("leave");
    if (!left) leader = await cluster.settled("a healthy cluster at the end");
    const other = differences(plain, await cluster.answers(leader), parts, (await cluster.command("status")).stdout);
    if (other.length > 0) throw new Error(`behavior differs from standalone PostgreSQL: ${other.join("; ")}`);
    await application.stop();
    await cluster.expectRows(application, left ? [leader] : cluster.tested.ids);
    await expectReplayed(cluster.tested);
  } catch (error) {
    outcome =
      error instanceof Refused
        ? { kind: "refused", why: error.message }
        : { kind: "failed", why: `${doing}: ${messageOf(error)}`, story: cluster.tested.story() };
  }
  return end(destroy, outcome);
}

async function end(destroy: () => Promise<void>, outcome: Outcome): Promise<Outcome> {
  try {
    await destroy();
    return outcome;
  } catch (error) {
    if (outcome.kind === "failed") return outcome;
    return { kind: "failed", why: `cleanup: ${messageOf(error)}`, story: "" };
  }
}
