import { spawn } from "node:child_process";
import { describe, expect, onTestFinished, test } from "vitest";
import { EXIT } from "../../src/cli/exit_codes.js";
import { connect, hangUp } from "../../src/demo/client.js";
import { HOST, SMALL } from "../../src/demo/plan.js";
import { quorateCommand } from "../../src/demo/sidecars.js";
import { HEAL_MS } from "./cluster/cluster.js";
import { commandsOfPage, HAS_DUMP, Moving, saysInStatus } from "./cluster/moving.js";
import { sharedCluster } from "./cluster/scenarios.js";
import { waitFor } from "./cluster/waiting.js";

describe.skipIf(!HAS_DUMP)("quorate move", () => {
  const shared = sharedCluster({ settings: { ...SMALL, wal_level: "logical" } });

  test("does what docs/upgrade-postgres.md promises, while an application writes", async () => {
    const moving = await Moving.begin(shared());
    const commands = commandsOfPage();
    const [last, ...before] = [...commands].reverse();
    expect(commands.map(([name]) => name)).toEqual([
      "check",
      "start",
      "status",
      "verify",
      "switch",
      "back",
      "switch",
      "end",
    ]);
    for (const words of before.reverse()) {
      await moving.done(...words.map((word) => (word.startsWith("postgresql:") ? moving.uri : word)));
      await moving.application.goesOn();
      const [name = ""] = words;
      if (name !== "check") expect((await moving.writesGoTo()) === moving.old.port).toBe(name !== "switch");
      if (name === "status") await saysInStatus(shared(), "this cluster follows another one");
    }
    await moving.hasAll();
    await moving.done(...(last ?? []));
    expect(await moving.askNew("select count(*) from pg_replication_slots where slot_type = 'logical'")).toBe("0");
    expect(await moving.askNew("select relreplident from pg_class where relname = 'log_no_key'")).toBe("d");
    await expect(moving.old.ask("insert into orders (n) values (0)", "shop")).rejects.toThrow(/read-only/);
  });

  test("verify leaves replication running when it is killed, and a difference of one row stops the cutover", async () => {
    const moving = await Moving.following(shared());
    const json = async (...words: string[]) => {
      const { code, stdout } = await moving.run(...words, "-o", "json");
      return { code, ...JSON.parse(stdout) };
    };
    const slots = () => moving.old.ask("select count(*) from pg_replication_slots where temporary");
    // The command holds the apply worker while its slot waits for this transaction.
    const open = await connect({ host: HOST, port: moving.old.port, database: "shop" });
    onTestFinished(() => hangUp(open));
    await open.query("begin; insert into kinds values (2)");
    const command = spawn(process.execPath, [quorateCommand(), "move", "verify", "-c", shared().home.config]);
    onTestFinished(() => void command.kill("SIGKILL"));
    await waitFor("verify to create its slot", HEAL_MS, async () => (await slots()) === "1");
    command.kill("SIGKILL");
    await open.query("commit");
    await waitFor(
      "replication to resume",
      HEAL_MS,
      async () => (await moving.askNew("select count(*) from kinds")) === "2",
    );
    await waitFor("the slot to be dropped", HEAL_MS, async () => (await slots()) === "0");

    expect(await json("verify")).toMatchObject({ code: 0, ok: true, outcome: "equal", tables: 3 });
    expect((await json("status")).move.verified_at).toEqual(expect.any(String));
    await moving.askNew(
      "begin read write; set local session_replication_role = replica; delete from orders where n = -7; commit; select 1",
    );
    expect(await json("verify")).toMatchObject({ code: 1, ok: false, differences: [{ table: "public.orders" }] });
    expect((await moving.run("switch")).code).toBe(EXIT.refused);
    expect(await json("switch", "--no-verify")).toMatchObject({ code: 0, verification: "disabled" });
  });
});
