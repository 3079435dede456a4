/**
 * Runs the checks of `quorate migrate start` and `quorate migrate switch` themselves, and reports their refusals as findings.
 */
import type { Client } from "pg";
import type { CheckRequest, Endpoint } from "../../schema.js";
import { requireAllDatabases, requireSameSchema } from "../cutover/completeness.js";
import { requireUnbrokenReplication } from "../cutover/prepare.js";
import { materializedViews, refreshMaterializedView } from "../cutover/unreplicated.js";
import { requireWorkingSubscription } from "../replication/catch_up.js";
import { STATE_DATABASE, withSession } from "../session.js";
import { planStart } from "../start.js";
import { type MigrationState, readState, requireUnusedStateDatabase } from "../state.js";
import { type Problem, rehearse } from "./problem.js";

type Request = CheckRequest & { readonly target: Endpoint };

export async function rehearseStart({ source, target }: Request): Promise<readonly Problem[]> {
  return rehearse(null, async () => {
    await planStart(source, target);
    for (const endpoint of [source, target])
      if ((await readState(endpoint)) === null) await requireUnusedStateDatabase(endpoint);
  });
}

/**
 * It takes no lock, blocks no write and creates no slot. Its only effect is to refresh the materialized views on the
 * target.
 * @param state of the target, which subscribes to the source.
 */
export async function rehearseCutover(request: Request, state: MigrationState): Promise<readonly Problem[]> {
  const { source, target, report } = request;
  const direction = { from: source, to: target, ignoreSchemaChanges: false };
  const subscribed = await rehearse(null, () => requireUnbrokenReplication(direction, state));
  // A database of an unfinished start may not exist on the target yet.
  if (subscribed.length > 0) return subscribed;
  const serving = (await readState(source))?.databases ?? [];
  const problems = [...(await rehearse(null, () => requireAllDatabases(source, serving)))];
  for (const database of serving) {
    const { name } = database;
    report(`${name}: rehearsing the cutover`);
    const refusals = await rehearse(name, () =>
      withSessions(request, STATE_DATABASE, (states) =>
        withSessions(request, name, async ({ from, to }) => {
          await requireWorkingSubscription({ database, to });
          await requireSameSchema(states, { database, from, to }, direction);
          for (const view of await materializedViews(from, "populated"))
            await refreshMaterializedView(target, to, view);
        }),
      ),
    );
    problems.push(...refusals);
  }
  return problems;
}

function withSessions<T>(
  { source, target }: Request,
  database: string,
  use: (sessions: { readonly from: Client; readonly to: Client }) => Promise<T>,
): Promise<T> {
  return withSession(source, database, (from) => withSession(target, database, (to) => use({ from, to })));
}
