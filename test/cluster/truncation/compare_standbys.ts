import type pg from "pg";
import { type Lsn, parseLsn } from "../../../src/core/wal/lsn.js";
import { HEAL_MS } from "../harness/cluster.js";
import { waitFor, waitForValue } from "../harness/waiting.js";
import { compareFiles, type Difference } from "./compare_files.js";
import { column, type RoundsCluster } from "./rounds_cluster.js";

const RELATIONS = "select pg_relation_filepath(oid), relname from pg_class where pg_relation_filepath(oid) is not null";

/**
 * Compares a standby with the other one, at the same LSN. No client may use the tables on the new primary before this:
 * even a read can log a page image, which would overwrite a damaged page.
 */
export async function compareStandbys(rounds: RoundsCluster, rejoined: string): Promise<readonly Difference[]> {
  const leader = await rounds.healthyLeader();
  const reference = rounds.cluster.others(rejoined).find((id) => id !== leader);
  if (leader === rejoined || reference === undefined) throw new Error(`${rejoined} leads before the comparison`);
  const directories = { rejoined: rounds.pgdata(rejoined), reference: rounds.pgdata(reference) };

  const attempt = async (primary: pg.Client, own: pg.Client, other: pg.Client) => {
    const { rows } = await other.query<[string, string]>({ text: RELATIONS, rowMode: "array" });
    const positions = () => Promise.all([own, other].map((standby) => lsnOf(standby, "pg_last_wal_replay_lsn()")));
    // A standby writes its buffers only if it has replayed a new checkpoint.
    await primary.query("checkpoint");
    const flushed = await lsnOf(primary, "pg_current_wal_flush_lsn()");
    await waitFor("both standbys to replay the checkpoint", HEAL_MS, async () =>
      (await positions()).every((lsn) => lsn >= flushed),
    );
    const before = await positions();
    const [replayed = flushed] = before;
    await Promise.all([own, other].map((standby) => standby.query("checkpoint")));
    const differences = await compareFiles({ ...directories, replayed, relations: new Map(rows) });
    return [...before, ...(await positions())].every((lsn) => lsn === replayed) ? differences : null;
  };
  return rounds.withSession(leader, (primary) =>
    rounds.withSession(rejoined, (own) =>
      rounds.withSession(reference, (other) =>
        waitForValue("a comparison during which no WAL arrives", HEAL_MS, () => attempt(primary, own, other)),
      ),
    ),
  );
}

async function lsnOf(client: pg.Client, expression: string): Promise<Lsn> {
  const [text = ""] = await column(client, `select ${expression}`);
  return parseLsn(text);
}
