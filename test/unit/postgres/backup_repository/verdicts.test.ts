import { expect, test } from "vitest";
import type { BaseBackup } from "../../../../src/postgres/backup_repository/repository.js";
import { VERDICT, withVerdicts } from "../../../../src/postgres/backup_repository/verdicts.js";

const backup = (label: string, verdict?: string) =>
  ({ label, annotations: verdict === undefined ? {} : { [VERDICT]: verdict } }) as BaseBackup;

test("a failed verification marks the backups that share its files, except those that have passed", () => {
  const all = [backup("1F"), backup("2F", "passed"), backup("2F_3I"), backup("2F_4I", "failed"), backup("5F")];
  expect(withVerdicts(all).flatMap(({ label, isDamaged }) => (isDamaged ? [label] : []))).toEqual(["2F_3I", "2F_4I"]);
});
