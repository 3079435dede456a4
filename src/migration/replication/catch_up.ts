/** Waits for the workers of a subscription, which try again for ever after an error. */
import { setTimeout as sleep } from "node:timers/promises";
import { MigrationRefused } from "../error.js";
import { firstValue } from "../session.js";
import type { Pair } from "./markers.js";
import { hasMarker, writeMarker } from "./publication.js";
import { errorsOf, slotOf, tablesStillCopying } from "./subscription.js";

interface Waiting extends Omit<Pair, "trace"> {
  readonly say: (line: string) => void;
}

const LOOK_EVERY_MS = 100;
const SAY_EVERY_MS = 5_000;
/** Postgres tries again after each error. One may be of a network, or of a moment before the remedy. */
const LASTING_ERRORS = 3;
const LASTING_MS = 5_000;
const NO_WORKER_MS = 60_000;

/** A table whose copy is to come needs a worker of its own, and Postgres may have none to spare. */
const WORKER = `
  select 1 from pg_stat_subscription
   where pid is not null and case when $2 and exists (select from pg_subscription_rel where srsubstate in ('i', 'd'))
                                  then relid is not null else subname = $1 end`;

/** @param remedy is tried whenever it stands still, and says whether it has changed anything. */
export async function requireCatchUp(work: Waiting, remedy = async () => false): Promise<void> {
  do if (await catchesUp(work, "everything")) return;
  while (await remedy());
  throw new MigrationRefused(
    `changes of ${work.database.name} do not arrive: the log of Postgres on the new side says why`,
    "mend that and repeat the command, or copy again by quorate move start --anew",
  );
}

/** Waits for what is written by now, for as long as Postgres gets on with it. *Changes:* without the first copies of tables. */
export async function catchesUp(
  { database, from, to, say }: Waiting,
  what: "changes" | "everything",
): Promise<boolean> {
  const [n, copies] = [await writeMarker(from), what === "everything"];
  let [saidMs, workedMs] = [performance.now(), performance.now()];
  let progress = { tables: -1, errors: 0, atMs: 0 };
  for (;;) {
    const tables = copies ? await tablesStillCopying(to) : 0;
    if (tables === 0 && (await hasMarker(to, n))) return true;
    const [errors, nowMs] = [await errorsOf(to, database, copies), performance.now()];
    if (tables !== progress.tables) progress = { tables, errors, atMs: nowMs };
    if (errors >= progress.errors + LASTING_ERRORS && nowMs - progress.atMs > LASTING_MS) return false;
    if ((await firstValue(to, WORKER, [slotOf(database), copies])) !== null) workedMs = nowMs;
    if (nowMs - workedMs > NO_WORKER_MS) return false;
    if (nowMs - saidMs > SAY_EVERY_MS) {
      saidMs = nowMs;
      say(tables === 0 ? "waits for the last changes" : `waits for the rows of ${tables} tables`);
    }
    await sleep(LOOK_EVERY_MS);
  }
}
