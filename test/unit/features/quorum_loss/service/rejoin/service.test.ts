import { existsSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import type { RejoinRequest } from "../../../../../../src/features/quorum_loss/schema/rejoin.js";
import { FILES } from "../../../../../../src/features/quorum_loss/service/lost/saved_loss.js";
import { RejoinService } from "../../../../../../src/features/quorum_loss/service/rejoin/service.js";
import { forceRemovedDirOf } from "../../../../../../src/postgres/data_replacement/kept_data.js";
import { JobRegistry } from "../../../../../../src/sidecar/node/jobs.js";
import { tempDir } from "../../../../../support/temp_dir.js";

vi.mock("../../../../../../src/core/view/rejoin.js", () => ({ reasonToRenew: () => null }));

const OLD = "0123456789abcdef";
const AT = { timeline: 2, lsn: "0/50" };
const NOTE = { code: "wal_damaged", text: "" };
const REPORT = {
  format: 1,
  node: "n1",
  incarnation: OLD,
  removed_in_term: 3,
  saved_at: "2026-01-01T00:00:00.000Z",
  directory: "",
  branch: AT,
  end: AT,
  wal_from: null,
  transactions: 1,
  has_catalog: true,
  problems: [],
};
const ROW = { xid: 1, lsn: AT.lsn, database: "shop", table: "mail", values: { state: "unread" } };

test.each<[string, boolean, { report?: object; rows?: object }]>([
  ["all rows", true, { report: REPORT, rows: ROW }],
  ["a report without transactions", true, { report: { ...REPORT, transactions: 0 } }],
  ["nothing", false, {}],
  ["an unreadable report", false, { report: {} }],
  ["no rows", false, { report: REPORT }],
  ["incomplete WAL", false, { report: { ...REPORT, problems: [NOTE] }, rows: ROW }],
  ["an unread row", false, { report: REPORT, rows: { ...ROW, values: null, unread: NOTE } }],
])("a node that has saved %s deletes its old data without further consent: %s", async (_, isSaved, files) => {
  const data_dir = await tempDir();
  const [dataDir, lost] = [join(data_dir, "pgdata"), join(data_dir, "lost", OLD)];
  const oldDir = forceRemovedDirOf(dataDir, OLD);
  for (const dir of [oldDir, lost]) await mkdir(dir, { recursive: true });
  for (const file of ["report", "rows"] as const)
    if (files[file] !== undefined) await writeFile(join(lost, FILES[file]), JSON.stringify(files[file]));
  const core = { loop: { state: { config: {}, durable: {} } } };
  const parts = {
    node: { data_dir, witness: false },
    environment: { dataDir },
    core,
    jobs: new JobRegistry("n1", vi.fn()),
    log: { logger: { warn: vi.fn() } },
  };
  const service = new RejoinService(parts as never, { instance: () => null }, { saved: async () => null }, () => false);
  const ask = (request: RejoinRequest) => service.handle(request);

  const { unsaved_data } = await ask({ action: "inspect", clone_bytes: 0, discards: true });
  expect(unsaved_data).toEqual(isSaved ? [] : [oldDir]);
  const outcome = await ask({ action: "discard" }).catch((error: unknown) => error);
  expect([outcome, existsSync(oldDir)]).toMatchObject(
    isSaved ? [{ old_data: [] }, false] : [{ code: "loss_not_saved" }, true],
  );
  expect(await ask({ action: "discard", unsaved_data })).toMatchObject({ old_data: [] });
});
