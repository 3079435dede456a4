/**
 * Starts a node's server under Quorate for the last time, with client access closed, to find the end of WAL and remove
 * the sidecars' objects. A standalone primary starts a new timeline, so that the other nodes' WAL cannot be mistaken
 * for its own.
 */
import type { Position } from "../../core/log/position.js";
import type { RulesetRecord } from "../../core/ruleset/ruleset.js";
import { readControlData } from "../data_directory/control_data.js";
import { controlOf } from "../replication/connections.js";
import { promote } from "../replication/promote.js";
import { keepSlots } from "../replication/slots.js";
import { standStill } from "../replication/stand_still.js";
import { listRulesets } from "../rulesets/ruleset_table.js";
import { archiveCommandOf } from "../server/archiving.js";
import type { Instance } from "../server/instance.js";
import { NAMES_NOBODY } from "../server/settings.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { AcceptedSettings, startAccepted } from "../trial/accepted_settings.js";
import { type Cleaned, cleanDatabase } from "./clean_database.js";

const STILL_WITHIN_MS = 60_000;
const PROMOTED_WITHIN_MS = 60_000;

/**
 * Parameters that the sidecar passes on the command line. With lower values, this server or its standbys may fail to
 * start.
 */
const CARRIED = [
  ...["max_connections", "max_worker_processes", "max_wal_senders", "max_prepared_transactions"],
  ...["max_locks_per_transaction", "max_replication_slots", "wal_level", "wal_keep_size"],
];

export interface Stood {
  readonly instance: Instance;
  readonly position: Position;
  readonly records: readonly RulesetRecord[];
  /** The parameters that `postgresql.conf` must contain from now on. */
  readonly settings: Readonly<Record<string, string>>;
}

/** Selects the parameters in $1, with units. */
const SETTINGS_SHOWN = "select name, current_setting(name) as value from pg_settings where name = any ($1)";

/** Leaves no server running on failure. */
export async function startOnce(start: SafeStartOptions, warn: (text: string, cause: unknown) => void): Promise<Stood> {
  const accepted = new AcceptedSettings(start, { warn, tell: () => undefined, mended: () => undefined });
  const instance = await startAccepted(accepted, start, warn, new AbortController().signal);
  try {
    const { position } = await standStill({ instance, deadlineMs: STILL_WITHIN_MS });
    const records = await listRulesets(instance.session);
    const shown = await instance.session.query<{ name: string; value: string }>(SETTINGS_SHOWN, [CARRIED]);
    const settings = plainSettings(instance.start, carriedOf(shown));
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
export function carriedOf(shown: readonly { name: string; value: string }[]): Record<string, string> {
  const carried = shown.filter(({ name, value }) => CARRIED.includes(name) && /^\w+$/.test(value));
  return Object.fromEntries(carried.map(({ name, value }) => [name, value]));
}

function plainSettings(
  { port, listenAddresses, userSettings = {} }: SafeStartOptions,
  shown: Readonly<Record<string, string>>,
): Record<string, string> {
  const command = archiveCommandOf(userSettings);
  const own = Object.fromEntries(Object.entries(userSettings).map(([name, value]) => [name.toLowerCase(), value]));
  return {
    port: String(port),
    listen_addresses: listenAddresses.join(","),
    ...own,
    ...shown,
    // Required by pg_rewind if data checksums are off.
    wal_log_hints: "on",
    archive_mode: command === null ? "off" : "on",
    archive_command: command ?? "",
    // If the former members stayed listed, every commit would wait forever.
    synchronous_standby_names: "",
  };
}

/** PostgreSQL has been shut down cleanly when this is returned. */
export interface Ended extends Cleaned {
  readonly timeline: bigint;
}

export async function endAsPrimary({ instance, position }: Stood): Promise<Ended> {
  const { session, observer, start, user } = instance;
  const term = position.timeline + 1n;
  try {
    const outcome = await promote({
      session,
      slotSession: observer,
      control: controlOf(instance),
      dataDir: start.dataDir,
      user,
      term,
      position,
      names: NAMES_NOBODY,
      namesProven: false,
      followers: [],
      permitted: Promise.resolve(),
      deadlineMs: PROMOTED_WITHIN_MS,
      keepPids: [session.backendPid, observer.backendPid],
      // Client access was never opened.
      shutDoor: async () => undefined,
    });
    if (outcome.kind !== "promoted") throw new Error(outcome.reason);
    const cleaned = await cleanDatabase(instance);
    await stopCleanly(instance, "shut down");
    return { timeline: term, ...cleaned };
  } catch (error) {
    await instance.fence();
    throw error;
  }
}

export async function endAsStandby({ instance, position }: Stood): Promise<Ended> {
  try {
    await keepSlots(instance.session, []);
    await instance.session.query("checkpoint");
    await stopCleanly(instance, "shut down in recovery");
    // The roles are replicated from the primary.
    return { timeline: position.timeline, roles: [], refused: [] };
  } catch (error) {
    await instance.fence();
    throw error;
  }
}

async function stopCleanly(instance: Instance, wanted: string): Promise<void> {
  await instance.stop();
  const { state } = await readControlData(instance.start.dataDir);
  if (state !== wanted) throw new Error(`PostgreSQL did not shut down cleanly (state "${state}")`);
}
