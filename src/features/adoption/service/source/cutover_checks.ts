/** The two conditions of a cutover: design/bootstrap.md#adoption-from-other-hosts */

import type { AdoptionBlocker } from "../../../../core/messages/unmanaged.js";
import { formatLsn, type Lsn, parseLsn } from "../../../../core/wal/lsn.js";
import { connectionErrorMessage, hasCode } from "../../../../platform/errors.js";
import { readControlData } from "../../../../postgres/data_directory/control_data.js";
import { findRecoveryEnd, WalFiles } from "../../../../postgres/data_directory/wal_end.js";
import { PAGE_BYTES } from "../../../../postgres/data_directory/wal_records.js";
import { isShutdownCheckpoint, type WalkedRecord } from "../../../../postgres/data_directory/wal_walk.js";
import { oneRow } from "../../../../postgres/session/runner.js";
import type { FinalCheckpoint, Source } from "../../schema.js";
import { pauseStepFor } from "../server_blockers.js";
import { ADOPTION_FACTS, type AdoptionFactsRow } from "../sql.js";
import { connectTo, nameOf } from "./connection.js";

interface SourceStandby {
  readonly name: string;
  /** The end of the WAL that the server has received or replayed. */
  readonly lsn: Lsn;
}

/** Empty only if the last record in the copy's WAL is that shutdown checkpoint, and no server of the source has more. */
export async function findWalBlockers(
  dataDir: string,
  final: FinalCheckpoint,
  sourceLsn = 0n,
  standbys: readonly SourceStandby[] = [],
): Promise<AdoptionBlocker[]> {
  const lsn = parseLsn(final.lsn);
  const nextStep = "run pg_controldata again, on the server that was the primary last";
  if (String((await readControlData(dataDir)).systemIdentifier) !== final.system)
    return [{ code: "other_source", reason: "the output of pg_controldata is from another cluster", nextStep }];
  const end = await findRecoveryEnd(dataDir);
  const files = end && (await WalFiles.of(dataDir, end));
  if (end === null || files === null) throw new Error(`could not determine the end of the WAL in ${dataDir}`);
  if (end.lsn <= lsn || end.timeline < final.timeline)
    return [
      {
        code: "wal_missing",
        reason: `the source's last WAL has not arrived: the copy ends at ${formatLsn(end.lsn)}, and the final checkpoint is at ${final.lsn}`,
        nextStep: "start the source's primary again, and repeat quorate adopt --from until all nodes follow it",
      },
    ];
  let isLast = false;
  const onRecord = (record: WalkedRecord) => {
    isLast ||= record.start === lsn && record.end === end.lsn && isShutdownCheckpoint(record.rmgr, record.info);
  };
  await files.walk(lsn, end.lsn / files.segmentBytes, { chained: false, onRecord }, lsn + BigInt(PAGE_BYTES));
  if (isLast && sourceLsn <= end.lsn && end.timeline === BigInt(final.timeline))
    return standbys
      .filter((standby) => standby.lsn > end.lsn)
      .map((standby) => ({
        code: "source_ahead",
        reason: `the source's standby ${standby.name} has WAL up to ${formatLsn(standby.lsn)}, but the copy ends at ${formatLsn(end.lsn)}`,
        nextStep:
          "make the source's primary reachable again, or promote that standby if the primary is lost. Then repeat quorate adopt --from, and stop the primary again",
      }));
  return [
    {
      code: "checkpoint_outdated",
      reason: `the source has written WAL after the checkpoint at ${final.lsn}`,
      nextStep,
    },
  ];
}

/**
 * No blocker means that no server of the source accepts writes, or has done so since the final checkpoint. That checkpoint
 * accounts for one stopped server. A second one could have been promoted before it stopped.
 */
export async function checkSourceServers(source: Source, assumeStopped: boolean) {
  const standbys: SourceStandby[] = [];
  const blockers: AdoptionBlocker[] = [];
  const add = (code: string, reason: string, nextStep: string) => blockers.push({ code, reason, nextStep });
  const failures: { readonly name: string; readonly error: unknown }[] = [];
  const check = async (server: Source["servers"][number]) => {
    const session = await connectTo(source, server);
    const { in_recovery, manager, lsn } = await oneRow<AdoptionFactsRow>(session, ADOPTION_FACTS, [""]).finally(
      session.close,
    );
    if (lsn === null) throw new Error("the server reported no WAL position");
    if (in_recovery) standbys.push({ name: nameOf(server), lsn: parseLsn(lsn) });
    if (!in_recovery)
      add("source_running", `${nameOf(server)} accepts writes`, "stop that server, and run pg_controldata on it");
    else if (manager !== null)
      add(
        "old_manager",
        `${manager} could promote ${nameOf(server)}`,
        `${pauseStepFor(manager)}stop ${manager} on every host`,
      );
  };
  await Promise.all(
    source.servers.map((each) => check(each).catch((error) => failures.push({ name: nameOf(each), error }))),
  );
  const isExplained = failures.length <= 1 && failures.every(({ error }) => hasCode(error, "ECONNREFUSED"));
  if (!isExplained && !assumeStopped)
    add(
      "source_unconfirmed",
      `could not confirm that only the primary is stopped: ${failures
        .map(({ name, error }) => `${name}: ${connectionErrorMessage(error)}`)
        .sort()
        .join(", ")}`,
      "keep the standbys running; or verify that these servers are stopped and none was promoted, and add --assume-stopped",
    );
  return { blockers, standbys };
}
