import { writeFile } from "node:fs/promises";
import { describe, expect, test } from "vitest";
import { CONNECT_PATIENTLY_MS, connect, hangUp } from "../../src/demo/client.js";
import { HOST } from "../../src/demo/plan.js";
import type { CheckRequest } from "../../src/migration/api.js";
import { MigrationPair } from "./cluster/migration_pair.js";
import { HAS_DUMP } from "./cluster/moving.js";
import type { OldSide } from "./cluster/old_side.js";

/** The superuser and the migration's own roles keep their access. */
async function setRules(server: OldSide, ...rules: readonly string[]): Promise<void> {
  const own = ["all", "replication"].map((what) => `host ${what} postgres,boss,quorate_move ${HOST}/32 trust`);
  await writeFile((await server.ask("show hba_file")) ?? "", [...own, ...rules, ""].join("\n"));
  await server.ask("select pg_reload_conf()");
}

/** As `CODE` or `CODE:OBJECT`. */
async function stops(pair: MigrationPair, more: Partial<CheckRequest> = {}): Promise<readonly string[]> {
  const { findings } = await pair.check(more);
  return findings
    .filter(({ kind }) => kind === "stop")
    .map(({ code, object }) => (object === undefined ? code : `${code}:${object}`))
    .sort();
}

describe.skipIf(!HAS_DUMP)("migration preflight", () => {
  test("start and switch refuse while a role could not log in on the target", async () => {
    const pair = await MigrationPair.begin();
    await pair.run(
      "create table orders (id int primary key)",
      "set password_encryption = md5; create role legacy login password 'secret'",
      "create role modern login password 'secret'",
      "create role expired login password 'secret' valid until '2000-01-01'",
      "create role staff; create role team in role staff; create role clerk login in role team",
      "create role cron login",
    );
    await setRules(
      pair.source,
      "local all cron peer",
      "host all +staff 10.0.0.0/8 ldap ldapserver=localhost ldapprefix=cn=",
      "host all all all md5",
    );
    await setRules(pair.target, "host all all all scram-sha-256", "host all legacy all md5");
    const lockedOut = ["login_md5_password:legacy", "login_method:clerk", "login_method:cron"];
    expect(await stops(pair)).toEqual(lockedOut);
    await expect(pair.start()).rejects.toMatchObject({
      code: "login_method",
      reason: expect.stringMatching(/clerk.*cron.*legacy/s),
    });
    expect(await pair.target.ask("select count(*) from pg_database where datname ~ 'shop|quorate'")).toBe("0");

    await setRules(
      pair.target,
      "host shop +staff 10.1.0.0/16 ldap ldapserver=localhost ldapprefix=cn=",
      "host all legacy all md5",
      "host all all all scram-sha-256",
    );
    const accepted = ["login_method:cron"];
    expect(await stops(pair, { accepted })).toEqual([]);
    await pair.follow({ accepted });

    await pair.run("set password_encryption = md5; alter role modern password 'secret'");
    expect(await stops(pair, { accepted })).toEqual(["login_md5_password:modern"]);
    await expect(pair.switch({ accepted })).rejects.toMatchObject({ code: "login_md5_password" });
    await pair.run("alter role modern password 'secret'");
    await pair.switch({ accepted });
    for (const user of ["legacy", "modern"])
      hangUp(
        await connect(
          { host: HOST, port: pair.target.port, database: "shop", user, password: "secret" },
          CONNECT_PATIENTLY_MS,
        ),
      );
  });

  test("a role whose password the source does not reveal needs one on the target", async () => {
    const pair = await MigrationPair.begin("boss");
    await setRules(pair.target, "host all all all scram-sha-256");
    expect(await stops(pair)).toEqual(["login_password_unknown:boss", "login_password_unknown:guest"]);
    const accepted = ["login_password_unknown:boss"];
    await expect(pair.start({ accepted })).rejects.toMatchObject({ code: "login_password_unknown" });
    await pair.target.ask("create role guest login password 'secret'");
    await pair.follow({ accepted });
    await pair.switch({ accepted });
    hangUp(
      await connect(
        { host: HOST, port: pair.target.port, database: "shop", user: "guest", password: "secret" },
        CONNECT_PATIENTLY_MS,
      ),
    );
  });
});
