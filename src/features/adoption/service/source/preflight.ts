/** Finds what would prevent this node from cloning a running source, or from serving its data afterwards. */

import { dirname, resolve } from "node:path";
import type { AdoptionBlocker } from "../../../../core/messages/unmanaged.js";
import { describeSpaceShortage, KEEP_FREE_BYTES } from "../../../../platform/disk_space.js";
import { connectionErrorMessage } from "../../../../platform/errors.js";
import { readControlData } from "../../../../postgres/data_directory/control_data.js";
import { replicationClient } from "../../../../postgres/replication/connection.js";
import { archiveCommandOf } from "../../../../postgres/server/archiving.js";
import { hasLocale } from "../../../../postgres/server/locale.js";
import type { SafeStartOptions } from "../../../../postgres/server/start_options.js";
import { connectRemote } from "../../../../postgres/session/connect_remote.js";
import { requireResponse } from "../../../../postgres/session/deadline.js";
import { oneRow, type SqlRunner } from "../../../../postgres/session/runner.js";
import { sqlOptions } from "../../../../postgres/session/startup_options.js";
import { UNLOGGED_TABLES, type UnloggedTablesRow } from "../../../../postgres/sql/databases.js";
import { SERVER_NEEDS, type ServerNeedsRow } from "../../../../postgres/sql/takeover.js";
import { dataDirConfValue } from "../../../../postgres/validation/parts.js";
import { validateConfiguration } from "../../../../postgres/validation/validate_configuration.js";
import type { Source } from "../../schema.js";
import { findFileBlockers } from "../file_blockers.js";
import { validateFirstRecord } from "../first_record_validation.js";
import { hbaBlockers } from "../hba_blocker.js";
import { archiveLocationsIn } from "../reused_archive.js";
import { findContentBlockers } from "../server_blockers.js";
import type { AdoptionOptions } from "../session.js";
import { ADOPTION_FACTS, type AdoptionFactsRow } from "../sql.js";
import { APPLICATION_NAME, CONNECT_MS, identify, nameOf, openSession, type Primary } from "./connection.js";
import { findHostBlockers, type Needs, readSourceNeeds } from "./host_checks.js";

const SOURCE_FACTS = `
  with senders as (select r.replay_lsn, a.datid from pg_stat_replication r join pg_stat_activity a using (pid)
                    where not starts_with(r.application_name, '${APPLICATION_NAME}'))
  select (select count(*) from senders where replay_lsn is not null and datid is null)::int as standbys,
         current_setting('max_wal_senders')::int - (select count(*) from senders)::int as free_senders,
         current_setting('max_replication_slots')::int
           - (select count(*) from pg_replication_slots where not temporary)::int as free_slots,
         array(select slot_name::text from pg_replication_slots where slot_type = 'logical') as logical_slots,
         array(select datcollate::text from pg_database union select datctype::text from pg_database) as locales,
         exists (select from pg_roles where rolname = $1 and rolsuper and rolcanlogin) as has_superuser,
         pg_tablespace_size('pg_default')::float8 as bytes`;

type SourceFacts = Record<"standbys" | "free_senders" | "free_slots" | "bytes", number> &
  Record<"logical_slots" | "locales", string[]> & { has_superuser: boolean };

export interface Preflight {
  readonly options: AdoptionOptions;
  readonly source: Source;
  readonly primary: Primary;
  /** The number of nodes that clone the source. */
  readonly nodes: number;
  readonly needsSpace: boolean;
  readonly trial: boolean;
  readonly signal: AbortSignal;
}

export async function findSourceBlockers(preflight: Preflight): Promise<readonly AdoptionBlocker[]> {
  const { options, primary, trial, signal } = preflight;
  const { start } = options;
  const open = (database?: string) =>
    openSession(primary.login, database, sqlOptions(primary.major, { lock_timeout: "10s" }));
  const session = await open();
  try {
    const needs: Needs[] = [];
    let unlogged = 0;
    for (const database of (await oneRow<ServerNeedsRow>(session, SERVER_NEEDS)).databases) {
      signal.throwIfAborted();
      const each = await open(database.name);
      try {
        needs.push(await readSourceNeeds(each, database));
        unlogged += (await oneRow<UnloggedTablesRow>(each, UNLOGGED_TABLES)).tables;
      } finally {
        await each.close();
      }
    }
    const facts = await oneRow<AdoptionFactsRow>(session, ADOPTION_FACTS, [start.hba.replicationUser]);
    const refused = trial && !facts.has_rules ? await validateFirstRecord(options, open) : null;
    return [
      ...(await findLoginBlockers(preflight)),
      ...(await findCopyBlockers(preflight, session, facts, needs)),
      // The other nodes' clones are backups too.
      ...(await findContentBlockers(options, session, { ...facts, backs_up: false }, async () => unlogged)),
      ...hbaBlockers(options.withoutHba),
      ...(refused === null ? [] : [refused]),
      ...(await findHostBlockers(start, needs, signal)),
      ...(await validateConfiguration(start)).map(({ code, text, next }) => ({ code, reason: text, nextStep: next })),
    ];
  } finally {
    await session.close();
  }
}

