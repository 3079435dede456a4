/**
 * Draws repository outages, lost segments, failovers and destructive statements from QUORATE_NEMESIS_SEED. Then it
 * restores to times in the listed ranges, and compares each copy with a ledger. QUORATE_TEST_ROUNDS sets both counts.
 */
import { chmod } from "node:fs/promises";
import { describe, expect, test } from "vitest";
import { Rng } from "../../../simulation/world/prng.js";
import { backupJob, backupList, loseSegment } from "../backup/harness/backup_commands.js";
import { needsRepository } from "../backup/harness/backup_repository.js";
import { type BackedUpCluster, sharedBackedUpCluster } from "./harness/restore_commit.js";
import { queryCopy, restore } from "./harness/restored_copy.js";

const SEED = Number(process.env.QUORATE_NEMESIS_SEED ?? 1);
const ROUNDS = Number(process.env.QUORATE_TEST_ROUNDS ?? 5);
const FAULTS = ["outage", "failover", "failover during an outage", "lost segment", "backup"] as const;

/** The numbers in table t if it exists, and whether database shop is valid and has its files. */
async function readState(query: (sql: string) => Promise<string>): Promise<string> {
  const shop = "select from pg_database where datname = 'shop' and datconnlimit <> -2 and pg_database_size(oid) > 1e6";
  const [table, hasShop] = (await query(`select to_regclass('t'), exists (${shop})`)).split("|");
  return `${table && (await query("select array(table t order by n)"))}${hasShop === "t" ? " shop" : ""}`;
}

/** The expected states, computed without the database. Each began between `sentMs` and `doneMs`. */
class Ledger {
  readonly entries = [{ sentMs: 0, doneMs: 0, state: "", sql: "" }];
  private rows: number[] | null = null;
  private hasShop = false;

  constructor(
    private readonly setup: BackedUpCluster,
    private readonly rng: Rng,
  ) {}

  /** Destroys something. The rows before and after it make the states of different rounds distinct. */
  async write(): Promise<void> {
    await this.insert();
    const mistake = this.rng.pick(["delete from t", "truncate t", "drop table t", "drop database shop"]);
    if (mistake === "drop database shop") {
      await this.run("create database shop", this.rows, true);
      await this.run(mistake, this.rows, false);
    } else await this.run(mistake, mistake === "drop table t" ? null : []);
    await this.insert();
  }

  private insert(): Promise<void> {
    const n = this.entries.length;
    return this.run(`create table if not exists t (n int); insert into t values (${n})`, [...(this.rows ?? []), n]);
  }

  statesAt(ms: number): string[] {
    const { entries } = this;
    return entries.filter((each, i) => each.sentMs <= ms && ms <= (entries[i + 1]?.doneMs ?? ms)).map((e) => e.state);
  }

  private async run(sql: string, rows: number[] | null, hasShop = this.hasShop): Promise<void> {
    const { cluster } = this.setup;
    const leader = await cluster.untilLeader();
    const sentMs = Date.now();
    await cluster.queryValue(leader, sql);
    [this.rows, this.hasShop] = [rows, hasShop];
    const state = `${rows === null ? "" : `{${rows}}`}${hasShop ? " shop" : ""}`;
    this.entries.push({ sentMs, doneMs: Date.now() + 1, state, sql });
  }
}

describe(`restores with seed ${SEED}`, await needsRepository("directory"), () => {
  const shared = sharedBackedUpCluster("directory");

  test("match the ledger at times in the listed ranges", { timeout: ROUNDS * 180_000 }, async () => {
    const { cluster, repository } = shared();
    const rng = new Rng(SEED, "restores");
    const ledger = new Ledger(shared(), rng);
    const deck: (typeof FAULTS)[number][] = [];
    await cluster.untilHealthy();
    for (let round = 0; round < ROUNDS; round++) {
      if (deck.length === 0) deck.push(...FAULTS);
      const [fault = "backup"] = deck.splice(rng.below(deck.length), 1);
      let leader = await cluster.untilLeader();
      if (fault.includes("outage")) await chmod(repository.directory, 0o000);
      await ledger.write();
      if (fault === "lost segment") await loseSegment(shared(), leader);
      await cluster.queryValue(leader, "select pg_switch_wal()");
      if (fault === "backup") expect((await backupJob(cluster, "now")).error).toBeNull();
      if (fault.includes("failover")) leader = await cluster.crashLeader(leader);
      await ledger.write();
      await chmod(repository.directory, 0o755);
      await repository.archiveAll(leader);
    }

    const ranges = (await backupList(cluster)).ranges.map(
      ({ from, to }) => [Date.parse(from), Date.parse(to)] as const,
    );
    const beforeMistakes = ledger.entries
      .flatMap(({ sql, sentMs }) => (/^(delete|truncate|drop)/.test(sql) ? sentMs - 1 : []))
      .filter((ms) => ranges.some(([from, to]) => from <= ms && ms <= to));
    expect(beforeMistakes.length).toBeGreaterThan(0);
    const drawn = Array.from({ length: ROUNDS }, () => {
      const [from, to] = rng.pick(ranges);
      return [from + rng.below(to - from + 1), rng.pick(beforeMistakes)];
    });
    for (const ms of new Set([...ranges.flat(), ...drawn.flat()])) {
      const [time, node] = [new Date(ms).toISOString(), rng.pick(cluster.ids)];
      const { error, warnings } = await restore(cluster, "--to", time, "--on", node);
      expect([error, warnings.filter(({ code }) => code !== "archive_ends")], time).toEqual([null, []]);
      expect(ledger.statesAt(ms), time).toContain(await readState((sql) => queryCopy(cluster, node, sql)));
    }
  });
});
