import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { AcceptedFile } from "../../../../src/postgres/validation/stored.js";
import { tempDir } from "../../../support/temp_dir.js";

test("the server's error is stored under its released key", async () => {
  const user = { name: "tester", uid: 0, gid: 0, drop: false };
  const path = join(await tempDir(), "accepted.json");
  const validation = { digest: "d", accepted: [], refused: [{ parts: [], serverError: "invalid" }], worked: null };
  await new AcceptedFile(path, user).write(validation);
  expect(JSON.parse(await readFile(path, "utf8")).refused).toEqual([{ parts: [], said: "invalid" }]);
  expect(await new AcceptedFile(path, user).read()).toEqual(validation);
});