/** The cutover queries every server, so a login that fails must be found before the downtime. */
async function findLoginBlockers({ source, primary }: Preflight): Promise<AdoptionBlocker[]> {
  const blockers: AdoptionBlocker[] = [];
  for (const server of source.servers.filter((each) => nameOf(each) !== nameOf(primary.login))) {
    const failure = await identify(source, server).then(
      ({ standby, system }) => (standby && system === primary.system ? null : "not a standby of the primary"),
      connectionErrorMessage,
    );
    const nextStep = "let this host log in to that standby; if it is permanently stopped, remove it from the URI";
    if (failure !== null) blockers.push({ code: "source_standby", reason: `${nameOf(server)}: ${failure}`, nextStep });
  }
  const login = { ...primary.login, applicationName: APPLICATION_NAME, connectTimeoutMs: CONNECT_MS };
  await connectRemote(login, (target) => replicationClient({ ...login, ...target })).then(
    ({ client }) => requireResponse(client, client.end()),
    (error: unknown) =>
      blockers.push({
        code: "no_replication",
        reason: `could not open a replication connection: ${connectionErrorMessage(error)}`,
        nextStep: `add a replication line for role ${source.user} and this host to the source's pg_hba.conf`,
      }),
  );
  return blockers;
}

async function findCopyBlockers(
  { options: { start }, source, nodes, needsSpace }: Preflight,
  session: SqlRunner,
  { archives }: AdoptionFactsRow,
  needs: readonly Needs[],
): Promise<AdoptionBlocker[]> {
  const facts = await oneRow<SourceFacts>(session, SOURCE_FACTS, [start.hba.superuser]);
  const blockers: AdoptionBlocker[] = [];
  const add = (code: string, reason: string, nextStep: string) => blockers.push({ code, reason, nextStep });
  if (facts.standbys >= source.servers.length)
    add(
      "unlisted_standbys",
      `the source has ${facts.standbys + 1} servers, but the URI lists ${source.servers.length}`,
      "list all of them, separated by commas, so that the cutover can verify that none was promoted",
    );
  if (facts.free_senders < nodes || facts.free_slots < 2 * nodes)
    add(
      "source_limits",
      `the source needs ${nodes} free WAL senders and ${2 * nodes} free replication slots`,
      "increase max_wal_senders or max_replication_slots on the source",
    );
  if (!facts.has_superuser)
    add("no_superuser", `the source has no superuser ${start.hba.superuser}`, "set postgres.superuser.user");
  if (facts.logical_slots.length > 0)
    add(
      "logical_slots_lost",
      `logical replication slots are not copied: ${facts.logical_slots.join(", ")}`,
      "plan to create them again after the cutover, and add --discard-logical-slots",
    );
  const command = archiveCommandOf(start.userSettings);
  if (
    command !== null &&
    (command === archives || archiveLocationsIn(command).some((each) => archiveLocationsIn(archives).includes(each)))
  )
    add("old_archive", "the cluster would write to the source's WAL archive", "use a separate directory or stanza");
  const named = needs.flatMap(({ collations }) =>
    collations.flatMap((each) => (each.provider === "c" ? each.locale : [])),
  );
  for (const locale of new Set([...facts.locales, ...named]))
    if (!(await hasLocale(start.binaries, start.user, locale)))
      add("locale_missing", `this host lacks the source's locale "${locale}"`, "install the locale");
  const directory = dirname(start.dataDir);
  const shortage = needsSpace ? await describeSpaceShortage(directory, facts.bytes, KEEP_FREE_BYTES) : null;
  if (shortage !== null) add("disk_full", `not enough disk space in ${directory}: ${shortage}`, "enlarge the disk");
  return blockers;
}

/** The checks that need the cloned files. */
export async function findClonedBlockers(start: SafeStartOptions): Promise<readonly AdoptionBlocker[]> {
  const blockers = await findFileBlockers(start, await readControlData(start.dataDir));
  const directory = await dataDirConfValue(start, "data_directory");
  if (directory === undefined || resolve(directory) === start.dataDir) return blockers;
  const reason = `the copied postgresql.conf sets data_directory to ${directory}`;
  return [...blockers, { code: "settings", reason, nextStep: `remove that line in ${start.dataDir}` }];
}
