import { expect, test } from "vitest";
import { firstValue, withApplicationSession, withSession } from "../../src/migration/session.js";
import { MigrationPair } from "./cluster/migration_pair.js";

test("sessions take only the intended settings from the database and its roles", async () => {
  const pair = await MigrationPair.begin();
  await pair.run(
    `create function trap(name, name) returns boolean language plpgsql as $$ begin raise 'operator of a user'; end $$;
     create operator = (function = trap, leftarg = name, rightarg = name);
     alter role guest set datestyle = 'German'; alter role guest in database shop set datestyle = 'SQL, DMY';
     alter role guest set statement_timeout = '1min';
     alter database shop set timezone = 'Asia/Tokyo'; alter database shop set lock_timeout = '1min';
     alter database shop set search_path = public, pg_catalog; alter database shop set role = guest`,
  );
  const names = ["timezone", "datestyle", "statement_timeout", "lock_timeout", "session_replication_role", "role"];
  const sql = `select pg_catalog.concat_ws('|', ${names.map((name) => `pg_catalog.current_setting('${name}')`)})`;
  expect(await withSession(pair.from, "shop", (client) => firstValue(client, sql))).toBe(
    "UTC|ISO, MDY|0|0|replica|none",
  );
  expect(await withApplicationSession(pair.from, "shop", "guest", (client) => firstValue(client, sql))).toBe(
    "Asia/Tokyo|SQL, DMY|0|0|replica|none",
  );
});
