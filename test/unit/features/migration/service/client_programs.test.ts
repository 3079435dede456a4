import { chmod, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { dump } from "../../../../../src/features/migration/service/schema/client_programs.js";
import { parseConninfo } from "../../../../../src/postgres/session/conninfo.js";
import { tempDir } from "../../../../support/temp_dir.js";

test("pg_dump receives the password in its environment, and its output is used only on exit code 0", async () => {
  const directory = await tempDir();
  const binary = join(directory, "pg_dump");
  await writeFile(binary, `#!/bin/sh\necho "$PGPASSWORD $*" > "${binary}.seen"; echo partial; exit 2\n`);
  await chmod(binary, 0o755);
  const login = { user: "admin", host: "127.0.0.1", port: "1", dbname: "shop", sslmode: "verify-full" };
  const parameters = { ...login, password: "secret", sslpassword: "secret", options: "-c work_mem=1MB" };
  const from = { parameters, password: "secret", role: "postgres" };
  await expect(dump({ directory, binary: "pg_dump", args: [], from })).rejects.toMatchObject({ code: "dump_failed" });
  const [password, ...args] = (await readFile(`${binary}.seen`, "utf8")).trim().split(" ");
  expect(password).toBe("secret");
  const options = expect.stringMatching(/^-c work_mem=1MB .*-c statement_timeout=0/);
  expect(parseConninfo(args.at(-1) ?? "")).toEqual({ ...login, options });
});
