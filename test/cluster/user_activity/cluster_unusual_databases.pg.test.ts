/** Databases that the sidecar's checks cannot read, or whose catalogs contain unusual text. */
import { mkdir, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ABANDONED_MAX } from "../../../src/postgres/session/backend_budget.js";
import { HEAL_MS } from "../harness/cluster.js";
import { NEEDS_PSQL, paste } from "../harness/hints.js";
import { wrapSidecar } from "../harness/private_disks.js";
import { sharedCluster } from "../harness/scenarios.js";
import { passesCheck } from "../healthy/application.js";
import { NEEDS_HOSTS } from "../healthy/hosts.js";

const shared = sharedCluster({ detect: "5s", settings: { max_connections: 20 } });

const query = async (sql: string) => shared().queryValue(await shared().untilLeader(), sql);

function untilCodes(ids: readonly string[], code: string) {
  return shared().untilStatus(`${ids} to report ${code}`, ({ nodes }) =>
    nodes.every(({ id, troubles }) => ids.includes(id) === troubles?.some((problem) => problem.code === code)),
  );
}

async function run(command: string, code = 0): Promise<string> {
  const result = await paste(shared(), command);
  expect(result.code, result.stdout + result.stderr).toBe(code);
  return result.stdout;
}

test("a collation's version cannot disable the standbys or forge output", async () => {
  const cluster = shared();
  await query(`do $$ begin execute format('create collation odd (provider = icu, locale = de, version = %L)',
    e'x 1\\nforged\\x1b[31m' || repeat('x', 5000000)); end $$; create table odd(v text collate odd primary key)`);
  await untilCodes(cluster.ids, "collation_mismatch_shared");
  const output = await run("quorate status");
  expect(output).not.toMatch(/^forged/m);
  expect(output.length).toBeLessThan(20_000);
  for (const id of cluster.others(await cluster.untilLeader()))
    expect(await passesCheck(cluster, id, "/replica")).toBe(true);
  await query("drop table odd");
});

test("a database whose name is not UTF-8 blocks no switchover after a sidecar restart", NEEDS_PSQL, async () => {
  const cluster = shared();
  await query("create database latin template template0 encoding 'LATIN1' locale_provider libc locale 'C'");
  await run(`quorate psql latin -- -c 'create database U&"b\\00fcro"'`);
  const [standby = ""] = cluster.others(await cluster.untilLeader());
  await cluster.stopSidecar(standby);
  cluster.start(standby);
  await untilCodes(cluster.ids, "database_not_checked");
  await cluster.untilHealthy();
  await run(`quorate switchover --to ${standby}`);
  await run(`quorate psql latin -- -c 'alter database U&"b\\00fcro" rename to office'`);
  await untilCodes([], "database_not_checked");
});

test("a database that only one standby cannot read makes that standby unfit", async () => {
  const cluster = shared();
  const [standby = ""] = cluster.others(await cluster.leader());
  await query("create database shop");
  const oid = "select oid from pg_database where datname = 'shop'";
  await expect.poll(() => cluster.queryValue(standby, oid), { timeout: HEAL_MS }).not.toBeNull();
  const file = `${await cluster.queryValue(standby, "show data_directory")}/base/${await query(oid)}/PG_VERSION`;
  await rename(file, `${file}.moved`);
  const { nodes } = await untilCodes([standby], "database_unreadable");
  expect(nodes.filter(({ takeover }) => takeover?.state === "unfit").map(({ id }) => id)).toEqual([standby]);
  const servesReads = (id: string) => passesCheck(cluster, id, "/replica");
  const readers = cluster.others(await cluster.untilLeader());
  expect(await Promise.all(readers.map(servesReads))).toEqual(readers.map((id) => id !== standby));
  await rename(`${file}.moved`, file);
  await untilCodes([], "database_unreadable");
  expect(await servesReads(standby)).toBe(true);
});

test("the sidecars' logins do not pile up behind a locked catalog", NEEDS_PSQL, async () => {
  const cluster = shared();
  const { leader, term } = await cluster.untilHealthy();
  const waiting = "select count(*) from pg_lock_status() where not granted";
  const output = await run(
    `quorate psql -- -Atq -c begin -c 'lock pg_class' -c 'select pg_sleep(30)' -c '${waiting}' -c commit`,
  );
  expect(Number(output)).toBeLessThanOrEqual(ABANDONED_MAX * cluster.ids.length + 1);
  expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
});

test("a standby with another glibc is unfit once a database sorts by libc's C.UTF-8", NEEDS_HOSTS, async () => {
  const cluster = shared();
  const [standby = ""] = cluster.others(await cluster.leader());
  const bin = join(cluster.home.dir, "old_glibc");
  await mkdir(bin);
  await writeFile(join(bin, "getconf"), "#!/bin/sh\necho glibc 2.13\n", { mode: 0o755 });
  await cluster.stopSidecar(standby, "SIGHUP");
  await wrapSidecar(cluster, standby, [], { PATH: `${bin}:${process.env.PATH}` });
  cluster.start(standby);
  await cluster.untilHealthy();
  await query("create database adopted template template0 locale_provider libc locale 'C.UTF-8'");
  await untilCodes([standby], "collation_mismatch");
  await query("drop database adopted");
  await untilCodes([], "collation_mismatch");
});
