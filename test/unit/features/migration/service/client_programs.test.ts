import { chmod, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { dump, withoutPassword } from "../../../../../src/features/migration/service/schema/client_programs.js";
import { tempDir } from "../../../../support/temp_dir.js";

test.each([
  ["postgresql://admin:s%40cret@a:5432,b:5433/shop", "postgresql://admin@a:5432,b:5433/shop"],
  ["postgres://:secret@[::1]:5432/?sslmode=require", "postgres://@[::1]:5432/?sslmode=require"],
  ["postgresql://admin@a:5432/?password=secret&options=-c%20a%3Db", "postgresql://admin@a:5432/?options=-c%20a%3Db"],
  ["postgresql://a:5432/?p%61ssword=secret&sslpassword=secret", "postgresql://a:5432/"],
  ["postgresql://a:5432?application_name=me@home", "postgresql://a:5432?application_name=me@home"],
])("the password is removed from %s before it is passed as an argument", (uri, expected) => {
  expect(withoutPassword(uri)).toBe(expected);
});

test("pg_dump receives the password in its environment, and its output is used only on exit code 0", async () => {
  const directory = await tempDir();
  const binary = join(directory, "pg_dump");
  await writeFile(binary, `#!/bin/sh\necho "$PGPASSWORD $*" > "${binary}.seen"; echo partial; exit 2\n`);
  await chmod(binary, 0o755);
  const from = { uri: "postgresql://admin:secret@127.0.0.1:1/shop", password: "secret", role: "postgres" };
  await expect(dump({ directory, binary: "pg_dump", args: [], from })).rejects.toMatchObject({ code: "dump_failed" });
  const [password, ...args] = (await readFile(`${binary}.seen`, "utf8")).trim().split(" ");
  expect([password, args.at(-1)]).toEqual(["secret", "postgresql://admin@127.0.0.1:1/shop"]);
});
