import { spawn } from "node:child_process";
import { describe, expect, onTestFinished, test } from "vitest";
import { EXIT } from "../../../../src/admin_client/errors.js";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../../src/local_cluster/client.js";
import { HOST, LOW_MEMORY_SETTINGS } from "../../../../src/local_cluster/plan.js";
import { quorateCommand } from "../../../../src/local_cluster/sidecars.js";
import { errorCode } from "../../../unit/cli/cli_run.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { sharedCluster } from "../../harness/scenarios.js";
import { waitFor } from "../../harness/waiting.js";
import {
  countMissingSql,
  documentedCommands,
  NEEDS_DUMP,
  RunningMigration,
  untilProblem,
} from "./harness/running_migration.js";

describe("quorate migrate", NEEDS_DUMP, () => {
  const shared = sharedCluster({ settings: { ...LOW_MEMORY_SETTINGS, wal_level: "logical" } });

  test("runs the procedure in docs/operations/online-migration.md while an application writes", async () => {
    const migration = await RunningMigration.begin(shared());
    const commands = documentedCommands();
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
    for (const args of before.reverse()) {
      await migration.expectSuccess(...args.map((arg) => (arg.startsWith("postgresql:") ? migration.uri : arg)));
      await migration.application.expectProgress();
      const [name = ""] = args;
      if (name !== "check") expect((await migration.writablePort()) === migration.source.port).toBe(name !== "switch");
      if (name === "status") await untilProblem(shared(), "move_under_way");
    }
    await migration.expectAllRows();
    await migration.expectSuccess(...(last ?? []));
    expect(await migration.queryTarget("select count(*) from pg_replication_slots where slot_type = 'logical'")).toBe(
      "0",
    );
    expect(await migration.queryTarget("select relreplident from pg_class where relname = 'log_no_key'")).toBe("d");
    await expect(migration.source.query("insert into orders (n) values (0)", "shop")).rejects.toMatchObject({
      code: "25006",
    });
  });

  test("verify leaves replication running when it is killed, and a difference of one row stops the cutover", async () => {
    const migration = await RunningMigration.startAndSync(shared());
    const json = async (...args: string[]) => {
      const { code, stdout } = await migration.run(...args, "-o", "json");
      return { code, ...JSON.parse(stdout) };
    };
    const slots = () => migration.source.query("select count(*) from pg_replication_slots where temporary");
    // The command blocks the apply worker while its slot waits for this transaction.
    const openTransaction = await connect(
      { host: HOST, port: migration.source.port, database: "shop" },
      LONG_CONNECT_TIMEOUT_MS,
    );
    onTestFinished(() => disconnect(openTransaction));
    await openTransaction.query("begin; insert into kinds values (2)");
    const command = spawn(process.execPath, [quorateCommand(), "migrate", "verify", "-c", shared().home.config]);
    onTestFinished(() => void command.kill("SIGKILL"));
    await waitFor("verify to create its slot", HEAL_MS, async () => (await slots()) === "1");
    command.kill("SIGKILL");
    await openTransaction.query("commit");
    await waitFor(
      "replication to resume",
      HEAL_MS,
      async () => (await migration.queryTarget("select count(*) from kinds")) === "2",
    );
    await waitFor("the slot to be dropped", HEAL_MS, async () => (await slots()) === "0");

    expect(await json("verify")).toMatchObject({ code: 0, ok: true, outcome: "equal", tables: 3 });
    expect((await json("status")).move.verified_at).toEqual(expect.any(String));
    await migration.queryTarget(
      "begin read write; set local session_replication_role = replica; delete from orders where n = -7; commit; select 1",
    );
    expect(await json("verify")).toMatchObject({ code: 1, ok: false, differences: [{ table: "public.orders" }] });
    const refused = await migration.run("switch");
    expect([refused.code, errorCode(refused)]).toEqual([EXIT.refused, "rows_differ"]);
    expect(await json("switch", "--no-verify")).toMatchObject({ code: 0, verification: "disabled" });
  });

  test("switch --source-lost opens the target only if the source is down, and requires confirmation", async () => {
    const cluster = shared();
    const migration = await RunningMigration.startAndSync(cluster);
    const [cutover = [], end = []] = documentedCommands("If the source is lost");
    expect([cutover, end]).toEqual([["switch", "--source-lost"], ["end"]]);
    const failure = async (...args: string[]) => {
      const result = await migration.run(...args);
      return [result.code, errorCode(result)];
    };
    const until = (sql: string, value: string) =>
      waitFor(sql.slice(0, 80), HEAL_MS, async () => (await migration.queryTarget(sql)) === value);
    const lostRows = countMissingSql(await migration.application.end());
    await until(lostRows, "0");
    expect(await failure(...cutover, "--yes")).toEqual([EXIT.refused, "source_answers"]);

    await migration.source.kill();
    await migration.network.close();
    await until("select count(received_lsn) from pg_stat_subscription", "0");
    expect(await failure(...cutover)).toEqual([EXIT.usage, "confirmation_required"]);
    const insert = "insert into orders (n) values (0) returning id > 100000";
    await expect(migration.queryTarget(insert)).rejects.toMatchObject({ code: "25006" });

    const { code, stdout, stderr } = await migration.run(...cutover, "--yes", "-o", "json");
    expect(code, stderr).toBe(EXIT.done);
    expect(JSON.parse(stdout)).toMatchObject({ ok: true, databases: [{ database: "shop", incomplete: [] }] });
    expect(await migration.queryTarget(insert), "the sequence was advanced").toBe("true");
    expect(await migration.queryTarget(lostRows)).toBe("0");
    await cluster.untilStatus("all nodes to be eligible", ({ nodes }) => nodes.every(({ eligible }) => eligible));
    await migration.expectSuccess(...end);
    expect(await migration.queryTarget("select count(*) from pg_subscription")).toBe("0");
  });
});
