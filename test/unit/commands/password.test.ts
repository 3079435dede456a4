import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { registerPassword } from "../../../src/commands/password.js";
import { tempDir } from "../../support/temp_dir.js";
import { cli, errorCode } from "../cli/cli_run.js";

test("prints the superuser password from the local credentials file, or reports why it cannot", async () => {
  const dir = await tempDir();
  const file = join(dir, "quorate.yaml");
  const nodes = `{ n1: { host: 10.0.0.1, data_dir: ${dir}/n1 }, n2: { host: 10.0.0.2 } }`;
  await writeFile(file, `cluster: shop\nnodes: ${nodes}\npolicy: majority\ninsecure: true\n`);
  const login = {
    acceptsPassword: () => Promise.reject(new Error("Postgres does not run")),
    setPassword: async () => true,
  };
  const password = (...args: string[]) => cli(["password", "-c", file, ...args], [registerPassword(login)]);
  const none = await password();
  expect([none.code, none.stdout]).toEqual([1, ""]);
  expect(errorCode(none)).toBe("credentials_not_found");
  const credentialsFile = join(dir, "n1/state/credentials.json");
  await mkdir(join(dir, "n1/state"), { recursive: true });
  await writeFile(credentialsFile, JSON.stringify({ superuserPassword: "sesame", replicationPassword: "other" }), {
    mode: 0o600,
  });
  expect(await password()).toMatchObject({ code: 0, stdout: "sesame\n" });
  expect((await password()).stderr).not.toContain("--restore");
  expect(JSON.parse((await password("-o", "json")).stdout)).toMatchObject({ user: "postgres", password: "sesame" });
  await writeFile(
    file,
    (await readFile(file, "utf8")).replace("10.0.0.2", "10.0.0.1, port: 7433, postgres: { port: 5433 }"),
  );
  expect(await password()).toMatchObject({ code: 0, stdout: "sesame\n" });
  expect(errorCode(await password("--restore"))).toBe("node_not_selected");
  // File modes do not restrict root, but nobody can read a directory as a file.
  await rm(credentialsFile);
  await mkdir(credentialsFile);
  expect(errorCode(await password())).toBe("credentials_unreadable");
});

test("reports a password changed through SQL, and restores it on the leader only", async () => {
  const dir = await tempDir();
  const file = join(dir, "quorate.yaml");
  const n1 = `{ host: 10.0.0.1, data_dir: ${dir}/n1, postgres: { port: 5433 } }`;
  const nodes = `{ n1: ${n1}, n2: { host: 10.0.0.2 } }`;
  await writeFile(file, `cluster: shop\nnodes: ${nodes}\npolicy: majority\ninsecure: true\n`);
  await mkdir(join(dir, "n1/state"), { recursive: true });
  await writeFile(join(dir, "n1/state/credentials.json"), JSON.stringify({ superuserPassword: "sesame" }));
  const calls: unknown[] = [];
  let leads = false;
  const login = {
    acceptsPassword: async () => false,
    setPassword: async (...all: unknown[]) => {
      calls.push(all);
      return leads;
    },
  };
  const password = (...args: string[]) => cli(["password", "-c", file, ...args], [registerPassword(login)]);
  const changed = await password();
  expect(changed).toMatchObject({ code: 0, stdout: "sesame\n" });
  expect(changed.stderr).toContain("quorate password --restore");
  const follower = await password("--restore");
  expect(follower).toMatchObject({ code: 4, stdout: "" });
  expect(errorCode(follower)).toBe("not_leader");
  leads = true;
  const restored = await password("--restore");
  expect(restored).toMatchObject({ code: 0, stdout: "sesame\n" });
  expect(restored.stderr).not.toContain("--restore");
  const address = { socketDir: join(dir, "n1/state/socket"), port: 5433, superuser: "postgres" };
  expect(calls).toEqual([
    [address, "sesame"],
    [address, "sesame"],
  ]);
});
