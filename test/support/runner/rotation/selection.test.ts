import { expect, test } from "vitest";
import { SHARES, select } from "./selection.js";

const BACKUP = "test/cluster/features/backup/cluster_backup.pg.test.ts";
const VERIFY = "test/cluster/features/backup/cluster_verify.pg.test.ts";
const CLONE = "test/cluster/clone/cluster_clone.pg.test.ts";
const PACKAGES = "test/deployment/packages/packages.container.test.ts";
const OTHERS = Array.from({ length: 200 }, (_, i) => `test/cluster/other/cluster_${i}.pg.test.ts`);
const TESTS = [BACKUP, VERIFY, CLONE, PACKAGES, ...OTHERS];

test.for([0, 5, 4711])("the runs from number %i on select every file exactly once per cycle", (first) => {
  const selected = Array.from({ length: SHARES }, (_, i) => select(TESTS, [], first + i).order);
  expect(selected.flat().sort()).toEqual(TESTS.toSorted());
});

test("a new file moves no other file to another share", () => {
  const added = "test/cluster/clone/cluster_new.pg.test.ts";
  const after = select([added, ...TESTS], [], 3).order.filter((file) => file !== added);
  expect(after).toEqual(select(TESTS, [], 3).order);
});

test("the next cycle runs the same share in another order", () => {
  const [now, next] = [select(TESTS, [], 3).order, select(TESTS, [], 3 + SHARES).order];
  expect(next).not.toEqual(now);
  expect(next.toSorted()).toEqual(now.toSorted());
});

test.for<[string, string[]]>([
  [BACKUP, [BACKUP]],
  ["src/features/backup/service/job.ts", [BACKUP, VERIFY]],
  ["test/cluster/features/backup/harness/repository.ts", [BACKUP, VERIFY]],
  ["src/postgres/clone/tar.ts", [CLONE]],
  ["packaging/files/lifecycle.sh", [PACKAGES]],
  ["test/unit/features/backup/job.test.ts", []],
  ["test/unit/features/backup/mock.ts", []],
  ["test/cluster/harness/cluster.ts", []],
  ["src/features/backup/README.md", []],
])("a change of %s affects its tests", ([path, affected]) => {
  expect(select(TESTS, [path], 0).affected.toSorted()).toEqual(affected);
});

test("affected and rotating files alternate, and none runs twice", () => {
  const { affected, rotating, order } = select(TESTS, OTHERS.slice(0, 100), 1);
  expect(order.slice(0, 4)).toEqual([affected[0], rotating[0], affected[1], rotating[1]]);
  expect(order.toSorted()).toEqual([...new Set([...affected, ...rotating])].sort());
});
