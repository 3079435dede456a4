import { describe, expect, test } from "vitest";
import { hasSidecar } from "../../../../src/features/migration/service/replication/leadership.js";
import { STATE_DATABASE } from "../../../../src/features/migration/service/session.js";
import { migration } from "../../../../src/features/migration/service.js";
import { HEAL_MS } from "../../harness/cluster.js";
import type { StandaloneServer } from "../../harness/standalone_server.js";
import { waitFor } from "../../harness/waiting.js";
import { MigrationPair } from "./harness/migration_pair.js";
import { NEEDS_DUMP } from "./harness/running_migration.js";

const FAILOVER = { code: "publisher_failover" };
const ROWS = "select string_agg(n::text, ' ' order by n) from orders";

/** Fails over to a standby that has the slot but lacks row `lost`, which the subscriber has received. */
async function failOverBehind(
  publisher: StandaloneServer,
  subscriber: StandaloneServer,
  lost: number,
): Promise<StandaloneServer> {
  const standby = await publisher.clone();
  await publisher.query(`insert into orders values (${lost})`, "shop");
  const arrived = async () => (await subscriber.query(`select 1 from orders where n = ${lost}`, "shop")) !== null;
  await waitFor("the row to arrive", HEAL_MS, arrived);
  return promote(publisher, standby);
}

async function promote(primary: StandaloneServer, standby: StandaloneServer): Promise<StandaloneServer> {
  await primary.kill();
  await standby.run();
  await standby.query("select pg_promote()");
  return standby;
}

describe("a failover of the publishing cluster", NEEDS_DUMP, () => {
  test("blocks the migration until a verification passes, even without a recorded timeline", async () => {
    const pair = await MigrationPair.begin();
    await pair.run("create table orders (n int primary key); insert into orders values (1)");
    // Simulate a server that was restored from a backup of a Quorate cluster.
    await pair.source.query(`create schema quorate;
      create table quorate.ruleset_history as select 1::bigint as term, 'n1' as written_by, now() as written_at`);
    await pair.startAndSync();
    const lossless = await promote(pair.source, await pair.source.clone());
    await expect(pair.cutover()).rejects.toMatchObject(FAILOVER);
    expect((await migration.verify(pair.from, pair.to, { report: () => undefined })).outcome).toBe("equal");
    expect((await pair.progress())?.broken).toBeNull();

    const source = await failOverBehind(lossless, pair.target, 2);
    await source.query("insert into orders values (3)", "shop");
    const expectRefusals = async () => {
      expect((await pair.progress())?.broken).toEqual(expect.any(String));
      await expect(pair.start()).rejects.toMatchObject(FAILOVER);
      await expect(pair.cutover()).rejects.toMatchObject(FAILOVER);
    };
    const dropRecordedTimeline = (server: StandaloneServer) =>
      server.query("drop table quorate_move.publisher", STATE_DATABASE);
    await expectRefusals();
    await dropRecordedTimeline(pair.target);
    await expectRefusals();

    await pair.startAndSync({ resync: true });
    // A failover before the copy began is harmless.
    await dropRecordedTimeline(pair.target);
    expect((await pair.progress())?.broken).toBeNull();
    await pair.cutover();
    expect(await pair.target.query(ROWS, "shop")).toBe("1 3");

    await failOverBehind(pair.target, source, 4);
    await expect(pair.rollBack()).rejects.toMatchObject(FAILOVER);
    await dropRecordedTimeline(source);
    await expect(pair.rollBack()).rejects.toMatchObject(FAILOVER);

    expect(await hasSidecar(pair.from)).toBe(true);
    await source.query("alter table quorate.ruleset_history owner to guest");
    expect(await hasSidecar(pair.from)).toBe(false);
  });
});
