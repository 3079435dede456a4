/**
 * The last start of a node's data by Quorate, behind a shut door: it shows where the log ends, and removes what belongs to
 * the sidecars. A plain primary begins a timeline of its own, so that no log of the others can pass for its own.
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

/** On the command line of each start by the sidecar. With less, this Postgres or its standbys may not start. */
const CARRIED = [
  ...["max_connections", "max_worker_processes", "max_wal_senders", "max_prepared_transactions"],
  ...["max_locks_per_transaction", "max_replication_slots", "wal_level", "wal_keep_size"],
];

export interface Stood {
  readonly instance: Instance;
  readonly position: Position;
  readonly records: readonly RulesetRecord[];
  /** What has to stand in `postgresql.conf` from now on. */
  readonly settings: Readonly<Record<string, string>>;
}

/** The settings $1, with their units. */
const SETTINGS_SHOWN = "select name, current_setting(name) as value from pg_settings where name = any ($1)";

/** On failure no Postgres is left running. */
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

/** A superuser could make Postgres answer anything, and these values may go into files of root's. */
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
    // pg_rewind needs it where there are no checksums.
    wal_log_hints: "on",
    archive_mode: command === null ? "off" : "on",
    archive_command: command ?? "",
    // With the names of nodes that are no more, every commit would wait for ever.
    synchronous_standby_names: "",
  };
}

/** Postgres is stopped cleanly by then. */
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
      // It was never opened.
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
    // The roles come with the log of the primary.
    return { timeline: position.timeline, roles: [], refused: [] };
  } catch (error) {
    await instance.fence();
    throw error;
  }
}

async function stopCleanly(instance: Instance, wanted: string): Promise<void> {
  await instance.stop();
  const { state } = await readControlData(instance.start.dataDir);
  if (state !== wanted) throw new Error(`Postgres did not stop cleanly (${state})`);
}
