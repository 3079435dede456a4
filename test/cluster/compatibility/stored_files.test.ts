/** Reads those files of each release whose loss a running cluster would not show: samples/README.md */
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { describe, expect, test } from "vitest";
import { storedConfigurationIn } from "../../../src/features/backup/annotations.js";
import { backupJson } from "../../../src/features/backup/decide/summary.js";
import type { OsUser } from "../../../src/platform/process/os_user.js";
import { ownerOf } from "../../../src/postgres/backup_repository/ownership.js";
import { parseInfo } from "../../../src/postgres/backup_repository/pgbackrest/info.js";
import { AcceptedFile } from "../../../src/postgres/validation/stored.js";
import { readKnownPositions } from "../../../src/sidecar/state_files/known_positions_file.js";
import { tempDir } from "../../support/temp_dir.js";
import { isSince, RELEASE_NAMES } from "../harness/released.js";
import { CLUSTER, readSample, STATE_FILE, storedState, WORK_MEM } from "./samples/sample_file.js";

const user: OsUser = { name: "tester", uid: 0, gid: 0, drop: false };

/** The first build stored none of these. */
describe.for(RELEASE_NAMES.slice(1))("what %s stored", async (release) => {
  const { reported, backups, nodes } = await readSample(release);
  const files = nodes.n1?.files ?? {};
  const extract = async (name: string) => {
    const path = join(await tempDir(), name);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, files[name] ?? expect.unreachable(`the sample lacks ${name}`));
    return path;
  };

  test("has the last parameters that worked", async () => {
    const stored = await new AcceptedFile(await extract("state/postgres/accepted.json"), user).read();
    expect(stored?.worked).toContainEqual(expect.objectContaining({ name: "shared_buffers" }));
  });

  if (isSince(release, "0.2.0"))
    test("has a backup with its owner, its origin and the configuration", () => {
      const listed = parseInfo(backups ?? "")?.contents.backups ?? [];
      expect(listed.map(ownerOf)).toEqual([{ cluster: CLUSTER, copy: null }]);
      const [term, node] = Object.entries(reported.leaders)[0] ?? [];
      expect(listed.map((backup) => backupJson(backup, null))).toMatchObject([{ node, term: Number(term) }]);
      expect(storedConfigurationIn(listed)?.configuration).toMatchObject({
        cluster: CLUSTER,
        policy: "majority",
        nodes: [{ role: "member", labels: { zone: "zone-n1" } }, { role: "member" }, { role: "witness" }],
        cluster_wide: { settings: { work_mem: WORK_MEM } },
      });
    });

  if (isSince(release, "0.3.0"))
    test("has the flushed position", async () => {
      const { incarnation } = storedState(files[STATE_FILE] ?? "");
      const stateDir = dirname(await extract("state/positions.json"));
      const known = await readKnownPositions(stateDir, { incarnation, systemIdentifier: reported.system_identifier });
      const { timeline, lsn } = JSON.parse(files["state/positions.json"] ?? "").flushed;
      expect(known.flushed).toEqual({ timeline: BigInt(timeline.$bigint), lsn: BigInt(lsn.$bigint) });
    });
});
