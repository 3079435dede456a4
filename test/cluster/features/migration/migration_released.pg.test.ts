import { describe, expect, test } from "vitest";
import { migration } from "../../../../src/features/migration/service.js";
import { MIGRATION_RELEASE, restoreMigration } from "../../compatibility/samples/migration.js";
import {
  appliesAsOwner,
  expectNoSecrets,
  expectNothingLeft,
  PASSWORD,
  rolesThatAddColumn,
  SUBSCRIPTION,
  untilValue,
} from "./harness/migration_privileges.js";
import { NEEDS_DUMP } from "./harness/running_migration.js";

describe(`a migration started by ${MIGRATION_RELEASE}`, NEEDS_DUMP, () => {
  test("is upgraded, replicates schema changes, cuts over, rolls back and ends", async () => {
    const { pair, from, to } = await restoreMigration("following");
    const { source, target } = pair;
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
    const { pair, from, to } = await restoreMigration("cutover");
    const { source, target } = pair;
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
