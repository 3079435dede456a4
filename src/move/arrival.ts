/** Waits for the workers of a subscription, which try again for ever after an error. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Pair } from "./marks.js";
import { MoveRefused } from "./refused.js";
import { one } from "./side.js";
import { errorsOf, slotOf, stillCopied } from "./subscription.js";
import { hasMark, mark } from "./tables.js";

interface Waiting extends Omit<Pair, "trace"> {
  readonly say: (line: string) => void;
}

const LOOK_EVERY_MS = 100;
const SAY_EVERY_MS = 5_000;
/** Postgres tries again after each error. One may be of a network, or of a moment before the remedy. */
const LASTING_ERRORS = 3;
const NO_WORKER_MS = 60_000;

export async function mustArrive(work: Waiting): Promise<void> {
  if (await arrives(work, LASTING_ERRORS)) return;
  throw new MoveRefused(
    `changes of ${work.database.name} do not arrive: the log of Postgres on the new side says why`,
    "mend that and repeat the command, or copy again by quorate move start --anew",
  );
}

/** Waits for all that is written by now, for as long as Postgres works at it with fewer errors than these. */
export async function arrives({ database, from, to, say }: Waiting, errors: number): Promise<boolean> {
  const [n, before] = [await mark(from), await errorsOf(to, database)];
  const worker =
    "select 1 from pg_stat_subscription where pid is not null and case when $2 then relid is not null else subname = $1 end";
  let [saidMs, workedMs] = [performance.now(), performance.now()];
  for (;;) {
    const tables = await stillCopied(to);
    if (tables === 0 && (await hasMark(to, n))) return true;
    // Such a table needs a worker of its own, and Postgres may have none to spare.
    const waiting =
      (await one(to, "select 1 from pg_subscription_rel where srsubstate in ('i', 'd') limit 1")) !== null;
    if ((await one(to, worker, [slotOf(database), waiting])) !== null) workedMs = performance.now();
    if ((await errorsOf(to, database)) >= before + errors || performance.now() - workedMs > NO_WORKER_MS) return false;
    if (performance.now() - saidMs > SAY_EVERY_MS) {
      saidMs = performance.now();
      say(tables === 0 ? "waits for the last changes" : `waits for the rows of ${tables} tables`);
    }
    await sleep(LOOK_EVERY_MS);
  }
}
