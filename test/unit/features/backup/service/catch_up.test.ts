import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { Failure } from "../../../../../src/core/failure.js";
import { ArchiveCatchUp, type Side } from "../../../../../src/features/backup/service/catch_up.js";
import { chooseOsUser } from "../../../../../src/platform/process/os_user.js";
import { suspensionPath } from "../../../../../src/postgres/backup_repository/dual_archiver.js";
import { fetchSegment } from "../../../../../src/postgres/clone/archived_wal.js";
import { archiveContent } from "../../../../../src/postgres/monitoring/archive_files.js";
import type { NodeView } from "../../../../../src/sidecar/node/node_view.js";
import { tempDir } from "../../../../support/temp_dir.js";
import { HISTORY } from "./samples.js";

vi.mock("../../../../../src/postgres/clone/archived_wal.js");
vi.mock("../../../../../src/postgres/monitoring/archive_files.js");
vi.mock("../../../../../src/postgres/server/archive_status.js", () => ({ filesWithStatus: async () => [] }));
vi.mock("../../../../../src/postgres/server/archiving.js", () => ({ isArchiving: async () => true }));
vi.mock("../../../../../src/postgres/data_directory/control_data.js", () => ({
  readControlData: async () => ({ walSegmentBytes: 2 ** 20 }),
}));

const archive = { first: "000000040000000000000001", last: "000000040000000000000005" };

function side(path: string, isReadable: boolean): Side {
  const contents = { systemIdentifier: "7", major: 15, backups: [], archive };
  const catalog: Partial<Side["catalog"]> = {
    refresh: async () => (isReadable ? contents : Promise.reject(new Error(path))),
  };
  return { repository: { config: { stanza: "shop", repository: { kind: "path", path } } }, catalog } as Side;
}

test.for([
  ["source_unreadable", false],
  ["segment_damaged", false],
  ["target_unreadable", true],
  ["segment_rejected", true],
] as const)("with the fault %s, the repository stays suspended: %s", async ([fault, staysSuspended]) => {
  vi.mocked(fetchSegment).mockImplementation(async (_, lsn) => {
    if (fault === "segment_damaged" && lsn === 2n ** 20n) throw new Failure("wal_fetch_failed", fault);
    return Buffer.alloc(1);
  });
  vi.mocked(archiveContent).mockImplementation(async (_, name) => {
    if (fault === "segment_rejected" && name === archive.first) throw new Error(fault);
  });
  const [stateDir, target] = [await tempDir(), side("a", fault !== "target_unreadable")];
  const marker = suspensionPath(stateDir, target.repository.config);
  await mkdir(dirname(marker));
  await writeFile(marker, archive.first);
  const catchUp = new ArchiveCatchUp({
    target,
    source: side("b", fault !== "source_unreadable"),
    dataDir: stateDir,
    stateDir,
    user: await chooseOsUser({ root: false }),
    major: () => 15,
    view: () => ({ history: HISTORY, systemIdentifier: "7" }) as NodeView,
    logger: { info: vi.fn(), warn: vi.fn() },
    signal: new AbortController().signal,
  });
  catchUp.start();
  await catchUp.close();
  expect(existsSync(marker)).toBe(staysSuspended);
});

test("a listing of a former leadership is cancelled, and the next leadership starts its own", async () => {
  const [stateDir, target] = [await tempDir(), side("a", true)];
  const listings: AbortSignal[] = [];
  target.catalog.refresh = async (signal) => {
    listings.push(signal);
    await once(signal, "abort");
    throw signal.reason;
  };
  const [closed, warn] = [new AbortController(), vi.fn()];
  let history = HISTORY;
  const catchUp = new ArchiveCatchUp({
    target,
    source: side("b", true),
    dataDir: stateDir,
    stateDir,
    user: await chooseOsUser({ root: false }),
    major: () => 15,
    view: () => ({ history, systemIdentifier: "7" }) as NodeView,
    logger: { info: vi.fn(), warn },
    signal: closed.signal,
  });
  onTestFinished(() => closed.abort());
  catchUp.start();
  await expect.poll(() => listings).toHaveLength(1);
  history = { ...HISTORY, timeline: HISTORY.timeline + 2n };
  await expect.poll(() => listings.map(({ aborted }) => aborted), { timeout: 20_000 }).toEqual([true, false]);
  expect(warn).not.toHaveBeenCalled();
});
