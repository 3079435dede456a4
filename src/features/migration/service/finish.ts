/** Ends or cancels a migration, and removes its objects from both clusters. */

import type { Client } from "pg";
import { connectionErrorMessage } from "../../../platform/errors.js";
import type { Endpoint, FinishResult } from "../schema.js";
import { runStep } from "./cutover/write_block.js";
import { dropWriteTriggers } from "./cutover/write_triggers.js";
import { MigrationRefused } from "./error.js";
import { APPLY_ROLE, dropRole, REPLICATION_ROLE } from "./replication/migration_roles.js";
import { removePasswordFile } from "./replication/password_file.js";
import { unpublish } from "./replication/publication.js";
import { dropCopySlots, dropCopySlotsOf, dropSlot, unsubscribe } from "./replication/subscription.js";
import { dropScratchDatabase } from "./schema/apply_changes.js";
import { isSuperuser, STATE_DATABASE, withSession } from "./session.js";
import { requireSameMigration } from "./source_address.js";
import { dropState, type MigrationState, readState, recordRetired } from "./state.js";

const namesOf = ({ databases }: MigrationState) => databases.map(({ name }) => name);

/** @param subscriber may be lost. Null if it is known to be unreachable. */
export async function finish(serving: Endpoint, subscriber: Endpoint | null): Promise<FinishResult> {
  const state = await readState(serving);
  if (state === null) return finishSubscriber(serving, subscriber);
  await forbidCutovers(serving, state);
  const left = subscriber === null ? "it is unreachable" : await release(subscriber, serving).catch(reasonOf);
  await withSession(serving, STATE_DATABASE, async (control) => {
    for (const database of state.databases) {
      await dropSlot(control, database);
      if (serving.kind === "source") await dropCopySlotsOf(control, state.other, database);
      await withSession(serving, database.name, async (client) => {
        // It remains if the other cluster has dropped the database.
        await unsubscribe(client, database);
        await dropWriteTriggers(client, { retryMs: 0, report: () => undefined });
        await unpublish(control, client, database);
      });
    }
    await removeLogins(serving, control);
  });
  await dropState(serving);
  return { databases: namesOf(state), left };
}

async function removeLogins(endpoint: Endpoint, state: Client): Promise<void> {
  await dropRole(endpoint, state, REPLICATION_ROLE);
  await dropRole(endpoint, state, APPLY_ROLE);
  await removePasswordFile(state);
}

const reasonOf = (error: unknown) => (error instanceof MigrationRefused ? error.reason : connectionErrorMessage(error));

/** An earlier command may not have reached the subscriber. */
async function finishSubscriber(serving: Endpoint, subscriber: Endpoint | null): Promise<FinishResult> {
  const state = subscriber === null ? null : await readState(subscriber);
  if (subscriber === null || state === null)
    throw new MigrationRefused(`${serving.name} is not part of a migration`, "no action is needed", "no_migration");
  return { databases: namesOf(state), left: await release(subscriber, serving) };
}

/** From now on no cutover can start. */
async function forbidCutovers(endpoint: Endpoint, { access }: MigrationState): Promise<void> {
  const { turn, attempt } = access;
  if (access.state === "follows")
    throw new MigrationRefused(
      `${endpoint.name} is not the cluster that accepts writes`,
      "see quorate migrate status",
      "not_serving",
    );
  await withSession(endpoint, STATE_DATABASE, async (client) => {
    if (access.state === "shut") await runStep(client, "unblock", { turn, attempt: attempt ?? "" });
    // An earlier command may have died after this step.
    if (access.state === "ended" || (await runStep(client, "end", { turn, attempt: "end" }))) return;
    throw new MigrationRefused("another cutover is running", "see quorate migrate status", "concurrent_cutover");
  });
}

/** @returns why objects of the migration remain on that cluster; null if none do. */
async function release(endpoint: Endpoint, serving: Endpoint): Promise<string | null> {
  const state = await readState(endpoint);
  if (state === null) return null;
  await requireSameMigration(endpoint, state, serving);
  if (state.access.state !== "follows")
    throw new MigrationRefused(`${endpoint.name} accepts writes`, "see quorate migrate status", "already_serving");
  if (state.access.turn > 0 && !(await isSuperuser(endpoint))) {
    await recordRetired(endpoint);
    return "its databases admit only superusers, and the role of the migration is not one";
  }
  await withSession(endpoint, STATE_DATABASE, async (control) => {
    for (const database of state.databases)
      await withSession(endpoint, database.name, async (client) => {
        await unsubscribe(client, database);
        await dropSlot(client, database);
        await dropWriteTriggers(client, { retryMs: 0, report: () => undefined });
        await unpublish(control, client, database);
        if (endpoint.kind === "source") return;
        await dropScratchDatabase(control, database);
        await withSession(serving, "template1", (from) => dropCopySlots({ from, to: control }, database));
      });
    await removeLogins(endpoint, control);
  });
  await (endpoint.kind === "target" ? dropState(endpoint) : recordRetired(endpoint));
  return null;
}
