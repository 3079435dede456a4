import { join } from "node:path";
import { describe, expect, test } from "vitest";
import type { Endpoint } from "../../../../src/features/migration/schema.js";
import { migration } from "../../../../src/features/migration/service.js";
import { firstSkip } from "../../../support/runner/skip.js";
import { tempDir } from "../../../support/temp_dir.js";
import { clusterBinaries } from "../../harness/binaries.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { extractCommit, needsReleasedCode } from "../../harness/released.js";
import { waitFor } from "../../harness/waiting.js";
import { MigrationPair } from "./harness/migration_pair.js";
import {
  appliesAsOwner,
  expectNoSecrets,
  expectNothingLeft,
  OBSERVED,
  PASSWORD,
  rolesThatAddColumn,
  SUBSCRIPTION,
  untilValue,
  withPasswords,
} from "./harness/migration_privileges.js";
import { NEEDS_DUMP } from "./harness/running_migration.js";

/** The first release with `quorate migrate`. */
const RELEASE = "ae7a391f";

type Command = (request: object) => Promise<unknown>;

/** Starts a migration with the source code of that release. @returns a function that runs that release's cutover. */
async function startReleased(pair: MigrationPair, endpoints: { readonly from: Endpoint; readonly to: Endpoint }) {
  const directory = await extractCommit(await tempDir(), RELEASE);
  const { start }: { start: Command } = await import(join(directory, "src/move/start.ts"));
  const { turn }: { turn: Command } = await import(join(directory, "src/move/turn.ts"));
  // That release passes this column option of 15.20 to a target that may reject it. Older tables do not have it.
  await pair.run("update pg_attribute set attoptions = null where attoptions::text like '{pg_attver=%'");
  const noop = async () => undefined;
  const request = {
    from: { ...endpoints.from, name: "the old side" },
    to: { ...endpoints.to, name: "the new side" },
    binDirs: [(await clusterBinaries()).binDir],
    say: noop,
  };
  await start({ ...request, anew: false, convert: false, keepLeader: noop });
  await waitFor("all tables to be copied", HEAL_MS, async () => (await pair.progress())?.phase === "following");
  return () => turn({ ...request, deadlineMs: HEAL_MS, force: false, leaveDefinitions: false, settleLeaders: noop });
}

const NEEDS_RELEASED = await needsReleasedCode(RELEASE);

describe(`a migration started by ${RELEASE}`, firstSkip(NEEDS_DUMP, NEEDS_RELEASED), () => {
  test("is upgraded, replicates schema changes, cuts over, rolls back and ends", async () => {
    const pair = await MigrationPair.begin();
    const { source, target } = pair;
    await pair.run(
      OBSERVED,
      "create table keyless (n int); insert into orders values (1); insert into keyless values (1)",
    );
    const { from, to } = await withPasswords(pair);
    await startReleased(pair, { from, to });
    expect(await target.query("select subconninfo from pg_subscription")).toContain(PASSWORD);

    expect(await migration.recordedSourceAddress(to)).toBe(from.uri);
    await expectNoSecrets(pair, [PASSWORD], false);
    await pair.run("insert into keyless values (0)");
    await untilValue(target, "select count(*) from keyless", "2");

    await pair.startAndSync({ source: from, target: to });
    expect(await migration.recordedSourceAddress(to)).toBe(from.uri);
    expect(await target.query(SUBSCRIPTION)).toBe("quorate_move_apply false");
    expect(await rolesThatAddColumn(pair)).toEqual(["guest"]);
    await pair.run("create table later as select 1 as n");
    await pair.run("insert into orders values (2)");
    await untilValue(target, "select count(*) from orders", "2");
    await pair.startAndSync({ source: from, target: to });

    expect((await pair.cutover({ from, to })).noWayBack).toBeNull();
    await target.query("insert into orders values (3); update keyless set n = 2", "shop");
    expect((await pair.cutover({ from: to, to: from })).noWayBack).toBeNull();
    await pair.run("insert into orders values (4)");
    await pair.cutover({ from, to });
    expect((await migration.finish(to, from)).left).toBeNull();
    expect(await target.query("select count(*) from orders", "shop")).toBe("4");
    expect(await pair.rowsOf(target)).toEqual(await pair.rowsOf(source));
    await expectNothingLeft(pair);
  });

  test("rolls back after that release's cutover, with a table that forces row security on its owner", async () => {
    const pair = await MigrationPair.begin();
    const { source, target } = pair;
    await pair.run(OBSERVED, "alter table orders enable row level security, force row level security");
    const { from, to } = await withPasswords(pair);
    const cutover = await startReleased(pair, { from, to });
    expect(await cutover()).toMatchObject({ noWayBack: null });
    await target.query("insert into orders values (1)", "shop");

    expect((await pair.cutover({ from: to, to: from })).noWayBack).toBeNull();
    await pair.run("insert into orders values (2)");
    await untilValue(target, "select count(*) from orders", "2");
    expect(await target.query(SUBSCRIPTION)).toBe(`quorate_move_apply ${await appliesAsOwner(target)}`);
    await expectNoSecrets(pair, [PASSWORD], false);
    expect((await migration.finish(from, to)).left).toBeNull();
    expect(await source.query("select count(*) from orders", "shop")).toBe("2");
    await expectNothingLeft(pair);
  });
});
