import { describe, expect, test } from "vitest";
import { SMALL } from "../../src/demo/plan.js";
import { commandsOfPage, HAS_DUMP, Moving, saysInStatus } from "./cluster/moving.js";
import { sharedCluster } from "./cluster/scenarios.js";

describe.skipIf(!HAS_DUMP)("quorate move", () => {
  const shared = sharedCluster({ settings: { ...SMALL, wal_level: "logical" } });

  test("does what docs/upgrade-postgres.md promises, while an application writes", async () => {
    const moving = await Moving.begin(shared());
    const commands = commandsOfPage();
    const [last, ...before] = [...commands].reverse();
    expect(commands.map(([name]) => name)).toEqual(["check", "start", "status", "switch", "back", "switch", "end"]);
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
});
