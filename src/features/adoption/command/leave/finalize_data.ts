/**
 * Starts a node's server under Quorate for the last time, with client access closed, to find the end of WAL and remove
 * the sidecars' objects. A standalone primary starts a new timeline, so that the other nodes' WAL cannot be mistaken
 * for its own.
 */

import type { RulesetRecord } from "../../../../core/ruleset/ruleset.js";
import type { Position } from "../../../../core/wal/position.js";
import { readControlData } from "../../../../postgres/data_directory/control_data.js";
import { createPostgresControl } from "../../../../postgres/replication/local_control.js";
import { promote } from "../../../../postgres/replication/promote.js";
import { dropSidecarSlots } from "../../../../postgres/replication/slots.js";
import { stopReplication } from "../../../../postgres/replication/stop_replication.js";
import { listRulesets } from "../../../../postgres/rulesets/ruleset_table.js";
import { archiveCommandOf } from "../../../../postgres/server/archiving.js";
import type { Instance } from "../../../../postgres/server/instance.js";
import { NO_SYNC_STANDBY } from "../../../../postgres/server/settings.js";
import type { SafeStartOptions } from "../../../../postgres/server/start_options.js";
import { AcceptedSettings, startAccepted } from "../../../../postgres/validation/accepted_settings.js";
import { type CleanupResult, cleanDatabase } from "./clean_database.js";

const STOP_REPLICATION_TIMEOUT_MS = 60_000;
const PROMOTE_TIMEOUT_MS = 60_000;

/**
 * Parameters that the sidecar passes on the command line. With lower values, this server or its standbys may fail to
 * start.
 */
const PRESERVED_PARAMETERS = [
  ...["max_connections", "max_worker_processes", "max_wal_senders", "max_prepared_transactions"],
  ...["max_locks_per_transaction", "max_replication_slots", "wal_level", "wal_keep_size"],
];

export interface FinalState {
  readonly instance: Instance;
  readonly position: Position;
  readonly records: readonly RulesetRecord[];
  /** The parameters that `postgresql.conf` must contain from now on. */
  readonly settings: Readonly<Record<string, string>>;
}

/** Selects the parameters in $1, with units. */
const SELECT_SETTINGS = "select name, current_setting(name) as value from pg_settings where name = any ($1)";

/** Leaves no server running on failure. */
export async function startForUninstall(
  start: SafeStartOptions,
  warn: (text: string, cause: unknown) => void,
): Promise<FinalState> {
  const accepted = new AcceptedSettings(start, {
    warn,
    reportProblems: () => undefined,
    onLinesChanged: () => undefined,
  });
  const instance = await startAccepted(accepted, start, warn, new AbortController().signal);
  try {
    const { position } = await stopReplication({ instance, deadlineMs: STOP_REPLICATION_TIMEOUT_MS });
    const records = await listRulesets(instance.session);
    const current = await instance.session.query<{ name: string; value: string }>(SELECT_SETTINGS, [
      PRESERVED_PARAMETERS,
    ]);
    const settings = standaloneSettings(instance.start, filterPreservedSettings(current));
    return { instance, position, records, settings };
  } catch (error) {
    await instance.fence();
    throw error;
  }
}

/**
 * Validates the values, because a superuser can make the server return anything and they may be written to files owned
 * by root.
 */
export function filterPreservedSettings(current: readonly { name: string; value: string }[]): Record<string, string> {
  const preserved = current.filter(({ name, value }) => PRESERVED_PARAMETERS.includes(name) && /^\w+$/.test(value));
  return Object.fromEntries(preserved.map(({ name, value }) => [name, value]));
}

function standaloneSettings(
  { port, listenAddresses, userSettings = {} }: SafeStartOptions,
  current: Readonly<Record<string, string>>,
): Record<string, string> {
  const command = archiveCommandOf(userSettings);
  const configured = Object.fromEntries(
    Object.entries(userSettings).map(([name, value]) => [name.toLowerCase(), value]),
  );
  return {
    port: String(port),
    listen_addresses: listenAddresses.join(","),
    ...configured,
    ...current,
    // Required by pg_rewind if data checksums are off.
    wal_log_hints: "on",
    archive_mode: command === null ? "off" : "on",
    archive_command: command ?? "",
    // If the former members stayed listed, every commit would wait forever.
    synchronous_standby_names: "",
  };
}

/** PostgreSQL has been shut down cleanly when this is returned. */
export interface FinalizeResult extends CleanupResult {
  readonly timeline: bigint;
  /** The remaining replication slots. On a standby, they include the copies of the leader's slots. */
  readonly slots: readonly string[];
}

export async function finalizeAsPrimary({ instance, position }: FinalState): Promise<FinalizeResult> {
  const { session, observer, start, user } = instance;
  const term = position.timeline + 1n;
  try {
    const outcome = await promote({
      session,
      slotSession: observer,
      control: createPostgresControl(instance),
      dataDir: start.dataDir,
      user,
      term,
      position,
      names: NO_SYNC_STANDBY,
      namesConfirmed: false,
      followers: [],
      permitted: Promise.resolve(),
      deadlineMs: PROMOTE_TIMEOUT_MS,
      keepPids: instance.backendPids,
      // Client access was never opened.
      closeClientAccess: async () => undefined,
    });
    if (outcome.kind !== "promoted") throw new Error(outcome.reason);
    // A primary retains unarchived WAL without the archive slot.
    const slots = await dropSidecarSlots(session);
    const cleaned = await cleanDatabase(instance);
    await stopCleanly(instance, "shut down");
    return { timeline: term, slots, ...cleaned };
  } catch (error) {
    await instance.fence();
    throw error;
  }
}

export async function finalizeAsStandby({ instance, position }: FinalState): Promise<FinalizeResult> {
  try {
    const slots = await dropSidecarSlots(instance.session);
    await instance.session.query("checkpoint");
    await stopCleanly(instance, "shut down in recovery");
    // The roles are replicated from the primary.
    return { timeline: position.timeline, slots, roles: [], refused: [] };
  } catch (error) {
    await instance.fence();
    throw error;
  }
}

async function stopCleanly(instance: Instance, expectedState: string): Promise<void> {
  await instance.stop();
  const { state } = await readControlData(instance.start.dataDir);
  if (state !== expectedState) throw new Error(`PostgreSQL did not shut down cleanly (state "${state}")`);
}
