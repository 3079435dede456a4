import { expect, test } from "vitest";
import { MigrationPair } from "./harness/migration_pair.js";
import { NEEDS_SOURCE_DUMP } from "./harness/running_migration.js";

test("rows and sequences survive a cutover and a rollback, even if only the source's version has pg_dump", {
  ...NEEDS_SOURCE_DUMP,
  tags: ["gate-newest"],
}, async () => {
  const pair = await MigrationPair.begin();
  const insert = "insert into orders default values returning n";
  await pair.run("create table orders (n serial primary key)", insert);
  await pair.startAndSync();
  await pair.run(insert);
  await pair.cutover();
  const onTarget = Number(await pair.target.query(insert, "shop"));
  expect(onTarget).toBeGreaterThan(2);
  await pair.rollBack();
  expect(await pair.source.query("select count(*) from orders", "shop")).toBe("3");
  expect(await pair.rowsOf(pair.source)).toEqual(await pair.rowsOf(pair.target));
  expect(Number(await pair.source.query(insert, "shop"))).toBeGreaterThan(onTarget);
});
