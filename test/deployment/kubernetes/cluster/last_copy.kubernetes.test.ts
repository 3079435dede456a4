/** "Lost volumes" in docs/installation/kubernetes.md. */
import assert from "node:assert/strict";
import { expect, onTestFinished, test } from "vitest";
import { eventually, run } from "./commands.js";
import { NEEDS_KUBERNETES } from "./fixture.js";
import { Release, TIMEOUT } from "./release.js";
import { VALUES } from "./testbed.js";

test("last-copy: one volume without its state file becomes a healthy cluster", NEEDS_KUBERNETES, async ({ task }) => {
  const release = await Release.open({ ...VALUES, pooler: { ...VALUES.pooler, replicas: 1 } }, "-last-copy");
  onTestFinished(async () => {
    if (task.result?.state === "fail") process.stderr.write(await release.diagnostics());
    await release.remove();
  });
  await release.markSpent();
  await release.install();
  await release.untilHealthy();
  const onSurvivor = (...command: string[]) => run(release.exec("pg-0", ...command));
  const password = atob(await release.kubectl("get", "secret", "pg-app", "-o", "jsonpath={.data.password}"));
  const sql = (host: string, text: string) =>
    onSurvivor("psql", `postgresql://app:${password}@${host}/app`, "-XAtqc", text);
  await sql("pg-rw", "create table kept as select generate_series(1, 100)");
  await eventually("the rows on pg-0", async () =>
    assert.equal(await sql("localhost", "select count(*) from kept"), "100\n"),
  );

  await release.kubectl("scale", "statefulset/pg", "--replicas=1");
  await release.kubectl("wait", "--for=delete", "pod/pg-1", "pod/pg-2", TIMEOUT);
  await onSurvivor("truncate", "-s0", "/var/lib/quorate/node/state/quorate.state");
  await release.kubectl("delete", "pod/pg-0", TIMEOUT);
  const keep = (option: string) => onSurvivor("quorate", "force-remove", "--keep", "pg-0", option);
  await eventually("the plan", () => keep("--dry-run"));
  await keep("--yes");
  await eventually("the Service", () => sql("pg-rw", "select"));
  await sql("pg-rw", "insert into kept values (101)");

  // pg-1 returns with its volume, and pg-2 with an empty one.
  await release.kubectl("delete", "pvc/data-pg-2", TIMEOUT);
  await release.kubectl("scale", "statefulset/pg", "--replicas=3");
  await eventually("pg-1 to respond", () => onSurvivor("quorate", "readmit", "pg-1", "--dry-run"));
  await onSurvivor("quorate", "readmit", "pg-1", "--yes");
  await release.untilHealthy();
  expect(await sql("pg-pooler", "select count(*) from kept")).toBe("101\n");
});
