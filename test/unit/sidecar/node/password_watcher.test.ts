import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { PasswordWatcher } from "../../../../src/sidecar/node/password_watcher.js";
import { CredentialFile } from "../../../../src/sidecar/state_files/credential_file.js";
import { tempDir } from "../../../support/temp_dir.js";

async function watched(startedAsRoot = false) {
  const directory = await tempDir();
  const path = join(directory, "password");
  const credentials = await CredentialFile.open(directory, { superuserPassword: "old" });
  const learn = (superuserPassword: string) => credentials.learn({ superuserPassword, replicationPassword: "r" });
  await learn("old");
  let codes: string[] = [];
  const watcher = new PasswordWatcher("superuser", path, {
    credentials,
    startedAsRoot,
    report: (_, problems) => {
      codes = problems.map(({ code }) => code);
    },
  });
  const change = async (text: string | null, polls = 2) => {
    await (text === null ? rm(path, { force: true }) : writeFile(path, text, { mode: 0o600 }));
    for (let poll = 0; poll < polls; poll++) await watcher.poll();
    return { pending: credentials.changed.superuserPassword, codes };
  };
  return { change, learn };
}

test("a changed file is applied once it is stable, and can be changed back", async () => {
  const { change, learn } = await watched();
  expect(await change("ne", 1)).toEqual({ codes: [] });
  expect(await change("new\n")).toEqual({ pending: "new", codes: [] });
  await learn("new");
  expect(await change("old")).toEqual({ pending: "old", codes: [] });
});

test("a file that followed the leader's password does not revert the next one", async () => {
  const { change, learn } = await watched();
  await learn("second");
  await change("second");
  await learn("third");
  expect(await change("second")).toEqual({ codes: [] });
});

test.each(["", "two\nlines", null])("an unusable file changes nothing, and is reported: %j", async (text) => {
  const { change } = await watched();
  expect(await change(text)).toEqual({ codes: ["password_not_applied"] });
  expect(await change("old")).toEqual({ codes: [] });
});

test("a file that only root could read is reported once it changes", async () => {
  const { change } = await watched(true);
  expect(await change(null)).toEqual({ codes: [] });
  expect(await change("")).toEqual({ codes: ["password_not_applied"] });
});
