/** Runs migrations with the first release that had them, and writes what both servers stored: README.md */
import { symlink } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../../support/temp_dir.js";
import { MigrationPair } from "../../features/migration/harness/migration_pair.js";
import { OBSERVED, withPasswords } from "../../features/migration/harness/migration_privileges.js";
import { clusterBinaries } from "../../harness/binaries.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { buildCommit, extractCommit } from "../../harness/release_build.js";
import { RELEASES } from "../../harness/released.js";
import { waitFor } from "../../harness/waiting.js";
import { captureMigration, MIGRATION_RELEASE, migrationSampleName } from "./migration.js";
import { writeSample } from "./sample_file.js";

type Command = (request: object) => Promise<unknown>;

/** Starts a migration with the source code of that release. @returns a function that runs that release's cutover. */
async function startReleased(pair: MigrationPair) {
  const commit = RELEASES[MIGRATION_RELEASE];
  const directory = await extractCommit(await tempDir(), commit);
  await symlink(join(await buildCommit(commit), "node_modules"), join(directory, "node_modules"));
  const { start }: { start: Command } = await import(join(directory, "src/move/start.ts"));
  const { turn }: { turn: Command } = await import(join(directory, "src/move/turn.ts"));
  const { from, to } = await withPasswords(pair);
  // That release passes this column option of 15.20 to a target that may reject it. Older tables do not have it.
  await pair.run("update pg_attribute set attoptions = null where attoptions::text like '{pg_attver=%'");
  const noop = async () => undefined;
  const request = {
    from: { ...from, name: "the old side" },
    to: { ...to, name: "the new side" },
    binDirs: [(await clusterBinaries()).binDir],
    say: noop,
  };
  await start({ ...request, anew: false, convert: false, keepLeader: noop });
  await waitFor("all tables to be copied", HEAL_MS, async () => (await pair.progress())?.phase === "following");
  return () => turn({ ...request, deadlineMs: HEAL_MS, force: false, leaveDefinitions: false, settleLeaders: noop });
}

test("migration before the cutover", async () => {
  const pair = await MigrationPair.begin();
  await pair.run(
    OBSERVED,
    "create table keyless (n int); insert into orders values (1); insert into keyless values (1)",
  );
  await startReleased(pair);
  await writeSample(migrationSampleName("following"), await captureMigration(pair));
});

test("migration after the cutover", async () => {
  const pair = await MigrationPair.begin();
  await pair.run(OBSERVED, "alter table orders enable row level security, force row level security");
  const cutover = await startReleased(pair);
  expect(await cutover()).toMatchObject({ noWayBack: null });
  await writeSample(migrationSampleName("cutover"), await captureMigration(pair));
});
