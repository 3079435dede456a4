// Follows core/hints.ts: force-remove
import { open, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { parseDocument } from "yaml";
import type { Durable } from "../../../../src/core/state/durable.js";
import type { LocalPostgres } from "../../../../src/core/state/postgres.js";
import { FORCE_REMOVED_HINT } from "../../../../src/core/view/membership.js";
import type { Standing } from "../../../../src/core/view/standing.js";
import { readOwnWal } from "../../../../src/features/quorum_loss/service/last_copy/own_wal.js";
import { rewindMarkerPath } from "../../../../src/postgres/data_directory/data_dir.js";
import { segmentName } from "../../../../src/postgres/data_directory/segment_name.js";
import { HEAL_MS, type TestCluster } from "../../harness/cluster.js";
import { followHint, paste, untilAdvised } from "../../harness/hints.js";
import { waitFor } from "../../harness/waiting.js";
import { backupJob } from "../backup/harness/backup_commands.js";
import { needsRepository } from "../backup/harness/backup_repository.js";
import { changeMembership } from "../membership/harness/membership_request.js";
import {
  ADD_ROWS,
  COUNT,
  editState,
  expectWritable,
  followStatus,
  forceRemove,
  type LostCluster,
  lostCluster,
  OBSERVER,
  pgdataOf,
  ROWS,
  rowsInPlainPostgres,
  runByHand,
  stateOf,
} from "./harness/last_copy.js";

type Step = (cluster: TestCluster, id: string) => Promise<unknown>;

interface Row {
  readonly survivor?: "leader" | "observer";
  readonly whileStopped?: Step;
  readonly whileRunning?: Step;
  /** Default: the status advises `--keep`, which is enough. */
  readonly advice?: "lost_nodes" | "allow_inconsistent";
  /** Also rebuilds the cluster. */
  readonly continues?: true;
}

/** The node has no data directory of this cluster. */
const WITHOUT_DATA = null;
const LATER = { timeline: 2n, lsn: 2n ** 32n };

const withState = (change: Partial<Durable>): Row => ({
  whileStopped: (cluster, id) => editState(cluster, id, change),
});
const byHand =
  (sql: string): Step =>
  (cluster, id) =>
    runByHand(pgdataOf(cluster, id), sql);

const STATES: Record<Standing | LocalPostgres["data"], Row | typeof WITHOUT_DATA> = {
  voter: { advice: "lost_nodes" },
  present: { survivor: "leader", advice: "lost_nodes" },
  rulesets_unknown: {
    survivor: "leader",
    whileStopped: async (cluster, id) => {
      await byHand("drop schema quorate cascade")(cluster, id);
      await writeFile(join(pgdataOf(cluster, id), "standby.signal"), "");
    },
  },
  copied: { ...withState({ conditionalVote: true }), advice: "lost_nodes" },
  catching_up: withState({ nonVoter: true }),
  position_only: withState({ nonVoter: true, rewindsFrom: LATER }),
  relocating: withState({ location: "another disk" }),
  removed: {
    ...withState({ forceRemoved: true }),
    whileRunning: async (cluster, id) => {
      await untilAdvised(cluster, "--keep");
      expect(await forceRemove(cluster, `${cluster.others(id).join(" ")} --yes`)).toMatchObject({ ok: false });
    },
  },
  damaged: { whileRunning: promote, continues: true },
  wal_damaged: { whileStopped: byHand(ADD_ROWS) },
  rewind_incomplete: {
    whileStopped: async (cluster, id) => {
      await editState(cluster, id, { nonVoter: true });
      await writeFile(rewindMarkerPath(pgdataOf(cluster, id)), "n1\n");
    },
    advice: "allow_inconsistent",
  },
  unmanaged: { whileStopped: (cluster, id) => rm(stateOf(cluster, id), { recursive: true }), continues: true },
  absent: WITHOUT_DATA,
  wrong_system_id: WITHOUT_DATA,
  data_lost: WITHOUT_DATA,
  position_without_data: WITHOUT_DATA,
};

/** Other causes of these states, and nodes that are not members. */
const CAUSES: Record<string, Row> = {
  observer: { survivor: "observer", continues: true },
  empty_state_file: { whileStopped: (cluster, id) => truncate(stateOf(cluster, id, "quorate.state")) },
  empty_credentials: { whileStopped: (cluster, id) => truncate(stateOf(cluster, id, "credentials.json")) },
  corrupt_wal_record: {
    whileStopped: async (cluster, id) => {
      const { end } = await readOwnWal(pgdataOf(cluster, id));
      const size = 2n ** 24n;
      const file = await open(
        join(pgdataOf(cluster, id), "pg_wal", segmentName({ ...end, number: end.lsn / size }, size)),
        "r+",
      );
      await file.write("corrupt", Number(end.lsn % size) - 2000).finally(() => file.close());
      await editState(cluster, id, { nonVoter: true, lostWal: end });
    },
  },
};

async function promote(cluster: TestCluster, id: string): Promise<void> {
  const isSent = async () =>
    (await paste(cluster, `quorate psql --local --node ${id} -- -c 'select pg_promote(false)'`)).code === 0;
  await waitFor("the manual promotion", HEAL_MS, isSent, 1000);
}

async function followAdvice(cluster: TestCluster, id: string, { advice }: Row): Promise<unknown> {
  const lostNodes = cluster.others(id).filter((each) => each !== OBSERVER);
  const command = `quorate force-remove ${advice === "lost_nodes" ? lostNodes.join(" ") : `--keep ${id}`}`;
  if (advice !== "allow_inconsistent") return followStatus(cluster, command);
  await untilAdvised(cluster, command);
  const { refusal } = await forceRemove(cluster, `--keep ${id} --yes`);
  expect(refusal?.code).toBe("inconsistent");
  return followHint(cluster, refusal?.next_step ?? "", `${command} --allow-inconsistent`, "--yes");
}

async function rebuild({ cluster, leader: returning, attach }: LostCluster, id: string): Promise<void> {
  const file = parseDocument(await readFile(cluster.home.config, "utf8"));
  file.deleteIn(["nodes", OBSERVER, "observer"]);
  await writeFile(cluster.home.config, file.toString());
  const added = cluster.others(id).filter((each) => each !== returning);
  for (const each of added) cluster.start(each);
  for (const each of added) expect(await changeMembership(cluster, "join", each)).toMatchObject({ ok: true });
  await cluster.killNode(id);
  const leader = await cluster.untilLeader([id]);
  const rows = await cluster.queryValue(leader, `${ADD_ROWS}; ${COUNT}`);
  expect(await backupJob(cluster, "now", "--type", "full")).toMatchObject({ exitCode: 0 });
  expect(await backupJob(cluster, "verify", "--on", leader)).toMatchObject({ exitCode: 0 });

  const { term } = await cluster.untilStatus("the leader", (status) => status.leader === leader);
  await attach(returning);
  await editState(cluster, returning, { promise: { term: BigInt(term ?? 0) + 5n, attempt: null } });
  cluster.start(returning);
  await cluster.untilStatus("the removal to reach the returning node", ({ nodes }) =>
    nodes.some((node) => node.id === returning && node.why_not?.includes(FORCE_REMOVED_HINT)),
  );
  expect(JSON.parse((await paste(cluster, "quorate status --json")).stdout)).toMatchObject({ leader, term });
  expect(await cluster.queryValue(leader, COUNT)).toBe(rows);
  await cluster.killNode(returning);
  expect(await rowsInPlainPostgres(cluster, returning)).toBe(ROWS.all);
}

describe("the printed commands open the last copy", await needsRepository("directory"), () => {
  const lost = lostCluster();

  for (const [name, row] of Object.entries({ ...STATES, ...CAUSES })) {
    if (row === WITHOUT_DATA) continue;
    test(`in state ${name}`, async () => {
      const { cluster, attach, ...nodes } = lost();
      const id = row.survivor === "observer" ? OBSERVER : nodes[row.survivor ?? "follower"];
      await attach(id);
      await row.whileStopped?.(cluster, id);
      const rows = await rowsInPlainPostgres(cluster, id);
      cluster.start(id);
      await row.whileRunning?.(cluster, id);
      await followAdvice(cluster, id, row);
      await expectWritable(cluster, id, rows);
      if (row.continues) await rebuild(lost(), id);
    });
  }
});
