/** Masking files on a standalone server. */
import { appendFile, chmod, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { maskCopy } from "../../../../src/features/restore/masking.js";
import { Session } from "../../../../src/postgres/session/session.js";
import { noTimeouts } from "../../../../src/postgres/session/startup_options.js";
import { tempDir } from "../../../support/temp_dir.js";
import { clusterBinaries } from "../../harness/binaries.js";
import { StandaloneServer } from "../../harness/standalone_server.js";

test("masking ignores the timeouts of a database, and its errors name the line", async () => {
  const [dir, binaries] = [await tempDir(), await clusterBinaries()];
  await chmod(dir, 0o755);
  const standalone = await StandaloneServer.start(dir, { of: binaries });
  await appendFile(join(standalone.dataDir, "pg_hba.conf"), "local all all trust\n");
  await standalone.kill();
  await standalone.run();
  await standalone.query("create database shop");
  await standalone.query("create role app login; create role owner");
  for (const name of Object.keys(noTimeouts(binaries.major)))
    await standalone.query(`alter database shop set ${name} = '100ms'`);
  const address = { socketDir: dirname(standalone.dataDir), port: standalone.port, major: binaries.major };
  const connect = () => Session.open({ ...address, superuser: "postgres" });
  const session = await connect();
  onTestFinished(() => session.close());
  const file = join(dir, "mask.sql");
  const mask = async (sql: string, role: string | null = null) => {
    await writeFile(file, sql);
    const server = { ...address, connect, loginRole: async () => "postgres" };
    await maskCopy({ id: "n1", masking: [{ database: "shop", role, file }] }, session, server, () => undefined);
  };
  for (const role of [null, "app", "owner"]) await expect(mask("select pg_sleep(0.3)", role)).resolves.toBeUndefined();
  for (const [sql, line] of [
    ["-- masks\r\n\\set ON_ERROR_STOP on\r\nselect", 2],
    ["select '😀😀😀😀';\nselect\nx\n;", 3],
    ["select ';';\n\n/* next;\n*/ select\n1 / 0;\nselect", 4],
    ["select;\nselect (\n\n", 2],
  ] as const)
    await expect(mask(sql)).rejects.toMatchObject({
      code: "masking_failed",
      message: expect.stringContaining(`${file}:${line} `),
    });
});
