import { expect, test, vi } from "vitest";
import { registerAdopt, registerLeave } from "../../../../src/features/adoption/command.js";
import { cli, errorCode } from "../cli_run.js";

const leave = registerLeave(() => Promise.reject(new Error("not reached")));
vi.mock("../../../../src/features/adoption/command/plan_adoption.js", () => ({
  planAdoption: (location: string) => Promise.reject(new Error(`no Postgres at ${location}`)),
}));
const run = (...args: string[]) => cli(args, [registerAdopt, leave]);

test.each([
  ["uninstall", "--standby", "host=10.0.0.1 user=standby password='open sesame'"],
  ["uninstall", "--standby", "postgresql://standby:sesame@10.0.0.1"],
  ["adopt", "--plan", "host=10.0.0.1 password=sesame"],
  ["adopt", "--plan", "postgresql://boss@10.0.0.1/shop?password=sesame"],
])("a password on the command line is accepted with a warning that suggests passfile: %s %s %s", async (...args) => {
  const { stderr } = await run(...args, "-c", "/none.yaml");
  expect(stderr).toMatch(/^warning: .*passfile=FILE/);
  expect(stderr).not.toContain("sesame");
});

test("there is no warning without a password", async () => {
  const { stderr } = await run("adopt", "--plan", "host=10.0.0.1 passfile=/root/pgpass");
  expect(stderr).toBe("no Postgres at host=10.0.0.1 passfile=/root/pgpass\nerror code: inspection_failed\n");
});

test("an invalid argument is echoed without its password", async () => {
  const { code, stderr } = await run("uninstall", "--standby", '"host=10.0.0.1 password=sesame"');
  expect(code).toBe(64);
  expect([errorCode({ stderr }), stderr]).toEqual(["invalid_argument", expect.stringContaining("host=10.0.0.1")]);
  expect(stderr).not.toContain("sesame");
});

test.each(["uninstall", "adopt"])("the help of %s has no example with a password", async (command) => {
  const { stdout } = await run(command, "--help");
  expect(stdout).toContain("passfile=");
  expect(stdout).not.toContain("password=");
});
